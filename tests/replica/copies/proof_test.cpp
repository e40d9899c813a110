#include "replica/copies/proof.h"

#include <gtest/gtest.h>

#include <string_view>
#include <utility>

#include "replica/copies/adoption.h"

namespace drumlin::replica {
namespace {

TEST(CopyProof, AStrayGoesOnlyOnTheWordOfAMajority) {
  enum Verdict : uint8_t { kKeep, kHandOver, kDelete };
  const auto judge = [](const std::vector<CopyState>& voters, bool fragments_suffice) {
    std::vector<drives::Testimony> said;
    for (const CopyState state : voters)
      said.push_back(testimony_of(state, fragments_suffice));
    const drives::Decision decision = decide({}, said, drives::Quorum::kMajority);
    return decision.proof ? kDelete : decision.hand_over ? kHandOver : kKeep;
  };
  // A letter for each voter, in the order of CopyState.
  constexpr std::string_view kLetters = "?uhlc";
  const std::vector<std::pair<std::string_view, Verdict>> cases = {
      {"?", kKeep},       {"u", kDelete},   {"h", kDelete},     {"l", kHandOver},
      {"???", kKeep},     {"h??", kKeep},   {"u??", kKeep},     {"hh?", kDelete},
      {"hu?", kDelete},   {"uul", kDelete}, {"ull", kHandOver}, {"hhl", kHandOver},
      {"l??", kHandOver}, {"hh???", kKeep}, {"hhh??", kDelete}, {"h?", kKeep},
      {"", kKeep},        {"ccc", kKeep},   {"ch?", kKeep},     {"cuu", kDelete}};
  for (const auto& [letters, verdict] : cases) {
    std::vector<CopyState> voters;
    for (const char letter : letters)
      voters.push_back(static_cast<CopyState>(kLetters.find(letter)));
    EXPECT_EQ(judge(voters, /*fragments_suffice=*/false), verdict) << letters;
  }
  const std::vector<CopyState> coded(3, CopyState::kInFragments);
  EXPECT_EQ(judge(coded, /*fragments_suffice=*/true), kDelete);
}

TEST(Adoption, ComparesFilesWithTheChecksumsOfTheirRow) {
  shard::LargeBody row{7, 150, 100, {1, 2}};
  const drives::FileId copy{0, 7, 0, 0, 0};
  const drives::FileId fragment{0, 7, 9, 1, 8};
  EXPECT_EQ(compare_file({copy, {150, 100, {1, 2}}, {}}, row), FileMatch::kSame);
  EXPECT_EQ(compare_file({copy, {150, 100, {1, 3}}, {}}, row), FileMatch::kOther);
  EXPECT_EQ(compare_file({copy, {151, 100, {1, 2}}, {}}, row), FileMatch::kOther);
  EXPECT_EQ(compare_file({fragment, {38, 100, {22}}, {}}, row), FileMatch::kUndecided);
  row.coding = {9, 8, {21, 22, 23, 24, 25, 26}};
  EXPECT_EQ(compare_file({fragment, {38, 100, {22}}, {}}, row), FileMatch::kSame);
  EXPECT_EQ(compare_file({fragment, {38, 100, {27}}, {}}, row), FileMatch::kOther);
  EXPECT_EQ(compare_file({copy, {150, 100, {1, 2}}, {}}, row), FileMatch::kSame);
}

}  // namespace
}  // namespace drumlin::replica
