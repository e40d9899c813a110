#include "raft/membership.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace drumlin::raft {
namespace {

// Bit n - 1 stands for node n.
Nodes nodes_of(uint64_t bits) {
  Nodes out;
  for (uint64_t id = 1; bits != 0; ++id, bits >>= 1U) {
    if ((bits & 1U) != 0) out.emplace(id);
  }
  return out;
}

// All changes among five nodes: neighbouring states never have disjoint quorums.
TEST(Membership, QuorumsOfConsecutiveStatesIntersect) {
  constexpr uint64_t kAll = 31;
  for (uint64_t from = 1; from <= kAll; ++from) {
    for (uint64_t to = 1; to <= kAll; ++to) {
      const Membership before{nodes_of(from), {}, nodes_of(kAll & ~from)};
      const Membership joint = before.entering(nodes_of(to));
      const Membership after = joint.leaving();
      ASSERT_EQ(after, (Membership{nodes_of(to), {}, nodes_of(kAll & ~to)}));
      for (uint64_t side = 0; side <= kAll; ++side) {
        const auto here = [&](NodeId node) { return ((side >> (node.value() - 1)) & 1U) != 0; };
        const auto there = [&](NodeId node) { return !here(node); };
        if (!joint.has_quorum(here)) continue;
        ASSERT_FALSE(before.has_quorum(there) || after.has_quorum(there)) << to_string(joint);
      }
    }
  }
}

TEST(Membership, DecodesOnlyValidStatesInTheirOwnEncoding) {
  const Membership joint{nodes_of(0b1110), nodes_of(0b0111), nodes_of(0b10000)};
  const std::string bytes = joint.encode();
  EXPECT_EQ(Membership::decode(bytes).value(), joint);
  EXPECT_TRUE(Membership::decode(Membership().encode()).is(Code::kCorrupt));
  EXPECT_TRUE(
      Membership::decode(Membership{nodes_of(1), {}, nodes_of(1)}.encode()).is(Code::kCorrupt));
  Rng rng(1);
  for (int i = 0; i < 10'000; ++i) {
    std::string changed = bytes;
    changed[rng.below(changed.size())] = static_cast<char>(rng.below(256));
    if (rng.chance(1, 4)) changed.resize(rng.below(changed.size() + 8));
    const auto decoded = Membership::decode(changed);
    EXPECT_TRUE(decoded.ok() ? decoded->encode() == changed : decoded.is(Code::kCorrupt));
  }
}

}  // namespace
}  // namespace drumlin::raft
