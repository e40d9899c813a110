#include "node/admin/capacity.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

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

boost::json::object coding_counts_json(const placement::Registry& registry,
                                       const replica::CodingReport& report, uint64_t bytes,
                                       uint64_t stored_bytes) {
  const coding::Scheme scheme = registry.coding.scheme;
  return {{"scheme", scheme.data == 0 ? "off" : scheme.name()},
          {"copies", registry.copies()},
          {"object_bytes", bytes},
          {"stored_bytes", stored_bytes},
          {"cost_per_byte",
           bytes == 0 ? 0.0 : static_cast<double>(stored_bytes) / static_cast<double>(bytes)},
          {"coded_bodies", report.coded_bodies},
          {"coded_bytes", report.coded_bytes},
          {"fragment_bytes", report.fragment_bytes},
          {"backlog_bodies", report.backlog_bodies},
          {"backlog_bytes", report.backlog_bytes},
          {"retired_bodies", report.retired_bodies},
          {"degraded_bodies", report.degraded_bodies},
          {"unreadable_bodies", report.unreadable_bodies},
          {"fragments_to_restore", report.fragments_to_restore},
          {"moving_slots", report.moving_slots},
          {"problem", observe::json_safe(report.problem)}};
}

}  // namespace

std::string id_text_of(const drives::DriveEntry& drive) {
  return drive.id == 0 ? "" : fmt::format("{:016x}", drive.id);
}

boost::json::object drive_json(const LocalNode& self, const replica::Space& system,
                               const drives::DriveEntry& drive) {
  const std::string path = drive.is_system() ? self.runtime.disk().root() : drive.path;
  boost::json::object out{{"path", observe::json_safe(path)},
                          {"id", id_text_of(drive)},
                          {"system", drive.is_system()},
                          {"state", name_of(drive.state())},
                          {"problem", observe::json_safe(drive.problem)}};
  if (!drive.usable()) return out;
  // A DriveSet without data drives does not look at its space.
  out["free_bytes"] = drive.is_system() ? system.free_bytes() : drive.space.free_bytes;
  out["total_bytes"] = drive.is_system() ? system.total_bytes() : drive.space.total_bytes;
  return out;
}

boost::json::object cluster_coding_json(const placement::Registry& registry,
                                        const membership::Survey& survey) {
  const replica::CodingReport report = survey.coding();
  uint64_t bytes = 0;
  for (const placement::ShardLoad& shard : survey.load(registry.shards.size()).shards)
    bytes += shard.bytes + shard.striped_bytes;
  // The sizes of shards are some seconds old.
  bytes = std::max(bytes, report.coded_bytes + report.copied_bytes);
  boost::json::object out =
      coding_counts_json(registry, report, bytes,
                         report.fragment_bytes + (bytes - report.coded_bytes) * registry.copies());
  out["uncounted_shards"] = count_uncounted_shards(registry, survey);
  return out;
}

boost::json::object led_coding_json(const placement::Registry& registry,
                                    const replica::CodingReport& report) {
  return coding_counts_json(registry, report, report.coded_bytes + report.copied_bytes,
                            stored_bytes_of(registry, report));
}

std::vector<std::string> coding_warnings(const health::Monitor& monitor,
                                         const membership::Survey& survey) {
  health::Facts facts = monitor.facts();
  facts.coding = survey.coding();
  facts.coding_of_cluster = true;
  return health::warnings_of(health::judge(facts, "coding"), "coding");
}

std::string with_cost(boost::json::object out, const std::vector<std::string>& cost) {
  if (!cost.empty()) out["cost"] = boost::json::value_from(cost);
  return boost::json::serialize(out) + "\n";
}

uint64_t stored_bytes_of(const placement::Registry& registry, const replica::CodingReport& report) {
  return report.fragment_bytes + report.copied_bytes * registry.copies();
}

}  // namespace drumlin::node
