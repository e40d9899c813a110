// The API listener over HTTP on byte pipes: who may see what, and the form of the answers.
#include "api/handler.h"

#include <gtest/gtest.h>

#include <array>
#include <boost/json.hpp>

#include "auth/basic.h"
#include "http/client.h"
#include "tests/support/world.h"

namespace drumlin::api {
namespace {

const Endpoint kHere{"10.0.0.1", 9001};
const std::string kGood = auth::make_basic({"access", "secret key"});

// A node that has a verifier and segments, and has lost something of shard 4.
struct FakeNode {
  template <typename Request>
  static Result<typename Request::Answer> answer(const Request& /*request*/) {
    return typename Request::Answer();
  }
  Result<std::monostate> answer(const GetReady& /*request*/) const {
    if (!why_not_ready.empty()) return Status(Code::kUnavailable, why_not_ready);
    return std::monostate();
  }
  Result<std::string> answer(const GetMetrics& /*request*/) {
    ++measured;
    return std::string("test_things_total 1\n");
  }
  static Result<schema::NodeStatus> answer(const GetStatus& /*request*/) {
    return schema::NodeStatus{.node = 1};
  }
  static Result<schema::AcceptedLoss> answer(const AcceptLoss& request) {
    if (request.shard == 3) return schema::AcceptedLoss{true};
    if (request.shard == 4) return Status(Code::kFailedPrecondition, "nothing");
    return Status(Code::kNotFound, "no such shard");
  }
  Result<schema::Verification> answer(const Verify& request) {
    if (!task.empty()) return Status(Code::kFailedPrecondition, "busy");
    task = std::string("now") + (request.deep ? " deep" : "") + (request.repair ? " repair" : "");
    return answer(GetVerified{});
  }
  Result<schema::Verification> answer(const GetVerified& /*request*/) const {
    return schema::Verification{.running = !task.empty()};
  }
  Result<schema::SegmentReport> answer(const GetSegments& /*request*/) const {
    if (!has_segments) return Status(Code::kUnsupported, "none");
    return schema::SegmentReport{.compacting = !task.empty()};
  }
  Result<schema::SegmentReport> answer(const CompactSegments& request) {
    task = request.waste_percent ? std::to_string(*request.waste_percent) : "count";
    return answer(GetSegments{});
  }
  Result<schema::Replacement> answer(const ReplaceDisks& request) {
    if (!request.accept_loss) return Status(Code::kFailedPrecondition, "it has the last copies");
    task = "replace";
    for (const uint64_t node : request.nodes)
      task += " " + std::to_string(node);
    return schema::Replacement();
  }
  Result<schema::UndeliveredPage> answer(const Undelivered& request) {
    constexpr std::array kTasks = {"list ", "resend ", "discard "};
    task = kTasks.at(static_cast<size_t>(request.task)) + request.bucket + " " + request.after;
    return schema::UndeliveredPage();
  }

  std::string why_not_ready;
  std::string task;  // the last one that was begun
  bool has_segments = true;
  int measured = 0;
};

class StoreWithoutUsers : public store::Store {
 public:
  void tell(const store::Notice& /*notice*/) override {}
  static Result<store::UserTablePtr> on(store::GetUsers& /*request*/, const store::Call& /*call*/) {
    return std::make_shared<const store::UserTable>(
        shard::GetUsersReply{1, std::vector<shard::UserRecord>()});
  }
  template <typename Other>
  Result<typename Other::Answer> on(Other& /*request*/, const store::Call& /*call*/) {
    return Status(Code::kUnsupported);
  }

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override {
    return store::answer_with(*this, request, call);
  }
};

struct ApiTest : ::testing::Test {
  ApiTest()
      : handler(world, world.observer(), store, {{"access", "secret key"}, "a token to look with"},
                [this](const NodeRequest& request) {
                  return request.visit([this](const auto& each) -> Result<std::any> {
                    DRUMLIN_ASSIGN(auto answer, node.answer(each));
                    return std::any(std::move(answer));
                  });
                }),
        server(
            world, world.observer(), *world.listen(kHere), http::Limits{},
            [this](http::Exchange& exchange) { handler.handle(exchange); }, Handler::error) {
    server.start();
  }
  ~ApiTest() override { world.scheduler().kill(world.domain()); }

  http::Client::Response call(std::string method, std::string target,
                              const std::string& authorization = {}) {
    http::RequestHead head;
    head.method = std::move(method);
    head.target = std::move(target);
    head.headers.set("Host", "drumlin.test");
    if (!authorization.empty()) head.headers.set("Authorization", authorization);
    http::Client::Response out;
    world.run([&] {
      http::Client client(world, kHere);
      auto response = client.request(head, "", after(world.clock(), 60s), 1 << 20);
      ASSERT_TRUE(response.ok()) << response.status().to_string();
      out = std::move(*response);
    });
    return out;
  }
  // What the node was told by a request that succeeds.
  std::string task_after(std::string method, std::string target) {
    EXPECT_EQ(call(std::move(method), std::move(target), kGood).head.status / 100, 2);
    return node.task;
  }
  static std::string error_of(const http::Client::Response& response) {
    return std::string(boost::json::parse(response.body).at("error").as_string());
  }

  drumlin::test::World world;
  StoreWithoutUsers store;
  FakeNode node;
  Handler handler;
  http::Server server;
};

TEST_F(ApiTest, DescribesItselfToAnybody) {
  const auto answer = call("GET", "/v1/openapi.json");
  EXPECT_EQ(answer.head.status, 200);
  EXPECT_TRUE(boost::json::parse(answer.body).at("paths").as_object().contains("/v1/kv"));
}

TEST_F(ApiTest, AcceptsALossByNumber) {
  EXPECT_EQ(call("POST", "/v1/shards/3/accept-loss").head.status, 401);
  EXPECT_EQ(call("POST", "/v1/shards/3/accept-loss", kGood).head.status, 200);
  EXPECT_EQ(call("GET", "/v1/shards/3/accept-loss", kGood).head.status, 405);
  const auto nothing = call("POST", "/v1/shards/4/accept-loss", kGood);
  EXPECT_EQ(nothing.head.status, 409);
  EXPECT_EQ(error_of(nothing), "NothingLost");
  for (const char* path : {"5/accept-loss", "x/accept-loss", "3", "", "3/accept-losses",
                           "99999999999/accept-loss", "-1/accept-loss"}) {
    EXPECT_EQ(call("POST", std::string("/v1/shards/") + path, kGood).head.status, 404) << path;
  }
}

TEST_F(ApiTest, BeginsToVerifyAndSaysHowFarItIs) {
  EXPECT_EQ(call("POST", "/v1/verify").head.status, 401);
  EXPECT_EQ(call("DELETE", "/v1/verify", kGood).head.status, 405);
  EXPECT_EQ(call("POST", "/v1/verify?deeper", kGood).head.status, 400);
  EXPECT_EQ(node.task, "");
  const auto begun = call("POST", "/v1/verify?deep&repair", kGood);
  EXPECT_EQ(begun.head.status, 202);
  EXPECT_EQ(node.task, "now deep repair");
  EXPECT_TRUE(schema::parse<schema::Verification>(begun.body).value().running);
  EXPECT_EQ(call("GET", "/v1/verify", kGood).body, begun.body);
  EXPECT_EQ(call("POST", "/v1/verify", kGood).head.status, 409);
}

TEST_F(ApiTest, SegmentsAreCountedAndCompacted) {
  EXPECT_EQ(call("GET", "/v1/segments").head.status, 401);
  EXPECT_EQ(call("POST", "/v1/segments", kGood).head.status, 405);
  EXPECT_EQ(call("GET", "/v1/segments/count", kGood).head.status, 405);
  EXPECT_EQ(call("POST", "/v1/segments/tidy", kGood).head.status, 404);
  EXPECT_EQ(call("GET", "/v1/segmentsx", kGood).head.status, 404);
  for (const char* query : {"", "?waste=", "?waste=0", "?waste=51", "?waste=1x", "?least=10"}) {
    EXPECT_EQ(call("POST", std::string("/v1/segments/compact") + query, kGood).head.status, 400)
        << query;
  }
  EXPECT_EQ(node.task, "");
  EXPECT_EQ(task_after("POST", "/v1/segments/count"), "count");
  const auto begun = call("POST", "/v1/segments/compact?waste=30", kGood);
  EXPECT_EQ(begun.head.status, 202);
  EXPECT_EQ(node.task, "30");
  EXPECT_TRUE(schema::parse<schema::SegmentReport>(begun.body).value().compacting);
  EXPECT_EQ(call("GET", "/v1/segments", kGood).body, begun.body);
  node.has_segments = false;
  for (const char* method : {"GET", "POST"}) {
    const std::string task_of = std::string(method) == "GET" ? "" : "/count";
    const auto none = call(method, "/v1/segments" + task_of, kGood);
    EXPECT_EQ(none.head.status, 409);
    EXPECT_EQ(error_of(none), "NoSegments");
  }
}

TEST_F(ApiTest, LostDisksAreReplaced) {
  EXPECT_EQ(call("POST", "/v1/replace?nodes=2").head.status, 401);
  EXPECT_EQ(call("GET", "/v1/replace?nodes=2", kGood).head.status, 405);
  EXPECT_EQ(call("POST", "/v1/replace", kGood).head.status, 400);
  const auto refused = call("POST", "/v1/replace?nodes=2", kGood);
  EXPECT_EQ(refused.head.status, 409);
  EXPECT_EQ(error_of(refused), "Refused");
  EXPECT_EQ(task_after("POST", "/v1/replace?nodes=2,3&accept-loss"), "replace 2 3");
  EXPECT_EQ(call("GET", "/v1/copies", kGood).body, schema::text_of(schema::Copies()));
}

TEST_F(ApiTest, UndeliveredMessagesAreListedResentAndDiscarded) {
  EXPECT_EQ(call("GET", "/v1/undelivered").head.status, 401);
  EXPECT_EQ(call("PUT", "/v1/undelivered", kGood).head.status, 405);
  EXPECT_EQ(call("DELETE", "/v1/undelivered?buckets=photos", kGood).head.status, 400);
  EXPECT_EQ(node.task, "");
  EXPECT_EQ(task_after("GET", "/v1/undelivered?bucket=photos&after=a%2Bb"), "list photos a+b");
  EXPECT_EQ(task_after("POST", "/v1/undelivered?bucket=photos"), "resend photos ");
  EXPECT_EQ(task_after("DELETE", "/v1/undelivered"), "discard  ");
}

TEST_F(ApiTest, HealthNeedsNoCredentials) {
  const auto live = call("GET", "/health/live");
  EXPECT_EQ(live.head.status, 200);
  EXPECT_EQ(live.body, "{\"live\":true}\n");
  EXPECT_EQ(live.head.headers.get("Content-Type"), "application/json");
  EXPECT_EQ(live.head.headers.get("Cache-Control"), "no-store");
  EXPECT_EQ(call("GET", "/health/ready").head.status, 200);
  node.why_not_ready = "some shards have no leader yet";
  const auto waiting = call("GET", "/health/ready?verbose");
  EXPECT_EQ(waiting.head.status, 503);
  EXPECT_EQ(error_of(waiting), "NotReady");
  EXPECT_NE(waiting.body.find(node.why_not_ready), std::string::npos);
  EXPECT_EQ(call("GET", "/health/live").head.status, 200);
}

TEST_F(ApiTest, EverythingElseNeedsThem) {
  for (const char* path : {"/metrics", "/v1/status", "/", "/unknown", "/health", "/health/live/"}) {
    for (const std::string& credentials :
         {std::string(), std::string("Basic"), std::string("Bearer x"),
          auth::make_basic({"access", "wrong"}), auth::make_basic({"wrong", "secret key"}),
          auth::make_basic({"", ""})}) {
      const auto refused = call("GET", path, credentials);
      EXPECT_EQ(refused.head.status, 401) << path << " " << credentials;
      EXPECT_EQ(refused.head.headers.get("WWW-Authenticate"), "Basic realm=\"drumlin\"");
      EXPECT_EQ(error_of(refused), "Unauthorized");
    }
  }
}

TEST_F(ApiTest, StatusAndMetrics) {
  const auto status = call("GET", "/v1/status", kGood);
  EXPECT_EQ(status.head.status, 200);
  EXPECT_EQ(schema::parse<schema::NodeStatus>(status.body).value().node, 1U);
  const auto metrics = call("GET", "/metrics", kGood);
  EXPECT_EQ(metrics.head.status, 200);
  EXPECT_EQ(metrics.head.headers.get("Content-Type"), "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_NE(metrics.body.find("test_things_total 1"), std::string::npos) << metrics.body;
}

TEST_F(ApiTest, AsksForWhatNobodyKeepsWhenMetricsAreWanted) {
  call("GET", "/v1/status", kGood);
  call("GET", "/metrics");
  EXPECT_EQ(node.measured, 0);
  call("GET", "/metrics", kGood);
  EXPECT_EQ(node.measured, 1);
}

TEST_F(ApiTest, TheMetricsTokenIsGoodForMetricsAlone) {
  for (const char* scheme : {"Bearer ", "bearer  "}) {
    const std::string token = std::string(scheme) + "a token to look with";
    EXPECT_EQ(call("GET", "/metrics", token).head.status, 200);
    EXPECT_EQ(call("HEAD", "/metrics?x", token).head.status, 200);
    EXPECT_EQ(call("POST", "/metrics", token).head.status, 405);
    EXPECT_EQ(call("GET", "/health/ready", token).head.status, 200);
    for (const char* request :
         {"GET /v1/status", "GET /v1/verify", "POST /v1/verify", "POST /v1/shards/3/accept-loss",
          "POST /v1/segments/count", "GET /v1/copies", "POST /v1/replace?nodes=2", "DELETE /v1/x",
          "GET /metrics/", "GET /metricsx", "GET /health", "GET /"}) {
      const std::string_view words = request;
      const size_t space = words.find(' ');
      const auto refused =
          call(std::string(words.substr(0, space)), std::string(words.substr(space + 1)), token);
      EXPECT_EQ(refused.head.status, 403) << request;
      EXPECT_NE(refused.body.find("for GET /metrics and nothing else"), std::string::npos);
      EXPECT_EQ(refused.body.find("to look with"), std::string::npos);
    }
  }
  EXPECT_EQ(node.task, "");
  for (const char* wrong : {"Bearer a token to look", "Bearer a token to look with it", "Bearer ",
                            "Bearer", "Basic a token to look with", "a token to look with"}) {
    const auto refused = call("GET", "/metrics", wrong);
    EXPECT_EQ(refused.head.status, 401) << wrong;
    EXPECT_NE(refused.body.find("auth.metrics_token"), std::string::npos);
  }
}

TEST_F(ApiTest, UnknownPathsAndMethods) {
  const auto missing = call("GET", "/v2/status", kGood);
  EXPECT_EQ(missing.head.status, 404);
  EXPECT_EQ(error_of(missing), "NotFound");
  for (const char* method : {"POST", "PUT", "DELETE"}) {
    const auto refused = call(method, "/health/live");
    EXPECT_EQ(refused.head.status, 405);
    EXPECT_EQ(refused.head.headers.get("Allow"), "GET, HEAD");
  }
  const auto head = call("HEAD", "/v1/status", kGood);
  EXPECT_EQ(head.head.status, 200);
  EXPECT_EQ(head.body, "");
}

TEST_F(ApiTest, WhatIsNoHttpIsAnsweredInJson) {
  std::string answer;
  world.run([&] {
    auto stream = world.connect(kHere, kNever).value();
    ASSERT_TRUE(stream->write_all("nonsense\r\n\r\n").ok());
    answer = drumlin::test::read_all(*stream, world.clock());
  });
  EXPECT_EQ(answer.substr(0, 12), "HTTP/1.1 400");
  EXPECT_NE(answer.find("{\"error\":\"BadRequest\""), std::string::npos) << answer;
}

}  // namespace
}  // namespace drumlin::api
