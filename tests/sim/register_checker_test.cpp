#include "sim/oracle/history/register_checker.h"

#include <gtest/gtest.h>

namespace drumlin::sim {
namespace {

class Registers : public testing::Test {
 protected:
  using Value = RegisterChecker::Value;

  static Instant at(int second) { return Instant(std::chrono::seconds(second)); }
  Value write(int began, int ended) {
    const Value value = checker_.begin_write(0);
    checker_.acknowledge({0, value, 1, at(began), at(ended)});
    return value;
  }
  bool may_read(Value value, int second) {
    return checker_.check({0, value, 1, at(second), at(second)}).empty();
  }

  RegisterChecker checker_;
};

TEST_F(Registers, AReadReturnsTheLastAcknowledgedWrite) {
  const Value first = write(1, 2);
  const Value second = write(3, 5);
  EXPECT_TRUE(may_read(first, 4));
  EXPECT_FALSE(may_read(first, 6));
  EXPECT_FALSE(may_read(RegisterChecker::kAbsent, 6));
  EXPECT_TRUE(may_read(second, 6));
}

TEST_F(Registers, AnUnansweredWriteHoldsOnceItWasRead) {
  const Value unanswered = checker_.begin_write(0);
  const Value later = write(1, 2);
  EXPECT_TRUE(may_read(later, 3));
  EXPECT_TRUE(may_read(unanswered, 4));
  EXPECT_FALSE(may_read(later, 5));
}

TEST_F(Registers, RefusedWritesAndThoseOfOtherKeysAreNeverRead) {
  const Value refused = checker_.begin_write(0);
  checker_.rule_out(refused);
  EXPECT_FALSE(may_read(refused, 1));
  EXPECT_FALSE(may_read(checker_.begin_write(1), 2));
}

TEST_F(Registers, AnAcceptedLossExcusesOnlyEarlierOperations) {
  const Value kept = write(1, 2);
  const Value lost = write(3, 4);
  checker_.begin_loss();
  checker_.end_loss(at(5));
  EXPECT_TRUE(may_read(kept, 6));
  EXPECT_FALSE(may_read(lost, 7));
  write(8, 9);
  EXPECT_FALSE(may_read(kept, 10));
}

}  // namespace
}  // namespace drumlin::sim
