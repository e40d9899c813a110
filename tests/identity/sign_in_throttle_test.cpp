#include "identity/sign_in_throttle.h"

#include <gtest/gtest.h>

namespace drumlin::identity {
namespace {

class SignInThrottleTest : public testing::Test {
 protected:
  Duration attempt() { return throttle_.begin("address", "key", now_); }
  void use_free_attempts() {
    for (uint32_t i = 0; i < SignInThrottle::kFreeAttempts; ++i)
      ASSERT_EQ(attempt(), 0s);
  }

  SignInThrottle throttle_;
  Instant now_{1h};
};

TEST_F(SignInThrottleTest, TheWaitDoublesUpToAMinute) {
  use_free_attempts();
  for (const Duration wait : {1s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
    EXPECT_EQ(attempt(), wait);
    now_ += wait;
    EXPECT_EQ(attempt(), 0s);
  }
}

TEST_F(SignInThrottleTest, OtherAddressesAndKeysDoNotWait) {
  use_free_attempts();
  EXPECT_EQ(throttle_.begin("other", "key", now_), 0s);
  EXPECT_EQ(throttle_.begin("address", "other", now_), 0s);
}

TEST_F(SignInThrottleTest, SuccessAndTimeClearTheCount) {
  use_free_attempts();
  throttle_.succeeded("address", "key");
  use_free_attempts();
  now_ += 16min;
  use_free_attempts();
}

TEST_F(SignInThrottleTest, ManyOtherKeysDoNotClearIt) {
  use_free_attempts();
  for (int i = 0; i < 30'000; ++i)
    throttle_.begin("address", std::to_string(i), now_);
  EXPECT_EQ(attempt(), 1s);
}

}  // namespace
}  // namespace drumlin::identity
