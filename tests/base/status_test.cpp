#include "base/status.h"

#include <gtest/gtest.h>

#include <memory>

namespace drumlin {
namespace {

TEST(StatusReason, SurvivesCopiesAndContextButNotTheWire) {
  const Status status(Code::kUnavailable, Reason::kKeyServer, "no answer");
  const Result<int> result = status.with_context("put");
  EXPECT_TRUE(result.is(Reason::kKeyServer));
  EXPECT_EQ(result.status().to_string(), "unavailable: put: no answer");
  EXPECT_TRUE(status.with_suffix(": retry").is(Reason::kKeyServer));
  EXPECT_EQ(status.with_suffix(": retry").message(), "no answer: retry");
  EXPECT_TRUE(Status::from_wire(status.code(), status.message()).is(Reason::kNone));
}

TEST(StatusLeaderHint, CrossesTheWireAsTheMessage) {
  EXPECT_EQ(Status::not_leader(3).message(), "3");
  EXPECT_EQ(Status::from_wire(Code::kNotLeader, "3").leader_hint(), 3U);
  EXPECT_EQ(Status::from_wire(Code::kNotLeader, "another node").leader_hint(), 0U);
  EXPECT_EQ(Status::from_wire(Code::kIo, "3").leader_hint(), 0U);
}

TEST(ResultLifetime, TheValueLivesExactlyWhileTheResultIsOk) {
  const auto token = std::make_shared<int>(1);
  {
    Result<std::shared_ptr<int>> first = token;
    Result<std::shared_ptr<int>> second = Status(Code::kIo, "broken");
    second = first;
    EXPECT_EQ(token.use_count(), 3);
    first = Status(Code::kTimeout, "late");
    EXPECT_EQ(token.use_count(), 2);
    EXPECT_EQ(Result<std::shared_ptr<int>>(first).status().message(), "late");
    first = std::move(second);
    EXPECT_EQ(*first, token);
  }
  EXPECT_EQ(token.use_count(), 1);
}

}  // namespace
}  // namespace drumlin
