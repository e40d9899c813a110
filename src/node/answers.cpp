// The node's answers to API requests.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "node/parts.h"
#include "node/status.h"
#include "node/views/shard_log.h"
#include "shard/buckets/usage.h"

namespace drumlin::node {

Status Node::Parts::no_segments() const {
  return {Code::kUnsupported, "storage.kv is \"" + config.kv_engine + "\": there are no segments"};
}

Result<std::string> Node::Parts::answer(const api::GetReady& request) {
  using Probe = api::GetReady::Probe;
  const std::string why_not = request.probe == Probe::kCanStop ? doctor.why_not_stop()
                              : request.probe == Probe::kCaughtUp
                                  ? doctor.why_not_caught_up()
                                  : health::why_not_ready(monitor.conditions());
  if (!why_not.empty()) return Status(Code::kUnavailable, why_not);
  return std::string();
}

Result<std::string> Node::Parts::answer(const api::GetHealth& request) {
  return doctor.health_json(request.bundle);
}

Result<std::string> Node::Parts::answer(const api::CanStop& request) {
  return doctor.can_stop_json(request.node == 0 ? config.id : NodeId(request.node));
}

Result<std::string> Node::Parts::answer(const api::GetMetrics& /*request*/) {
  usage_gauges.refresh();
  gauges->measure();
  return metrics.render();
}

Result<std::string> Node::Parts::answer(const api::GetStatus& /*request*/) {
  return status_json(*this);
}

Result<std::string> Node::Parts::answer(const api::AcceptLoss& request) {
  DRUMLIN_ASSIGN(const std::string loss, recovery.accept_loss(request.shard, request.dry_run));
  const boost::json::object out{{"accepted", !request.dry_run}, {"loss", loss}};
  return boost::json::serialize(out) + "\n";
}

Result<std::string> Node::Parts::answer(const api::Verify& request) {
  DRUMLIN_TRY(replicas->verifier().begin({request.deep, request.repair}));
  return verify_json(*this);
}

Result<std::string> Node::Parts::answer(const api::GetVerified& /*request*/) {
  return verify_json(*this);
}

Result<std::string> Node::Parts::answer(const api::GetSegments& /*request*/) {
  if (segments == nullptr) return no_segments();
  return segments_json(segments->report(), identity.boot);
}

Result<std::string> Node::Parts::answer(const api::CompactSegments& request) {
  if (segments == nullptr) return no_segments();
  if (!replicas->has_room_to_tidy()) {
    return Status(Code::kNoSpace, "the disk is too full for a compaction");
  }
  if (request.waste_percent) {
    completeness->await_release(failed);
    if (const std::string& why = completeness->why_protected(); !why.empty()) {
      return Status(Code::kFailedPrecondition, "older files may hold last copies, because " + why);
    }
  }
  segments->compact(request.waste_percent);
  replicas->tidy();
  return answer(api::GetSegments{});
}

Result<std::string> Node::Parts::answer(const api::ReplaceDisks& request) {
  std::vector<NodeId> lost;
  for (const uint64_t id : request.nodes)
    lost.emplace_back(id);
  DRUMLIN_ASSIGN(const Replaced replaced,
                 replacement->replace(lost, request.accept_loss, request.dry_run));
  // The nodes are down, so the leaders already count without their fragments.
  return replaced_json(replaced, reports->survey().coding().unreadable_bodies);
}

Result<std::string> Node::Parts::answer(const api::GetCopies& /*request*/) {
  return copies_json(replacement->copies(), registry->get().copies());
}

// Reads the bucket rows of all shards on this node, but no objects.
Result<std::string> Node::Parts::answer(const api::GetMigrations& /*request*/) {
  std::vector<std::pair<shard::Keys, uint32_t>> shards;  // with their levels
  size_t below = 0;
  for (const replica::ShardStatus& shard : replicas->status()) {
    shards.emplace_back(replicas->group(shard.shard)->applier().keys(), shard.level);
    if (shard.level < config.feature_level) ++below;
  }
  const auto view = kv->snapshot(kv::Access::kBlocking);
  uint64_t buckets = 0;
  Status read;
  runtime.offload([&] {
    for (const auto& [keys, level] : shards) {
      // A bucket is done when its last counter is.
      const auto found = shard::count_uncounted(*view, keys, shard::counters_at(level).back());
      if (!found.ok()) read = found.status();
      if (found.ok()) buckets += *found;
    }
  });
  DRUMLIN_TRY(read);
  return migrations_json({config.feature_level, shards.size(), below, buckets,
                          replicas->chunk_upkeep().bodies_in_rows()});
}

Result<std::string> Node::Parts::answer(const api::Undelivered& request) {
  using Task = notify::Webhooks::Task;
  Task task = Task::kList;
  if (request.task == api::Undelivered::Task::kResend) task = Task::kResend;
  if (request.task == api::Undelivered::Task::kDiscard) task = Task::kDiscard;
  DRUMLIN_ASSIGN(const auto page, webhooks->undelivered(task, request.bucket, request.after));
  return boost::json::serialize(page) + "\n";
}

Result<std::string> Node::Parts::answer(const api::GetHistory& /*request*/) {
  return history.json();
}

Result<std::string> Node::Parts::answer(const api::GetShardLog& request) {
  return shard_log_json(*this, request.shard, request.limit);
}

Result<std::string> Node::Parts::answer(const api::VerifyAudit& /*request*/) {
  if (audit == nullptr) return Status(Code::kFailedPrecondition, "this node has no audit.file");
  const auto verified = audit->verify();
  if (!verified.is(Code::kCorrupt)) DRUMLIN_TRY(verified.status());
  boost::json::object out{{"file", config.audit_file}, {"intact", verified.ok()}};
  if (verified.ok()) {
    out["first"] = verified->first;
    out["last"] = verified->last.sequence;
    out["hash"] = verified->last.hash;
  } else {
    out["problem"] = verified.status().message();
  }
  return boost::json::serialize(out) + "\n";
}

}  // namespace drumlin::node
