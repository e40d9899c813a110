// Tags are changed only on the object for which the caller's permission was checked.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

class TagsOfAStranger : public ::testing::Test {
 protected:
  // A bucket in which everybody may change the tags of objects that have the tag open=yes.
  void create_bucket() {
    raise_all(c);
    owner = c.router();
    ASSERT_TRUE(owner->create_bucket("b", c.in(5s)).ok());
    const std::string policy = R"({"Statement": {"Effect": "Allow", "Principal": "*",
        "Action": "s3:PutObjectTagging", "Resource": "arn:aws:s3:::b/*",
        "Condition": {"StringEquals": {"s3:ExistingObjectTag/open": "yes"}}}})";
    ASSERT_TRUE(owner->ask(store::Configure{"b", "policy", policy}, c.in(5s)).ok());
  }
  Call call_of(const auth::Principal& who, auth::Action action) {
    const auto context = std::make_shared<auth::PolicyContext>(auth::policy_caller(who, "key"));
    return {c.in(5s), {who, action, {}, {{}, context}}};
  }
  void put(const std::string& open) {
    shard::ObjectAttributes attributes;
    attributes.tags = {{"open", open}};
    const Call call = call_of(auth::Principal::root(), "s3:PutObject");
    ASSERT_TRUE(owner->put_object("b", "k", attributes, Blob(), {}, call).ok());
  }
  // The owner writes the object between the stranger's check and the stranger's change.
  Result<Written> set_tags_while_owner_puts(const std::string& open) {
    bool has_put = false;
    c.before_apply = [&](uint32_t, const shard::Command& command) {
      if (holds_alternative<shard::SetTags>(command.payload) && !std::exchange(has_put, true))
        put(open);
    };
    const Call call = call_of(auth::Principal::anonymous(), "s3:PutObjectTagging");
    auto written = c.router()->ask(store::SetTags{"b", "k", {{"by", "stranger"}}}, call);
    c.before_apply = nullptr;
    return written;
  }
  shard::Pairs tags() {
    const Call call = call_of(auth::Principal::root(), "s3:GetObject");
    return owner->get_object("b", "k", false, {}, 0, call).value().object.attributes.tags;
  }

  Cluster c;
  std::unique_ptr<Router> owner;
};

TEST_F(TagsOfAStranger, NothingIsWrittenForAMissingObject) {
  c.run([&] {
    create_bucket();
    const uint64_t proposals = c.proposals;
    EXPECT_EQ(set_tags_while_owner_puts("no").value().outcome, Written::Outcome::kNothingToMatch);
    EXPECT_EQ(c.proposals, proposals);
    owner.reset();
  });
}

TEST_F(TagsOfAStranger, AnObjectThatIsReplacedMeanwhileIsCheckedAgain) {
  c.run([&] {
    create_bucket();
    put("yes");
    EXPECT_TRUE(set_tags_while_owner_puts("no").is(Code::kPermissionDenied));
    EXPECT_EQ(tags(), (shard::Pairs{{"open", "no"}}));
    put("yes");
    EXPECT_EQ(set_tags_while_owner_puts("yes").value().outcome, Written::Outcome::kDone);
    EXPECT_EQ(tags(), (shard::Pairs{{"by", "stranger"}}));
    owner.reset();
  });
}

}  // namespace
}  // namespace drumlin::router::test
