#include "node/admin/capacity.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/health/rules.h"

namespace drumlin::node {
namespace {

// A leader that has an older registry may have counted for another scheme.
uint64_t count_uncounted_shards(const placement::Registry& registry,
                                const membership::Survey& survey) {
  if (registry.coding.changes == 0) return 0;
  uint64_t counted = 0;
  for (const auto& [node, report] : survey.nodes) {
    if (report.version >= registry.version) counted += report.coding.shards;
  }
  return registry.shards.size() - std::min<uint64_t>(counted, registry.shards.size());
}

schema::Coding coding_counts(const placement::Registry& registry,
                             const replica::CodingReport& report, uint64_t bytes,
                             uint64_t stored_bytes) {
  const coding::Scheme scheme = registry.coding.scheme;
  return {.scheme = scheme.data == 0 ? "off" : scheme.name(),
          .copies = registry.copies(),
          .object_bytes = bytes,
          .stored_bytes = stored_bytes,
          .cost_per_byte =
              bytes == 0 ? 0.0 : static_cast<double>(stored_bytes) / static_cast<double>(bytes),
          .coded_bodies = report.coded_bodies,
          .coded_bytes = report.coded_bytes,
          .fragment_bytes = report.fragment_bytes,
          .backlog_bodies = report.backlog_bodies,
          .backlog_bytes = report.backlog_bytes,
          .retired_bodies = report.retired_bodies,
          .degraded_bodies = report.degraded_bodies,
          .unreadable_bodies = report.unreadable_bodies,
          .fragments_to_restore = report.fragments_to_restore,
          .moving_slots = report.moving_slots,
          .problem = report.problem};
}

}  // namespace

std::string id_text_of(const drives::DriveEntry& drive) {
  return drive.id == 0 ? "" : fmt::format("{:016x}", drive.id);
}

schema::Drive describe_drive(const LocalNode& self, const replica::Space& system,
                             const drives::DriveEntry& drive) {
  schema::Drive out{drive.is_system() ? self.runtime.disk().root() : drive.path, id_text_of(drive),
                    drive.is_system(), std::string(name_of(drive.state())), drive.problem};
  if (!drive.usable()) return out;
  // A DriveSet without data drives does not look at its space.
  out.free_bytes = drive.is_system() ? system.free_bytes() : drive.space.free_bytes;
  out.total_bytes = drive.is_system() ? system.total_bytes() : drive.space.total_bytes;
  return out;
}

schema::Coding cluster_coding(const placement::Registry& registry,
                              const membership::Survey& survey) {
  const replica::CodingReport report = survey.coding();
  uint64_t bytes = 0;
  for (const placement::ShardLoad& shard : survey.load(registry.shards.size()).shards)
    bytes += shard.bytes + shard.striped_bytes;
  // The sizes of shards are some seconds old.
  bytes = std::max(bytes, report.coded_bytes + report.copied_bytes);
  schema::Coding out =
      coding_counts(registry, report, bytes,
                    report.fragment_bytes + (bytes - report.coded_bytes) * registry.copies());
  out.uncounted_shards = count_uncounted_shards(registry, survey);
  return out;
}

schema::Coding led_coding(const placement::Registry& registry,
                          const replica::CodingReport& report) {
  return coding_counts(registry, report, report.coded_bytes + report.copied_bytes,
                       stored_bytes_of(registry, report));
}

std::vector<std::string> coding_warnings(const health::Monitor& monitor,
                                         const membership::Survey& survey) {
  health::Facts facts = monitor.facts();
  facts.coding = survey.coding();
  facts.coding_of_cluster = true;
  return health::warnings_of(health::judge(facts, "coding"), "coding");
}

uint64_t stored_bytes_of(const placement::Registry& registry, const replica::CodingReport& report) {
  return report.fragment_bytes + report.copied_bytes * registry.copies();
}

}  // namespace drumlin::node
