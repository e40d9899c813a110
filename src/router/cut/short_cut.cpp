#include "router/cut/short_cut.h"

#include <algorithm>

#include "base/backoff.h"
#include "runtime/fan_out.h"

namespace drumlin::router {
namespace {

// A pause normally ends after one round trip. The limit grows while nodes are slower than that.
constexpr Duration kUsualPauseLimit = 20ms;
constexpr Duration kLargestPauseLimit = 640ms;
constexpr Duration kConfirmTime = 2s;

}  // namespace

std::map<NodeId, std::vector<replica::LogEnd>> newest_ends(
    const std::map<NodeId, replica::LogEnds>& reported) {
  std::map<uint32_t, std::pair<NodeId, replica::LogEnd>> newest;
  for (const auto& [node, ends] : reported) {
    for (const replica::LogEnd& end : ends.each) {
      const auto [known, first] = newest.try_emplace(end.shard, node, end);
      if (!first && known->second.second.term < end.term) known->second = {node, end};
    }
  }
  std::map<NodeId, std::vector<replica::LogEnd>> out;
  for (const auto& [shard, found] : newest)
    out[found.first].push_back(found.second);
  return out;
}

ShortCuts::ShortCuts(Runtime& runtime, observe::Metrics& metrics, const rpc::Nodes& nodes,
                     const replica::LocalReplicas& local, uint32_t shards, RouterObserver* watch)
    : runtime_(runtime),
      nodes_(nodes),
      local_(local),
      shards_(shards),
      watch_(watch),
      pause_(kUsualPauseLimit),
      taken_(metrics.counter("drumlin_cuts_total", "Attempts at a cut for a standby or a backup",
                             {{"result", "taken"}})),
      failed_(metrics.counter("drumlin_cuts_total", "Attempts at a cut for a standby or a backup",
                              {{"result", "failed"}})) {}

std::vector<NodeId> ShortCuts::reachable() const {
  std::vector<NodeId> out = nodes_.connected_peers();
  out.push_back(nodes_.self());  // last, so that the others are on their way when it answers
  return out;
}

Result<shard::Cut> ShortCuts::take(Instant deadline, Cancellation* stop) {
  for (Backoff backoff(500ms, 20ms);;) {
    Result<shard::Cut> cut = attempt(deadline);
    (cut.ok() ? taken_ : failed_).Increment();
    // Clients must not wait long for a cut that lacks a leader anyway.
    if (!cut.is(Code::kTimeout)) pause_ = std::max(kUsualPauseLimit, pause_ - pause_ / 8);
    if (cut.ok()) return cut;
    if (cut.is(Code::kTimeout)) pause_ = std::min(kLargestPauseLimit, 2 * pause_);
    const Instant next = after(runtime_.clock(), backoff.next());
    if (next >= deadline || !runtime_.sleep_until(next, stop).ok())
      return Status(Code::kUnavailable, "no consistent cut: " + cut.status().message());
  }
}

// kTimeout: a longer pause may help.
Result<shard::Cut> ShortCuts::attempt(Instant deadline) {
  shard::Cut out;
  // A new leader knows nothing of the pause, so a cut must be consistent without it.
  const Duration pause = runtime_.buggify("router.cut_without_pause") ? Duration(0) : pause_;
  // A node that does not answer may lead nothing, so the second round must still find the pauses.
  const Instant first_round = after(runtime_.clock(), pause_ / 2);
  std::map<NodeId, replica::LogEnds> reported;
  bool all_answered = true;
  for (auto& [node, ends] :
       nodes_.call_all(reachable(), replica::PauseShards{pause}, first_round)) {
    all_answered = all_answered && ends.ok();
    if (ends.ok()) reported.emplace(node, std::move(*ends));
  }
  // Only between the rounds does the cut have all earlier writes and no later ones.
  out.time = local_.cluster_time(runtime_.clock());
  const Instant moment = runtime_.clock().now();
  const auto newest = newest_ends(reported);
  const std::vector<std::pair<NodeId, std::vector<replica::LogEnd>>> leaders(newest.begin(),
                                                                             newest.end());
  size_t found = 0;
  for (const auto& [node, ends] : leaders)
    found += ends.size();
  const Instant limit = std::min(deadline, after(runtime_.clock(), kConfirmTime));
  const Duration timeout = found == shards_ ? kConfirmTime : Duration(0);
  const auto answers =
      results_of(runtime_, "cut", leaders.size(), leaders.size(), [=, this](size_t i) {
        return nodes_.call(leaders[i].first, replica::ResumeShards{leaders[i].second, timeout},
                           limit);
      });
  if (found != shards_) {
    return Status(all_answered ? Code::kUnavailable : Code::kTimeout,
                  std::to_string(shards_ - found) + " shards have no leader that answers");
  }
  out.shards.resize(shards_);
  for (size_t i = 0; i < leaders.size(); ++i) {
    if (!answers[i].ok()) return Status(Code::kUnavailable, answers[i].status().message());
    for (const replica::LogEnd& end : leaders[i].second) {
      const auto confirmed = answers[i]->by_shard.find(end.shard);
      if (confirmed == answers[i]->by_shard.end() || end.shard >= shards_)
        return Status(Code::kTimeout,
                      "shard " + std::to_string(end.shard) + " did not stand still");
      const shard::ShardPosition& at = confirmed->second;
      out.shards[end.shard] = {at.at, at.settled, at.open, at.feed.newest};
      out.written += at.feed.written;
      out.changes += at.feed.changes;
    }
  }
  if (watch_ != nullptr) watch_->cut_taken(out, runtime_.clock().now() - moment);
  return out;
}

std::map<uint32_t, shard::ShardPosition> ShortCuts::survey(Instant deadline) const {
  std::map<uint32_t, shard::ShardPosition> out;
  for (const auto& [node, answer] :
       nodes_.call_all(reachable(), replica::SurveyShards{}, deadline)) {
    if (!answer.ok()) continue;
    for (const auto& [shard, position] : answer->by_shard) {
      const auto [known, first] = out.try_emplace(shard, position);
      if (!first && known->second.at.index < position.at.index) known->second = position;
    }
  }
  return out;
}

}  // namespace drumlin::router
