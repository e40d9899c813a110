#include "sim/check/fragment_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "node/parts.h"
#include "replica/chunks/copy_store.h"
#include "sim/check/parity.h"

namespace drumlin::sim {
namespace {

uint32_t node_of(const shard::Assignment& assignment) {
  return static_cast<uint32_t>(assignment.node);
}

bool is_assigned(const ShardBodies& bodies, const drives::FileId& id, uint32_t node) {
  const auto has_it = [&](const shard::StripeSet& set) {
    const shard::Assignment own{node, id.assignment};
    return id.slot < set.slots.size() &&
           (set.slots[id.slot].holder == own || set.slots[id.slot].successor == own);
  };
  return id.is_copy() || std::ranges::any_of(bodies.stripes.sets, has_it);
}

bool may_lose_state(const Plan& plan) {
  constexpr std::array kKinds = {FaultKind::kRot,     FaultKind::kRollback, FaultKind::kReplace,
                                 FaultKind::kNewDisk, FaultKind::kDiverge,  FaultKind::kLoseNode};
  return plan.damaged_bits != 0 || plan.survivor != 0 ||
         std::ranges::any_of(kKinds, [&](FaultKind kind) { return plan.has(kind); });
}

}  // namespace

FragmentChecker::FragmentChecker(World& world, const Plan& plan, Cluster& cluster,
                                 AppliedCommands& commands)
    : world_(world),
      cluster_(cluster),
      verdict_(cluster.verdict()),
      loses_state_(may_lose_state(plan)),
      uses_only_files_(plan.has_copies_in_files() && plan.old_nodes == 0),
      judges_new_bodies_(uses_only_files_ && plan.sync == LogSync::kAlways && !loses_state_) {
  if (!plan.uses_capacity()) return;
  commands.listen([this](const AppliedCommands::Entry& entry) { applied(entry); });
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    note_members(event);
    check_synced(event);
  });
  if (!loses_state_)
    cluster.replica_events().listen([this](const ReplicaEvent& event) { check_restart(event); });
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    SimDisk& system = cluster.machine(node).disk();
    system.add_call_observer(
        [this, node, &system](const IoCall& call) { before(node, system, call); });
    cluster.machine(node).drives().set_observer(
        [this, node](const Device& device, const IoCall& call) {
          if (!device.is_mount_point) return before(node, device.disk, call);
          verdict_.evaluated("mounts");
          if (call.kind != IoKind::kWrite && call.kind != IoKind::kCreateDir) return;
          verdict_.safety(
              "mounts", fmt::format("node {} writes {} to an empty mount point", node, call.path));
        });
  }
}

// Only the lost files of holders count, but any node may have had the other copy of a new body.
bool FragmentChecker::endangered(Cluster::Nodes away) const {
  Cluster::Nodes lossy = 0;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
    lossy |= cluster_.has_lost_files(node) ? 1U << (node - 1) : 0;
  if (lossy != 0 && (cluster_.nodes() == 1 || (away & ~lossy) != 0)) return true;
  const auto is_absent = [absent = away | lossy](const shard::Slot& slot) {
    return Cluster::holds(absent, node_of(slot.holder));
  };
  for (const auto& [shard, stripes] : stripes_) {
    for (const shard::StripeSet& set : stripes.sets) {
      if (std::ranges::count_if(set.slots, is_absent) > set.scheme.parity) return true;
    }
  }
  return false;
}

void FragmentChecker::note_members(const ReplicaEvent& event) {
  if (event.what != ReplicaEvent::What::kCommitted) return;
  raft::Nodes now = cluster_.raft().members(event.group).all();
  for (const NodeId node : members_[event.group]) {
    if (!now.contains(node)) former_members_.emplace(event.group, node);
  }
  members_[event.group] = std::move(now);
}

void FragmentChecker::check_synced(const ReplicaEvent& event) {
  if (event.what != ReplicaEvent::What::kApplied ||
      switches_.erase({event.group, event.index}) == 0)
    return;
  if (!would_lose_entry(cluster_, event.node, event.group, event.index)) return;
  verdict_.safety(
      "fragments",
      fmt::format("node {}, shard {}: applies the switch in entry {}, which a power cut would lose",
                  event.node.value(), event.group.value(), event.index.value()));
}

// A state that was not durable shows itself when the node applies its entries again.
void FragmentChecker::check_restart(const ReplicaEvent& event) {
  using What = ReplicaEvent::What;
  const std::pair replica(event.group, event.node);
  // A fiber that died in a disk call continues to its next suspension, without any effect.
  if (event.what == What::kReliedOn &&
      cluster_.machine(static_cast<uint32_t>(event.node.value())).running())
    relied_on_[replica] = std::max(relied_on_[replica], event.index);
  const auto relied_on = relied_on_.find(replica);
  if (event.what != What::kApplied || relied_on == relied_on_.end()) return;
  verdict_.evaluated("deletion");
  if (event.index > relied_on->second || former_members_.contains(replica)) return;
  verdict_.safety("deletion", fmt::format("node {}, shard {}: applies entry {} again, after it has "
                                          "removed data on the word of entry {}",
                                          event.node.value(), event.group.value(),
                                          event.index.value(), relied_on->second.value()));
}

void FragmentChecker::applied(const AppliedCommands::Entry& entry) {
  if (judges_new_bodies_) check_new_bodies(entry.group);
  const shard::Payload& payload = entry.command.payload;
  if (const auto* const put = get_if<shard::PutRegistry>(&payload);
      put != nullptr && uses_only_files_ && !loses_state_ &&
      shard::decode_reply(entry.reply).value().code == Code::kOk) {
    check_removals(placement::Registry::decode(put->next.bytes).value());
  }
  const auto* const finish = get_if<shard::FinishCoding>(&payload);
  const auto* const next = get_if<shard::SwitchSlot>(&payload);
  if (finish == nullptr && next == nullptr && get_if<shard::BeginCoding>(&payload) == nullptr &&
      get_if<shard::ForgetFragments>(&payload) == nullptr) {
    return;
  }
  if (finish != nullptr || next != nullptr) switches_.emplace(entry.group, entry.index);
  const auto bodies = ShardBodies::of(cluster_, static_cast<uint32_t>(entry.group.value()));
  if (!bodies || shard::decode_reply(entry.reply).value().code != Code::kOk) return;
  if (next != nullptr) check_switch(*bodies, *next);
  check_slots(*bodies);
  for (const auto& [number, body] : bodies->live) {
    if (finish == nullptr || body.coding.attempt != finish->attempt) continue;
    check_coded(*bodies, body);
    check_spread(*bodies, body);
  }
  stripes_[bodies->shard] = bodies->stripes;
}

void FragmentChecker::check_new_bodies(GroupId group) {
  const auto shard = static_cast<uint32_t>(group.value());
  const auto bodies = ShardBodies::of(cluster_, shard);
  if (!bodies) return;
  for (const auto& [number, body] : bodies->live) {
    if (!committed_bodies_.emplace(group, number).second || body.coded()) continue;
    verdict_.evaluated("copies");
    const drives::FileId id{shard, number};
    const drives::Content content = bodies->content_of(id).value();
    size_t holders = 0;
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      // The rows of a node that is down cannot be searched.
      const bool may_have = read_intact(cluster_.machine(node), id, content) ||
                            cluster_.may_have_lost(node, id.path()) || !cluster_.running(node) ||
                            !cluster_.takes_part(node) || has_rows_of(cluster_, node, id) ||
                            given_up_.contains({node, id});
      holders += may_have ? 1 : 0;
    }
    const raft::Membership members = cluster_.raft().members(group);
    const size_t voters = members.outgoing.empty()
                              ? members.voters.size()
                              : std::min(members.voters.size(), members.outgoing.size());
    if (holders >= raft::majority_of(voters)) continue;
    verdict_.safety("copies", fmt::format("{} is committed with {} durable copies, for {} voters",
                                          id.path(), holders, voters));
  }
}

// A node that is down cannot say what it has, and the operator may give it up.
void FragmentChecker::check_removals(const placement::Registry& registry) {
  for (uint32_t node = 1; node <= cluster_.nodes() && !on_removal_; ++node) {
    if (!registry.was_removed(NodeId(node)) || !removed_.insert(node).second) continue;
    for (uint32_t shard = 0; shard < cluster_.shards() && cluster_.takes_part(node); ++shard) {
      const auto bodies = ShardBodies::of(cluster_, shard);
      if (!bodies) continue;
      for (const auto& [number, body] : bodies->live) {
        const drives::FileId id{shard, number};
        if (body.coded()) continue;
        verdict_.evaluated("deletion");
        const drives::Content content = bodies->content_of(id).value();
        if (!read_intact(cluster_.machine(node), id, content) ||
            may_be_elsewhere(node, id, content)) {
          continue;
        }
        verdict_.safety(
            "deletion",
            fmt::format("node {} is removed with {}, the last copy of its body", node, id.path()));
      }
    }
  }
}

void FragmentChecker::check_slots(const ShardBodies& bodies) {
  for (const shard::StripeSet& set : bodies.stripes.sets) {
    verdict_.evaluated("slots");
    std::map<uint64_t, uint32_t> held;
    for (const shard::Slot& slot : set.slots) {
      if (++held[slot.holder.node] <= std::max<uint32_t>(1, set.scheme.parity)) continue;
      verdict_.safety("slots",
                      fmt::format("shard {}: node {} holds {} slots of a set with {}", bodies.shard,
                                  slot.holder.node, held[slot.holder.node], set.scheme.name()));
    }
  }
}

void FragmentChecker::check_switch(const ShardBodies& bodies, const shard::SwitchSlot& next) {
  // Readers get the layout of a body's last attempt, also after the body was deleted.
  std::map<uint64_t, shard::LargeBody> readable;
  for (const shard::LargeBody& body : bodies.retired)
    readable[body.number] = body;
  for (const auto& [number, body] : bodies.live)
    readable[number] = body;
  for (const auto& [number, body] : readable) {
    if (body.coding.set != next.set) continue;
    verdict_.evaluated("fragments");
    const uint32_t node = node_of(bodies.set_of(body).slots.at(next.slot).holder);
    const drives::FileId id = bodies.fragment(body, next.slot, next.assignment);
    if (read_intact(cluster_.machine(node), id, bodies.content_of(id).value())) continue;
    if (cluster_.may_have_lost(node, id.path())) continue;
    verdict_.safety("fragments",
                    fmt::format("a slot was switched to node {}, which lacks {}", node, id.path()));
  }
}

void FragmentChecker::check_coded(const ShardBodies& bodies, const shard::LargeBody& body) {
  verdict_.evaluated("fragments");
  const shard::StripeSet& set = bodies.set_of(body);
  // An operator may give up a fragment's drive after its holder has answered.
  const auto went_by_force = [this](uint32_t node, const drives::FileId& id) {
    return given_up_.contains({node, id}) &&
           cluster_.may_have_lost(node, std::string(drives::kLabelFile));
  };
  std::vector<std::string> columns(set.slots.size());
  for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
    const uint32_t node = node_of(set.slots[slot].holder);
    const drives::FileId id = bodies.fragment(body, slot, set.slots[slot].holder.number);
    if (auto bytes = read_intact(cluster_.machine(node), id, bodies.content_of(id).value())) {
      columns[set.column_of(body.number, slot)] = std::move(*bytes);
    } else if (!cluster_.may_have_lost(node, id.path()) && !went_by_force(node, id)) {
      verdict_.safety(
          "fragments",
          fmt::format("a body counts as coded, but node {} has no durable and intact {}", node,
                      id.path()));
    }
  }
  if (std::ranges::any_of(columns, &std::string::empty)) return;
  const std::string why = why_not_coded(body, set.scheme, columns);
  if (why.empty()) return;
  verdict_.safety("fragments", fmt::format("shard {}, body {} of {} bytes: {}", bodies.shard,
                                           shard::body_name(body.number), body.size, why));
}

// Only for nodes that have always had the same drives to choose from.
void FragmentChecker::check_spread(const ShardBodies& bodies, const shard::LargeBody& body) {
  const shard::StripeSet& set = bodies.set_of(body);
  if (world_.chaos().probes().contains("drives.unresponsive")) return;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    const DataDrives& drives = cluster_.machine(node).drives();
    if (drives.ever_troubled()) continue;
    const std::vector<DevicePtr> devices = drives.working();
    const auto may_fill = [](const DevicePtr& device) {
      return device->disk.total_bytes() < DiskModel().capacity_bytes;
    };
    if (std::ranges::any_of(devices, may_fill)) continue;
    size_t max = 0;
    size_t all = 0;
    for (const DevicePtr& device : devices) {
      size_t here = 0;
      for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
        const drives::FileId id = bodies.fragment(body, slot, set.slots[slot].holder.number);
        here += device->disk.cache_read(id.path(), 0, 1).size();
      }
      max = std::max(max, here);
      all += here;
    }
    if (all < 2) continue;
    verdict_.evaluated("spread");
    if (max <= (all + devices.size() - 1) / devices.size()) continue;
    verdict_.safety(
        "spread", fmt::format("node {} has {} drives, and {} of its {} fragments of a body on one",
                              node, devices.size(), max, all));
  }
}

void FragmentChecker::before(uint32_t node, const SimDisk& disk, const IoCall& call) {
  if (call.kind != IoKind::kRemove || !cluster_.is_observed()) return;
  const bool whole_drive = call.path == drives::kLabelFile;
  if (!whole_drive &&
      (!call.path.starts_with(drives::kBodyDirectory) ||
       call.path.ends_with(drives::kPartialSuffix) || disk.cache_read(call.path, 0, 1).empty())) {
    return;
  }
  for (const StoredFile& file : body_files_on(disk)) {
    if (file.partial || !(whole_drive || file.path == call.path)) continue;
    // The oracle judges a drive when the operator takes it away.
    if (on_removal_ && whole_drive) {
      given_up_.emplace(node, file.id);
      continue;
    }
    if (on_removal_) on_removal_(node, disk, file.id);
    // A forced removal also gives up the files that have come since the command.
    if (whole_drive && cluster_.may_have_lost(node, std::string(drives::kLabelFile)))
      cluster_.lose_file(node, file.id.path());
    check_deletion(node, disk, file.id);
  }
}

// Whether another node has the copy, or had it until a fault took it.
bool FragmentChecker::may_be_elsewhere(uint32_t node, const drives::FileId& id,
                                       const drives::Content& content) {
  for (uint32_t other = 1; other <= cluster_.nodes(); ++other) {
    if (other == node) continue;
    if (read_intact(cluster_.machine(other), id, content)) return true;
    if (cluster_.may_have_lost(other, id.path())) return true;
    if (has_rows_of(cluster_, other, id)) return true;
  }
  return false;
}

void FragmentChecker::check_deletion(uint32_t node, const SimDisk& disk, const drives::FileId& id) {
  const auto bodies = ShardBodies::of(cluster_, id.shard);
  if (!bodies) return;
  verdict_.evaluated("deletion");
  const auto content = bodies->content_of(id);
  if (!content || !read_intact(disk, id, *content)) return;
  if (read_intact(cluster_.machine(node), id, *content, &disk)) return;
  // It may have come with the adopted drive of another node.
  if (on_removal_ && !is_assigned(*bodies, id, node)) return;
  const bool has_left = !cluster_.replicas_of(id.shard).contains(NodeId(node)) ||
                        former_members_.contains({GroupId(id.shard), NodeId(node)});
  if (id.is_copy() && has_left && uses_only_files_ && !loses_state_ && !on_removal_ &&
      !may_be_elsewhere(node, id, *content)) {
    verdict_.safety("deletion",
                    fmt::format("node {} deletes {}, the last copy of its body", node, id.path()));
    return;
  }
  // A fault may have hit the new file before the former one was deleted.
  if (cluster_.may_have_lost(node, id.path())) return;
  if (id.is_copy() && has_left) return;
  verdict_.safety("deletion", fmt::format("node {} gives up {}, a {} that is still needed", node,
                                          id.path(), id.is_copy() ? "copy" : "fragment"));
}

}  // namespace drumlin::sim
