// Tenants and quotas as the catalogue shard stores them.
#include <gtest/gtest.h>

#include "base/tenant.h"
#include "shard/users/codec.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct TenantsTest : ::testing::Test {
  TenantsTest() {
    run(RaiseLevel{kTenants, "a name"});
    run(CreateTenant{"north"});
  }
  Code run(auto command) { return replica.run(std::move(command), {}, at(9)).code; }
  GetUsersReply table() const {
    const auto reply = replica.shard.query(replica.kv, encode_query(GetUsers{}));
    return decode_get_users_reply(reply.value()).value();
  }
  UserRecord user(const std::string& name) const {
    for (const UserRecord& each : table().users.value_or(std::vector<UserRecord>())) {
      if (each.name == name) return each;
    }
    ADD_FAILURE() << "no user " << name;
    return {};
  }
  Replica replica;
};

TEST_F(TenantsTest, NamesAreUniqueAndValid) {
  EXPECT_EQ(run(CreateTenant{"north"}), Code::kAlreadyExists);
  EXPECT_EQ(run(CreateTenant{"default"}), Code::kAlreadyExists);
  EXPECT_EQ(run(CreateTenant{"a/b"}), Code::kInvalidArgument);
  EXPECT_EQ(run(CreateTenant{""}), Code::kInvalidArgument);
  EXPECT_EQ(table().tenants.size(), 1U);
}

TEST_F(TenantsTest, TheIdOfAUserContainsItsTenant) {
  run(CreateTenant{"south"});
  for (const char* name : {"ann", "north/ann", "south/ann"})
    ASSERT_EQ(run(CreateUser{name}), Code::kOk) << name;
  EXPECT_EQ(tenant_of_user(user("ann").id), 0U);
  EXPECT_EQ(tenant_of_user(user("north/ann").id), table().tenants.at(0).number);
  EXPECT_EQ(tenant_of_user(user("south/ann").id), table().tenants.at(1).number);
  EXPECT_NE(table().tenants.at(0).number, table().tenants.at(1).number);
  EXPECT_EQ(run(CreateUser{"west/ann"}), Code::kInvalidArgument);
  EXPECT_EQ(run(CreateUser{"north/a/b"}), Code::kInvalidArgument);
}

TEST_F(TenantsTest, DeletionWaitsForUsersAndRemovesOnlyItsOwnGroupsAndPolicies) {
  run(CreateTenant{"northern"});
  run(CreateUser{"north/ann"});
  for (const std::string tenant : {"north", "northern"}) {
    run(CreateGroup{tenant + "/staff"});
    run(PutPolicy{tenant + "/read", "text"});
  }
  EXPECT_EQ(run(DeleteTenant{"north"}), Code::kFailedPrecondition);
  run(DeleteUser{"north/ann"});
  EXPECT_EQ(run(DeleteTenant{"north"}), Code::kOk);
  EXPECT_EQ(run(DeleteTenant{"north"}), Code::kNotFound);
  ASSERT_EQ(table().groups.size(), 1U);
  EXPECT_EQ(table().groups.at(0).name, "northern/staff");
  ASSERT_EQ(table().policies.size(), 1U);
  EXPECT_EQ(table().policies.at(0).name, "northern/read");
}

TEST_F(TenantsTest, AQuotaChangesTheVersionOfTheTable) {
  run(CreateUser{"north/ann"});
  const Quota quota{1000, Quota::kNone, 5, Quota::kNone};
  for (const bool of_tenant : {false, true}) {
    const uint64_t version = table().version;
    EXPECT_EQ(run(SetQuota{"none", of_tenant, quota}), Code::kNotFound);
    EXPECT_EQ(run(SetQuota{of_tenant ? "north" : "north/ann", of_tenant, quota}), Code::kOk);
    EXPECT_GT(table().version, version) << "or nodes would keep the old quota";
    EXPECT_EQ(of_tenant ? table().tenants.at(0).quota : user("north/ann").quota, quota);
  }
}

TEST_F(TenantsTest, AQuotaReplacesOnlyTheOneThatWasRead) {
  run(RaiseLevel{kGuardedSettings, "a name"});
  run(CreateUser{"north/ann"});
  for (const bool of_tenant : {false, true}) {
    const std::string holder = of_tenant ? "north" : "north/ann";
    EXPECT_EQ(run(SetQuota{holder, of_tenant, {.bytes = 9}, Quota()}), Code::kOk);
    EXPECT_EQ(run(SetQuota{holder, of_tenant, {.objects = 5}, Quota()}), Code::kAborted);
    EXPECT_EQ(run(SetQuota{holder, of_tenant, {9, 5}, Quota{.bytes = 9}}), Code::kOk);
  }
}

}  // namespace
}  // namespace drumlin::shard::test
