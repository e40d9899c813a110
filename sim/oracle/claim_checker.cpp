#include "sim/oracle/claim_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>

#include "node/parts.h"

namespace drumlin::sim {
namespace {

using DefectKind = Defect::Kind;

constexpr Duration kDefectPoll = 500ms;

// How long a node may need to notice the defect.
Duration time_to_notice(DefectKind kind) {
  switch (kind) {
    case DefectKind::kNodeDown:  // each claim asks all nodes
    case DefectKind::kDamageKnown:
      return {};
    case DefectKind::kLogBehind:  // leaders compare with what was committed an election timeout ago
    case DefectKind::kDriveAway:  // nodes look at their drives each second
      return 2s;
    case DefectKind::kFileMissing:  // and then count their files, or tell the leaders
      return 3s;
    case DefectKind::kFirewalled:  // an election or two must have failed
    case DefectKind::kCatalogueDown:
      return 4s;
  }
  DRUMLIN_UNREACHABLE("kind of defect");
}

// The most fragments that `count` of the groups have together.
size_t max_in(const std::map<std::string, size_t>& by_group, uint64_t count) {
  std::vector<size_t> sizes;
  sizes.reserve(by_group.size());
  for (const auto& [group, size] : by_group)
    sizes.push_back(size);
  std::sort(sizes.rbegin(), sizes.rend());
  sizes.resize(std::min<size_t>(sizes.size(), count));
  return std::accumulate(sizes.begin(), sizes.end(), size_t{0});
}

}  // namespace

ClaimChecker::ClaimChecker(World& world, Cluster& cluster, Oracle& oracle, const QuietTime& quiet)
    : world_(world),
      cluster_(cluster),
      oracle_(oracle),
      quiet_(quiet),
      defects_(world, cluster, oracle, quiet) {
  watch();
}

void ClaimChecker::watch() {
  if (stopped_) return;
  defects_.look();
  world_.at(world_.now() + kDefectPoll, [this] { watch(); });
}

// A look is expensive, so a fresh one is taken only to confirm a contradiction.
void ClaimChecker::check(const char* claim, uint32_t by,
                         const std::function<std::string()>& contradiction) {
  if (!cluster_.is_observed()) return;
  cluster_.verdict().evaluated(claim);
  if (contradiction().empty()) return;
  defects_.look();
  const std::string why = contradiction();
  if (!why.empty())
    cluster_.verdict().safety(claim, fmt::format("node {} says so, but {}", by, why));
}

bool ClaimChecker::is_known(const Question& question, const Defect& defect,
                            const Defects::Age& age) const {
  if (defect.kind == DefectKind::kFileMissing &&
      oracle_.damage().contains({defect.node, defect.file}))
    return false;
  return age.since <= question.at &&
         age.quiet_since + time_to_notice(defect.kind) <= question.quiet;
}

std::string ClaimChecker::first_known(const Question& question,
                                      const std::function<bool(const Defect&)>& matters) const {
  for (const auto& [defect, age] : defects_.all()) {
    if (matters(defect) && is_known(question, defect, age))
      return fmt::format("{} since {:.1f} s", defect.to_string(),
                         to_seconds(age.since.time_since_epoch()));
  }
  return {};
}

void ClaimChecker::healthy(const Question& question, uint32_t by) {
  check("healthy", by, [&] {
    return first_known(question, [&](const Defect& defect) {
      const bool of_replica = defect.kind == DefectKind::kLogBehind ||
                              (defect.kind == DefectKind::kFileMissing && defect.file.is_copy());
      // While a shard gives up copies, some are surplus.
      if (of_replica) {
        return cluster_.replicas_of(defect.file.shard).size() <=
               cluster_.registry().copies_of(defect.file.shard);
      }
      if (defect.kind != DefectKind::kNodeDown && defect.kind != DefectKind::kDamageKnown)
        return true;
      // The node that was asked may not have heard of the newest member yet.
      node::Node* const asked = cluster_.takes_part(by) ? cluster_.node(by) : nullptr;
      return asked != nullptr && defect.number > 0 &&
             asked->parts().registry->get().nodes.contains(NodeId(defect.node));
    });
  });
}

void ClaimChecker::ready(const Question& question, uint32_t by) {
  const bool is_enough = cluster_.raft().members(GroupId(0)).has_quorum([by](NodeId voter) {
    return voter == NodeId(by);
  });
  check("ready", by, [&] {
    return first_known(question, [&](const Defect& defect) {
      return defect.kind == DefectKind::kCatalogueDown ||
             (defect.kind == DefectKind::kFirewalled && defect.node == by && !is_enough);
    });
  });
}

// A node that has given up a body that it could not get is not catching up on it.
std::string ClaimChecker::shard_that_needs(const Question& question, uint32_t node) const {
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const raft::Membership& members = cluster_.raft().members(GroupId(shard));
    if (!members.votes(NodeId(node)) || cluster_.raft().deciding(GroupId(shard)).size() > 1)
      continue;
    std::string why;
    const auto helps = [&](NodeId voter) {
      if (voter == NodeId(node)) return false;
      const std::string lack = first_known(question, [&](const Defect& defect) {
        const bool in_shard = defect.file.shard == shard && defect.file.is_copy() &&
                              !defects_.all().at(defect).had_no_source;
        return NodeId(defect.node) == voter &&
               (defect.kind == DefectKind::kNodeDown ||
                (in_shard && (defect.kind == DefectKind::kLogBehind ||
                              defect.kind == DefectKind::kFileMissing)));
      });
      if (!lack.empty()) why = lack;
      return lack.empty();
    };
    // Without such a defect the members may have changed since the answer.
    if (!members.has_quorum(helps) && !why.empty())
      return fmt::format("shard {} needs node {}, as {}", shard, node, why);
  }
  return {};
}

// Only for bodies that are readable now, and without the node would be unreadable even with all
// files whose loss may not be known yet.
std::string ClaimChecker::body_that_needs(const Question& question, uint32_t node) const {
  std::set<uint64_t> down;
  std::set<drives::FileId> missing;
  for (const auto& [defect, age] : defects_.all()) {
    if (!is_known(question, defect, age)) continue;
    if (defect.kind == DefectKind::kFileMissing) missing.insert(defect.file);
    // Leaders learn that from their connections.
    if (defect.kind == DefectKind::kNodeDown &&
        age.quiet_since + time_to_notice(DefectKind::kCatalogueDown) <= question.quiet) {
      down.insert(defect.node);
    }
  }
  // A body may have just become readable.
  const bool settled =
      defects_.drives_changed() + time_to_notice(DefectKind::kFileMissing) <= question.quiet;
  if (!settled || (down.empty() && missing.empty())) return {};
  const auto is_served = [this](const PlacedFile& file) {
    return file.storage.mounted && is_in_use(cluster_, file.storage.node, *file.storage.disk);
  };
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const auto files = oracle_.files_of(shard);
    if (!files) continue;
    for (const auto& [number, body] : files->bodies().live) {
      if (!body.coded()) continue;
      const shard::StripeSet& set = files->bodies().set_of(body);
      uint32_t left = 0;
      for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
        const shard::Assignment& holder = set.slots[slot].holder;
        const bool is_gone = holder.node == node || down.contains(holder.node) ||
                             missing.contains(files->bodies().fragment(body, slot, holder.number));
        left += is_gone ? 0 : 1;
      }
      const auto without = [&](const PlacedFile& file) {
        return is_served(file) && file.storage.node != node;
      };
      if (left < set.scheme.data && files->suffice_for(body, is_served) &&
          !files->suffice_for(body, without)) {
        return fmt::format("the coded body {} of shard {} needs node {}", shard::body_name(number),
                           shard, node);
      }
    }
  }
  return {};
}

void ClaimChecker::can_stop(const Question& question, uint32_t by, uint32_t node) {
  check("can_stop", by, [&] {
    const std::string why = shard_that_needs(question, node);
    return why.empty() ? body_that_needs(question, node) : why;
  });
}

ClaimChecker::Verification ClaimChecker::verification(uint32_t node, bool deep) {
  defects_.look();
  Verification out{question(), deep, cluster_.machine(node).boots(), {}};
  if (!cluster_.takes_part(node)) return out;
  for (const replica::ShardStatus& shard : cluster_.node(node)->parts().replicas->status())
    out.applied[shard.shard] = shard.applied;
  return out;
}

std::string ClaimChecker::unrepaired_file(const Verification& verification, uint32_t node) const {
  for (const auto& [file, when] : oracle_.damage()) {
    if (file.first != node || when >= verification.begun.at) continue;
    const drives::FileId& id = file.second;
    const auto bodies = ShardBodies::of(cluster_, id.shard);
    const auto content =
        bodies && bodies->live.contains(id.body) ? bodies->content_of(id) : std::nullopt;
    if (!content || (id.is_copy() && !cluster_.replicas_of(id.shard).contains(NodeId(node))))
      continue;
    const Machine& machine = cluster_.machine(node);
    const auto has_file = [&](const SimDisk* disk) { return disk->durable(id.path(), 0, 1); };
    if (std::ranges::any_of(disks_of(machine), has_file) && !read_intact(machine, id, *content))
      return fmt::format("its file {} is damaged", id.path());
  }
  return {};
}

// A replica that lags does not know the bodies of the entries that it lacks.
void ClaimChecker::verified(const Verification& verification, uint32_t by) {
  check("verified", by, [&] {
    for (const auto& [defect, age] : defects_.all()) {
      if (defect.kind != DefectKind::kFileMissing || defect.node != by) continue;
      const auto applied = verification.applied.find(defect.file.shard);
      const bool knew = !defect.file.is_copy() ||
                        (applied != verification.applied.end() && applied->second >= age.committed);
      if (knew && age.since <= verification.begun.at) return defect.to_string();
    }
    return verification.deep ? unrepaired_file(verification, by) : "";
  });
}

void ClaimChecker::survives(uint64_t nodes, uint64_t zones) {
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const auto bodies = ShardBodies::of(cluster_, shard);
    if (!bodies) continue;
    for (const auto& [number, body] : bodies->live) {
      if (!body.coded()) continue;
      cluster_.verdict().evaluated("survives");
      const shard::StripeSet& set = bodies->set_of(body);
      std::map<std::string, size_t> by_node;
      std::map<std::string, size_t> by_zone;
      for (const shard::Slot& slot : set.slots) {
        ++by_node[std::to_string(slot.holder.node)];
        ++by_zone[cluster_.config(static_cast<uint32_t>(slot.holder.node)).zone];
      }
      const size_t lost = std::max(max_in(by_node, nodes), max_in(by_zone, zones));
      if (lost <= set.scheme.parity) continue;
      cluster_.verdict().safety(
          "survives",
          fmt::format("{} nodes or {} zones have {} fragments of the body {} of shard {}", nodes,
                      zones, lost, shard::body_name(number), shard));
    }
  }
}

}  // namespace drumlin::sim
