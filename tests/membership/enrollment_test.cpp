// What nodes store and send about their membership.
#include <gtest/gtest.h>

#include "base/rng.h"
#include "membership/enrollment.h"
#include "membership/reports.h"

namespace drumlin::membership {
namespace {

Enrollment enrollment_of_node_2() {
  Enrollment out{{}, true, false, "secret", "access", "secret key", "eu-west-1"};
  out.registry =
      placement::Registry::of_founders({{NodeId(2), {}}}, placement::plan({NodeId(2)}, 4, 1));
  return out;
}

template <typename T>
void expect_verdicts_on_damage(const T& value) {
  const std::string bytes = value.encode();
  EXPECT_EQ(T::decode(bytes).value().encode(), bytes);
  Rng rng(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string changed = bytes;
    changed[rng.below(changed.size())] = static_cast<char>(rng.below(256));
    if (rng.chance(1, 4)) changed.resize(rng.below(changed.size() + 8));
    const auto decoded = T::decode(changed);
    ASSERT_TRUE(decoded.ok() ? T::decode(decoded->encode()).ok()
                             : decoded.is(Code::kCorrupt) || decoded.is(Code::kUnsupported));
  }
}

TEST(MembershipFormats, DamagedBytesAreRefusedOrUnderstood) {
  expect_verdicts_on_damage(enrollment_of_node_2());
}

TEST(MembershipFormats, ANodeThatHasJoinedTakesWhatItsConfigurationLacks) {
  const std::string founders = placement::plan({NodeId(1)}, 4, 1).encode();
  const std::string stored = enrollment_of_node_2().encode();
  Config given;
  const Config config = enrolled_config(given, NodeId(2), founders, stored).value();
  EXPECT_EQ(config.id, NodeId(2));
  EXPECT_EQ(config.shards, 4U);
  EXPECT_EQ(config.secret_key, "secret key");
  EXPECT_EQ(config.region, "eu-west-1");
  given.id = NodeId(3);
  EXPECT_TRUE(enrolled_config(given, NodeId(2), founders, stored).is(Code::kFailedPrecondition));
}

}  // namespace
}  // namespace drumlin::membership
