#include "sim/plan/draw_faults.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/text.h"
#include "placement/planner.h"

namespace drumlin::sim {
placement::ShardTable table_of(const Plan& plan) {
  std::vector<NodeId> ids;
  for (uint32_t n = 1; n <= plan.founders(); ++n)
    ids.push_back(NodeId(n));
  return placement::plan(ids, plan.shards, std::min<size_t>(3, ids.size()));
}

size_t count_in(uint32_t set, const std::vector<NodeId>& voters) {
  return static_cast<size_t>(std::count_if(voters.begin(), voters.end(), [&](NodeId voter) {
    return ((set >> (voter.value() - 1)) & 1) != 0;
  }));
}

bool wants(const Scenario& scenario, std::string_view family) {
  return ("," + scenario.faults + ",").find("," + std::string(family) + ",") != std::string::npos;
}

void leave_out(Scenario& scenario, std::initializer_list<std::string_view> families) {
  std::string kept;
  for (const std::string_view word : split(scenario.faults, ',')) {
    if (!word.empty() && std::ranges::count(families, word) == 0) kept += std::string(word) + ",";
  }
  scenario.faults = std::move(kept);
}

void insert(Plan& plan, const Fault& fault) {
  const auto after = std::upper_bound(plan.faults.begin(), plan.faults.end(), fault.at_ms,
                                      [](uint32_t ms, const Fault& f) { return ms < f.at_ms; });
  plan.faults.insert(after, fault);
}

namespace {

struct Family {
  std::string_view name;
  FaultKind kind;
  uint32_t nodes;  // minimum number of nodes for this fault
  uint32_t liked;  // weight: higher for faults that often have no effect
};
constexpr std::array<Family, 26> kFamilies = {{{"crash", FaultKind::kCrash, 1, 1},
                                               {"power", FaultKind::kPower, 1, 3},
                                               {"power_all", FaultKind::kPowerAll, 1, 4},
                                               {"pause", FaultKind::kPause, 1, 1},
                                               {"slow_cpu", FaultKind::kSlowCpu, 1, 1},
                                               {"clock", FaultKind::kClock, 1, 1},
                                               {"read_error", FaultKind::kReadError, 1, 2},
                                               {"write_error", FaultKind::kWriteError, 1, 1},
                                               {"sync_error", FaultKind::kSyncError, 1, 1},
                                               {"full", FaultKind::kFull, 1, 3},
                                               {"slow_disk", FaultKind::kSlowDisk, 1, 1},
                                               {"stall", FaultKind::kStall, 1, 2},
                                               {"rot", FaultKind::kRot, 1, 4},
                                               {"rollback", FaultKind::kRollback, 2, 3},
                                               {"replace", FaultKind::kReplace, 2, 3},
                                               {"cut", FaultKind::kCut, 2, 1},
                                               {"cut_clients", FaultKind::kCutClients, 1, 1},
                                               {"half_open", FaultKind::kHalfOpen, 1, 2},
                                               {"refuse", FaultKind::kRefuse, 1, 2},
                                               {"latency", FaultKind::kLatency, 1, 1},
                                               {"reset", FaultKind::kReset, 1, 1},
                                               {"corrupt", FaultKind::kCorrupt, 2, 2},
                                               {"partial_io", FaultKind::kPartialIo, 1, 1},
                                               {"clog", FaultKind::kClog, 1, 1},
                                               {"partition", FaultKind::kPartition, 2, 1},
                                               {"one_way", FaultKind::kOneWay, 2, 1}}};

class FaultDrawer {
 public:
  FaultDrawer(Rng rng, const Scenario& scenario, Plan& plan)
      : rng_(rng),
        room_(rng.stream("room")),
        bits_(rng.stream("bits")),
        packets_(rng.stream("packets")),
        forms_(rng.stream("forms")),
        files_(rng.stream("files")),
        loses_files_(files_.chance(1, 2)),
        scenario_(scenario),
        plan_(plan) {}

  void draw() {
    choose_families();
    const bool rots = std::any_of(families_.begin(), families_.end(), [](const Weighted& family) {
      return family.kind == FaultKind::kRot;
    });
    if (rots) choose_rotten();
    if (total_weight_ == 0 || scenario_.fault_every_ms == 0) return;
    uint32_t at =
        static_cast<uint32_t>(plan_.early != 0 ? rng_.between(0, 50) : rng_.between(300, 2000));
    while (at + 500 < plan_.duration_ms) {
      add(at, pick());
      at += static_cast<uint32_t>(rng_.between(1, 2 * scenario_.fault_every_ms));
    }
    std::stable_sort(plan_.faults.begin(), plan_.faults.end(),
                     [](const Fault& a, const Fault& b) { return a.at_ms < b.at_ms; });
  }

 private:
  struct Weighted {
    FaultKind kind;
    uint64_t weight;
  };

  // Every seed leaves out some kinds of faults and strongly prefers others (swarm testing, Groce et
  // al. 2012), because some bugs show only without the other faults.
  void choose_families() {
    std::vector<Weighted> kinds;
    for (const Family& family : kFamilies) {
      if (wants(scenario_, family.name) && plan_.nodes >= family.nodes) {
        kinds.push_back({family.kind, family.liked});
      }
    }
    if (kinds.empty()) return;
    rng_.shuffle(kinds);
    kinds.resize(rng_.between(std::min<size_t>(kinds.size(), 4), kinds.size()));
    for (const Weighted& kind : kinds) {
      families_.push_back({kind.kind, kind.weight * rng_.log_uniform(2, 16)});
      total_weight_ += families_.back().weight;
    }
  }

  FaultKind pick() {
    uint64_t roll = rng_.below(total_weight_);
    for (const Weighted& family : families_) {
      if (roll < family.weight) return family.kind;
      roll -= family.weight;
    }
    DRUMLIN_UNREACHABLE("weights");
  }

  uint32_t node() { return static_cast<uint32_t>(rng_.between(1, plan_.nodes)); }
  uint32_t other(uint32_t than) {
    const auto n = static_cast<uint32_t>(rng_.between(1, plan_.nodes - 1));
    return n < than ? n : n + 1;
  }
  uint32_t log(uint64_t low, uint64_t high) {
    return static_cast<uint32_t>(rng_.log_uniform(low, high));
  }

  void put(uint32_t at, FaultKind kind, uint32_t a = 0, int64_t b = 0, int64_t c = 0) {
    plan_.faults.push_back({std::min(at, plan_.duration_ms), kind, a, b, c});
  }
  // For a `b` that is drawn too: compilers evaluate the arguments of one call in different orders.
  void put_on_any_node(uint32_t at, FaultKind kind, int64_t b, int64_t c = 0) {
    put(at, kind, node(), b, c);
  }

  // Changes the form of the last fault, a `rot`. Files mostly go while their node is down.
  void strike_whole_files(uint32_t away) {
    plan_.faults.back().d = static_cast<int64_t>(files_.between(1, 3));
    if (forms_.chance(1, 4)) plan_.faults.back().d = static_cast<int64_t>(RotForm::kForbid);
    if (files_.chance(1, 2)) plan_.faults.back().c = 1000;
    const uint32_t at = plan_.faults.back().at_ms;
    const bool may_crash = std::ranges::any_of(families_, [](const Weighted& family) {
      return family.kind == FaultKind::kCrash || family.kind == FaultKind::kPower;
    });
    if (!may_crash || at < 300 || files_.chance(1, 4)) return;
    const bool has_power = std::ranges::count(families_, FaultKind::kPower, &Weighted::kind) > 0;
    put(at - 300, has_power ? FaultKind::kPower : FaultKind::kCrash, rotten_, 1);
    put(at + away, FaultKind::kRestart, rotten_);
  }

  // A node whose clock is more than 15 minutes off serves no client, so most errors are smaller,
  // and large ones end soon.
  void add_clock(uint32_t at, uint32_t away) {
    const uint32_t victim = node();
    const bool far = rng_.chance(1, 3);
    const int64_t sign = rng_.chance(1, 2) ? 1 : -1;
    const auto offset = static_cast<int64_t>(far ? rng_.between(16 * 60'000, 7'200'000)
                                                 : rng_.log_uniform(1, 8 * 60'000));
    const auto ppm = static_cast<int64_t>(rng_.chance(1, 2) ? rng_.log_uniform(10, 50'000) : 0);
    put(at, FaultKind::kClock, victim, sign * offset, rng_.chance(1, 2) ? ppm : -ppm);
    if (far || rng_.chance(1, 2)) put(at + away, FaultKind::kClock, victim, 0, 0);
  }

  // Chooses the only node whose disk rots, so that the last good copy of nothing is destroyed. It
  // is any node if others can repair it, and no node that may be needed for that is left out at the
  // end. Otherwise it is one outside the core, or any if no progress is required at the end.
  void choose_rotten() {
    const uint32_t all = (1u << plan_.nodes) - 1;
    if (plan_.nodes >= 3 && rng_.chance(1, 2)) {
      plan_.core = all;
      rotten_ = node();
      return;
    }
    rotten_ = expendable();
  }

  bool is_expendable(uint32_t n) const {
    return plan_.budget == 0 || ((plan_.core >> (n - 1)) & 1) == 0;
  }

  // A node outside the core; any if no progress is required at the end; 0: there is none. Such a
  // node may refuse to start after damage.
  uint32_t expendable() {
    std::vector<uint32_t> victims;
    for (uint32_t n = 1; n <= plan_.nodes; ++n) {
      if (is_expendable(n)) victims.push_back(n);
    }
    if (victims.empty()) return 0;
    plan_.comeback = 0;
    return rng_.pick(victims);
  }

  // The node that gets another disk: the rotten one if there is one, as two might have the last
  // copies of something. Not before all nodes have started, because the prepare phase needs them.
  uint32_t swapped() {
    if (plan_.early != 0) return 0;
    if (swapped_ == 0 && rotten_ == 0) swapped_ = expendable();
    if (swapped_ == 0 && rotten_ != 0 && is_expendable(rotten_)) swapped_ = rotten_;
    return swapped_;
  }

  // Between the copy and its return the node restarts several times, so that it has more to forget.
  void add_rollback(uint32_t at) {
    const uint32_t victim = swapped();
    if (victim == 0) return;
    put(at, FaultKind::kImage, victim);
    uint32_t then = at + 300 + log(200, 4000);
    const uint64_t restarts = rng_.below(3);
    // Then only its position tells the copy apart, and peers get that every two seconds.
    if (restarts == 0) then = at + static_cast<uint32_t>(rng_.between(2300, 3000));
    for (uint64_t starts = restarts; starts > 0; --starts) {
      put(then, FaultKind::kCrash, victim, 1);
      put(then + 200, FaultKind::kRestart, victim);
      then += 500 + log(200, 2000);
    }
    put(then, FaultKind::kRollback, victim, log(50, 3000));
  }

  // The disk is full or short of space, at once or after some more writes.
  void add_full(uint32_t at, uint32_t away) {
    const uint32_t victim = node();
    const auto almost_nothing = static_cast<int64_t>(rng_.below(64));
    const int64_t reserve = plan_.reserve_kib;
    const auto little = static_cast<int64_t>(room_.log_uniform(1, 256));
    const std::array<int64_t, 4> left = {almost_nothing, reserve * 3 / 4, reserve / 2 + little,
                                         reserve + little};
    put(at, FaultKind::kFull, victim, left.at(room_.below(left.size())), away);
    if (forms_.chance(1, 4)) plan_.faults.back().d = 1;
  }

  void add_cut(uint32_t at, FaultKind kind) {
    const uint32_t a = node();
    const bool clients = kind == FaultKind::kHalfOpen && (plan_.nodes == 1 || rng_.chance(1, 3));
    put(at, kind, a, clients ? 0 : other(a));
  }

  void add(uint32_t at, FaultKind kind) {
    // Sometimes longer than any timer, so that elections, deadlines and patience run out.
    const uint32_t away =
        rng_.chance(1, 5) ? static_cast<uint32_t>(rng_.between(2500, 10000)) : log(20, 2500);
    switch (kind) {
      case FaultKind::kCrash:
      case FaultKind::kPower:
      case FaultKind::kPowerAll: {
        // The planned restart forces the crash if it has not happened by then. After power_all the
        // other nodes start by themselves.
        const uint32_t victim = node();
        put(at, kind, victim, log(1, 60));
        put(at + 200 + away, FaultKind::kRestart, victim);
        break;
      }
      case FaultKind::kReadError:
        put_on_any_node(at, kind, log(1, 8));
        if (forms_.chance(1, 2)) plan_.faults.back().c = static_cast<int64_t>(forms_.between(1, 2));
        break;
      case FaultKind::kWriteError:
      case FaultKind::kSyncError:
        put_on_any_node(at, kind, log(1, 60));
        break;
      case FaultKind::kFull:
        add_full(at, away);
        break;
      case FaultKind::kSlowDisk:
        put_on_any_node(at, kind, log(2, 100), away);
        break;
      case FaultKind::kStall:
        put(at, kind, node(), away, away % 2);
        break;
      case FaultKind::kPause:
        put(at, kind, node(), away);
        break;
      case FaultKind::kRefuse:
        put(at, kind, node(), away, forms_.chance(1, 2) ? 1 : 0);
        break;
      case FaultKind::kSlowCpu:
        put_on_any_node(at, kind, log(10, 3000), away);
        break;
      case FaultKind::kClock:
        add_clock(at, away);
        break;
      case FaultKind::kRot:
        if (rotten_ != 0) {
          put(at, kind, rotten_, static_cast<int64_t>(rng_.below(1'000'000)),
              static_cast<int64_t>(bits_.log_uniform(1, 40)));
          if (loses_files_) strike_whole_files(away);
        }
        break;
      case FaultKind::kRollback:
        add_rollback(at);
        break;
      case FaultKind::kReplace: {
        const uint32_t victim = swapped();
        if (victim != 0) put(at, kind, victim, log(50, 3000));
        break;
      }
      case FaultKind::kPartition:
      case FaultKind::kOneWay:
        put(at, kind, static_cast<uint32_t>(rng_.between(1, (1u << plan_.nodes) - 2)),
            packets_.chance(1, 4) ? kSmallPacketBytes : 0);
        put(at + away, FaultKind::kHeal);
        break;
      case FaultKind::kCut:
      case FaultKind::kHalfOpen:
        add_cut(at, kind);
        break;
      case FaultKind::kCutClients:
        put(at, kind, node());
        break;
      case FaultKind::kLatency:
        put(at, kind, log(1, 300), away);
        break;
      case FaultKind::kReset:
        put(at, kind, log(200, 50'000), away);
        break;
      case FaultKind::kCorrupt:
        put(at, kind, log(5000, 100'000), away);
        break;
      case FaultKind::kPartialIo:
        put(at, kind, log(128, 1024), away);
        break;
      case FaultKind::kClog:
        put_on_any_node(at, kind, log(30, 2000), away);
        break;
      default:  // drawn by functions of their own, or together with the fault that they end
        break;
    }
  }

  Rng rng_;
  Rng room_;
  Rng bits_;  // that rot
  Rng packets_;
  Rng forms_;
  Rng files_;
  const bool loses_files_;  // `rot` strikes whole files
  const Scenario& scenario_;
  Plan& plan_;
  uint32_t rotten_ = 0;   // 0: none
  uint32_t swapped_ = 0;  // 0: none
  std::vector<Weighted> families_;
  uint64_t total_weight_ = 0;
};

}  // namespace

uint32_t draw_core(Rng rng, const Plan& plan) {
  uint32_t core = (1u << plan.nodes) - 1;
  if (plan.nodes < 3) return core;
  const placement::ShardTable table = table_of(plan);
  std::vector<NodeId> ids;
  for (uint32_t n = 1; n <= plan.nodes; ++n)
    ids.push_back(NodeId(n));
  rng.shuffle(ids);
  const size_t outside = rng.chance(1, 4) ? 0 : rng.between(1, plan.nodes / 2);
  for (size_t i = 0; i < outside; ++i) {
    const uint32_t without = core & ~(1u << (ids[i].value() - 1));
    const bool enough = std::all_of(table.replicas.begin(), table.replicas.end(),
                                    [&](const std::vector<NodeId>& voters) {
                                      return count_in(without, voters) * 2 > voters.size();
                                    });
    if (enough) core = without;
  }
  return core;
}

namespace {

// The first number of the stream: both functions must agree.
bool aims_at_moments(Rng& rng, const Scenario& scenario) {
  return rng.chance(1, 3) && wants(scenario, "aim") && scenario.fault_every_ms != 0 &&
         scenario.nodes_max > 2;
}

}  // namespace

Scenario with_focus(Rng rng, const Scenario& scenario) {
  Scenario out = scenario;
  if (!aims_at_moments(rng, scenario)) return out;
  const Scenario usual;
  if (scenario.shards_min != scenario.shards_max) {
    out.shards_max = std::min(scenario.shards_max, scenario.shards_min + 2);
  }
  // Two nodes have no majority without their leader.
  out.nodes_min = std::max(3u, scenario.nodes_min);
  if (scenario.ops == usual.ops) out.ops = out.ops * 3 / 2;
  // A client waits for its answer, so a leader that is cut off gets one entry from each.
  if (scenario.clients == usual.clients) {
    out.clients *= static_cast<uint32_t>(rng.between(1, 4));
  }
  if (scenario.puts == Scenario::kDrawn) out.puts = 80;
  // Fewer faults at random times: the others would meet a cluster that does not work anyway.
  if (scenario.fault_every_ms == usual.fault_every_ms) out.fault_every_ms *= 3;
  out.bursts = rng.chance(1, 2) ? 1 : scenario.bursts;
  return out;
}

void draw_aims(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!aims_at_moments(rng, scenario)) return;
  constexpr std::array kMoments = {Moment::kElected,     Moment::kProposed, Moment::kCommitted,
                                   Moment::kOverwritten, Moment::kVoted,    Moment::kInstalled,
                                   Moment::kStarted};
  constexpr std::array kKinds = {FaultKind::kPartition, FaultKind::kPartition, FaultKind::kOneWay,
                                 FaultKind::kCrash,     FaultKind::kPower,     FaultKind::kPause,
                                 FaultKind::kStall};
  const auto shard = static_cast<uint32_t>(rng.below(std::min(3u, plan.shards)));
  const auto add = [&](Moment when, FaultKind kind) {
    Aim aim;
    aim.when = when;
    aim.shard = shard;
    const bool frequent = when == Moment::kProposed || when == Moment::kCommitted;
    aim.every = static_cast<uint32_t>(frequent ? rng.log_uniform(1, 60) : rng.between(1, 2));
    aim.times = static_cast<uint32_t>(rng.log_uniform(2, 7));
    aim.after_ms = static_cast<uint32_t>(rng.chance(1, 2) ? 0 : rng.log_uniform(1, 200));
    aim.kind = kind;
    const bool dies = kind == FaultKind::kCrash || kind == FaultKind::kPower;
    aim.b = static_cast<int64_t>(dies ? rng.log_uniform(1, 8) : rng.below(plan.nodes / 2));
    aim.lasts_ms = static_cast<uint32_t>(rng.log_uniform(200, 2000));
    plan.aims.push_back(aim);
  };
  // A leader at work is cut off, and most of the time its successors, too. So the logs end with
  // uncommitted entries of several terms, and the next leader must have the right ones.
  add(Moment::kProposed, rng.chance(2, 3) ? FaultKind::kPartition : rng.pick(kKinds));
  if (rng.chance(2, 3)) add(Moment::kElected, rng.pick(kKinds));
  if (!rng.chance(1, 2)) return;
  const Moment when = rng.pick(kMoments);
  add(when, rng.pick(kKinds));
}

void draw_faults(Rng rng, const Scenario& scenario, Plan& plan) {
  FaultDrawer(rng, scenario, plan).draw();
}

namespace {

// Whether the other nodes still have the whole state of the shard, without what disks have lost for
// good.
bool may_diverge(const Plan& plan, const std::vector<NodeId>& voters, NodeId node) {
  return std::none_of(plan.faults.begin(), plan.faults.end(), [&](const Fault& fault) {
    return fault.damages_system_drive() && NodeId(fault.a) != node &&
           std::find(voters.begin(), voters.end(), NodeId(fault.a)) != voters.end();
  });
}

}  // namespace

void draw_divergence(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "diverge") || scenario.fault_every_ms == 0) return;
  if (plan.nodes < 3 || plan.budget == 0) return;
  const uint32_t at_the_end = plan.comeback != 0 ? (1u << plan.nodes) - 1 : plan.core;
  const placement::ShardTable table = table_of(plan);
  std::vector<std::pair<uint32_t, uint32_t>> replicas;  // node, shard
  for (uint32_t shard = 0; shard < plan.shards; ++shard) {
    const std::vector<NodeId>& voters = table.replicas[shard];
    if (count_in(at_the_end, voters) < 3) continue;  // the replica could not be compared at the end
    for (const NodeId node : voters) {
      if (may_diverge(plan, voters, node)) replicas.emplace_back(node.value(), shard);
    }
  }
  if (replicas.empty() || !rng.chance(1, 2)) return;
  const auto [node, shard] = rng.pick(replicas);
  const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms * 3 / 4 + 1));
  insert(plan, {at, FaultKind::kDiverge, node, shard, 0});
}

// All nodes run at the end, because all must agree to the replacement. No other disk may lose data:
// it might have the last copy.
void draw_new_disk(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "new_disk") || scenario.fault_every_ms == 0) return;
  if (plan.nodes < 2 || plan.early != 0) return;
  const bool taken = std::any_of(plan.faults.begin(), plan.faults.end(), [](const Fault& fault) {
    return fault.kind == FaultKind::kRot || fault.kind == FaultKind::kRollback ||
           fault.kind == FaultKind::kReplace;
  });
  // Rare with two nodes, which serve nothing until the disk is replaced, for most of the run.
  if (taken || !rng.chance(2, plan.nodes == 2 ? 40 : 3)) return;
  plan.core = (1u << plan.nodes) - 1;
  const auto node = static_cast<uint32_t>(rng.between(1, plan.nodes));
  // Sometimes two in a run, so that a new disk is replaced, too.
  for (uint64_t disks = rng.chance(1, 3) ? 2 : 1; disks > 0; --disks) {
    const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms * 3 / 4 + 1));
    insert(plan, {at, FaultKind::kNewDisk, node, static_cast<int64_t>(rng.log_uniform(50, 3000))});
  }
}

// The survivor must have every shard, and be intact until the end.
void draw_survivor(Rng rng, const Scenario& scenario, Plan& plan) {
  const bool all_at_the_end = plan.comeback != 0 || plan.core == (1u << plan.nodes) - 1;
  if (!wants(scenario, "survivor") || scenario.fault_every_ms == 0 || plan.budget == 0) return;
  if (plan.nodes < 2 || plan.nodes > 3 || !all_at_the_end) return;
  if (plan.has(FaultKind::kRot) || plan.has(FaultKind::kRollback) || plan.has(FaultKind::kReplace))
    return;
  if (rng.chance(1, 2)) plan.survivor = static_cast<uint32_t>(rng.between(1, plan.nodes));
}

// No disk may have lost data before, or the drill could not tell what salvage owes.
void draw_damage_all(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "damage_all") || scenario.fault_every_ms == 0 || plan.budget == 0) return;
  if (plan.kv == KvEngine::kMemory || plan.survivor != 0) return;
  if (plan.has(FaultKind::kRot) || plan.has(FaultKind::kRollback) || plan.has(FaultKind::kReplace))
    return;
  if (!scenario.faults.starts_with("damage_all") && !rng.chance(1, 4)) return;
  plan.damaged_bits = static_cast<uint32_t>(rng.log_uniform(1, 12));
}

void draw_upgrades(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "upgrade") || scenario.fault_every_ms == 0) return;
  if (!rng.chance(1, 4) && !scenario.faults.starts_with("upgrade")) return;
  plan.old_nodes = static_cast<uint32_t>(rng.between(1, (1u << plan.nodes) - 1));
  for (uint32_t node = 1; node <= plan.nodes; ++node) {
    const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms + 1));
    if (((plan.old_nodes >> (node - 1)) & 1) != 0) insert(plan, {at, FaultKind::kUpgrade, node});
  }
}

void draw_stops(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "stop") || scenario.fault_every_ms == 0 || rng.chance(1, 2)) return;
  for (uint64_t stops = rng.between(1, 4); stops > 0; --stops) {
    const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms + 1));
    insert(plan, {at, FaultKind::kStop, static_cast<uint32_t>(rng.between(1, plan.nodes))});
  }
}

void draw_names(Rng rng, const Scenario& scenario, Plan& plan) {
  const bool named = rng.chance(1, 2);
  plan.names = scenario.names != Scenario::kDrawn ? scenario.names : (named ? 1 : 0);
  std::vector<FaultKind> kinds;
  if (wants(scenario, "name_lost")) kinds.push_back(FaultKind::kNameLost);
  if (wants(scenario, "name_slow")) kinds.push_back(FaultKind::kNameSlow);
  if (wants(scenario, "move")) kinds.push_back(FaultKind::kMove);
  if (plan.names == 0 || kinds.empty() || scenario.fault_every_ms == 0) return;
  for (uint64_t faults = rng.between(1, 5); faults > 0; --faults) {
    const FaultKind kind = rng.pick(kinds);
    const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms + 1));
    const auto node = static_cast<uint32_t>(rng.between(1, plan.nodes));
    const auto lasts = static_cast<int64_t>(rng.log_uniform(100, 10'000));
    const auto late = static_cast<int64_t>(rng.log_uniform(20, 5000));
    const bool either = rng.chance(1, 2);
    if (kind == FaultKind::kMove) {
      insert(plan, {at, kind, node, late, either ? lasts : 0});
      continue;
    }
    insert(plan, kind == FaultKind::kNameLost ? Fault{at, kind, node, lasts, either ? 1 : 0}
                                              : Fault{at, kind, node, late, lasts});
    // Names are resolved only for new connections.
    insert(plan, {at, FaultKind::kCutClients, node});
    if (plan.nodes > 1) insert(plan, {at, FaultKind::kCut, node, node % plan.nodes + 1});
  }
}

}  // namespace drumlin::sim
