// What the route table makes of paths and methods: the order of 401, 403, 404, 405 and 400, and the
// header Allow.
#include "tests/api/kv_fixture.h"

namespace drumlin::api {
namespace {

struct Routes : KvTest {
  // "405 GET, HEAD", "404 NotFound" or "200". `request` is a method and a target.
  std::string outcome(std::string_view request, const auth::Credentials& as) {
    const auto [method, target] = cut(request, ' ');
    const auto response = ask(std::string(method), std::string(target), {}, {}, as);
    const int code = response.head.status;
    std::string out = std::to_string(code);
    if (code == 405) return out + " " + std::string(response.head.headers.get("Allow"));
    return code < 400 || code == 401 ? out : out + " " + error_of(response);
  }
  const auth::Credentials stranger{"STRANGER", "an unknown secret"};
};

TEST_F(Routes, AllowNamesTheMethodsOfThePath) {
  // Who gets 405 instead of 401.
  enum Audience { kAnyone, kUsers, kRoot };
  struct Case {
    std::string_view allow;
    Audience audience;
    std::string_view paths;
  };
  constexpr Case kCases[] = {
      {"GET, HEAD", kAnyone,
       "/health/live /health/ready /metrics /v1/status /v1/openapi.json /v1/buckets /v1/migrations "
       "/ /health/x /v1/usersx /v1/batch/ /v1/verify/ /v1/shards /v1/%6bv"},
      {"GET, HEAD", kUsers, "/v1/kv /v1/kv/ /v1/transactions/ /v1/transactions/a/b"},
      {"GET, HEAD", kRoot, "/v1/copies /v1/segments /v1/policies"},
      {"GET", kUsers,
       "/v1/changes /v1/watch /v1/search /v1/indexes /v1/indexes/ /v1/consumers /v1/consumers/"},
      {"GET, HEAD, POST", kUsers, "/v1/transactions"},
      {"GET, HEAD, POST", kRoot, "/v1/verify /v1/users /v1/groups /v1/coding /v1/packing"},
      {"GET, HEAD, POST, DELETE", kRoot, "/v1/drives"},
      {"GET, POST, DELETE", kRoot, "/v1/undelivered"},
      {"GET, HEAD, DELETE", kRoot, "/v1/users/u /v1/groups/g"},
      {"GET, HEAD, PUT, DELETE", kUsers, "/v1/kv/n"},
      {"GET, HEAD, PUT, DELETE", kRoot, "/v1/policies/p"},
      {"GET, HEAD, PUT, PATCH, DELETE", kUsers, "/v1/kv/n/k /v1/kv/n/k/l/ /v1/kv//k"},
      {"POST", kUsers, "/v1/batch /v1/consumers/g/pull /v1/consumers/g/ack"},
      {"POST", kUsers, "/v1/consumers/g/extend /v1/consumers/g/release"},
      {"GET, POST, DELETE", kUsers, "/v1/consumers/g/undelivered"},
      {"POST", kRoot,
       "/v1/segments/count /v1/segments/compact /v1/replace /v1/shards/3/accept-loss "
       "/v1/users/u/keys /v1/users/u/%6beys /v1/users/u/enable /v1/users/u/disable "
       "/v1/keys/k/enable /v1/keys/k/disable"},
      {"PUT, DELETE", kUsers, "/v1/consumers/g /v1/consumers/g/ /v1/indexes/i /v1/indexes/i/x"},
      {"PUT, DELETE", kRoot,
       "/v1/users/u/policies/p /v1/groups/g/members/u /v1/groups/g/policies/p"},
      {"DELETE", kRoot, "/v1/keys/k"},
  };
  run([&] {
    for (const Case& each : kCases) {
      const std::string refused = "405 " + std::string(each.allow);
      for (const std::string_view path : words_in(each.paths)) {
        for (const char* method : {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}) {
          if (each.allow.find(method) != std::string_view::npos) continue;
          const std::string request = method + (" " + std::string(path));
          SCOPED_TRACE(request);
          EXPECT_EQ(outcome(request, stranger), each.audience == kAnyone ? refused : "401");
          EXPECT_EQ(outcome(request, kAlice), each.audience != kRoot ? refused : "401");
          EXPECT_EQ(outcome(request, kKvRoot), refused);
        }
      }
    }
  });
}

TEST_F(Routes, RefusalsComeInAFixedOrder) {
  struct Case {
    std::string_view request;
    std::string_view stranger;
    std::string_view user;
    std::string_view root;
  };
  constexpr std::string_view kNotFound = "404 NotFound";
  constexpr std::string_view kBadRequest = "400 BadRequest";
  constexpr Case kCases[] = {
      {"GET /health/live", "200", "200", "200"},
      {"GET /v1/openapi.json?ttl=1", kBadRequest, kBadRequest, kBadRequest},
      {"GET /v1/status", "401", "401", "200"},
      {"GET /v1/kv/", "401", "200", "200"},
      {"GET /v1/transactions", "401", "403 Forbidden", "200"},
      // Unknown paths.
      {"GET /health/live/", "401", "401", kNotFound},
      {"GET /v1/kvx", "401", "401", kNotFound},
      {"GET /v1/%6bv", "401", "401", kNotFound},
      {"PUT /v1/keys/", "401", "401", kNotFound},
      {"PUT /v1/users/u/", "401", "401", kNotFound},
      {"PUT /v1/users/%zz", "401", "401", kNotFound},
      {"PUT /v1/segments/", "401", "401", kNotFound},
      {"PUT /v1/shards/x/accept-loss", "401", "401", kNotFound},
      {"PUT /v1/shards/4294967296/accept-loss", "401", "401", kNotFound},
      {"POST /v1/consumers/g/%70ull", "401", kNotFound, kNotFound},
      // Parameters are checked before 404, but not for a method that the path does not have.
      {"GET /v1/users/?ttl=1", "401", "401", kBadRequest},
      {"POST /v1/consumers/g/pull/?x=1", "401", kBadRequest, kBadRequest},
      {"PUT /v1/users?ttl=1", "401", "401", "405 GET, HEAD, POST"},
      // Guards run before 404 and 405.
      {"POST /v1/kv/%zz", "401", kBadRequest, kBadRequest},
      {"POST /v1/kv/n/", "401", "400 InvalidKey", "400 InvalidKey"},
      {"GET /v1/consumers/a%20b/x", "401", "400 InvalidName", "400 InvalidName"},
      {"GET /v1/backup", "401", "403 Forbidden", "405 POST"},
      {"POST /v1/backup?ttl=1", "401", kBadRequest, kBadRequest},
      {"PUT /v1/indexes/i/x", "401", "400 InvalidName", "400 InvalidName"},
      {"DELETE /v1/kv/n?", "401", kBadRequest, kBadRequest},
  };
  run([&] {
    for (const Case& each : kCases) {
      SCOPED_TRACE(each.request);
      EXPECT_EQ(outcome(each.request, stranger), each.stranger);
      EXPECT_EQ(outcome(each.request, kAlice), each.user);
      EXPECT_EQ(outcome(each.request, kKvRoot), each.root);
    }
  });
}

TEST_F(Routes, NotFoundListsKnownPaths) {
  run([&] {
    const auto message = [&](const char* path) {
      return std::string(
          json::parse(ask("GET", path, {}, {}, kKvRoot).body).at("message").as_string());
    };
    EXPECT_EQ(message("/v1/segments/x"),
              "known: /v1/segments, /v1/segments/count, /v1/segments/compact");
    EXPECT_NE(message("/x").find(", /health/ready, /metrics, /v1/status, "), std::string::npos);
  });
}

}  // namespace
}  // namespace drumlin::api
