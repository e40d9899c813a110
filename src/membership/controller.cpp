#include "membership/controller.h"

#include "placement/changes.h"

namespace drumlin::membership {
namespace {

// The first start ends with the first registry, which should not keep clients waiting.
constexpr Duration kFirstStartPoll = 20ms;
constexpr Duration kFirstStartTime = 3s;
constexpr Duration kBusyRound = 200ms;
constexpr Duration kIdleRound = 1s;
constexpr Duration kRoundTimeout = 5s;
// Between two steps of weighing slots, so that the former holders have freed their fragments.
constexpr int kFragmentChecksPerStep = 3;

}  // namespace

uint64_t expected_bytes_per_s(const Config& config) {
  constexpr uint64_t kWithoutLimit = 256 << 20;
  const uint64_t limit = config.limits.snapshot_bytes_per_s;
  return limit == 0 ? kWithoutLimit : limit;
}

void Controller::run(Cancellation& stop) {
  Instant due{};
  uint64_t version = 0;
  const placement::Registry& registry = parts_.registry.get();
  const Instant hurry_until = after(parts_.runtime.clock(), kFirstStartTime);
  const auto pause = [&] {
    const bool is_first_start = registry.version == 0 && parts_.identity.boot == 1;
    return is_first_start && parts_.runtime.clock().now() < hurry_until ? kFirstStartPoll
                                                                        : kBusyRound;
  };
  while (parts_.runtime.sleep_for(pause(), &stop).ok()) {
    if (!registry.names_disks && parts_.replicas.leader(0) == parts_.config.id) name_disks();
    if (registry.version == 0 || parts_.replicas.leader(0) != parts_.config.id) {
      heard_.clear();
      seen_ = {};
      continue;
    }
    const bool busy = registry.backlog.moves > 0 || registry.version != version;
    if (!busy && parts_.runtime.clock().now() < due) continue;
    version = registry.version;
    round();
    due = after(parts_.runtime.clock(), kIdleRound);
  }
}

void Controller::name_disks() {
  // A former leader may have stored the first registry, and stopped before it could tell any node.
  const Term term = parts_.replicas.term(0);
  if (parts_.config.feature_level >= shard::kNamedDisks && refreshed_in_ != term &&
      parts_.replicas.shard_level(0) >= shard::kMembership &&
      parts_.registry.refresh(after(parts_.runtime.clock(), kRoundTimeout)).ok()) {
    refreshed_in_ = term;
  }
  if (!parts_.registry.may_name_disks()) return;
  const Survey survey = parts_.reports.survey();
  const Status done =
      parts_.registry.name_disks(survey, after(parts_.runtime.clock(), kRoundTimeout));
  if (!done.ok()) {
    parts_.observer.log.debug("membership", "the registry cannot name the disks yet",
                              {{"why", done.to_string()}});
  }
}

// A node that only this one cannot reach is not dead.
void Controller::note_signs_of_life(const Survey& survey) {
  const Instant now = parts_.runtime.clock().now();
  for (const auto& [id, node] : parts_.registry.get().nodes)
    heard_.try_emplace(id, now);
  for (const auto& [id, report] : survey.nodes) {
    heard_[id] = now;
    for (const NodeId other : report.hears)
      heard_[other] = now;
  }
}

void Controller::note_slots() {
  if (seen_.weighs_slots) seen_.slots_settled = true;
  if (seen_.survey.coding().moving_slots > 0 || parts_.registry.get().backlog.moves > 0)
    seen_.slots_settled = false;
  const Instant now = parts_.runtime.clock().now();
  // Earlier releases cannot read a registry with declined slots.
  seen_.weighs_slots = now >= weigh_slots_at_ && parts_.registry.check_hosts().ok();
  if (seen_.weighs_slots)
    weigh_slots_at_ = now + kFragmentChecksPerStep * parts_.config.timers.fragment_check;
}

void Controller::round() {
  seen_.survey = parts_.reports.survey();
  note_signs_of_life(seen_.survey);
  note_slots();
  const auto leaders = seen_.survey.leaders(parts_.registry.get().shards.size());
  for (const auto& [leader, shard] : leaders) {
    if (shard != nullptr)
      seen_.sizes[shard->number] = seen_.survey.nodes.at(leader).load_of(*shard);
  }
  for (const auto& [id, heard] : heard_)
    seen_.silences[id] = parts_.runtime.clock().now() - heard;
  const placement::Registry basis = parts_.registry.get();
  const std::map<NodeId, placement::NodeRecord>& before = basis.nodes;
  const ControllerOptions options{parts_.config.dead_after, expected_bytes_per_s(parts_.config)};
  // A plan for a hundred nodes takes too long for the reactor.
  placement::Registry planned =
      parts_.runtime.offload([&] { return next_registry(basis, seen_, options); });
  if (parts_.config.is_drive_of_machine()) {
    const bool may_pack =
        parts_.config.feature_level >= shard::kPacks && parts_.config.keeps_copies_in_files();
    const uint32_t level = may_pack ? shard::kPacks : shard::kErasureCoding;
    const bool may_code = planned.coding.changes == 0 && parts_.registry.check_upgraded(level).ok();
    placement::set_machine_defaults(planned, may_code, may_pack);
  }
  // Simulated disks rarely differ enough.
  for (auto& [id, node] : planned.nodes) {
    if (!seen_.weighs_slots || planned.coding.scheme.data < 2) break;
    node.declined_slots = parts_.runtime.buggify("membership.slots_declined", node.declined_slots,
                                                 uint8_t{0}, placement::NodeRecord::kAllSlots);
  }
  // After another change, the next round plans again.
  const auto edit = [&](placement::Registry& registry) {
    if (registry.version == basis.version) registry = planned;
    return Status();
  };
  const Status done = parts_.registry.change(edit, after(parts_.runtime.clock(), kRoundTimeout));
  if (!done.ok())
    parts_.observer.log.debug("membership", "a round failed", {{"why", done.to_string()}});
  for (const auto& [id, node] : before) {
    if (!parts_.registry.get().nodes.contains(id))
      parts_.observer.log.warn("membership", "a node was removed", {{"peer", id}});
  }
  for (const auto& [id, node] : parts_.registry.get().nodes) {
    if (!before.contains(id)) continue;
    if (before.at(id).declined_slots != node.declined_slots) {
      parts_.observer.log.info(
          "membership", "a node's share of the slots follows its free space",
          {{"peer", id}, {"declined_sixteenths", uint64_t{node.declined_slots}}});
    }
    if (before.at(id).disk != node.disk && node.boot_range != 0) {
      parts_.runtime.probe("membership.disk_entered");
      parts_.observer.log.info("membership", "a node has a new disk",
                               {{"peer", id}, {"incarnation", node.incarnation}});
    }
    if (before.at(id).state == node.state) continue;
    const bool dead = node.state == placement::NodeRecord::State::kDead;
    if (dead) parts_.runtime.probe("membership.node_dead");
    parts_.observer.log.write(dead ? observe::Level::kWarn : observe::Level::kInfo, "membership",
                              "the state of a node has changed",
                              {{"peer", id}, {"state", std::string(name_of(node.state))}});
  }
}

}  // namespace drumlin::membership
