// Which disks may connect, as a table.
#include "membership/disks/disk_admission.h"

#include <gtest/gtest.h>

#include "placement/disks.h"

namespace drumlin::membership {
namespace {

// At version 7. Node 2 has disk 102, node 3 awaits one, 4 was removed, and 5 is joining.
placement::Registry registry_of_each_kind() {
  placement::Registry out;
  out.version = 7;
  out.names_disks = true;
  out.last_id = NodeId(5);
  for (const uint64_t id : {1U, 2U, 3U})
    out.nodes[NodeId(id)].incarnation = 100 + id;
  out.nodes[NodeId(5)].state = placement::NodeRecord::State::kJoining;
  placement::retire_disk(out, NodeId(3), /*forked=*/false);
  return out;
}

TEST(DiskAdmission, TheNewerRegistryDecides) {
  using enum rpc::Standing::Disk;
  struct Case {
    const char* why;
    uint64_t node;
    uint64_t incarnation;
    rpc::Standing standing;
    const char* refusal = nullptr;  // a part of it
    bool must_stop = false;
  };
  const std::vector<Case> cases = {
      {"the named disk", 2, 102, {kMember, 7}},
      {"with a registry that lags", 2, 102, {kMember, 3}},
      {"before it has heard that it is named", 2, 102, {kFresh, 0}},
      {"before it has heard of named disks", 2, 102, {kUnknown, 0}},
      {"a wiped disk", 2, 200, {kFresh, 0}, "drumlin admin replace 2"},
      {"which has got the registry", 2, 200, {kFresh, 7}, "by another disk"},
      {"a disk that was replaced", 2, 50, {kMember, 3}, "is lost", true},
      {"the same, with an equal version", 2, 50, {kMember, 7}, "is lost", true},
      {"one that may be of another cluster", 2, 50, {kMember, 0}, "by another disk"},
      {"a disk that a later registry may name", 2, 200, {kMember, 8}},
      {"the awaited disk", 3, 200, {kFresh, 0}},
      {"the retired disk", 3, 103, {kMember, 6}, "is lost", true},
      {"an earlier release cannot say that it is fresh", 3, 200, {kUnknown, 0}, "expects a new"},
      {"a removed node", 4, 104, {kMember, 6}, "was removed", true},
      {"no later registry has it again", 4, 104, {kMember, 8}, "was removed", true},
      {"a joining node", 5, 105, {kFresh, 7}},
      {"an unknown node", 6, 106, {kMember, 7}, "has no node 6"},
      {"a node that has joined since", 6, 106, {kFresh, 8}},
  };
  const placement::Registry registry = registry_of_each_kind();
  for (const Case& each : cases) {
    const auto [status, must_stop] =
        judge_disk(registry, NodeId(1), NodeId(each.node), each.incarnation, each.standing);
    EXPECT_EQ(must_stop, each.must_stop) << each.why;
    EXPECT_EQ(status.ok(), each.refusal == nullptr) << each.why;
    if (each.refusal == nullptr) continue;
    EXPECT_TRUE(status.is(Code::kRefused)) << each.why;
    EXPECT_NE(status.to_string().find(each.refusal), std::string::npos)
        << each.why << ": " << status.to_string();
  }
}

}  // namespace
}  // namespace drumlin::membership
