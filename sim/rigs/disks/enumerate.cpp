#include "sim/rigs/disks/enumerate.h"

#include <deque>
#include <unordered_set>

#include "sim/rigs/disks/small_cluster.h"

namespace drumlin::raft::sim {
namespace {

class DiskEnumeration {
 public:
  explicit DiskEnumeration(const DiskCase& small) : case_(small) {}

  DiskSearch run() {
    try {
      SmallCluster first(case_);
      Machines others;
      for (size_t machine = 1; machine < first.size(); ++machine)
        others.push_back(machine);
      require(first.elect(0, others), "the first election fails");
      for (const size_t machine : others)
        first.replicate(0, machine);
      steps_.emplace_back();
      for (open_.push_back({first, case_.wipes, case_.torn_tails, case_.proposals, 0});
           !open_.empty(); open_.pop_front()) {
        expand(open_.front());
      }
    } catch (const Violation& violation) {
      result_.failure = move_ + ": " + violation.what();
      for (size_t i = open_.empty() ? 0 : open_.front().step; i != 0; i = steps_[i].before)
        result_.failure = steps_[i].move + "; " + result_.failure;
    }
    return result_;
  }

 private:
  using Machines = SmallCluster::Machines;
  using Chore = SmallCluster::Chore;

  struct State {
    SmallCluster cluster;
    size_t wipes;  // that are left
    size_t torn_tails;
    size_t proposals;
    size_t step;  // that has led here
  };
  struct Step {
    size_t before = 0;
    std::string move;
  };

  // `move` returns false if it is not possible, or changes nothing.
  void attempt(std::string name, const std::function<bool(State&)>& move) {
    move_ = std::move(name);
    State next = open_.front();
    try {
      if (!move(next)) return;
    } catch (const PermittedLoss&) {
      ++result_.permitted_losses;
      return;
    }
    ++result_.transitions;
    if (!next.cluster.is_within_terms()) return;
    std::string key = next.cluster.fingerprint();
    for (const size_t budget : {next.wipes, next.torn_tails, next.proposals})
      key.push_back(static_cast<char>(budget));
    if (!seen_.insert(std::move(key)).second) return;
    steps_.push_back({std::exchange(next.step, steps_.size()), move_});
    open_.push_back(std::move(next));
  }

  void always(std::string name, const std::function<void(State&)>& move) {
    attempt(std::move(name), [&move](State& s) {
      move(s);
      return true;
    });
  }

  void expand(const State& state) {
    move_ = "the search goes on";
    require(++result_.states <= case_.max_states, "the case has too many states");
    const SmallCluster& cluster = state.cluster;
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      if (cluster.is_silent(machine)) continue;
      cluster.leads(machine) ? lead(state, machine) : campaign(cluster, machine);
      if (cluster.leads(machine) || cluster.core(machine).has_whole_last_term())
        always(cluster.name(machine) + " crashes", [&](State& s) { s.cluster.crash(machine); });
      if (case_.has(DiskCase::kLag)) learn(cluster, machine);
      if (state.torn_tails > 0 && !cluster.is_lost(machine)) tear(cluster, machine);
    }
    if (case_.catalogue != DiskCase::Catalogue::kThisShard) do_chores(std::nullopt, "");
    replace(state);
  }

  // All sets of at most `limit` machines that `fits` accepts one by one.
  static std::vector<Machines> sets_of(const SmallCluster& cluster, size_t limit,
                                       const std::function<bool(size_t)>& fits) {
    std::vector<Machines> out(1);
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      const auto is_same_node = [&](size_t other) {
        return cluster.node(other) == cluster.node(machine);
      };
      for (size_t i = 0, before = fits(machine) ? out.size() : 0; i < before; ++i) {
        if (out[i].size() == limit || std::ranges::any_of(out[i], is_same_node)) continue;
        out.push_back(out[i]);
        out.back().push_back(machine);
      }
    }
    return out;
  }

  static std::string names_of(const SmallCluster& cluster, const Machines& machines) {
    std::string out;
    for (const size_t machine : machines)
      out += " " + cluster.name(machine);
    return out.empty() ? " nobody" : out;
  }

  // Also beyond the last term: such an election is checked, but not continued.
  void campaign(const SmallCluster& cluster, size_t machine) {
    const auto connects = [&](size_t other) { return cluster.connects(machine, other); };
    for (const Machines& reached : sets_of(cluster, SIZE_MAX, connects)) {
      always(cluster.name(machine) + " asks" + names_of(cluster, reached),
             [&](State& s) { s.cluster.elect(machine, reached); });
    }
  }

  void lead(const State& state, size_t leader) {
    const SmallCluster& cluster = state.cluster;
    const std::string name = cluster.name(leader);
    move_ = name + " reads";
    cluster.check_reads(leader);
    for (size_t other = 0; other < cluster.size(); ++other) {
      if (!cluster.connects(leader, other)) continue;
      always(name + " sends to " + cluster.name(other),
             [&](State& s) { s.cluster.replicate(leader, other); });
    }
    always(name + " changes the members", [&](State& s) { s.cluster.change_members(leader); });
    attempt("the move ends under " + name,
            [&](State& s) { return s.cluster.do_chore(Chore::kEndMove, {}, leader); });
    if (case_.catalogue == DiskCase::Catalogue::kThisShard) do_chores(leader, " under " + name);
    if (state.proposals == 0) return;
    always(name + " proposes", [leader](State& s) {
      --s.proposals;
      s.cluster.propose(leader);
    });
  }

  void do_chores(std::optional<size_t> leader, const std::string& where) {
    const auto chore = [&](const std::string& name, Chore which, NodeId node) {
      attempt(name + where, [&](State& s) { return s.cluster.do_chore(which, node, leader); });
    };
    chore("a node joins", Chore::kJoin, {});
    chore("the shard gets its target", Chore::kRetarget, {});
    const Nodes wanted = case_.target.all();
    for (const NodeId node : wanted) {
      if (case_.has(DiskCase::kNewDisks))
        chore(node.to_string() + " gets a new disk", Chore::kNewDisk, node);
    }
    for (NodeId node(1); node.value() <= case_.founders; ++node) {
      if (!wanted.contains(node)) chore(node.to_string() + " is removed", Chore::kRemove, node);
    }
  }

  void learn(const SmallCluster& cluster, size_t machine) {
    const std::string name = cluster.name(machine);
    attempt(name + " reads the registry", [&](State& s) { return s.cluster.refresh(machine); });
    for (size_t from = 0; from < cluster.size(); ++from) {
      attempt(name + " gets the registry of " + cluster.name(from),
              [&](State& s) { return s.cluster.learn(machine, from); });
    }
  }

  void tear(const SmallCluster& cluster, size_t machine) {
    const Log& log = cluster.core(machine).log();
    for (LogIndex kept = log.start(); kept <= log.last_index(); ++kept) {
      always(cluster.name(machine) + " has a torn tail after " + kept.to_string(), [&](State& s) {
        --s.torn_tails;
        s.cluster.tear(machine, kept);
      });
    }
  }

  // A wipe shows only when the operator acts on it: until then the machine is just not chosen.
  void replace(const State& state) {
    const SmallCluster& cluster = state.cluster;
    const auto remains = [&](size_t machine) { return !cluster.is_lost(machine); };
    for (const Machines& lost : sets_of(cluster, state.wipes, remains)) {
      const std::string names = names_of(cluster, lost);
      attempt("recover without" + names, [&](State& s) {
        s.cluster.recover(lost);
        return false;
      });
      attempt("retire" + names, [&](State& s) {
        s.wipes -= lost.size();
        return s.cluster.retire(lost);
      });
    }
    attempt("the shard is restarted", [this](State& s) {
      const SmallCluster::Restart restart = s.cluster.restart_shard();
      result_.lossless_restarts += restart == SmallCluster::Restart::kLossless ? 1 : 0;
      result_.accepted_losses += restart == SmallCluster::Restart::kLossy ? 1 : 0;
      return restart != SmallCluster::Restart::kNone;
    });
  }

  const DiskCase& case_;
  DiskSearch result_;
  std::deque<State> open_;
  std::deque<Step> steps_;
  std::unordered_set<std::string> seen_;  // order: only looked up
  std::string move_;                      // that is being tried
};

}  // namespace

DiskSearch enumerate(const DiskCase& small) {
  return DiskEnumeration(small).run();
}

}  // namespace drumlin::raft::sim
