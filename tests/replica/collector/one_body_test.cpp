// Enumerates the life of one large body on four nodes, with the real decision about deletions.
//
// Nodes 0 to 2 vote at first. The voters then become 1 to 3, and after that 2 and 3 with 0 again,
// without any wait for the body. The body may be coded into three fragments, of which two suffice.
// Entries never wait for chunks, replicas apply them late, and a deleter asks its witnesses one at
// a time. Any of them may be silent, as when its drive is away. One file is lost.
#include <gtest/gtest.h>

#include <bit>
#include <set>
#include <vector>

#include "replica/copies/proof.h"

namespace drumlin::replica {
namespace {

using drives::Testimony;

enum class Flaw : uint8_t { kNone, kNoReceipts, kSilenceCounts, kStraysAreWitnesses };

struct OneBody {
  // Sets of nodes have a bit for each.
  uint8_t copies = 0;
  uint8_t fragments = 0;
  uint8_t knows_coding = 0;  // the replicas that have applied that entry
  uint8_t moves = 0;
  bool named = false;
  bool coded = false;
  bool has_lost_file = false;
  // The node that is about to decide on its copy, whom it has yet to ask, and what it has heard.
  uint8_t deleter = 0;
  bool asks_holders = false;
  uint8_t to_ask = 0;
  std::array<uint8_t, 4> heard{};  // by Testimony
  auto operator<=>(const OneBody&) const = default;
};

class OneBodyModel {
 public:
  explicit OneBodyModel(Flaw flaw) : flaw_(flaw) {}

  // Whether the body can be read in every state after its entry.
  bool holds() {
    for (visit({}); !queue_.empty();) {
      const OneBody state = queue_.back();
      queue_.pop_back();
      if (state.named && state.copies == 0 && (!state.coded || std::popcount(state.fragments) < 2))
        return false;
      expand(state);
    }
    return true;
  }
  size_t states() const { return seen_.size(); }
  size_t deletions() const { return deletions_; }

 private:
  static constexpr std::array<uint8_t, 3> kVoters = {0b0111, 0b1110, 0b1101};
  static constexpr uint8_t kHolders = 0b1011;

  void visit(const OneBody& state) {
    if (seen_.insert(state).second) queue_.push_back(state);
  }
  void visit(OneBody state, const auto& change) {
    change(state);
    visit(state);
  }

  void expand(const OneBody& now) {
    const uint8_t voters = kVoters.at(now.moves);
    const int receipts = std::popcount<uint8_t>(now.copies & voters);
    if (receipts >= (flaw_ == Flaw::kNoReceipts ? 1 : 2))
      visit(now, [](OneBody& s) { s.named = true; });
    if (now.moves + 1U < kVoters.size()) visit(now, [](OneBody& s) { ++s.moves; });
    if (now.named && now.fragments == kHolders) visit(now, [](OneBody& s) { s.coded = true; });
    for (const uint8_t node : std::array<uint8_t, 4>{1, 2, 4, 8})
      expand_node(now, node);
    if (now.deleter != 0 && now.to_ask == 0) decide_on_copy(now);
  }

  void expand_node(const OneBody& now, uint8_t node) {
    const uint8_t voters = kVoters.at(now.moves);
    const bool votes = (voters & node) != 0;
    const bool knows_coding = (now.knows_coding & node) != 0;
    // The router sends the body to any node. Later a voter fetches it, or it is handed over.
    if (!now.named || (votes && !knows_coding)) visit(now, [&](OneBody& s) { s.copies |= node; });
    if (!now.named) return;
    if ((kHolders & node) != 0) visit(now, [&](OneBody& s) { s.fragments |= node; });
    if (now.coded && votes) visit(now, [&](OneBody& s) { s.knows_coding |= node; });
    for (uint8_t OneBody::*const files : {&OneBody::copies, &OneBody::fragments}) {
      if (now.has_lost_file || (now.*files & node) == 0) continue;
      visit(now, [&](OneBody& s) {
        s.*files ^= node;
        s.has_lost_file = true;
      });
    }
    if (now.deleter == 0 && (now.copies & node) != 0 && (!votes || knows_coding)) {
      visit(now, [&](OneBody& s) {
        s.deleter = node;
        s.asks_holders = votes;
        s.to_ask = votes ? kHolders : voters;
        if (!votes && flaw_ == Flaw::kStraysAreWitnesses) s.to_ask = node;
      });
    }
    if ((now.to_ask & node) == 0) return;
    const Testimony silence =
        flaw_ == Flaw::kSilenceCounts ? Testimony::kStored : Testimony::kUnknown;
    for (const Testimony said : {silence, ask(now, node)}) {
      visit(now, [&](OneBody& s) {
        s.to_ask ^= node;
        ++s.heard.at(static_cast<size_t>(said));
      });
    }
  }

  static Testimony ask(const OneBody& now, uint8_t node) {
    if (now.asks_holders) {
      const bool has = (now.fragments & node) != 0;
      return has ? Testimony::kStored : Testimony::kUnknown;
    }
    CopyState state = (now.copies & node) != 0 ? CopyState::kHere : CopyState::kLacking;
    if ((now.knows_coding & node) != 0) state = CopyState::kInFragments;
    return testimony_of(state, std::popcount(now.fragments) >= 2);
  }

  void decide_on_copy(OneBody state) {
    std::vector<Testimony> said;
    for (size_t kind = 0; kind < state.heard.size(); ++kind)
      said.insert(said.end(), state.heard.at(kind), static_cast<Testimony>(kind));
    const auto quorum = state.asks_holders ? drives::Quorum::kAll : drives::Quorum::kMajority;
    // A node that has a replica again keeps its copy.
    const bool is_back = !state.asks_holders && (kVoters.at(state.moves) & state.deleter) != 0;
    if (decide({}, said, quorum).proof && !is_back && (state.copies & state.deleter) != 0) {
      state.copies ^= state.deleter;
      ++deletions_;
    }
    state.deleter = 0;
    state.asks_holders = false;
    state.heard = {};
    visit(state);
  }

  const Flaw flaw_;
  std::set<OneBody> seen_;
  std::vector<OneBody> queue_;
  size_t deletions_ = 0;
};

TEST(OneBodyOnFourNodes, OutlastsEveryDeletionAndOneLostFile) {
  OneBodyModel model(Flaw::kNone);
  EXPECT_TRUE(model.holds());
  EXPECT_GT(model.deletions(), 0U);
  RecordProperty("states", static_cast<int>(model.states()));
}

TEST(OneBodyOnFourNodes, IsLostWithoutAnyOfTheRules) {
  for (const Flaw flaw : {Flaw::kNoReceipts, Flaw::kSilenceCounts, Flaw::kStraysAreWitnesses})
    EXPECT_FALSE(OneBodyModel(flaw).holds()) << static_cast<int>(flaw);
}

}  // namespace
}  // namespace drumlin::replica
