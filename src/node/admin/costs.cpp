#include "node/admin/costs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/text/text.h"
#include "placement/survival.h"
#include "replica/coding/messages.h"
#include "replica/collector/collector.h"
#include "replica/copies/sole_copies.h"
#include "runtime/fan_out.h"
#include "store/usage.h"

namespace drumlin::node {
namespace {

constexpr size_t kNamedInCosts = 5;
// A command must not wait long for the figures, least of all while shards are down.
constexpr Duration kCostUsageTimeout = 2s;
constexpr Duration kCostCountTimeout = 3s;
constexpr Duration kCostCountPause = 200ms;
constexpr size_t kInspectedAtOnce = 8;

std::string failures_of(size_t number, std::string_view noun) {
  return number == 0 ? fmt::format("no {}", noun) : with_noun(number, noun);
}

std::string first_names(const std::set<std::string>& names) {
  std::vector<std::string> first;
  for (auto name = names.begin(); name != names.end() && first.size() < kNamedInCosts; ++name)
    first.push_back(observe::json_safe(*name));
  return fmt::format("{}{}", fmt::join(first, "; "),
                     names.size() > first.size() ? "; and more" : "");
}

std::string stored_objects(const Costs& parts) {
  const store::Call call{after(parts.runtime.clock(), kCostUsageTimeout),
                         {auth::Principal::root(), "admin:ViewUsage"}};
  const auto report = store::report_usage(parts.router, call);
  if (!report.ok()) return "all objects (which cannot be counted now)";
  uint64_t objects = 0;
  size_t buckets = 0;
  for (const auto* const rows : {&report->buckets, &report->namespaces}) {
    for (const store::UsageReport::Row& row : *rows) {
      objects += row.objects;
      buckets += row.objects > 0 ? 1 : 0;
    }
  }
  return fmt::format("{} in {}", with_noun(objects, "object"), with_noun(buckets, "bucket"));
}

// Also those whose files cannot be listed.
std::vector<uint32_t> shards_with_fragments(const Costs& parts, const drives::DrivePtr& drive) {
  std::vector<uint32_t> out;
  for (uint32_t shard = 0; shard < parts.registry.table().shards(); ++shard) {
    const auto files = parts.services.files->list(shard, drive);
    const auto is_copy = [](const drives::BodyFiles::Listed& file) { return file.id.is_copy(); };
    if (!files.ok() || !std::ranges::all_of(*files, is_copy)) out.push_back(shard);
  }
  return out;
}

struct CodedRisk {
  uint64_t bodies = 0;
  size_t uncounted_shards = 0;
};

// Has the holders list their files now. A leader of an earlier release has only its last count.
CodedRisk inspect_shards(const Costs& parts, const std::vector<uint32_t>& shards, bool is_usable) {
  const auto inspect = [&services = parts.services, shards](size_t i) {
    return replica::ask_leader(
        services.runtime, services.nodes, replica::possible_leaders(services, shards[i]),
        replica::InspectShard{shards[i], services.options.self.value(), /*has_replica=*/true});
  };
  CodedRisk out;
  for (const auto& found :
       results_of(parts.runtime, "inspect shard", shards.size(), kInspectedAtOnce, inspect)) {
    if (found.ok()) {
      out.bodies += found->unreadable + (is_usable ? found->incomplete + found->degraded : 0);
    } else if (!found.is(Code::kUnsupported)) {
      ++out.uncounted_shards;
    }
  }
  return out;
}

// The leaders count the fragments of usable drives only. So the bodies that depend on a drive that
// is away are unreadable by now, and those that depend on a usable one are at least degraded.
std::string coded_bodies_at_risk(const Costs& parts, const drives::DrivePtr& drive) {
  const placement::Registry& registry = parts.registry.get();
  if (registry.coding.changes == 0) return {};
  const size_t shards = registry.shards.size();
  // Under load, and after a start, a leader is often just counting.
  const Instant end = after(parts.runtime.clock(), kCostCountTimeout);
  replica::CodingReport report = parts.reports.survey().coding();
  while (report.shards < shards && parts.runtime.clock().now() < end) {
    parts.runtime.sleep_for(kCostCountPause).ignore();
    report = parts.reports.survey().coding();
  }
  const std::vector<uint32_t> concerned = shards_with_fragments(parts, drive);
  if (concerned.empty()) return {};
  CodedRisk risk{drive->usable() ? report.degraded_bodies : report.unreadable_bodies,
                 shards - std::min<size_t>(shards, report.shards)};
  // The last count misses fragments that were deleted from outside since then.
  if (risk.bodies == 0 && risk.uncounted_shards == 0)
    risk = inspect_shards(parts, concerned, drive->usable());
  const auto [bodies, uncounted_shards] = risk;
  if (bodies == 0 && uncounted_shards == 0) {
    // A listing does not show damage, and this drive may have the fragments that make up for it.
    if (!drive->usable()) return {};
    return fmt::format(
        "This drive's fragments of {} will be rebuilt from others, which were not read. Without "
        "--force, its files are moved first.",
        with_noun(concerned.size(), "shard"));
  }
  if (bodies == 0) {
    return fmt::format(
        "The fragments of {} are not counted yet, and those on this drive may be needed.",
        with_noun(uncounted_shards, "shard"));
  }
  return fmt::format("{} coded bodies {}, and may be lost without this drive{}.", bodies,
                     drive->usable() ? "lack fragments already" : "have too few fragments",
                     drive->usable() ? "" : "; `drumlin admin verify` names their objects");
}

}  // namespace

std::vector<std::string> Costs::of_change(const placement::Registry& before,
                                          const placement::Registry& after) const {
  const placement::Survival now = placement::survival_of(before);
  const placement::Survival then = placement::survival_of(after);
  std::vector<std::string> out;
  const auto note = [&](std::string_view what, size_t former, size_t next, std::string_view noun) {
    if (next >= former) return;
    out.push_back(fmt::format("{} will survive the loss of {}, instead of {}.", what,
                              failures_of(next, noun), former));
  };
  if (then.nodes >= now.nodes && then.nodes_of_bodies >= now.nodes_of_bodies &&
      then.zones_of_bodies >= now.zones_of_bodies && then.hosts_of_bodies >= now.hosts_of_bodies) {
    return out;
  }
  const std::string objects = stored_objects(*this);
  note("The cluster, with " + objects + ",", now.nodes, then.nodes, "node");
  if (!out.empty()) return out;
  const std::string bodies = "Of " + objects + ", the bytes of the large " +
                             (before.packing.changes == 0 ? "ones" : "and the packed ones");
  note(bodies, now.nodes_of_bodies, then.nodes_of_bodies, "node");
  if (before.has_hosts()) note(bodies, now.hosts_of_bodies, then.hosts_of_bodies, "host");
  note(bodies, now.zones_of_bodies, then.zones_of_bodies, "zone");
  return out;
}

std::vector<std::string> Costs::of_giving_up(const drives::DrivePtr& drive) const {
  std::vector<std::string> out;
  const auto sole =
      replica::find_sole_copies(drive, services, replicas.groups(), replicas.copy_proof());
  if (!sole.ok()) {
    out.push_back("It is not known which objects only this drive has: " +
                  observe::json_safe(sole.status().message()) + ".");
    return out;
  }
  if (!sole->objects.empty()) {
    std::set<std::string> buckets;
    for (const std::string& name : sole->objects)
      buckets.insert(name.substr(0, name.find_first_of("/,")));
    out.push_back(fmt::format("No other drive or node confirms a copy of {} in {}: {}.",
                              with_noun(sole->objects.size(), "object"),
                              with_noun(buckets.size(), "bucket"), first_names(sole->objects)));
  }
  if (sole->other_shards > 0) {
    out.push_back(fmt::format(
        "The drive may have the only copies of objects in {} of other nodes, which lack bodies or "
        "do not answer.",
        with_noun(sole->other_shards, "shard")));
  }
  if (sole->paired_shards > 0 && drive->usable()) {
    out.push_back(fmt::format(
        "The large objects of {} will have one copy, which was not read. Without --force, this "
        "drive's files are moved first.",
        with_noun(sole->paired_shards, "shard")));
  }
  if (std::string coded = coded_bodies_at_risk(*this, drive); !coded.empty())
    out.push_back(std::move(coded));
  return out;
}

}  // namespace drumlin::node
