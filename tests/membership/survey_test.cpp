#include "membership/survey.h"

#include <gtest/gtest.h>

namespace drumlin::membership {
namespace {

placement::Registry founders_without_hosts(uint64_t count) {
  placement::Registry out;
  for (uint64_t id = 1; id <= count; ++id)
    out.nodes[NodeId(id)] = {};
  return out;
}

TEST(Survey, FoundersOnOneHostCountOnceBeforeTheRegistryKnowsIt) {
  Survey survey;
  survey.nodes[NodeId(1)].host = "a";
  survey.nodes[NodeId(2)].host = "a";
  survey.nodes[NodeId(3)].host = "b";
  survey.nodes[NodeId(4)] = {};
  EXPECT_EQ(survey.certain_hosts(founders_without_hosts(4)), 3U);
}

TEST(Survey, ASilentNodeCountsByItsRecordOrIfNobodyNamesAHost) {
  placement::Registry registry = founders_without_hosts(3);
  Survey survey;
  survey.nodes[NodeId(1)] = {};
  EXPECT_EQ(survey.certain_hosts(registry), 3U);
  survey.nodes[NodeId(1)].host = "a";
  EXPECT_EQ(survey.certain_hosts(registry), 1U);
  registry.nodes.at(NodeId(2)).host = "b";
  EXPECT_EQ(survey.certain_hosts(registry), 2U);
}

}  // namespace
}  // namespace drumlin::membership
