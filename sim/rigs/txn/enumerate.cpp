#include "sim/rigs/txn/enumerate.h"

#include <algorithm>
#include <utility>

#include "sim/rigs/txn/commands.h"
#include "sim/rigs/txn/harness.h"

namespace drumlin::sim {
namespace {

using Move = SearchProgress::Move;

// A hash set with open addressing, because a search can have a hundred million states.
class VisitedStates {
 public:
  // False if it was there.
  bool insert(const Fingerprint& state) {
    if (4 * size_ >= 3 * slots_.size()) grow();
    Fingerprint& slot = slot_of(state);
    if (slot == state) return false;
    slot = state;
    ++size_;
    return true;
  }

 private:
  Fingerprint& slot_of(const Fingerprint& state) {
    const size_t mask = slots_.size() - 1;
    size_t at = state.low() & mask;
    while (slots_[at] != state && slots_[at] != Fingerprint())
      at = (at + 1) & mask;
    return slots_[at];
  }
  void grow() {
    for (const Fingerprint& each :
         std::exchange(slots_, std::vector<Fingerprint>(2 * slots_.size()))) {
      if (each != Fingerprint()) slot_of(each) = each;
    }
  }

  std::vector<Fingerprint> slots_ = std::vector<Fingerprint>(1024);  // a power of two
  size_t size_ = 0;
};

struct SearchState {
  TxnHarness harness;
  SmallCase::Faults left;
  std::array<uint32_t, SmallCase::kMaxClients> issued{};  // commands, by client

  Fingerprint fingerprint() const {
    const auto& [crashes, resolvers, timeouts, lost_replies] = left;
    return harness.fingerprint().add(crashes, resolvers, timeouts, lost_replies).add_list(issued);
  }
};

class DepthFirstSearch {
 public:
  DepthFirstSearch(const SmallCase& small, SearchProgress& progress, Pruning pruning)
      : case_(small), progress_(progress), pruning_(pruning) {}

  // Throws BrokenTransaction.
  bool run() {
    const SearchState first{{case_.shards, case_.keys, silent_, &cache_}, case_.faults};
    progress_.states = 1;
    return visit(first, 0);
  }

 private:
  // Faults come last, so that the first failure has few of them.
  std::vector<Move> moves_of(const SearchState& state, uint32_t depth) {
    std::vector<Move> out;
    std::vector<Move> faults;
    const TxnHarness& harness = state.harness;
    for (uint32_t client = 0; client < case_.clients.size(); ++client) {
      if (state.issued[client] < case_.clients[client].size())
        out.push_back({Move::Kind::kClient, client, state.issued[client]});
    }
    for (uint32_t message = 1; message <= harness.messages(); ++message) {
      // choices() applies the message to its shard, which may already fail.
      progress_.path[depth] = {Move::Kind::kDeliver, message};
      progress_.depth = depth + 1;
      const TxnHarness::Choices may = harness.choices(message);
      if (may.deliver) out.push_back({Move::Kind::kDeliver, message});
      if (may.deafen && state.left.lost_replies > 0)
        faults.push_back({Move::Kind::kDeafen, message});
      if (may.despair && state.left.timeouts > 0) faults.push_back({Move::Kind::kDespair, message});
    }
    for (uint32_t node = 1; node <= 2 && state.left.crashes > 0; ++node) {
      if (harness.awaits_reply(node)) faults.push_back({Move::Kind::kRestart, node});
    }
    for (uint32_t shard = 0; shard < case_.shards && state.left.resolvers > 0; ++shard) {
      for (uint32_t open = 1; open <= harness.open_transactions(shard); ++open)
        faults.push_back({Move::Kind::kResolver, shard, open});
    }
    out.insert(out.end(), faults.begin(), faults.end());
    return out;
  }

  bool play(SearchState& state, const Move& move) const {
    switch (move.kind) {
      case Move::Kind::kClient:
        ++state.issued[move.first];
        return run_command(state.harness, case_.clients[move.first][move.second]);
      case Move::Kind::kDeliver:
        return state.harness.deliver(move.first);
      case Move::Kind::kDeafen:
        --state.left.lost_replies;
        return state.harness.deafen(move.first);
      case Move::Kind::kDespair:
        --state.left.timeouts;
        return state.harness.despair(move.first);
      case Move::Kind::kRestart:
        --state.left.crashes;
        return state.harness.restart(move.first);
      case Move::Kind::kResolver:
        --state.left.resolvers;
        return state.harness.resolve(move.first, move.second);
    }
    DRUMLIN_UNREACHABLE("a move");
  }

  bool visit(const SearchState& state, uint32_t depth) {
    DRUMLIN_CHECK_LT(depth, progress_.path.size());
    progress_.longest = std::max(progress_.longest, depth);
    const std::vector<Move> moves = moves_of(state, depth);
    progress_.depth = depth;
    if (moves.empty() || moves.front().kind > Move::Kind::kDeliver) {
      ++progress_.ends;
      if (!TxnHarness(state.harness).recover()) return false;
      progress_.shard_states = cache_.shard_states();
    }
    for (const Move& move : moves) {
      progress_.path[depth] = move;
      progress_.depth = depth + 1;
      ++progress_.transitions;
      SearchState next = state;
      const bool valid = play(next, move);
      DRUMLIN_CHECK(valid, "case ", case_.name, " has an invalid command");
      next.harness.check();
      const bool is_new = visited_.insert(next.fingerprint());
      if (is_new) ++progress_.states;
      if ((is_new || pruning_ == Pruning::kOff) && !visit(next, depth + 1)) return false;
    }
    return true;
  }

  const SmallCase& case_;
  SearchProgress& progress_;
  const Pruning pruning_;
  const ScheduleListener silent_;
  StateCache cache_;
  VisitedStates visited_;
};

std::string text_of(const SmallCase& small, const Move& move) {
  const std::string first = std::to_string(move.first);
  switch (move.kind) {
    case Move::Kind::kClient:
      return small.clients[move.first][move.second];
    case Move::Kind::kDeliver:
      return "deliver " + first;
    case Move::Kind::kDeafen:
      return "deafen " + first;
    case Move::Kind::kDespair:
      return "despair " + first;
    case Move::Kind::kRestart:
      return "restart " + first;
    case Move::Kind::kResolver:
      return "resolver " + first + " " + std::to_string(move.second);
  }
  DRUMLIN_UNREACHABLE("a move");
}

}  // namespace

Schedule schedule_of(const SmallCase& small, const SearchProgress& progress) {
  Schedule out = {"transactions " + std::to_string(small.shards) + " " +
                  std::to_string(small.keys)};
  for (const Move& move : std::span(progress.path).first(progress.depth))
    out.push_back(text_of(small, move));
  return out;
}

bool enumerate(const SmallCase& small, SearchProgress& progress, Pruning pruning) {
  DRUMLIN_CHECK_LE(small.clients.size(), SmallCase::kMaxClients);
  progress = {};
  try {
    return DepthFirstSearch(small, progress, pruning).run();
  } catch (const BrokenTransaction&) {
    return false;
  }
}

}  // namespace drumlin::sim
