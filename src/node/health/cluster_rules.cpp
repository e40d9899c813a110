// The conditions of nodes, copies, moves and clocks.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "node/health/rules.h"
#include "placement/disks.h"
#include "placement/slots.h"
#include "placement/survival.h"
#include "replica/cluster_time.h"

namespace drumlin::node::health {
namespace {

using NodeState = placement::NodeRecord::State;

// The first change of a cluster needs proof that all nodes are upgraded. Of a node that is away,
// only the feature level of a shared shard gives that proof, and an upgrade waits for that node.
bool can_change_without(const Facts& facts, NodeId node) {
  const placement::Registry& registry = *facts.registry;
  if (registry.version != 0) return true;
  const auto awaits_upgrade = [](const auto& own) { return own.second.below_level; };
  if (std::ranges::any_of(facts.replicas, awaits_upgrade)) return false;
  return std::ranges::all_of(registry.nodes, [&](const auto& other) {
    return std::ranges::any_of(registry.shards, [&](const placement::ShardRecord& shard) {
      return shard.holders.contains(node) && shard.holders.contains(other.first);
    });
  });
}

// A drain needs leaders, a place for each copy, and a source for each large body: it waits for
// those that only the lost node may have.
bool can_be_drained(const Facts& facts, NodeId node) {
  const placement::Registry& registry = *facts.registry;
  placement::Nodes others = registry.active();
  std::erase_if(others, [&](NodeId each) { return facts.away.contains(each); });
  const bool has_majorities =
      std::ranges::all_of(registry.shards, [&](const placement::ShardRecord& shard) {
        const auto absent = std::ranges::count_if(
            shard.voters, [&](NodeId voter) { return facts.away.contains(voter); });
        return 2 * static_cast<size_t>(absent) < shard.voters.size();
      });
  const coding::Scheme scheme = registry.coding.scheme;
  const size_t copies = std::min<size_t>(registry.copies_of(0), registry.factor);
  const size_t needed = std::max(copies, scheme.data == 0 ? 0 : placement::nodes_needed(scheme));
  const bool drain_waits =
      registry.nodes.at(node).state == NodeState::kDraining && facts.bodies_overdue > 0;
  return has_majorities && !drain_waits && registry.one_per_host(others).size() >= needed &&
         can_change_without(facts, node);
}

std::string drain_and_remove(NodeId node) {
  return fmt::format("`drumlin admin drain {0}`, and then `drumlin admin remove {0}`",
                     node.value());
}

// Where shards lack a majority, `replace` must name all nodes that are away.
std::string next_for_lost_node(const Facts& facts, NodeId node) {
  if (can_be_drained(facts, node)) return drain_and_remove(node);
  const std::string replace = fmt::format("`drumlin admin replace {}`", node.value());
  if (facts.away.size() == 1) return replace;
  return fmt::format(
      "start the other nodes, and run {}. Only if the disks of {} are all lost: `drumlin admin "
      "replace {}`",
      replace, nodes_text(facts.away), nodes_arguments(facts.away));
}

// Empty unless all nodes of its host are away.
std::string absent_host_text(const Facts& facts, NodeId node) {
  const std::string& host = facts.registry->nodes.at(node).host;
  const auto answers = [&](const auto& each) {
    return each.second.host == host && !facts.away.contains(each.first);
  };
  if (host.empty() || std::ranges::any_of(facts.registry->nodes, answers)) return {};
  return fmt::format("; no node of host \"{}\" answers", host);
}

// Such a node may be running: it opens its peer port only after shard 0 has granted the join. Its
// removal needs shard 0 too. This registry may be outdated, so only its disk shows it is empty.
Finding unfinished_join(const Facts& facts, NodeId node) {
  const placement::Nodes& voters = facts.registry->shards.at(0).voters;
  placement::Nodes absent = voters;
  std::erase_if(absent, [&](NodeId voter) { return !facts.away.contains(voter); });
  const std::string next =
      2 * absent.size() < voters.size()
          ? fmt::format(
                "start it, or see in its log what it waits for. If it is no longer wanted: "
                "`drumlin admin remove {}`",
                node.value())
          : fmt::format(
                "start {0}, and keep node {1} running: a join needs shard 0. Only if the disks of "
                "all other absent nodes are lost for good, and node {1} has no file named "
                "superblock: stop it, and run `drumlin admin replace {2}`",
                nodes_text(absent), node.value(), nodes_arguments(facts.away));
  return {
      unreachable_text(node) + ", and has not finished its join" + absent_host_text(facts, node),
      "none", next};
}

Finding awaited_disk(const Facts& facts, NodeId node) {
  const std::string otherwise =
      can_be_drained(facts, node)
          ? drain_and_remove(node)
          : fmt::format(
                "join another node, then drain and remove this one. If shards stay down, "
                "repeat `drumlin admin replace {}`",
                node.value());
  return {unreachable_text(node) + ", and its disk is retired" + absent_host_text(facts, node),
          "none while its shards have a majority, but they lack its copies",
          "start it with an empty data directory, and with --join unless its cluster.nodes names a "
          "node that runs. If its machine is lost for good: " +
              otherwise};
}

Finding absent_drive(const MachineDrive& drive) {
  const bool is_known = !drive.problem.empty();
  return {unreachable_text(drive.node) + (is_known ? ": " + drive.problem : ""),
          "none if all other drives work, but the next failure may stop the server",
          is_known ? drive.remedy
                   : "wait while it starts. If this lasts, read the server's log, and check "
                     "whether the drive hangs"};
}

void directory_not_used(const Facts& facts, Findings& out) {
  for (const MachineDrive& drive : facts.machine) {
    if (drive.node == NodeId() && !drive.problem.empty())
      out.push_back({drive.problem, kClientsNoticeNothing, drive.remedy});
  }
}

void node_unreachable(const Facts& facts, Findings& out) {
  // The first start is a condition of its own, but only the launcher knows why it does not end.
  if (!facts.disk_admitted && facts.machine.empty()) return;
  for (const NodeId node : facts.away) {
    if (!facts.registry->nodes.contains(node)) continue;
    if (const MachineDrive* const drive = drive_of(facts.machine, node)) {
      out.push_back(absent_drive(*drive));
      continue;
    }
    if (facts.registry->nodes.at(node).state == NodeState::kJoining) {
      out.push_back(unfinished_join(facts, node));
      continue;
    }
    if (placement::awaits_disk(*facts.registry, node)) {
      out.push_back(awaited_disk(facts, node));
      continue;
    }
    if (facts.small_packets_only.contains(node)) {
      out.push_back({fmt::format("{}: small packets from node {} reach it, but large ones do not",
                                 unreachable_text(node), facts.self.value()),
                     "none while its shards have a majority, but its copies do not count",
                     "check the MTU of the link between these two nodes, above all in a tunnel"});
      continue;
    }
    const bool dead = facts.registry->nodes.at(node).state == NodeState::kDead;
    out.push_back({fmt::format("{}{}{}", unreachable_text(node),
                               dead ? ", and has been silent so long that it is emptied" : "",
                               absent_host_text(facts, node)),
                   "none while its shards have a majority, but its copies do not count",
                   "start it, restart it if it hangs, or open its peer port. Only if its disk is "
                   "lost for good: " +
                       next_for_lost_node(facts, node)});
  }
}

constexpr char kJoinAnotherHost[] = "join a node on another host";

// Founders may share a host, but a lost copy is rebuilt only on a host that has none.
bool lacks_hosts(const placement::Registry& registry) {
  return registry.has_hosts() && registry.active_hosts() < registry.copies();
}

std::string missing_host_text(const placement::Registry& registry) {
  return fmt::format(
      "; {} copies need as many active hosts, and there {}", registry.copies(),
      registry.active_hosts() == 1 ? "is 1" : fmt::format("are {}", registry.active_hosts()));
}

void copies_missing(const Facts& facts, Findings& out) {
  const size_t wanted = facts.registry->copies();
  const auto shards = std::ranges::count_if(facts.replicas, [wanted](const auto& each) {
    return each.second.copies != 0 && each.second.copies < wanted;
  });
  if (shards == 0) return;
  // A shard that has a place for each copy only waits for them to be filled.
  const auto lacks_place = [&](const auto& each) {
    return each.second.copies != 0 && each.second.copies < wanted &&
           facts.registry->shards.at(each.first).target.all().size() < wanted;
  };
  const bool needs_host =
      lacks_hosts(*facts.registry) && std::ranges::any_of(facts.replicas, lacks_place);
  out.push_back(
      {fmt::format("{} of the shards that this node leads have fewer than {} good copies{}", shards,
                   wanted, needs_host ? missing_host_text(*facts.registry) : ""),
       "none, but the next failure may stop these shards",
       next_for_absent_nodes(facts, needs_host
                                        ? kJoinAnotherHost
                                        : "keep all nodes running while the copies are filled")});
}

void catalogue_copies_missing(const Facts& facts, Findings& out) {
  const auto own = facts.replicas.find(0);
  if (own == facts.replicas.end()) return;
  const size_t copies = own->second.copies;
  const size_t wanted = facts.registry->copies_of(0);
  if (copies < facts.registry->copies() || copies >= wanted) return;
  out.push_back(
      {fmt::format("shard 0, the catalogue, has {} of {} good copies", copies, wanted),
       "none, but it survives fewer failures",
       next_for_absent_nodes(facts, "keep all nodes running while the copies are filled")});
}

// Only a notice, because shard 0 has as many copies as the operator has asked for.
void catalogue_copies_unplaced(const Facts& facts, Findings& out) {
  const placement::Registry& registry = *facts.registry;
  if (registry.version == 0 || registry.is_fixed() || registry.backlog.moves > 0) return;
  const size_t placed = registry.shards.at(0).target.all().size();
  if (placed < registry.copies() || placed >= registry.catalogue_copies()) return;
  out.push_back({fmt::format("shard 0, the catalogue, has a place for {} of its {} copies", placed,
                             registry.catalogue_copies()),
                 "none, but it survives fewer failures",
                 "each copy needs a node that is up and below 85 % full, and all nodes must run "
                 "one release"});
}

void copies_not_counted(const Facts& facts, Findings& out) {
  const auto shards = std::ranges::count_if(facts.replicas, [&](const auto& each) {
    const ReplicaFacts& own = each.second;
    return own.leader == facts.self ? own.copies == 0
                                    : own.leader == NodeId() && !own.down && !own.set_aside;
  });
  if (shards == 0) return;
  out.push_back({counted(static_cast<uint64_t>(shards), "shard has", "shards have") +
                     " not counted their copies since a change of leaders or drives",
                 "requests may wait briefly", "ask again in a few seconds"});
}

// The leader of shard 0 records its backlog with each plan.
void moves_stuck(const Facts& facts, Findings& out) {
  const placement::Registry& registry = *facts.registry;
  if (registry.version == 0) return;
  const placement::Nodes active = registry.active();
  const size_t copies = registry.copies();
  size_t unplaced = 0;
  size_t waiting = 0;
  placement::Nodes awaited;
  for (const placement::ShardRecord& shard : registry.shards) {
    const placement::Nodes target = shard.target.all();
    if (!std::ranges::includes(active, target) || target.size() < copies) ++unplaced;
    if (!shard.moving) continue;
    const auto is_awaited = [&](NodeId node) {
      return facts.long_away.contains(node) && !shard.voters.contains(node);
    };
    std::ranges::copy_if(target, std::inserter(awaited, awaited.end()), is_awaited);
    if (std::ranges::any_of(target, is_awaited)) ++waiting;
  }
  if (waiting > 0) {
    out.push_back({fmt::format("{} for {}", counted(waiting, "move waits", "moves wait"),
                               nodes_text(awaited)),
                   kClientsNoticeNothing, "start " + nodes_text(awaited)});
  }
  if (unplaced == 0 || registry.backlog.moves > 0) return;
  std::string next =
      "a move needs a leader, and another node that is up and below 85 % full: start the nodes "
      "that are down, or join one with `drumlin admin token`";
  if (lacks_hosts(registry)) {
    next = kJoinAnotherHost;
    if (!facts.away.empty()) next += ", or start the nodes that are down";
  }
  for (const auto& [id, node] : registry.nodes) {
    if (node.state == NodeState::kDraining && !facts.away.contains(id))
      next += fmt::format(". To keep node {0} instead: `drumlin admin resume {0}`", id.value());
  }
  out.push_back({counted(unplaced, "shard", "shards") +
                     " should leave a node or get more copies, and no move is planned" +
                     (lacks_hosts(registry) ? missing_host_text(registry) : ""),
                 "none, but a drain does not end", std::move(next)});
}

void clock_wrong(const Facts& facts, Findings& out) {
  if (!facts.clocks_agree) {
    out.push_back({"the clocks differ, and no majority says which of them are right",
                   "the dates of new objects may be wrong", "check NTP on all nodes"});
  } else if (std::chrono::abs(facts.clock_ahead) > replica::ClusterTime::kBound) {
    out.push_back({fmt::format("the clock of node {} is {:.1f} s {}", facts.self.value(),
                               std::abs(to_seconds(facts.clock_ahead)),
                               facts.clock_ahead > Duration(0) ? "ahead" : "behind"),
                   "none while most clocks agree", "check NTP on that machine"});
  }
}

std::string span_text(Duration span) {
  // Rounded, because each node measures a slightly different step.
  if (span >= 48h) return fmt::format("{} days", (span + 12h) / 24h);
  if (span >= 2h) return fmt::format("{} hours", (span + 30min) / 1h);
  return span >= 2min ? fmt::format("{} minutes", span / 1min) : fmt::format("{} s", span / 1s);
}

void clock_jumped(const Facts& facts, Findings& out) {
  if (!facts.clock_step) return;
  const auto& [size, left] = *facts.clock_step;
  const bool forward = size > Duration(0);
  const std::string until = left ? "for another " + span_text(*left)
                                 : "until a majority of the nodes has shown that time for a while";
  out.push_back(
      {fmt::format("the time has jumped {} by {}{}", forward ? "forward" : "back",
                   span_text(std::chrono::abs(size)),
                   forward ? ", or the node was stopped for that long" : ""),
       until + (forward ? ", nothing expires because of the jump"
                        : ", access keys end by the former time"),
       forward ? "check the date on all nodes. If it is wrong, correct it before then, or what "
                 "seems due is deleted; if it is right, wait"
               : "check NTP on all nodes; if the date is right, wait"});
}

void host_shared(const Facts& facts, Findings& out) {
  const placement::Registry& registry = *facts.registry;
  const auto own = registry.nodes.find(facts.self);
  if (registry.nodes.size() > 1 && own != registry.nodes.end() && own->second.host != facts.host) {
    out.push_back({"the cluster has not recorded this node's node.host yet",
                   "none, but one machine may have several copies of a shard",
                   "start all nodes, with this release and without cluster.features. If that is "
                   "so, choose a shorter name"});
  }
  if (!registry.has_hosts()) return;
  const auto [shards, hosts_needed] = placement::crowded_hosts(registry);
  if (shards > 0) {
    out.push_back({counted(shards, "shard has", "shards have") + " several copies on one host",
                   "none, but the loss of that host may stop or lose these shards",
                   registry.active_hosts() >= hosts_needed
                       ? "keep all nodes running while the copies move"
                       : kJoinAnotherHost});
  }
  const coding::Scheme scheme = registry.coding.scheme;
  if (scheme.data == 0 || registry.active_hosts() >= placement::nodes_needed(scheme)) return;
  out.push_back(
      {fmt::format("erasure coding {} needs {} active hosts, and there are {}", scheme.name(),
                   placement::nodes_needed(scheme), registry.active_hosts()),
       "none, but the loss of a host may lose coded objects",
       "start or join a node on another host, or run `drumlin admin coding off`"});
}

void few_copies(const Facts& facts, Findings& out) {
  const size_t copies = facts.registry->copies();
  if (copies >= 3) return;
  out.push_back({copies == 1 ? "each shard has one copy: the loss of a disk loses data"
                             : "each shard has only two copies",
                 "requests fail while a node is stopped",
                 facts.registry->active_hosts() >= 3
                     ? "for redundancy, run `drumlin admin replicas 3`"
                     : fmt::format("for redundancy, grow to three {} with `drumlin admin token`",
                                   facts.registry->hosts_word())});
}

void two_zones(const Facts& facts, Findings& out) {
  std::set<std::string> zones;
  for (const NodeId node : facts.registry->active())
    zones.insert(facts.registry->nodes.at(node).zone);
  if (zones.size() != 2) return;
  out.push_back({"with two zones, the loss of one stops shards", kClientsNoticeNothing,
                 "add a node in a third zone"});
}

// The operator has named zones, and has not chosen to go without balancing.
bool waits_for_first_change(const placement::Registry& registry, const placement::VitalZone& zone) {
  using Balance = placement::Registry::Balance;
  return !zone.is_unavoidable &&
         (registry.balance == Balance::kFixed || registry.balance == Balance::kUntilFirstChange);
}

void zones_ignored(const Facts& facts, Findings& out) {
  const std::optional<placement::VitalZone> zone = placement::vital_zone(*facts.registry);
  if (!zone || !waits_for_first_change(*facts.registry, *zone)) return;
  out.push_back({fmt::format("the replicas were placed without regard to zones, so the loss of "
                             "zone \"{}\" would stop {}",
                             zone->name, counted(zone->shards, "shard", "shards")),
                 kClientsNoticeNothing, "run `drumlin admin balance`"});
}

void zone_vital(const Facts& facts, Findings& out) {
  const std::optional<placement::VitalZone> zone = placement::vital_zone(*facts.registry);
  if (!zone || waits_for_first_change(*facts.registry, *zone)) return;
  const std::string loss = fmt::format("the loss of zone \"{}\" would stop ", zone->name);
  if (zone->is_unavoidable) {
    out.push_back({fmt::format("{}the cluster: the other zones have too few {} for {} copies", loss,
                               facts.registry->hosts_word(), facts.registry->copies()),
                   kClientsNoticeNothing, "add a node in another zone, or keep three copies"});
    return;
  }
  out.push_back({loss + counted(zone->shards, "shard", "shards"), kClientsNoticeNothing,
                 "wait for the moves that `drumlin admin cluster` shows; if there are none, run "
                 "`drumlin admin balance`"});
}

void bucket_narrow(const Facts& facts, Findings& out) {
  for (const store::NarrowBucket& bucket : facts.narrow_buckets) {
    out.push_back({fmt::format("bucket {} has {} partitions, and a new one would get {}",
                               bucket.name, bucket.partitions, bucket.wanted),
                   "its requests and bytes are spread unevenly over the nodes",
                   fmt::format("to widen it, back it up to a new place, and run `drumlin restore "
                               "BACKUP --bucket {}=NEW --partitions {}`",
                               bucket.name, bucket.wanted)});
  }
}

void moving(const Facts& facts, Findings& out) {
  const placement::Backlog& left = facts.registry->backlog;
  if (left.moves == 0) return;
  out.push_back({counted(left.moves, "shard is", "shards are") + " to move", kClientsNoticeNothing,
                 "`drumlin admin cluster` shows the progress"});
}

void node_drained(const Facts& facts, Findings& out) {
  for (const auto& [id, node] : facts.registry->nodes) {
    if (node.state != NodeState::kDraining || facts.registry->shards_held_by(id) > 0) continue;
    out.push_back({fmt::format("the drain of node {} has moved all its replicas; large bodies and "
                               "fragments may still be there",
                               id.value()),
                   kClientsNoticeNothing,
                   fmt::format("take it out of the load balancer; `drumlin admin drain {0}` waits "
                               "for these and says why, and `drumlin admin remove {0}` removes it",
                               id.value())});
  }
}

void upgrade_pending(const Facts& facts, Findings& out) {
  uint64_t below = 0;
  std::map<std::string, uint64_t> migrations;
  for (const auto& [shard, own] : facts.replicas) {
    if (own.level_held_back) ++below;
    if (!own.migration.empty()) ++migrations[own.migration];
  }
  if (below > 0 && facts.disk_admitted) {
    out.push_back(
        {fmt::format(
             "{} shards wait with the newest features until all their nodes run this release",
             below),
         "those features are refused",
         "start and upgrade the other nodes, or remove their setting cluster.features"});
  }
  if (facts.feature_limit) {
    out.push_back({fmt::format("the setting cluster.features holds the feature level at {}",
                               *facts.feature_limit),
                   "newer features are refused, and the fixes that need them are not in force",
                   "when you no longer need the way back, remove the setting on all nodes"});
  }
  for (const auto& [what, shards] : migrations) {
    out.push_back({fmt::format("{} shards migrate: they {}", shards, what), kClientsNoticeNothing,
                   "`drumlin admin migrations` shows what is left"});
  }
}

constexpr Rule kClusterRules[] = {
    {"node_unreachable", Severity::kWarning, node_unreachable},
    {"directory_not_used", Severity::kWarning, directory_not_used},
    {"copies_missing", Severity::kWarning, copies_missing},
    {"catalogue_copies_missing", Severity::kWarning, catalogue_copies_missing},
    {"copies_not_counted", Severity::kWarning, copies_not_counted},
    {"moves_stuck", Severity::kWarning, moves_stuck},
    {"clock_wrong", Severity::kWarning, clock_wrong},
    {"clock_jumped", Severity::kWarning, clock_jumped},
    {"host_shared", Severity::kWarning, host_shared},
    {"zones_ignored", Severity::kWarning, zones_ignored},
    {"moving", Severity::kNotice, moving},
    {"node_drained", Severity::kNotice, node_drained},
    {"catalogue_copies_unplaced", Severity::kNotice, catalogue_copies_unplaced},
    {"upgrade_pending", Severity::kNotice, upgrade_pending},
    {"few_copies", Severity::kNotice, few_copies},
    {"two_zones", Severity::kNotice, two_zones},
    {"zone_vital", Severity::kNotice, zone_vital},
    {"bucket_narrow", Severity::kNotice, bucket_narrow},
};

}  // namespace

std::span<const Rule> cluster_rules() {
  return kClusterRules;
}

}  // namespace drumlin::node::health
