// The reads of ShardClient that use this node's replicas, to save the transfer of large answers.
//
// read_nearby() makes one query in many shards, with one request to each peer. A peer confirms the
// shards that it leads, and its answer also confirms those that this node leads. A shard that is
// left without an answer is then asked by itself, with the usual retries.
#include <algorithm>
#include <memory>

#include "replica/transport/query_shards.h"
#include "router/shard_client.h"
#include "runtime/fan_out.h"
#include "runtime/spans.h"

namespace drumlin::router {

struct ShardClient::NearbyRead {
  replica::QueryRequest request;
  std::optional<Result<replica::QueryReply>> reply;
};

// Both have indexes of reads.
struct ShardClient::PeerShare {
  NodeId peer;
  std::vector<size_t> led_there;
  std::vector<size_t> led_here;
};

// The reads that are in no share are appended to `alone`.
std::vector<ShardClient::PeerShare> ShardClient::share_out(const std::vector<NearbyRead>& reads,
                                                           std::vector<size_t>& alone) const {
  std::vector<PeerShare> shares;
  std::vector<size_t> led_here;
  for (size_t i = 0; i < reads.size(); ++i) {
    const uint32_t shard = reads[i].request.shard;
    const NodeId local = local_.leader(shard);
    const NodeId leader = local != NodeId() ? local : leaders_[shard];
    const auto share = std::ranges::find(shares, leader, &PeerShare::peer);
    if (leader == origin_.node) {
      led_here.push_back(i);
    } else if (share != shares.end()) {
      share->led_there.push_back(i);
    } else if (reads.size() > 1 && nodes_.connected(leader) &&
               local_.level_of(leader) >= shard::kQueryShards) {
      shares.push_back({leader, {i}, {}});
    } else {
      alone.push_back(i);
    }
  }
  for (const size_t i : led_here) {
    const auto share = std::ranges::find_if(shares, [&](const PeerShare& each) {
      return std::ranges::contains(replicas_of_[reads[i].request.shard], each.peer);
    });
    (share != shares.end() ? share->led_here : alone).push_back(i);
  }
  return shares;
}

void ShardClient::ask_peer(const PeerShare& share, std::vector<NearbyRead>& reads,
                           Instant deadline) {
  ScopedSpan span(runtime_, "read");
  span.set("drumlin.node", share.peer.value());
  HedgeDelay& hedge_delay = hedge_delay_of(share.peer, /*write=*/false);
  const Instant began = runtime_.clock().now();
  const Instant limit = std::min(deadline, began + hedge_delay.attempt(0));
  if (limit <= began) return;
  replica::QueryShards request{reads.front().request.query,
                               static_cast<uint32_t>(to_ms(limit - began)),
                               shard::kNewestLevel,
                               local_.disk().value(),
                               {},
                               {}};
  for (const size_t i : share.led_there) {
    const replica::QueryRequest& each = reads[i].request;
    request.parts.push_back({each.shard, local_.term(each.shard).value(), each.applied.value()});
  }
  for (const size_t i : share.led_here)
    request.led_by_sender.push_back(reads[i].request.shard);
  Result<replica::ShardAnswers> answers = nodes_.call(share.peer, std::move(request), limit);
  span.set_result(answers.status());
  if (!answers.ok() || answers->parts.size() != share.led_there.size() ||
      answers->terms.size() != share.led_here.size() || runtime_.buggify("router.lose_answer")) {
    return;
  }
  hedge_delay.answered(runtime_.clock().now() - began);
  runtime_.probe("router.shards_asked_together");
  for (size_t n = 0; n < share.led_there.size(); ++n) {
    replica::ShardAnswers::Part& part = answers->parts[n];
    if (!part.answered) continue;
    NearbyRead& read = reads[share.led_there[n]];
    leaders_[read.request.shard] = share.peer;
    if (part.of_standby) standby_answers_.with([](uint64_t& count) { ++count; });
    replica::QueryReply reply;
    reply.reply = std::move(part.reply);
    reply.body = Blob(std::move(part.body));
    reply.confirmed = LogIndex(part.confirmed);
    reply.of_standby = part.of_standby;
    read.reply = std::move(reply);
  }
  for (size_t n = 0; n < share.led_here.size(); ++n) {
    replica::QueryRequest& own = reads[share.led_here[n]].request;
    own.asker = share.peer;
    own.term = Term(answers->terms[n]);
    own.disk = DiskId(answers->disk);
  }
}

std::vector<Result<replica::QueryReply>> ShardClient::read_nearby(
    const std::vector<uint32_t>& shards, const std::string& query, Instant deadline,
    CallSite site) {
  runtime_.may_wait(site);
  const auto reads = std::make_shared<std::vector<NearbyRead>>(shards.size());
  for (size_t i = 0; i < shards.size(); ++i) {
    replica::QueryRequest& request = (*reads)[i].request;
    request.shard = shards[i];
    request.query = query;
    request.applied = local_.applied(request.shard);
  }
  std::vector<size_t> alone;
  const std::vector<PeerShare> shares = share_out(*reads, alone);
  const size_t calls = shares.size() + alone.size();
  fan_out(runtime_, "ask leader", calls, calls, [=, this](size_t i) {
    if (i < shares.size()) return ask_peer(shares[i], *reads, deadline);
    NearbyRead& each = (*reads)[alone[i - shares.size()]];
    each.reply = read(each.request, deadline, site);
  });
  fan_out_lazily(runtime_, "read replica", shards.size(), [=, this](size_t i) {
    auto& [request, reply] = (*reads)[i];
    if (!reply) reply = read(request, deadline, site);
    if (!reply->ok() || (*reply)->confirmed == LogIndex()) return;
    request.applied = {};
    request.confirmed = (*reply)->confirmed;
    reply = local_.query(request, deadline);
    request.confirmed = {};
    if (!reply->ok()) reply = read(request, deadline, site);
  });
  std::vector<Result<replica::QueryReply>> out;
  out.reserve(shards.size());
  for (NearbyRead& each : *reads)
    out.push_back(std::move(each.reply).value());
  return out;
}

std::optional<bodies::BodyKey> ShardClient::find_body_here(replica::QueryRequest request,
                                                           const replica::QueryReply& answer,
                                                           LogIndex index) {
  if (local_.applied(request.shard) < index) return std::nullopt;
  request.confirmed = index;
  // With this deadline a replica whose disk stalls does not delay the request.
  const Result<replica::QueryReply> own = local_.query(request, runtime_.clock().now());
  // The replica may be behind or ahead of the leader's answer, and then names another body.
  if (!own.ok() || own->reply != answer.reply) return std::nullopt;
  runtime_.probe("router.body_of_own_replica");
  return own->body_here;
}

}  // namespace drumlin::router
