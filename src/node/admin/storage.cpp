// Verification, segments and migrations.

#include "node/admin/admin.h"
#include "placement/changes.h"
#include "schema/schema.h"
#include "shard/buckets/usage.h"

namespace drumlin::node {
namespace {

Status no_segments(const Config& config) {
  return {Code::kUnsupported, "storage.kv is \"" + config.kv_engine + "\": there are no segments"};
}

// Packs belong to shards and not to nodes, so the request goes to the leaders of all.
Status ask_to_rewrite_packs(const StorageAdmin& parts, uint32_t waste_percent) {
  if (parts.registry.get().packing.changes == 0) return {};
  // The lowest percentage serves to erase, and one body is often less of a pack.
  const auto percent = static_cast<uint8_t>(waste_percent > 1 ? waste_percent : 0);
  const auto edit = [percent](placement::Registry& edited) {
    placement::rewrite_packs(edited, percent);
    return Status();
  };
  return parts.registry.change(edit, after(parts.runtime.clock(), 10s));
}

}  // namespace

Result<schema::Verification> StorageAdmin::on(const api::GetVerified& /*request*/) const {
  const replica::Verifier::Report report = replicas.verifier().report();
  return schema::Verification{
      .boot = identity.boot,
      .running = report.running,
      .deep = report.task.deep,
      .repair = report.task.repair,
      .shards = report.shards,
      .shards_done = report.shards_done,
      .lost_shards = report.lost,
      .incomplete_bodies = report.incomplete,
      .orphaned_bodies = report.orphans,
      .drafts = report.drafts,
      .wrong = report.wrong,
      .read_rows = report.read.rows,
      .read_bytes = report.read.bytes,
      .read_shards = report.read.shards,
      .damaged = report.read.damaged,
      .mended = report.read.repaired,
      .incomplete_objects = schema::strings_of(report.incomplete_objects),
      .unreadable_bodies = report.unreadable,
      .unreadable_objects = schema::strings_of(report.unreadable_objects),
      .incomplete_coded_bodies = report.incomplete_coded,
      .incomplete_coded_objects = schema::strings_of(report.incomplete_coded_objects),
      .degraded_bodies = report.degraded,
      .unchecked = report.unchecked,
      .damaged_objects = report.unrepairable,
      .missing_files = report.files.lost.first,
      .unreadable_files = report.files.unreadable.first,
      .store_damage = observe::json_safe(report.lost_rows)};
}

Result<schema::SegmentReport> StorageAdmin::on(const api::GetSegments& /*request*/) const {
  if (storage.segments == nullptr) return no_segments(config);
  const bodies::SegmentValues::Report report = storage.segments->report();
  schema::SegmentReport out{identity.boot,      report.counts, report.compacting,
                            report.moved_bytes, report.failed, report.passed_over};
  for (const auto& segment : report.segments)
    out.segments.push_back({segment.name, segment.bytes, segment.live_bytes, segment.going});
  return out;
}

Result<schema::Verification> StorageAdmin::on(const api::Verify& request) const {
  DRUMLIN_TRY(replicas.verifier().begin({request.deep, request.repair}));
  return on(api::GetVerified{});
}

Result<schema::SegmentReport> StorageAdmin::on(const api::CompactSegments& request) const {
  if (storage.segments == nullptr) return no_segments(config);
  if (!replicas.has_room_to_tidy()) {
    return Status(Code::kNoSpace, "the disk is too full for a compaction");
  }
  if (request.waste_percent) {
    completeness.await_release(failed);
    if (const std::string& why = completeness.why_protected(); !why.empty()) {
      return Status(Code::kFailedPrecondition, "older files may hold last copies, because " + why);
    }
  }
  storage.segments->compact(request.waste_percent);
  replicas.tidy();
  // Afterwards, because a node must be able to free its own disk while the cluster is down.
  if (request.waste_percent) {
    DRUMLIN_TRY(ask_to_rewrite_packs(*this, *request.waste_percent)
                    .with_context("the segments are being compacted, but the packs cannot be"));
  }
  return on(api::GetSegments{});
}

// Reads the bucket rows of all shards on this node, but no objects.
Result<schema::Migrations> StorageAdmin::on(const api::GetMigrations& /*request*/) const {
  std::vector<std::pair<shard::Keys, uint32_t>> shards;  // with their levels
  size_t below = 0;
  for (const replica::ShardStatus& shard : replicas.status()) {
    shards.emplace_back(replicas.group(shard.shard)->applier().keys(), shard.level);
    if (shard.level < config.feature_level) ++below;
  }
  const auto view = storage.kv->snapshot(kv::Access::kBlocking);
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
  return schema::Migrations{config.feature_level, shards.size(), below, buckets,
                            replicas.chunk_upkeep().bodies_in_rows()};
}

}  // namespace drumlin::node
