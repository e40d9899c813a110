// The short cut against two transactions and an election, in every order of their steps.
//
// Logs and leaders are a model. Which end counts, and which entries belong to a cut, is decided by
// the product's functions. Pauses are left out: they only make a cut likely to succeed.
#include "router/cut/short_cut.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <compare>
#include <set>
#include <string>

namespace drumlin::router {
namespace {

enum class CutFlaw : uint8_t {
  kNone,
  kResumesEarly,       // a pause ends before all leaders have answered
  kIgnoresAppends,     // the second round does not look at the log
  kTrustsLeader,       // a deposed leader answers
  kSkipsCommit,        // the end need not be committed
  kDropsLateFinish,    // the reader stops at the cut
  kLooksAtOwnPrepare,  // a late Finish counts if the same shard's Prepare is inside
};

constexpr size_t kModelShards = 2;
constexpr size_t kModelTransactions = 2;
// Leaders 0 and 1 are those of shards 0 and 1. Leader 2 succeeds leader 0.
constexpr size_t kModelLeaders = 3;

struct CutCase {
  std::array<unsigned, kModelTransactions> shards;  // a bit for each
  bool same_keys = false;
  CutFlaw flaw = CutFlaw::kNone;
};

// An entry is a letter: 'a' and 'b' prepare a transaction, 'A' and 'B' commit it, '-' aborts the
// first, and '.' is a new leader's entry. A transaction of one shard only has its commit.
struct CutModel {
  enum class Round : uint8_t { kNone, kPaused, kResumed, kConfirmed };
  std::array<std::string, kModelShards> logs;
  std::array<uint8_t, kModelShards> committed{};
  bool elected = false;
  uint8_t deposed_end = 0;  // these two: what leader 0 believes after the election
  uint8_t deposed_committed = 0;
  bool aborted = false;
  std::array<bool, kModelTransactions> begun{};
  std::array<bool, kModelTransactions> follows_other{};  // that was answered before this began
  std::array<bool, kModelTransactions> precedes_cut{};
  std::array<Round, kModelLeaders> rounds{};
  std::array<uint8_t, kModelLeaders> ends{};
  bool overwritten = false;  // the election has removed the end that leader 0 reported
  auto operator<=>(const CutModel&) const = default;
};

class CutSearch {
 public:
  // Ends at the first violation whose text has `symptom`.
  explicit CutSearch(const CutCase& small, std::string_view symptom = {})
      : case_(small), symptom_(symptom) {
    visit({});
  }

  std::string violation;  // the first
  size_t cuts = 0;
  size_t late_finishes = 0;
  size_t states() const { return seen_.size(); }

 private:
  using Round = CutModel::Round;
  static char prepare(size_t t) { return static_cast<char>('a' + t); }
  static char commit(size_t t) { return static_cast<char>('A' + t); }
  // 0: there is no such entry.
  static uint64_t index_of(const std::string& log, char entry) { return log.find(entry) + 1; }
  bool uses(size_t t, size_t shard) const { return ((case_.shards.at(t) >> shard) & 1U) != 0; }
  bool is_spread(size_t t) const { return uses(t, 0) && uses(t, 1); }

  bool is_answered(const CutModel& m, size_t t) const {
    for (size_t shard = 0; shard < kModelShards; ++shard) {
      const uint64_t index = index_of(m.logs.at(shard), is_spread(t) ? prepare(t) : commit(t));
      if (uses(t, shard) && (index == 0 || index > m.committed.at(shard))) return false;
    }
    return true;
  }
  static bool holds_lock(const std::string& log, size_t t) {
    return index_of(log, prepare(t)) != 0 && index_of(log, commit(t)) == 0 &&
           (t != 0 || index_of(log, '-') == 0);
  }

  template <typename Change>
  void step(CutModel next, const Change& change) {
    change(next);
    visit(next);
  }

  void visit(const CutModel& m) {
    if (!violation.empty() || has_failed(m) || !seen_.insert(m).second) return;
    const bool at_rest = transactions_step(m) == 0;
    for (size_t shard = 0; shard < kModelShards; ++shard) {
      if (m.committed.at(shard) < m.logs.at(shard).size())
        step(m, [&](CutModel& n) { ++n.committed.at(shard); });
    }
    for (size_t kept = m.committed[0]; !m.elected && kept <= m.logs[0].size(); ++kept) {
      step(m, [&](CutModel& n) {
        n.elected = true;
        if (case_.flaw ==
            CutFlaw::kTrustsLeader) {  // otherwise they would only multiply the states
          n.deposed_end = static_cast<uint8_t>(m.logs[0].size());
          n.deposed_committed = m.committed[0];
        }
        n.overwritten = m.rounds[0] != Round::kNone && m.ends[0] > kept;
        n.logs[0] = m.logs[0].substr(0, kept) + '.';
      });
    }
    cut_step(m,
             at_rest && m.committed[0] == m.logs[0].size() && m.committed[1] == m.logs[1].size());
  }

  // Returns the number of possible steps.
  size_t transactions_step(const CutModel& m) {
    size_t steps = 0;
    for (size_t t = 0; t < kModelTransactions; ++t) {
      if (!m.begun.at(t)) {
        ++steps;
        step(m, [&](CutModel& n) {
          n.begun.at(t) = true;
          n.follows_other.at(t) = is_answered(m, 1 - t);
        });
        continue;
      }
      for (size_t shard = 0; shard < kModelShards; ++shard) {
        const char entry = uses(t, shard) ? next_entry(m, t, m.logs.at(shard)) : '\0';
        if (entry == '\0') continue;
        ++steps;
        step(m, [&](CutModel& n) { n.logs.at(shard) += entry; });
      }
    }
    // A fence keeps the missing Prepare out. That also ends a deadlock.
    if (m.begun[0] && is_spread(0) && !m.aborted &&
        (index_of(m.logs[0], 'a') == 0 || index_of(m.logs[1], 'a') == 0)) {
      ++steps;
      step(m, [](CutModel& n) { n.aborted = true; });
    }
    return steps;
  }

  char next_entry(const CutModel& m, size_t t, const std::string& log) const {
    if (t == 0 && m.aborted) return holds_lock(log, t) ? '-' : '\0';
    if (index_of(log, commit(t)) != 0) return '\0';
    if (holds_lock(log, t)) return is_answered(m, t) ? commit(t) : '\0';
    if (case_.same_keys && holds_lock(log, 1 - t)) return '\0';
    return is_spread(t) ? prepare(t) : commit(t);
  }

  static bool is_deposed(const CutModel& m, size_t leader) { return leader == 0 && m.elected; }
  static uint8_t end_at(const CutModel& m, size_t leader) {
    return is_deposed(m, leader) ? m.deposed_end
                                 : static_cast<uint8_t>(m.logs.at(leader % 2).size());
  }

  void cut_step(const CutModel& m, bool at_rest) {
    std::map<NodeId, replica::LogEnds> reported;
    const bool second_round = std::ranges::max(m.rounds) > Round::kPaused;
    for (size_t leader = 0; leader < kModelLeaders; ++leader) {
      if (m.rounds.at(leader) != Round::kNone) {
        reported[NodeId(leader + 1)].each.push_back({static_cast<uint32_t>(leader % 2),
                                                     Term(1 + (leader / 2)),
                                                     LogIndex(m.ends.at(leader))});
      } else if ((leader < 2 || m.elected) &&
                 (!second_round || case_.flaw == CutFlaw::kResumesEarly)) {
        step(m, [&](CutModel& n) {
          for (size_t t = 0; t < kModelTransactions && std::ranges::max(m.rounds) == Round::kNone;
               ++t)
            n.precedes_cut.at(t) = is_answered(m, t);
          n.rounds.at(leader) = Round::kPaused;
          n.ends.at(leader) = end_at(m, leader);
        });
      }
    }
    const auto newest = newest_ends(reported);
    if (newest.size() < kModelShards && case_.flaw != CutFlaw::kResumesEarly) return;
    std::vector<uint64_t> cut;
    for (const auto& [node, ends] : newest) {
      const size_t leader = node.value() - 1;
      if (m.rounds.at(leader) == Round::kConfirmed)
        cut.insert(leader == 1 ? cut.end() : cut.begin(), ends.front().index.value());
      if (may_go_on(m, leader)) {
        step(m, [&](CutModel& n) {
          n.rounds.at(leader) =
              m.rounds.at(leader) == Round::kPaused ? Round::kResumed : Round::kConfirmed;
        });
      }
    }
    if (cut.size() == kModelShards && at_rest) judge(m, cut);
  }

  // A cut that can never be confirmed needs no further steps.
  bool has_failed(const CutModel& m) const {
    const auto is_stuck = [&](size_t leader) {
      const Round round = m.rounds.at(leader);
      if (round == Round::kNone || round == Round::kConfirmed) return false;
      return (round == Round::kPaused && !may_go_on(m, leader)) ||
             (is_deposed(m, leader) && case_.flaw != CutFlaw::kTrustsLeader);
    };
    const bool second_round = std::ranges::max(m.rounds) > Round::kPaused;
    return is_stuck(1) || is_stuck(2) ||
           (is_stuck(0) && second_round && m.rounds[2] == Round::kNone);
  }

  // As CutParticipant::resume() and confirm().
  bool may_go_on(const CutModel& m, size_t leader) const {
    const uint8_t end = m.ends.at(leader);
    if (m.rounds.at(leader) == Round::kPaused)
      return end == end_at(m, leader) || case_.flaw == CutFlaw::kIgnoresAppends;
    const uint8_t applied =
        is_deposed(m, leader) ? m.deposed_committed : m.committed.at(leader % 2);
    return m.rounds.at(leader) == Round::kResumed &&
           (!is_deposed(m, leader) || case_.flaw == CutFlaw::kTrustsLeader) &&
           (end <= applied || case_.flaw == CutFlaw::kSkipsCommit);
  }

  // The commits that a reader of the shard takes, as shard::ReadSiteFeed does.
  std::string read(const CutModel& m, const std::vector<uint64_t>& cut, size_t shard) {
    const std::string& log = m.logs.at(shard);
    std::string out = log.substr(0, cut[shard]);
    for (size_t before = cut[shard]; before < log.size(); ++before) {
      uint64_t oldest = 0;
      for (size_t t = 0; t < kModelTransactions; ++t) {
        const uint64_t index = index_of(log, prepare(t));
        if (holds_lock(log.substr(0, before), t) && (oldest == 0 || index < oldest)) oldest = index;
      }
      if (!shard::has_open_prepare(oldest, cut[shard]) || case_.flaw == CutFlaw::kDropsLateFinish)
        break;
      const size_t t = log[before] == 'A' ? 0 : 1;
      if (log[before] != commit(t) || !is_spread(t)) continue;
      std::vector<shard::PreparedAt> prepared;
      for (uint32_t each = 0; each < kModelShards; ++each) {
        if (each == shard || case_.flaw != CutFlaw::kLooksAtOwnPrepare)
          prepared.push_back({each, index_of(m.logs.at(each), prepare(t))});
      }
      if (!shard::is_late_part_of(cut, prepared)) continue;
      out += log[before];
      ++late_finishes;
    }
    return out;
  }

  void judge(const CutModel& m, const std::vector<uint64_t>& cut) {
    ++cuts;
    const std::array taken = {read(m, cut, 0), read(m, cut, 1)};
    const auto is_inside = [&](size_t t) { return index_of(taken[0] + taken[1], commit(t)) != 0; };
    const auto require = [&](bool holds, std::string_view what) {
      if (holds || !violation.empty() || what.find(symptom_) == std::string_view::npos) return;
      violation = std::string(what) + ": logs " + m.logs[0] + " and " + m.logs[1] + ", cut at " +
                  std::to_string(cut[0]) + " and " + std::to_string(cut[1]);
    };
    require(!m.overwritten || m.rounds[2] != Round::kNone, "the cut names an entry that is lost");
    for (size_t t = 0; t < kModelTransactions; ++t) {
      require(!m.precedes_cut.at(t) || is_inside(t), "a write from before the cut is missing");
      if (!is_inside(t)) continue;
      require(!m.follows_other.at(t) || is_inside(1 - t),
              "a write lacks one that was answered before");
      for (size_t shard = 0; shard < kModelShards; ++shard) {
        const std::string& log = m.logs.at(shard);
        require(!uses(t, shard) || index_of(taken.at(shard), commit(t)) != 0,
                "a transaction is split");
        const uint64_t other = index_of(log, commit(1 - t));
        require(
            !case_.same_keys || other == 0 || other > index_of(log, commit(t)) || is_inside(1 - t),
            "a write lacks an earlier one of its key");
      }
    }
  }

  const CutCase case_;
  const std::string_view symptom_;
  std::set<CutModel> seen_;
};

std::vector<CutCase> cut_cases(CutFlaw flaw) {
  std::vector<CutCase> out;
  for (const unsigned first : {1U, 2U, 3U}) {
    for (unsigned second = 1; second <= first; ++second) {
      out.push_back({{first, second}, false, flaw});
      if ((first & second) != 0) out.push_back({{first, second}, true, flaw});
    }
  }
  return out;
}

TEST(ShortCut, IsOneMomentInEveryOrder) {
  size_t states = 0;
  size_t late_finishes = 0;
  for (const CutCase& small : cut_cases(CutFlaw::kNone)) {
    const CutSearch search(small);
    EXPECT_EQ(search.violation, "");
    EXPECT_GT(search.cuts, 0U);
    states += search.states();
    late_finishes += search.late_finishes;
  }
  EXPECT_GT(late_finishes, 0U);
  RecordProperty("states", std::to_string(states));
}

TEST(ShortCut, NeedsEachOfItsRules) {
  const std::vector<std::pair<CutFlaw, std::string_view>> flaws = {
      {CutFlaw::kResumesEarly, "answered before"}, {CutFlaw::kIgnoresAppends, "answered before"},
      {CutFlaw::kTrustsLeader, "a write "},        {CutFlaw::kSkipsCommit, "entry that is lost"},
      {CutFlaw::kDropsLateFinish, "a write "},     {CutFlaw::kLooksAtOwnPrepare, "is split"}};
  for (const auto& [flaw, symptom] : flaws) {
    EXPECT_TRUE(std::ranges::any_of(cut_cases(flaw),
                                    [symptom = symptom](const CutCase& small) {
                                      return !CutSearch(small, symptom).violation.empty();
                                    }))
        << "flaw " << static_cast<int>(flaw);
  }
}

}  // namespace
}  // namespace drumlin::router
