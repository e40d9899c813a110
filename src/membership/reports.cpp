#include "membership/reports.h"

#include <algorithm>

#include "placement/disks.h"

namespace drumlin::membership {
namespace {

constexpr Duration kReportTimeout = 2s;
constexpr Duration kSizeLifetime = 5s;

NodeReport::Shard report_of(const placement::Registry& registry, uint32_t number,
                            const raft::Raft& core, uint64_t bytes) {
  const raft::Membership& members = core.members();
  placement::Replicas replicas{members.joint() ? members.outgoing : members.voters, members.all()};
  std::erase_if(replicas.learners, [&](NodeId node) { return replicas.voters.contains(node); });
  const auto is_retired = [&](NodeId node) {
    return placement::is_retired(registry, node, members.disk_of(node));
  };
  const bool settled =
      core.committed_members() && !members.joint() &&
      std::ranges::none_of(members.all(), is_retired) &&
      std::ranges::all_of(members.learners, [&](NodeId node) { return core.is_complete(node); });
  return {number, core.term(), std::move(replicas), settled, bytes};
}

}  // namespace

Reports::Reports(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<GetReport>([this](const GetReport&) { return own(); });
}

// A leaving node cannot compare its copies with the remaining ones while it or its drive is away.
// If each shard has only one, that is read before such a node may be removed: its damage may be
// unnoticed, or forgotten since a restart. Only the remover learns that a connected node is silent
// or lacks a drive, so this also begins for each node that has no replica left.
bool Reports::reads_sole_copies() {
  const placement::Registry& registry = parts_.registry.get();
  const auto may_be_removed = [&](const auto& each) {
    return each.second.state == placement::NodeRecord::State::kDraining &&
           each.first != parts_.config.id &&
           (!parts_.nodes.connected(each.first) || registry.shards_held_by(each.first) == 0);
  };
  if (registry.copies() > 1 || std::ranges::none_of(registry.nodes, may_be_removed)) {
    awaited_scrub_ = 0;
    return false;
  }
  replica::Scrub& scrub = parts_.replicas.scrub();
  // A file whose drive did not answer may be the damaged one.
  const bool has_skipped = scrub.last().number >= awaited_scrub_ && scrub.last().unread > 0;
  if (awaited_scrub_ == 0 || has_skipped) awaited_scrub_ = scrub.begin();
  return scrub.last().number < awaited_scrub_;
}

NodeReport Reports::own() {
  const auto leads = [](const replica::Group& group) {
    return group.core().role() == raft::Role::kLeader && !group.core().state_lost();
  };
  const Clock& clock = parts_.runtime.clock();
  for (const auto& [id, group] : parts_.replicas.groups()) {
    Size& size = sizes_[static_cast<uint32_t>(id.value())];
    if (!leads(*group) || clock.now() < size.valid_until) continue;
    const LogIndex applied = group->applied();
    if (applied != LogIndex() && applied == size.applied) continue;
    const auto bytes = group->applier().count_bytes();
    size = {bytes.value_or(size.bytes), after(clock, kSizeLifetime), bytes ? applied : LogIndex()};
    if (!bytes) continue;
    histories_[static_cast<uint32_t>(id.value())].note(clock.now(), bytes->local - bytes->striped);
  }
  // Before the question for damage, which may yield, and must see all that the scrub has found.
  const bool is_reading = reads_sole_copies();
  const bool has_damage = parts_.replicas.repair().has_damage();
  parts_.replicas.refresh_coding_report();
  // No wait from here on, so that the members are those of this version.
  const replica::Space& space = parts_.replicas.space();
  NodeReport out;
  out.incarnation = parts_.identity.incarnation;
  if (parts_.config.feature_level >= shard::kNamedDisks) {
    out.boot = parts_.identity.boot;
    out.admitted = parts_.peer_disks.admitted();
    out.just_admitted = parts_.peer_disks.just_admitted();
  }
  out.version = parts_.registry.get().version;
  out.boot_id = parts_.runtime.boot_id();
  out.host = parts_.config.host;
  busy_ <<= 1;
  busy_[0] = parts_.replicas.waiting() > 0;
  out.busy = busy_.count() > 1;
  out.capacity = space.body_space().total_bytes;
  out.free = space.body_space().free_bytes;
  if (space.copies_on_drives()) {
    out.system_capacity = space.total_bytes();
    out.system_free = space.free_bytes() - std::min(space.free_bytes(), space.reserve_bytes());
  }
  out.full = space.short_for_bodies();
  out.coding = parts_.replicas.coding_report();
  out.packing = parts_.replicas.packing_report();
  out.copies_in_rows =
      parts_.config.feature_level >= shard::kPacks && !parts_.config.keeps_copies_in_files();
  if (parts_.drives != nullptr) {
    out.unusable_drives = static_cast<uint32_t>(
        std::ranges::count_if(parts_.drives->all(), std::not_fn(&drives::DriveEntry::usable)));
  }
  out.stray_shards = static_cast<uint32_t>(parts_.replicas.shards_with_unproven_files());
  const replica::MissingBodies::Summary missing = parts_.replicas.missing_bodies();
  out.lost_bodies = missing.lost;
  out.looks_for_bodies = missing.fetching() || is_reading;
  // A node that is to be removed may have the last intact copy of what is damaged here.
  out.awaited_bodies = missing.away + missing.overdue + (has_damage ? 1 : 0);
  for (const NodeId peer : parts_.nodes.connected_peers())
    out.hears.insert(peer);
  for (const auto& [id, group] : parts_.replicas.groups()) {
    const auto number = static_cast<uint32_t>(id.value());
    if (!group->life().vacant()) ++out.replicas;
    // Without a size the shard would be planned as an empty one.
    if (!leads(*group) || sizes_[number].valid_until == Instant()) continue;
    const replica::Applier::Bytes& bytes = sizes_[number].bytes;
    out.led.push_back(report_of(parts_.registry.get(), number, group->core(), bytes.objects));
    if (bytes.local != bytes.objects || bytes.striped != 0)
      out.sizes[number] = {bytes.local - bytes.striped, bytes.striped};
    if (const uint64_t fluctuation = histories_[number].fluctuation(clock.now()); fluctuation > 0)
      out.fluctuations[number] = fluctuation;
  }
  return out;
}

Survey Reports::survey() {
  auto reports = parts_.nodes.call_all(parts_.nodes.peers(), GetReport{},
                                       after(parts_.runtime.clock(), kReportTimeout));
  Survey out;
  out.nodes.emplace(parts_.config.id, own());
  for (auto& [node, report] : reports) {
    if (report.ok()) out.nodes.emplace(node, std::move(*report));
  }
  out.mixed_releases = std::ranges::any_of(out.nodes, [this](const auto& each) {
    return parts_.replicas.level_of(each.first).value_or(0) < shard::kCatalogueRecovery;
  });
  return out;
}

}  // namespace drumlin::membership
