// SmallCluster: the registry and its copies, the controller, and the operator.
#include <algorithm>

#include "membership/disks/disk_admission.h"
#include "placement/changes.h"
#include "placement/disks.h"
#include "placement/removal.h"
#include "placement/restart_rules.h"
#include "sim/rigs/disks/small_cluster.h"

namespace drumlin::raft::sim {
namespace {

using placement::Registry;
using NodeState = placement::NodeRecord::State;

// A shard that begins empty takes its first index from the clock.
constexpr WallTime kNow{Duration(1'800'000'000'000'000'000)};

}  // namespace

// --- Copies

const SmallCluster::Version* SmallCluster::intern(Registry registry) const {
  const auto [found, is_new] = shared_->versions.try_emplace(registry.encode());
  if (!is_new) return &found->second;
  require(Registry::decode(found->first).ok(), "a registry cannot be decoded");
  // As membership::ClusterState::witnesses_of().
  Nodes witnesses = placement::possible_voters(registry.shards[0]);
  std::erase_if(witnesses, [&](NodeId id) { return placement::awaits_disk(registry, id); });
  found->second = {std::move(registry), shared_->versions.size(), std::move(witnesses)};
  return &found->second;
}

const SmallCluster::Version* SmallCluster::edited(const Version* base, uint64_t step,
                                                  const Edit& change) const {
  Registry next = base->registry;
  change(next);
  next.version += step;
  return intern(std::move(next));
}

const SmallCluster::Version* SmallCluster::newer(const Version* one, const Version* other) {
  return one == nullptr || other->registry.version > one->registry.version ? other : one;
}

bool SmallCluster::admits(const Version& judge, NodeId id, size_t machine, const Version& shown) {
  const rpc::Standing standing{rpc::Standing::Disk::kMember, shown.registry.version};
  return membership::judge_disk(judge.registry, NodeId(), id, incarnation_of(machine), standing)
      .status.ok();
}

bool SmallCluster::names(const Version& version, size_t machine) const {
  const auto found = version.registry.nodes.find(node(machine));
  return found != version.registry.nodes.end() &&
         found->second.incarnation == incarnation_of(machine);
}

// A real node stops when it hears that it is retired. Here it goes on, and may try others.
bool SmallCluster::connects(size_t one, size_t other) const {
  if (node(one) == node(other) || is_silent(one) || is_silent(other)) return false;
  return admits(*at(one).copy, node(other), other, *at(other).copy) &&
         admits(*at(other).copy, node(one), one, *at(one).copy);
}

bool SmallCluster::adopt(size_t machine, const Version* version) {
  if (newer(at(machine).copy, version) == at(machine).copy) return false;
  edit(machine).copy = version;
  return true;
}

bool SmallCluster::learn(size_t machine, size_t from) {
  return at(machine).copy != at(from).copy && connects(machine, from) &&
         adopt(machine, at(from).copy);
}

bool SmallCluster::refresh(size_t machine) {
  const Version* const version = histories_[0].stored;
  return !is_catalogue() && at(machine).copy != version &&
         admits(*version, node(machine), machine, *at(machine).copy) && adopt(machine, version);
}

void SmallCluster::spread() {
  if (case_->has(DiskCase::kLag)) return;
  for (size_t machine = 0; machine < size(); ++machine) {
    if (is_lost(machine)) continue;
    refresh(machine);
    for (size_t from = 0; from < size(); ++from)
      learn(machine, from);
  }
}

// --- The controller

const SmallCluster::Version*& SmallCluster::stored(std::optional<size_t> leader) {
  return histories_[is_catalogue() ? at(leader.value()).history : 0].stored;
}

// A write of the registry takes no place in the log here. It needs the majority that a read needs.
bool SmallCluster::can_commit(size_t leader) const {
  Machines members;
  for (size_t other = 0; other < size(); ++other) {
    if (other != leader && core(leader).members().disk_of(node(other)) == core(other).disk())
      members.push_back(other);
  }
  return read(leader, members).has_value();
}

// As membership::Reports, and update_shards() of the controller.
bool SmallCluster::has_settled(size_t leader, const Version& version) const {
  const Raft& own = core(leader);
  const Membership& members = own.members();
  const placement::Replicas& target = version.registry.shards[0].target;
  const auto is_retired = [&](NodeId id) {
    return placement::is_retired(version.registry, id, members.disk_of(id));
  };
  return at(leader).copy == &version && members.voters == target.voters &&
         members.learners == target.learners && !members.joint() && own.committed_members() &&
         std::ranges::none_of(members.all(), is_retired) &&
         std::ranges::all_of(members.learners, [&](NodeId id) { return own.is_complete(id); });
}

// Null: there is nothing to do.
const SmallCluster::Version* SmallCluster::after_chore(Chore chore, NodeId id,
                                                       std::optional<size_t> leader,
                                                       const Version* base) const {
  const Registry& now = base->registry;
  const placement::ShardRecord& shard = now.shards[0];
  const placement::Replicas& wanted = case_->target;
  const bool all_have_joined = now.last_id >= *wanted.all().rbegin();
  switch (chore) {
    case Chore::kNewDisk: {
      if (!now.nodes.contains(id)) return nullptr;
      const rpc::Standing fresh{rpc::Standing::Disk::kFresh, 0};
      if (!membership::judge_disk(now, NodeId(), id, incarnation_of(size()), fresh).status.ok())
        return nullptr;
      require(placement::awaits_disk(now, id), "node ", id, " may connect with a second disk");
      return edited(base, 1, [&](Registry& next) {
        placement::enter_disk(next, id, incarnation_of(size()));
        next.nodes.at(id).state = NodeState::kActive;
      });
    }
    case Chore::kJoin: {
      if (all_have_joined) return nullptr;
      const Version* const joining = edited(base, 1, [&](Registry& next) {
        const placement::NodeAddress address{(now.last_id + 1).to_string()};
        require(placement::join(next, {address, {}, {}}, kNow).ok(), "a join is refused");
      });
      return edited(joining, 1, [&](Registry& next) {
        placement::confirm_join(next, next.last_id, incarnation_of(size()));
      });
    }
    case Chore::kRetarget:  // stands for the planner
      if (!all_have_joined || shard.target == wanted) return nullptr;
      return edited(base, 1, [&](Registry& next) { next.shards[0].retarget(wanted); });
    case Chore::kEndMove:
      if (!shard.moving || !leader || !has_settled(*leader, *base)) return nullptr;
      return edited(base, 1,
                    [&](Registry& next) { placement::observe(next, 0, shard.target, true); });
    case Chore::kRemove:
      if (!now.nodes.contains(id) || shard.target != wanted || shard.holders.contains(id))
        return nullptr;
      return edited(base, 1, [&](Registry& next) {
        next.nodes.at(id).state = NodeState::kDraining;
        require(placement::remove(next, {}, id).ok(), "a removal is refused");
      });
  }
  return nullptr;
}

bool SmallCluster::do_chore(Chore chore, NodeId id, std::optional<size_t> leader) {
  const Version* const base =
      is_catalogue() ? newer(stored(leader), at(*leader).copy) : stored(leader);
  const Version* const next = after_chore(chore, id, leader, base);
  if (next == nullptr || (is_catalogue() && !can_commit(*leader))) return false;
  stored(leader) = next;
  if (is_catalogue()) adopt(*leader, next);
  if (chore == Chore::kNewDisk || chore == Chore::kJoin) {
    add_machine(chore == Chore::kJoin ? next->registry.last_id : id, next);
    // Lost machines that go on among themselves are another cluster.
    if (is_catalogue() && histories_[at(*leader).history].end != Restart::kNone)
      edit(size() - 1).lost = true;
  }
  spread();
  return true;
}

// --- drumlin admin replace

SmallCluster::Remaining SmallCluster::remaining(bool with_stored) const {
  Remaining out;
  if (with_stored && !is_catalogue()) out.newest = histories_[0].stored;
  for (const auto& each : machines_) {
    if (!each->lost) out.newest = newer(out.newest, each->copy);
  }
  for (size_t machine = 0; machine < size(); ++machine) {
    if (!is_lost(machine) && names(*out.newest, machine)) out.machines.push_back(machine);
  }
  return out;
}

Nodes SmallCluster::lost_nodes(const Version& version) const {
  Nodes out;
  for (size_t machine = 0; machine < size(); ++machine) {
    if (is_lost(machine) && names(version, machine)) out.insert(node(machine));
  }
  return out;
}

// As in node/recovery/shard_recovery.cpp.
placement::ReplicaView SmallCluster::view_of(size_t machine) const {
  using Copy = placement::ReplicaView::Copy;
  const Raft& own = core(machine);
  placement::ReplicaView out;
  out.copy = !own.state_lost() ? Copy::kWhole : is_vacant(machine) ? Copy::kNone : Copy::kFilling;
  out.has_state = !own.state_lost();
  out.leads = leads(machine);
  out.term = own.term().value();
  out.last_term = own.log().last_term().value();
  out.last_index = own.last_index().value();
  out.voters = own.members().voters;
  out.outgoing = own.members().outgoing;
  out.shortened = own.damage().mark != 0;
  out.disk = own.disk();
  out.disks = own.members().disks;
  return out;
}

std::optional<placement::ShardRestart> SmallCluster::plan(const Remaining& left) const {
  placement::ShardViews views;
  for (const size_t machine : left.machines)
    views[node(machine)] = view_of(machine);
  return placement::plan_restart_in(left.newest->registry, 0, views, {node(left.machines.front())},
                                    kNow)
      .value();
}

// The first remaining machine gets the command. It does not wait for the lost ones to be silent.
bool SmallCluster::retire_lost() {
  const Remaining left = remaining(case_->catalogue != DiskCase::Catalogue::kLostToo);
  if (left.machines.empty()) return false;
  const size_t asked = left.machines.front();
  const Nodes named = lost_nodes(*left.newest);
  if (named.empty()) return true;
  Nodes unsound;
  bool is_led = false;
  for (const size_t machine : left.machines) {
    is_led = is_led || leads(machine);
    if (!core(machine).is_member() || core(machine).state_lost() ||
        core(machine).damage().mark != 0)
      unsound.insert(node(machine));
  }
  const bool waits =
      !is_led && placement::waits_for_retirement(left.newest->registry.shards[0], named, unsound);
  const bool forked = is_catalogue() ? plan(left).has_value() || waits
                                     : case_->catalogue == DiskCase::Catalogue::kLostToo;
  const Edit retire_all = [&](Registry& next) {
    for (const NodeId id : named) {
      const bool is_the_same =
          next.nodes.contains(id) &&
          next.nodes.at(id).incarnation == left.newest->registry.nodes.at(id).incarnation;
      if (is_the_same) placement::retire_disk(next, id, forked);
    }
    for (const NodeId id : placement::nodes_without_disk(next)) {
      if (forked && !named.contains(id)) placement::retire_disk(next, id, forked);
    }
  };
  if (forked) {
    const Version* const imposed = edited(left.newest, Registry::kVersionLeap, retire_all);
    adopt(asked, imposed);
    if (is_catalogue()) return true;
    // The restart of shard 0 waits until all have it.
    histories_[0].stored = imposed;
    for (const size_t machine : left.machines)
      adopt(machine, imposed);
    return true;
  }
  std::optional<size_t> leader;
  for (const size_t machine : left.machines) {
    if (is_catalogue() && leads(machine) && can_commit(machine)) leader = machine;
  }
  if (is_catalogue() && !leader) return false;
  stored(leader) = edited(newer(stored(leader), left.newest), 1, retire_all);
  if (is_catalogue()) adopt(asked, stored(leader));
  return true;
}

bool SmallCluster::retire(const Machines& lost) {
  for (const size_t machine : lost)
    edit(machine).lost = true;
  const bool done = retire_lost();
  spread();
  return done;
}

bool SmallCluster::names_removed_voter(const Remaining& left) const {
  return std::ranges::any_of(left.machines, [&](size_t machine) {
    const Membership& members = core(machine).members();
    return !placement::removed_voters(left.newest->registry, members.voters, members.outgoing)
                .empty();
  });
}

// The operator accepts the loss if, and only if, the plan is not lossless.
SmallCluster::Restart SmallCluster::restart_shard() {
  const Remaining left = remaining(/*with_stored=*/true);
  const bool has_cause =
      std::ranges::any_of(machines_, &Machine::lost) || names_removed_voter(left);
  if (!has_cause || left.machines.empty() || !lost_nodes(*left.newest).empty())
    return Restart::kNone;
  const std::optional<placement::ShardRestart> restart = plan(left);
  if (!restart) return Restart::kNone;
  for (const size_t machine : left.machines) {
    adopt(machine, left.newest);
    require(at(machine).copy == left.newest, "two registries have one version");
  }
  const Version* const recorded =
      edited(left.newest, is_catalogue() ? Registry::kVersionLeap : 1, [&](Registry& next) {
        placement::record_restarts(next, {*restart}, placement::nodes_without_disk(next));
      });
  const auto is_host = [&](size_t machine) { return node(machine) == restart->host; };
  const size_t host = *std::ranges::find_if(left.machines, is_host);
  carry_out(*restart, host, left.machines);
  histories_.back().stored = recorded;
  stored(host) = recorded;
  for (const size_t machine : left.machines)
    adopt(machine, recorded);
  require(elect(host, {}), "the host of a restart does not lead");
  spread();
  return restart->lossless ? Restart::kLossless : Restart::kLossy;
}

// As replica::LifeCycle::restart().
void SmallCluster::carry_out(const placement::ShardRestart& restart, size_t host,
                             const Machines& left) {
  const Term term(restart.term);
  const LogIndex index(restart.index);
  History& last = histories_.back();
  if (restart.lossless) {
    require(at(host).history + 1 == histories_.size() && has_committed(host, Term(UINT64_MAX)),
            "the lossless restart on ", name(host), " loses a committed entry");
    // The host keeps its whole log, of which a lost leader may still commit more.
    for (LogIndex i = last.start + last.committed.size() + 1; i <= core(host).last_index(); ++i)
      last.committed.push_back({core(host).log().term_at(i), term});
  }
  last.end = restart.lossless ? Restart::kLossless : Restart::kLossy;
  for (size_t machine = 0; machine < size(); ++machine) {
    if (std::ranges::count(left, machine) == 0) edit(machine).lost = true;
  }
  const Membership members{{restart.host}, {}, restart.learners, restart.disks};
  histories_.push_back({index, term + case_->last_term, {}, members});
  Machine& own = edit(host);
  own.history = histories_.size() - 1;
  own.torn.clear();
  own.core.enter_term(term);
  own.core.set_state_lost(false);
  own.core.install_snapshot(index, term, members);
  own.core.accept_loss();
  complete_writes(host);
}

// --- The recovery from any state

std::optional<size_t> SmallCluster::find_leader(const Machines& among) {
  for (const size_t machine : among) {
    if (leads(machine)) return machine;
  }
  // A first campaign may only teach the candidate the present term. Voters time out first.
  for (const bool only_voters : {true, true, false, false}) {
    for (const size_t machine : among) {
      if (only_voters && !core(machine).is_voter()) continue;
      Machines others = among;
      std::erase(others, machine);
      if (elect(machine, others)) return machine;
    }
  }
  return std::nullopt;
}

// One round of the leader and the controller. Returns whether nothing was left to do.
bool SmallCluster::restore_members(size_t leader, const Machines& among) {
  bool done = true;
  for (const size_t machine : among) {
    if (!leads(leader)) return false;
    if (machine == leader || !core(leader).members().contains(node(machine))) continue;
    const bool is_restored = core(leader).is_complete(node(machine)) &&
                             core(machine).log_end() == core(leader).log_end();
    if (!is_restored) replicate(leader, machine);
    done = done && is_restored;
  }
  if (!leads(leader)) return false;
  if (is_catalogue()) adopt(leader, stored(leader));
  change_members(leader);
  if (!leads(leader)) return false;
  const Version* const before = at(leader).copy;
  for (const Chore chore : {Chore::kJoin, Chore::kRetarget, Chore::kEndMove})
    done = !do_chore(chore, {}, leader) && done;
  for (const auto& [id, record] : before->registry.nodes) {
    const bool is_wanted = case_->target.all().contains(id);
    if (is_wanted && record.incarnation != 0) continue;
    done = !do_chore(is_wanted ? Chore::kNewDisk : Chore::kRemove, id, leader) && done;
  }
  return done && before->registry.shards[0].target == case_->target &&
         has_settled(leader, *before) && core(leader).damage().mark == 0;
}

void SmallCluster::recover(const Machines& lost) {
  constexpr int kMaxRounds = 60;
  lost_are_silent_ = true;
  for (const size_t machine : lost)
    edit(machine).lost = true;
  for (size_t machine = 0; machine < size(); ++machine) {
    if (leads(machine)) edit(machine).core.step_down();
  }
  // Many recoveries pass through the same states.
  std::vector<std::string> passed;
  for (int round = 0;; ++round) {
    require(round < kMaxRounds, "leaders do not restore their members");
    const Remaining left = remaining(round > 0 || case_->catalogue == DiskCase::Catalogue::kIntact);
    if (left.machines.empty()) break;  // no node is left to take a command
    for (const size_t machine : left.machines)
      adopt(machine, left.newest);
    passed.push_back(fingerprint() + (round == 0 ? "0" : "1"));
    if (shared_->recovered.contains(passed.back())) break;
    if (round == 0 || !lost_nodes(*left.newest).empty()) {
      if (retire_lost()) {
        restart_shard();
        continue;
      }
      // A retirement waits for the election of shard 0.
      require(find_leader(left.machines).has_value(),
              "the disks cannot be retired: shard 0 has no leader, and is not restarted");
    }
    const std::optional<size_t> leader = find_leader(left.machines);
    require(leader.has_value(), "no leader is elected after the replacement");
    if (restore_members(*leader, left.machines)) break;
  }
  shared_->recovered.insert(passed.begin(), passed.end());
}

}  // namespace drumlin::raft::sim
