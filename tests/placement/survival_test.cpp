// The zone whose loss would stop shards.
#include "placement/survival.h"

#include <gtest/gtest.h>

#include <string_view>
#include <vector>

namespace drumlin::placement {
namespace {

// `zones`: a letter for each node.
Registry in_zones(std::string_view zones, const std::vector<std::vector<uint64_t>>& shards) {
  Registry out;
  for (size_t node = 0; node < zones.size(); ++node)
    out.nodes[NodeId(node + 1)].zone = zones.substr(node, 1);
  for (const std::vector<uint64_t>& numbers : shards) {
    Nodes voters;
    for (const uint64_t number : numbers)
      voters.emplace(number);
    out.shards.push_back({{voters, {}}, voters, voters});
  }
  return out;
}

TEST(VitalZoneTest, GoesByWhereTheVotersAre) {
  EXPECT_EQ(vital_zone(in_zones("aabbcc", {{1, 3, 5}, {2, 4, 6}})), std::nullopt);
  EXPECT_EQ(vital_zone(in_zones("aabbcc", {{1, 2, 3}, {2, 3, 4}, {3, 4, 5}, {1, 3, 5}})),
            (VitalZone{"b", 2, false}));
}

TEST(VitalZoneTest, FiveCopiesNeedFiveNodesOfWhichNoThreeShareAZone) {
  Registry crowded = in_zones("aaabc", {{1, 4, 5}});
  EXPECT_EQ(vital_zone(crowded), std::nullopt);
  crowded.factor = 5;
  EXPECT_EQ(vital_zone(crowded), (VitalZone{"a", 0, true})) << "before any replica has moved";
  Registry spread = in_zones("aabbc", {{1, 2, 3, 4, 5}});
  spread.factor = 5;
  EXPECT_EQ(vital_zone(spread), std::nullopt);
}

TEST(VitalZoneTest, TwoZonesAndSingleCopiesAreOtherConditions) {
  EXPECT_EQ(vital_zone(in_zones("aab", {{1, 2, 3}})), std::nullopt);
  Registry single = in_zones("abc", {{1}, {2}});
  single.factor = 1;
  EXPECT_EQ(vital_zone(single), std::nullopt);
}

}  // namespace
}  // namespace drumlin::placement
