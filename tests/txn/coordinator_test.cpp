// The steps of a coordinator, as text: "prepare 1, prepare 2".
#include "txn/coordinator.h"

#include <gtest/gtest.h>

#include <string>

#include "txn/resolver.h"

namespace drumlin::txn {
namespace {

std::string text(const Sends& sends) {
  std::string out;
  for (const Send& send : sends) {
    static constexpr const char* kWords[] = {"prepare", "fence", "decide", "finish",
                                             "forget",  "ask",   "read"};
    if (!out.empty()) out += ", ";
    out += std::string(kWords[static_cast<size_t>(send.what)]) + " " + std::to_string(send.shard);
    if (send.what == Send::What::kFinish) out += send.commit ? " commit" : " abort";
  }
  return out;
}

TEST(Coordinator, CommitsWhenAllAgree) {
  Coordinator c({1, 2, 3}, 2, /*in_order=*/false);
  EXPECT_EQ(text(c.start()), "prepare 1, prepare 2, prepare 3");
  EXPECT_EQ(text(c.voted(3, Vote::kYes)), "");
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "");
  EXPECT_EQ(c.outcome(), Outcome::kOpen);
  EXPECT_EQ(text(c.voted(2, Vote::kYes)), "decide 2");
  EXPECT_EQ(c.outcome(), Outcome::kOpen) << "it may still be given up by others";
  EXPECT_EQ(text(c.decided(true)), "finish 1 commit, finish 3 commit");
  EXPECT_EQ(c.outcome(), Outcome::kCommitted);
  EXPECT_FALSE(c.done());
  EXPECT_EQ(text(c.finished(3)), "");
  EXPECT_EQ(text(c.finished(1)), "forget 2");
  EXPECT_TRUE(c.done());
}

Coordinator with_locked_ranges() {
  Coordinator c({1, 2}, 1, /*in_order=*/false, /*staged=*/false, /*has_ranges=*/true);
  c.start();
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "");
  EXPECT_EQ(text(c.voted(2, Vote::kYes)), "read 1");
  return c;
}

TEST(Coordinator, RangesAreReadUnderAllLocksAndDecideTheOutcome) {
  for (const bool hold : {true, false}) {
    Coordinator c = with_locked_ranges();
    EXPECT_EQ(c.ranges_read(hold), (Sends{{Send::What::kDecide, 1, hold}}));
    EXPECT_EQ(text(c.give_up()), "") << "only the anchor can end it now";
  }
  Coordinator unread = with_locked_ranges();
  EXPECT_EQ(text(unread.give_up()), "finish 1 abort, finish 2 abort");
}

TEST(Coordinator, AStagedTransactionCommitsWithTheLastVote) {
  Coordinator c({1, 2}, 1, /*in_order=*/false, /*staged=*/true);
  EXPECT_EQ(text(c.start()), "prepare 1, prepare 2");
  EXPECT_EQ(text(c.voted(2, Vote::kYes)), "");
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "finish 1 commit, finish 2 commit");
  EXPECT_EQ(c.outcome(), Outcome::kCommitted);
  EXPECT_EQ(text(c.finished(1)), "");
  EXPECT_EQ(text(c.finished(2)), "forget 1, forget 2");
}

TEST(Coordinator, SilenceAbortsAStagedTransactionOnlyThroughItsAnchor) {
  Coordinator c({1, 2}, 1, /*in_order=*/false, /*staged=*/true);
  c.start();
  EXPECT_EQ(text(c.voted(2, Vote::kUnclear)), "fence 2");
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "decide 1");
  EXPECT_EQ(text(c.fenced(2, /*prepared=*/true)), "") << "the withdrawal may still arrive";
  EXPECT_EQ(c.outcome(), Outcome::kOpen);
  Coordinator too_late = c;
  EXPECT_EQ(text(c.withdrawn(true)), "finish 1 abort, finish 2 abort");
  EXPECT_EQ(c.outcome(), Outcome::kAborted);
  EXPECT_EQ(text(too_late.withdrawn(false)), "finish 1 commit, finish 2 commit");
  EXPECT_EQ(too_late.outcome(), Outcome::kCommitted);
}

TEST(Resolver, TheAnchorDerivesTheOutcomeOfAStagedTransaction) {
  using Answer = Resolver::Answer;
  Resolver anchor({1, 7, 1, 5}, 1, {2, 3});
  EXPECT_EQ(text(anchor.start()), "ask 3");
  EXPECT_EQ(text(anchor.asked(Answer::kStaged)), "ask 2");
  EXPECT_EQ(text(anchor.asked(Answer::kMissing)), "fence 2");
  Resolver aborts = anchor;
  EXPECT_EQ(aborts.fenced(Resolver::Fenced::kNeverPrepared),
            (Sends{{Send::What::kDecide, 1, false}}));
  EXPECT_EQ(text(anchor.fenced(Resolver::Fenced::kUnclear)), "ask 2");
  EXPECT_EQ(anchor.asked(Answer::kStaged), (Sends{{Send::What::kDecide, 1, true}}));

  Resolver participant({1, 7, 1, 5}, 2);
  EXPECT_EQ(text(participant.asked(Answer::kStaged)), "");
  EXPECT_TRUE(participant.waits());
}

TEST(Coordinator, OneRefusalAborts) {
  Coordinator c({1, 2, 3}, 1, /*in_order=*/false);
  c.start();
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "");
  EXPECT_EQ(text(c.voted(2, Vote::kNo)), "finish 1 abort");
  EXPECT_EQ(c.outcome(), Outcome::kAborted);
  EXPECT_EQ(text(c.voted(3, Vote::kYes)), "finish 3 abort") << "which did not know yet";
  EXPECT_EQ(text(c.finished(1)), "");
  EXPECT_FALSE(c.done());
  EXPECT_EQ(text(c.finished(3)), "");
  EXPECT_TRUE(c.done());
}

TEST(Coordinator, FencesAParticipantThatDoesNotAnswer) {
  Coordinator c({1, 2}, 1, /*in_order=*/false);
  c.start();
  EXPECT_EQ(text(c.voted(2, Vote::kUnclear)), "fence 2");
  EXPECT_EQ(text(c.voted(1, Vote::kUnclear)), "fence 1");
  EXPECT_EQ(text(c.fenced(2, /*prepared=*/false)), "");
  EXPECT_EQ(text(c.fenced(1, /*prepared=*/true)), "finish 1 abort") << "it had come all the same";
  EXPECT_EQ(text(c.finished(1)), "");
  EXPECT_TRUE(c.done());
}

TEST(Coordinator, PreparesOneShardAtATimeInOrder) {
  Coordinator c({1, 2, 3}, 1, /*in_order=*/true);
  EXPECT_EQ(text(c.start()), "prepare 1");
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "prepare 2");
  EXPECT_EQ(text(c.voted(2, Vote::kNo)), "finish 1 abort") << "3 was never asked";
  EXPECT_EQ(text(c.finished(1)), "");
  EXPECT_TRUE(c.done());
}

TEST(Coordinator, AResolverMayHaveAborted) {
  Coordinator c({1, 2}, 1, /*in_order=*/false);
  c.start();
  c.voted(1, Vote::kYes);
  EXPECT_EQ(text(c.voted(2, Vote::kYes)), "decide 1");
  EXPECT_EQ(text(c.decided(false)), "finish 1 abort, finish 2 abort");
  EXPECT_EQ(c.outcome(), Outcome::kAborted);
}

TEST(Coordinator, IgnoresDuplicateAnswers) {
  Coordinator c({1, 2}, 1, /*in_order=*/false);
  c.start();
  c.voted(1, Vote::kYes);
  EXPECT_EQ(text(c.voted(1, Vote::kYes)), "");
  EXPECT_EQ(text(c.voted(1, Vote::kNo)), "");
  c.voted(2, Vote::kYes);
  c.decided(true);
  EXPECT_EQ(text(c.decided(true)), "");
  EXPECT_EQ(text(c.finished(2)), "forget 1");
  EXPECT_EQ(text(c.finished(2)), "");
}

TEST(Coordinator, AtTheDeadlineAbortsOrLeavesTheOutcomeOpen) {
  Coordinator c({1, 2}, 1, /*in_order=*/false);
  c.start();
  c.voted(1, Vote::kYes);
  EXPECT_EQ(text(c.give_up()), "finish 1 abort");
  EXPECT_EQ(text(c.voted(2, Vote::kYes)), "finish 2 abort");
  Coordinator decides({1, 2}, 1, /*in_order=*/false);
  decides.start();
  decides.voted(1, Vote::kYes);
  decides.voted(2, Vote::kYes);
  EXPECT_EQ(text(decides.give_up()), "");
  EXPECT_EQ(decides.outcome(), Outcome::kOpen);
}

TEST(Resolver, FollowsTheAnchorsDecision) {
  const TransactionId id{1, 7, 7, 7};
  Resolver commits(id, 2);
  EXPECT_EQ(text(commits.start()), "ask 1");
  EXPECT_EQ(text(commits.asked(Resolver::Answer::kCommitted)), "finish 2 commit");
  Resolver aborts(id, 2);
  EXPECT_EQ(text(aborts.asked(Resolver::Answer::kAborted)), "finish 2 abort");
  Resolver itself(id, 1);
  EXPECT_EQ(text(itself.asked(Resolver::Answer::kAborted)), "") << "the question has ended it";
}

TEST(Resolver, FencesAnAnchorThatDoesNotKnowTheTransaction) {
  const TransactionId id{1, 7, 7, 7};
  Resolver early(id, 2);
  EXPECT_EQ(text(early.asked(Resolver::Answer::kMissing)), "fence 1");
  EXPECT_EQ(text(early.fenced(Resolver::Fenced::kNeverPrepared)), "finish 2 abort");
  Resolver late(id, 2);
  late.asked(Resolver::Answer::kMissing);
  EXPECT_EQ(text(late.fenced(Resolver::Fenced::kUnclear)), "ask 1") << "it has prepared since";
  EXPECT_EQ(text(late.asked(Resolver::Answer::kMissing)), "finish 2 abort");
}

}  // namespace
}  // namespace drumlin::txn
