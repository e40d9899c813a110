// GET /v1/buckets: its requests to the store, and how it reports the store's errors.
#include "api/admin/buckets.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "api/handler.h"
#include "auth/basic.h"
#include "http/client.h"
#include "tests/api/default_answers.h"
#include "tests/support/world.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

const Endpoint kListener{"10.0.0.1", 9001};
const auth::Credentials kAdmin{"ROOT", "secret key"};

// One bucket of a user, and one of a deleted user.
class FakeBuckets : public store::Store {
 public:
  void tell(const store::Notice& /*notice*/) override {}
  Result<store::UsageListing> on(store::ListUsage& request, const store::Call& call) {
    EXPECT_EQ(call.access.action, auth::Action("admin:ViewUsage"));
    asked = request.buckets;
    DRUMLIN_TRY(fail);
    store::UsageListing out;
    for (const uint64_t owner : {7u, 8u}) {
      store::BucketUsage usage{{}, 3, 100};
      usage.bucket.name = "of " + std::to_string(owner);
      usage.bucket.owner = owner;
      out.buckets.push_back(usage);
    }
    out.counted = false;
    return out;
  }
  Result<store::UserTablePtr> on(store::GetUsers& /*request*/, const store::Call& /*call*/) {
    shard::UserRecord alice;
    alice.id = 7;
    alice.name = "alice";
    return std::make_shared<const store::UserTable>(shard::GetUsersReply{1, std::vector{alice}});
  }
  template <typename Other>
  Result<typename Other::Answer> on(Other& /*request*/, const store::Call& /*call*/) {
    return Status(Code::kInvalidArgument);
  }
  Status fail;
  store::ListBuckets asked;

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override {
    return store::answer_with(*this, request, call);
  }
};

struct BucketsApiTest : ::testing::Test {
  BucketsApiTest()
      : handler(world, world.observer(), buckets, {kAdmin}, answer_with_defaults),
        server(
            world, world.observer(), *world.listen(kListener), http::Limits{},
            [this](http::Exchange& exchange) { handler.handle(exchange); }, Handler::error) {
    server.start();
  }
  ~BucketsApiTest() override { world.scheduler().kill(world.domain()); }

  http::Client::Response get(std::string target, const auth::Credentials& as = kAdmin) {
    http::RequestHead head;
    head.method = "GET";
    head.target = std::move(target);
    head.headers.set("Host", "drumlin.test");
    head.headers.set("Authorization", auth::make_basic(as));
    http::Client::Response out;
    world.run([&] {
      http::Client client(world, kListener);
      auto response = client.request(head, {}, after(world.clock(), 60s), 1 << 20);
      ASSERT_TRUE(response.ok()) << response.status().to_string();
      out = std::move(*response);
    });
    return out;
  }

  drumlin::test::World world;
  FakeBuckets buckets;
  Handler handler;
  http::Server server;
};

TEST_F(BucketsApiTest, ListsUsageAndOwners) {
  const auto answer = get("/v1/buckets?prefix=a%20b&after=c&limit=5");
  EXPECT_EQ(answer.head.status, 200);
  EXPECT_EQ(buckets.asked.prefix, "a b");
  EXPECT_EQ(buckets.asked.after, "c");
  EXPECT_EQ(buckets.asked.limit, 5u);
  const json::object out = json::parse(answer.body).as_object();
  EXPECT_FALSE(out.at("counted").as_bool());
  const json::object& first = out.at("buckets").as_array().at(0).as_object();
  EXPECT_EQ(first.at("name").as_string(), "of 7");
  EXPECT_EQ(first.at("owner").as_string(), "alice");
  EXPECT_EQ(first.at("objects").to_number<int>(), 3);
  EXPECT_EQ(first.at("bytes").to_number<int>(), 100);
  EXPECT_EQ(out.at("buckets").as_array().at(1).as_object().at("owner").as_string(), "");
}

TEST_F(BucketsApiTest, RefusesInvalidParameters) {
  for (const char* query : {"?limit=0", "?limit=1001", "?limit=x", "?delimiter=/", "?prefix=%zz"})
    EXPECT_EQ(get("/v1/buckets" + std::string(query)).head.status, 400) << query;
  EXPECT_EQ(get("/v1/buckets", {"ROOT", "wrong"}).head.status, 401);
}

TEST_F(BucketsApiTest, DistinguishesUnsupportedFromUnavailable) {
  buckets.fail = Status(Code::kUnsupported, "an old node");
  EXPECT_EQ(get("/v1/buckets").head.status, 501);
  buckets.fail = Status(Code::kUnavailable, "no leader");
  EXPECT_EQ(get("/v1/buckets").head.status, 503);
}

}  // namespace
}  // namespace drumlin::api
