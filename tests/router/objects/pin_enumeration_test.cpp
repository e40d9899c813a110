// Enumerates downloads of one large object, with the real BodyPins and the real decision.
//
// Two downloads begin on one node at any time, while the object is appended to and then replaced.
// Each of these writes leaves a held row. Two leaders release held rows at the same time, as after
// an election: the row that a deposed leader has chosen may still be released by its entry in the
// log. The node's answer may be lost. What coding and moves do to the files of a body that has rows
// is enumerated in tests/replica/collector/one_body_test.cpp.
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <set>
#include <vector>

#include "replica/pins/decisions.h"
#include "router/objects/body_pins.h"
#include "tests/support/world.h"

namespace drumlin::router::pin_enumeration {
namespace {

using replica::PinAnswer;
using replica::PinnedBody;

enum class Flaw : uint8_t { kNone, kLookupAfterQuery, kQuestionBeforeRows, kSilenceCounts };

constexpr uint32_t kShard = 1;
constexpr uint8_t kLastVersion = 2;
constexpr size_t kLeaders = 2;
constexpr size_t kDownloads = 2;

// Everything that decides what can happen next. Sets have a bit for each member.
struct State {
  struct Download {
    enum class Stage : uint8_t { kNew, kAsking, kFound, kReading, kEnded };
    Stage stage = Stage::kNew;
    uint8_t version = 0;
    auto operator<=>(const Download&) const = default;
  };
  struct Leader {
    enum class Stage : uint8_t { kNew, kHasRows, kAsking, kAnswered, kEnded };
    Stage stage = Stage::kNew;
    uint8_t rows = 0;        // the versions that it has seen as held
    uint8_t awaited = 0;     // the downloads whose query had begun before its question
    uint8_t releasable = 0;  // the versions that the answer allows it to release
    auto operator<=>(const Leader&) const = default;
  };
  std::array<Download, kDownloads> downloads{};
  std::array<Leader, kLeaders> leaders{};
  uint8_t current = 0;
  uint8_t held = 0;
  auto operator<=>(const State&) const = default;
};

struct Step {
  enum class Kind : uint8_t { kDownload, kLeader, kLoseAnswer, kWrite, kQueriesHang };
  Kind kind;
  uint8_t who = 0;
};
using History = std::vector<Step>;

constexpr uint8_t bit(size_t member) {
  return static_cast<uint8_t>(1U << member);
}

PinnedBody body_of(uint8_t version) {
  return PinnedBody::of_draft(kShard, version + 1U);
}

// One history. BodyPins cannot be copied, so each is played from the start.
class Play {
 public:
  Play(drumlin::test::World& world, Flaw flaw)
      : world_(world), flaw_(flaw), pins_(world, NodeId(1), nullptr) {}

  // False if the step is not possible now.
  bool take(const Step& step) {
    const bool possible = begin(step);
    let_answers_end();
    return possible;
  }
  const State& state() const { return state_; }
  bool has_broken_a_download() const {
    return std::ranges::any_of(state_.downloads, [&](const State::Download& each) {
      const bool uses = each.stage == Downloading::kFound || each.stage == Downloading::kReading;
      return uses && each.version != state_.current && (state_.held & bit(each.version)) == 0;
    });
  }
  // Ends all downloads. Returns whether a new leader could then release every held row.
  bool end() {
    lookups_ = {};
    held_pins_ = {};
    let_answers_end();
    const uint8_t all = releasable({PinAnswer::Kind::kPins, pins_.answer({{kShard}})});
    return (state_.held & ~all) == 0;
  }

 private:
  using Downloading = State::Download::Stage;
  using Leading = State::Leader::Stage;

  bool begin(const Step& step) {
    switch (step.kind) {
      case Step::Kind::kDownload:
        return download(step.who);
      case Step::Kind::kLeader:
        return lead(step.who);
      case Step::Kind::kLoseAnswer:
        if (state_.leaders[step.who].stage != Leading::kHasRows) return false;
        hear(step.who, {});
        return true;
      case Step::Kind::kWrite:
        if (state_.current == kLastVersion) return false;
        state_.held |= bit(state_.current++);
        return true;
      case Step::Kind::kQueriesHang:
        if (!has_open_question()) return false;
        world_.sleep_for(6s).ignore();
        return true;
    }
    return false;
  }

  bool download(size_t who) {
    State::Download& self = state_.downloads[who];
    switch (self.stage) {
      case Downloading::kNew:
        if (flaw_ != Flaw::kLookupAfterQuery) lookups_[who] = pins_.begin_lookup(kShard);
        break;
      case Downloading::kAsking:
        self.version = state_.current;
        break;
      case Downloading::kFound:
        if (flaw_ == Flaw::kLookupAfterQuery) lookups_[who] = pins_.begin_lookup(kShard);
        held_pins_[who] = pins_.pin(std::exchange(lookups_[who], {}), body_of(self.version).body);
        for (State::Leader& leader : state_.leaders)
          leader.awaited &= static_cast<uint8_t>(~bit(who));
        break;
      case Downloading::kReading:
        held_pins_[who].reset();
        self.version = 0;
        break;
      case Downloading::kEnded:
        return false;
    }
    self.stage = static_cast<Downloading>(std::to_underlying(self.stage) + 1);
    return true;
  }

  bool lead(size_t who) {
    State::Leader& self = state_.leaders[who];
    switch (self.stage) {
      case Leading::kNew:
        self = {Leading::kHasRows, state_.held};
        return true;
      case Leading::kHasRows:
        self.stage = Leading::kAsking;
        for (size_t each = 0; each < kDownloads; ++each) {
          if (lookups_[each] != nullptr) self.awaited |= bit(each);
        }
        world_.spawn("answer", [this, who] {
          hear(who, {PinAnswer::Kind::kPins, pins_.answer({{kShard}})});
        });
        return true;
      case Leading::kAnswered:
        if (flaw_ == Flaw::kQuestionBeforeRows) self.rows = state_.held;
        state_.held &= static_cast<uint8_t>(~(self.rows & self.releasable));
        self = {Leading::kEnded};
        return true;
      case Leading::kAsking:
      case Leading::kEnded:
        return false;
    }
    return false;
  }

  void hear(size_t who, const PinAnswer& answer) {
    State::Leader& self = state_.leaders[who];
    self = {Leading::kAnswered, self.rows, 0, releasable(answer)};
  }

  uint8_t releasable(const PinAnswer& answer) const {
    const Duration patience = flaw_ == Flaw::kSilenceCounts ? 0s : 60s;
    uint8_t out = 0;
    for (uint8_t version = 0; version < kLastVersion; ++version) {
      if (may_release_held({{NodeId(1), answer}}, body_of(version), patience)) out |= bit(version);
    }
    return out;
  }

  bool has_open_question() const {
    return std::ranges::contains(state_.leaders, Leading::kAsking, &State::Leader::stage);
  }
  void let_answers_end() {
    if (has_open_question()) world_.sleep_for(30ms).ignore();
  }

  drumlin::test::World& world_;
  const Flaw flaw_;
  BodyPins pins_;
  State state_;
  std::array<BodyPins::Lookup, kDownloads> lookups_;
  std::array<store::Pin, kDownloads> held_pins_;
};

struct Outcome {
  size_t states = 0;
  size_t kept_for_a_download = 0;  // states in which an answer forbids a release
  bool breaks_a_download = false;
  bool leaks = false;
};

bool keeps_a_row(const State::Leader& leader) {
  return leader.stage == State::Leader::Stage::kAnswered && leader.releasable != 0 &&
         (leader.rows & ~leader.releasable) != 0;
}

Outcome enumerate(Flaw flaw) {
  using enum Step::Kind;
  const std::vector<Step> steps = {{kDownload, 0}, {kDownload, 1},   {kLeader, 0},
                                   {kLeader, 1},   {kLoseAnswer, 0}, {kLoseAnswer, 1},
                                   {kWrite},       {kQueriesHang}};
  Outcome out;
  drumlin::test::World world;
  std::set<State> seen;
  std::deque<History> queue = {{}};
  const auto try_history = [&](History history) {
    Play play(world, flaw);
    const bool possible =
        std::ranges::all_of(history, [&](const Step& step) { return play.take(step); });
    State state = play.state();
    std::ranges::sort(state.leaders);  // they are alike
    out.breaks_a_download = out.breaks_a_download || play.has_broken_a_download();
    out.leaks = !play.end() || out.leaks;
    if (!possible || !seen.insert(state).second) return;
    if (std::ranges::any_of(state.leaders, keeps_a_row)) ++out.kept_for_a_download;
    queue.push_back(std::move(history));
  };
  world.run([&] {
    for (; !queue.empty() && !out.breaks_a_download; queue.pop_front()) {
      for (const Step& step : steps) {
        History longer = queue.front();
        longer.push_back(step);
        try_history(std::move(longer));
      }
    }
  });
  out.states = seen.size();
  return out;
}

TEST(PinEnumeration, EveryDownloadEndsWholeAndEveryHeldRowCanGoAfterwards) {
  const Outcome outcome = enumerate(Flaw::kNone);
  EXPECT_FALSE(outcome.breaks_a_download);
  EXPECT_FALSE(outcome.leaks);
  EXPECT_GT(outcome.states, 5000U);
  EXPECT_GT(outcome.kept_for_a_download, 0U);
  RecordProperty("states", std::to_string(outcome.states));
}

TEST(PinEnumeration, EachRuleIsNeeded) {
  for (const Flaw flaw : {Flaw::kLookupAfterQuery, Flaw::kQuestionBeforeRows, Flaw::kSilenceCounts})
    EXPECT_TRUE(enumerate(flaw).breaks_a_download) << int{std::to_underlying(flaw)};
}

}  // namespace
}  // namespace drumlin::router::pin_enumeration
