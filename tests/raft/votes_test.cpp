#include "raft/votes.h"

#include <gtest/gtest.h>

#include <string_view>

namespace drumlin::raft {
namespace {

// A letter for each node from 1 on: yes, no, silent (-), or a grant with a possible, certain or
// accepted loss. The first `voters` vote, and all are named as witnesses.
Tally tally_of(std::string_view answers, size_t voters, const Nodes& outgoing = {}) {
  Membership members{{}, outgoing, {}};
  Nodes all;
  for (size_t id = 1; id <= answers.size(); ++id) {
    all.emplace(id);
    if (id <= voters) members.voters.emplace(id);
  }
  Votes votes;
  for (const NodeId id : all) {
    const char answer = answers[id.value() - 1];
    Votes::Vote vote{answer != 'n', {}, all};
    if (const size_t kind = std::string_view("pca").find(answer); kind != std::string_view::npos)
      vote.doubt = static_cast<LossKind>(kind);
    if (answer != '-') votes.record(id, vote);
  }
  return votes.tally(members);
}

void expect_tally(Tally expected, std::initializer_list<std::string_view> ballots) {
  for (const std::string_view answers : ballots)
    EXPECT_EQ(tally_of(answers, answers.size()), expected) << answers;
}

TEST(Votes, AMajorityDecides) {
  expect_tally(Tally::kWon, {"y", "yny", "yy-", "yyyn"});
  expect_tally(Tally::kPending, {"-", "y-", "y--", "yn-", "yyn-", "-nn--"});
  expect_tally(Tally::kLost, {"yn", "-nn", "yynn"});
}

TEST(Votes, DoubtsOfLessThanAMajorityDoNotMatter) {
  expect_tally(Tally::kWon, {"yc", "ay", "yyc", "yyc-"});
  expect_tally(Tally::kPending, {"yp-", "ypn--"});
}

TEST(Votes, AFullElectionNeedsEveryWitness) {
  expect_tally(Tally::kWonInFull, {"p", "pp", "ypp", "ypc", "yaa"});
  expect_tally(Tally::kLost, {"ypn", "ypnp-"});
  EXPECT_EQ(tally_of("p-", 1), Tally::kPending);
  EXPECT_EQ(tally_of("pn", 1), Tally::kLost);
  EXPECT_EQ(tally_of("py", 1), Tally::kWonInFull);
  EXPECT_EQ(tally_of("yn", 1), Tally::kWon);
}

TEST(Votes, CertainLossesOfAMajorityNeedAnOperator) {
  expect_tally(Tally::kLost, {"c", "cc", "ycc", "yca"});
  EXPECT_EQ(tally_of("yyc", 3, {NodeId(3)}), Tally::kLost);
  EXPECT_EQ(tally_of("cyy", 1, {NodeId(1), NodeId(2), NodeId(3)}), Tally::kLost);
}

TEST(Votes, TheFirstAnswerOfANodeStands) {
  Votes votes;
  votes.record(NodeId(1), {true});
  votes.record(NodeId(1), {false});
  EXPECT_EQ(votes.tally({{NodeId(1)}, {}, {}}), Tally::kWon);
}

}  // namespace
}  // namespace drumlin::raft
