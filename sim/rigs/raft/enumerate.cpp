#include "sim/rigs/raft/enumerate.h"

#include <deque>
#include <unordered_set>

#include "sim/rigs/raft/small_group.h"

namespace drumlin::raft::sim {
namespace {

class GroupEnumeration {
 public:
  explicit GroupEnumeration(const GroupCase& small) : case_(small) {}

  GroupSearch run() {
    SmallGroup first(case_.nodes, case_.founders);
    try {
      require(first.elect(NodeId(1), first.ids()), "the first election fails");
      for (const NodeId id : first.ids())
        first.replicate(NodeId(1), id);
      for (open_.push_back({first, case_.losses, case_.proposals, {}}); !open_.empty();
           open_.pop_front()) {
        expand(open_.front());
      }
    } catch (const Violation& violation) {
      result_.failure =
          (open_.empty() ? "" : open_.front().history) + move_ + ": " + violation.what();
    }
    return result_;
  }

 private:
  struct State {
    SmallGroup group;
    uint8_t losses;  // that are left
    uint8_t proposals;
    std::string history;
  };

  void attempt(std::string name, const std::function<void(State&)>& move) {
    move_ = std::move(name);
    ++result_.transitions;
    State next = open_.front();
    try {
      move(next);
    } catch (const PermittedLoss&) {
      ++result_.permitted_losses;
      return;
    }
    if (next.group.newest_term() > Term(case_.last_term)) return;
    const std::string budgets{static_cast<char>(next.losses), static_cast<char>(next.proposals)};
    if (!seen_.insert(next.group.fingerprint() + budgets).second) return;
    next.history += move_ + "; ";
    open_.push_back(std::move(next));
  }

  void expand(const State& state) {
    ++result_.states;
    for (const NodeId id : state.group.ids()) {
      state.group.leads(id) ? lead(state, id) : campaign(state, id);
      attempt("restart " + id.to_string(), [id](State& s) { s.group.restart(id); });
      if (state.losses > 0) damage(state, id);
    }
    attempt("the move ends", [this](State& s) { s.group.end_move(case_.target); });
    attempt("recover",
            [this](State& s) { result_.need_operator += SmallGroup(s.group).recover() ? 1 : 0; });
  }

  // Also beyond the last term: such an election is checked, but not continued.
  void campaign(const State& state, NodeId id) {
    for (unsigned bits = 0; bits < 1U << case_.nodes; ++bits) {
      Nodes reached = state.group.ids();
      std::erase_if(reached,
                    [bits](NodeId each) { return (bits >> (each.value() - 1) & 1U) == 0; });
      if (!reached.contains(id)) continue;
      attempt(id.to_string() + " asks " + to_string(Membership{reached, {}, {}}),
              [&](State& s) { s.group.elect(id, reached); });
    }
  }

  void lead(const State& state, NodeId id) {
    for (const auto& each : state.group.core(id).progress()) {
      attempt(id.to_string() + " sends to " + each.first.to_string(),
              [&](State& s) { s.group.replicate(id, each.first); });
    }
    attempt(id.to_string() + " changes the members",
            [&](State& s) { s.group.move_towards(id, case_.target); });
    if (state.proposals == 0) return;
    attempt(id.to_string() + " proposes", [id](State& s) {
      --s.proposals;
      s.group.propose(id);
    });
  }

  void damage(const State& state, NodeId id) {
    const size_t entries = state.group.core(id).last_index().value();
    for (size_t keep = 0; keep <= entries; ++keep) {
      const auto lose = [&](const char* how, LossKind kind, bool known) {
        attempt(id.to_string() + how + std::to_string(keep), [&](State& s) {
          --s.losses;
          s.group.lose(id, keep, kind, known);
        });
      };
      lose(" has a torn tail after ", LossKind::kPossible, false);
      if (keep == entries) break;
      lose(" has a hole after ", LossKind::kCertain, false);
      lose(" has a hole with a known end after ", LossKind::kCertain, true);
    }
    attempt(id.to_string() + " gets a new disk", [id](State& s) {
      --s.losses;
      s.group.replace_disk(id);
    });
  }

  const GroupCase& case_;
  GroupSearch result_;
  std::deque<State> open_;
  std::unordered_set<std::string> seen_;  // order: only looked up
  std::string move_;                      // that is being tried
};

}  // namespace

GroupSearch enumerate(const GroupCase& small) {
  return GroupEnumeration(small).run();
}

}  // namespace drumlin::raft::sim
