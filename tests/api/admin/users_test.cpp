// Users and keys over the API: every path and method, who may, what is said of secrets, errors.
#include "api/admin/users.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <map>

#include "api/handler.h"
#include "auth/basic.h"
#include "http/client.h"
#include "tests/api/default_answers.h"
#include "tests/support/world.h"

namespace drumlin::api {
namespace {

const Endpoint kServer{"10.0.0.1", 9001};
const auth::Credentials kRoot{"ROOT", "secret key"};

// The table in memory, naive on purpose.
class FakeUsers : public store::Store {
 public:
  void tell(const store::Notice& /*notice*/) override {}
  Result<store::UserTablePtr> on(store::GetUsers& request, const store::Call& /*call*/) {
    linearizable = request.now;
    DRUMLIN_TRY(fail);
    std::vector<shard::UserRecord> all;
    for (const auto& [name, user] : users_)
      all.push_back(user);
    return std::make_shared<const store::UserTable>(
        shard::GetUsersReply{1, std::move(all), policies_, groups_});
  }
  Result<store::Done> on(store::ChangeUsers& request, const store::Call& call) {
    EXPECT_EQ(call.access.action, auth::Action("admin:ManageUsers"));
    DRUMLIN_TRY(auth::authorize(call.access, {}));
    DRUMLIN_TRY(fail);
    const Code code = request.change.visit([&](auto& change) { return apply(change); });
    if (code != Code::kOk) return Status(code, "says the test");
    return store::Done{};
  }
  template <typename Other>
  Result<typename Other::Answer> on(Other& /*request*/, const store::Call& /*call*/) {
    return Status(Code::kUnsupported);
  }

  Status fail;
  bool linearizable = false;  // the last read
  Code refuse = Code::kOk;    // by the shard
  std::map<std::string, shard::UserRecord> users_;
  std::vector<shard::PolicyRecord> policies_;
  std::vector<shard::GroupRecord> groups_;

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override {
    return store::answer_with(*this, request, call);
  }

 private:
  static Code apply(auto& /*of_tenants*/) { return Code::kUnsupported; }
  Code apply(shard::CreateUser& c) {
    if (refuse != Code::kOk) return refuse;
    if (users_.contains(c.user)) return Code::kAlreadyExists;
    users_[c.user].name = c.user;
    users_[c.user].id = users_.size();
    return Code::kOk;
  }
  Code apply(shard::DeleteUser& c) {
    if (refuse != Code::kOk) return refuse;
    return users_.erase(c.user) != 0 ? Code::kOk : Code::kNotFound;
  }
  Code apply(shard::SetUserState& c) {
    if (!users_.contains(c.user)) return Code::kNotFound;
    users_[c.user].state = c.state;
    return Code::kOk;
  }
  Code apply(shard::CreateKey& c) {
    if (!users_.contains(c.user)) return Code::kNotFound;
    users_[c.user].keys.push_back({c.access_key, c.secret, shard::UserState::kActive, {}});
    return Code::kOk;
  }
  Code apply(shard::DeleteKey& c) {
    for (auto& [name, user] : users_)
      if (std::erase_if(user.keys, [&](const auto& k) { return k.id == c.access_key; }) != 0)
        return Code::kOk;
    return Code::kNotFound;
  }
  Code apply(shard::PutPolicy& c) {
    std::erase_if(policies_, [&](const auto& each) { return each.name == c.policy; });
    policies_.push_back({c.policy, c.text, {}});
    return Code::kOk;
  }
  Code apply(shard::DeletePolicy& c) {
    if (refuse != Code::kOk) return refuse;
    const auto is_it = [&](const auto& each) { return each.name == c.policy; };
    return std::erase_if(policies_, is_it) != 0 ? Code::kOk : Code::kNotFound;
  }
  Code apply(shard::CreateGroup& c) {
    groups_.push_back({c.group, {}, {}});
    return Code::kOk;
  }
  Code apply(shard::DeleteGroup& c) {
    const auto is_it = [&](const auto& each) { return each.name == c.group; };
    return std::erase_if(groups_, is_it) != 0 ? Code::kOk : Code::kNotFound;
  }
  Code apply(shard::AttachPolicy& c) {
    auto& held = c.to_group ? groups_.at(0).policies : users_.at(c.holder).policies;
    std::erase(held, c.policy);
    if (c.attached) held.push_back(c.policy);
    return Code::kOk;
  }
  Code apply(shard::JoinGroup& c) {
    auto& groups = users_.at(c.user).groups;
    std::erase(groups, c.group);
    if (c.member) groups.push_back(c.group);
    return Code::kOk;
  }
  Code apply(shard::SetKeyState& c) {
    for (auto& [name, user] : users_) {
      for (auto& key : user.keys) {
        if (key.id != c.access_key) continue;
        key.state = c.state;
        return Code::kOk;
      }
    }
    return Code::kNotFound;
  }
};

struct UsersApiTest : ::testing::Test {
  UsersApiTest()
      : handler(world, world.observer(), users, {kRoot}, answer_with_defaults),
        server(
            world, world.observer(), *world.listen(kServer), http::Limits{},
            [this](http::Exchange& exchange) { handler.handle(exchange); }, Handler::error) {
    server.start();
  }
  ~UsersApiTest() override { world.scheduler().kill(world.domain()); }

  http::Client::Response call(std::string method, std::string target, std::string_view body = {},
                              const auth::Credentials& as = kRoot) {
    http::RequestHead head;
    head.method = std::move(method);
    head.target = std::move(target);
    head.headers.set("Host", "drumlin.test");
    head.headers.set("Authorization", auth::make_basic(as));
    http::Client::Response out;
    world.run([&] {
      http::Client client(world, kServer);
      auto response = client.request(head, body, after(world.clock(), 60s), 1 << 20);
      ASSERT_TRUE(response.ok()) << response.status().to_string();
      out = std::move(*response);
    });
    return out;
  }
  // "404 NotFound", or "204".
  std::string brief(std::string method, std::string target, std::string_view body = {}) {
    const auto answer = call(std::move(method), std::move(target), body);
    std::string out = std::to_string(answer.head.status);
    if (answer.head.status >= 300)
      out += " " + std::string(boost::json::parse(answer.body).at("error").as_string());
    return out;
  }

  drumlin::test::World world;
  FakeUsers users;
  Handler handler;
  http::Server server;
};

TEST_F(UsersApiTest, OfAUserFromFirstToLast) {
  const auto made = call("POST", "/v1/users", "{\"name\":\"alice\"}");
  EXPECT_EQ(made.head.status, 201);
  const auto user = boost::json::parse(made.body).as_object();
  EXPECT_EQ(user.at("name"), "alice");
  EXPECT_EQ(user.at("owner_id").as_string().size(), 64u);
  EXPECT_EQ(brief("POST", "/v1/users", "{\"name\":\"alice\"}"), "409 AlreadyExists");
  EXPECT_EQ(call("GET", "/v1/users/alice").body, made.body);
  EXPECT_EQ(brief("GET", "/v1/users/bob"), "404 NotFound");
  EXPECT_EQ(brief("POST", "/v1/users/alice/disable"), "204");
  EXPECT_EQ(users.users_.at("alice").state, shard::UserState::kDisabled);
  EXPECT_EQ(brief("POST", "/v1/users/alice/enable"), "204");
  EXPECT_EQ(users.users_.at("alice").state, shard::UserState::kActive);
  EXPECT_EQ(brief("DELETE", "/v1/users/alice"), "204");
  EXPECT_EQ(brief("DELETE", "/v1/users/alice"), "404 NotFound");
  EXPECT_EQ(call("GET", "/v1/users").body, "{\"users\":[]}\n");
}

// A path may hold any bytes, JSON only UTF-8.
TEST_F(UsersApiTest, AnErrorIsJsonWhateverItIsAbout) {
  const auto message = [this](const char* method, const char* target) {
    const auto answer = call(method, target);
    EXPECT_EQ(answer.head.status, 404);
    return std::string(boost::json::parse(answer.body).at("message").as_string());
  };
  EXPECT_EQ(message("GET", "/v1/users/a%85b"), "no user \"a%85b\"");
  EXPECT_EQ(message("GET", "/v1/users/%C3%B6"), "no user \"\u00f6\"");
  EXPECT_EQ(message("GET", "/v1/users/%00%22"), std::string("no user \"\0\"\"", 12));
}

TEST_F(UsersApiTest, NoGeneratedSecretLooksLikeAFlag) {
  for (int i = 0; i < 400; ++i) {  // one in 64 would
    const std::string user = "user" + std::to_string(i);
    call("POST", "/v1/users", "{\"name\":\"" + user + "\"}");
    ASSERT_EQ(call("POST", "/v1/users/" + user + "/keys").head.status, 201);
    EXPECT_NE(users.users_.at(user).keys.back().secret.front(), '-');
  }
}

TEST_F(UsersApiTest, ASecretIsToldOnce) {
  call("POST", "/v1/users", "{\"name\":\"alice\"}");
  for (int i = 0; i < 3; ++i) {
    const auto answer = call("POST", "/v1/users/alice/keys");
    EXPECT_EQ(answer.head.status, 201);
    const auto made = boost::json::parse(answer.body).as_object();
    const std::string key(made.at("access_key").as_string());
    const std::string secret(made.at("secret_key").as_string());
    EXPECT_EQ(key.size(), 20u);
    EXPECT_EQ(secret.size(), 40u);
    EXPECT_EQ(users.users_.at("alice").keys.back().secret, secret);
    for (const char* path : {"/v1/users", "/v1/users/alice", "/metrics", "/v1/status"}) {
      const std::string body = call("GET", path).body;
      EXPECT_EQ(body.find(secret), std::string::npos) << path;
    }
    EXPECT_NE(call("GET", "/v1/users").body.find(key), std::string::npos);
  }
}

TEST_F(UsersApiTest, KeysAreDisabledAndDeleted) {
  call("POST", "/v1/users", "{\"name\":\"alice\"}");
  call("POST", "/v1/users/alice/keys");
  const std::string path = "/v1/keys/" + users.users_.at("alice").keys[0].id;
  EXPECT_EQ(brief("POST", path + "/disable"), "204");
  EXPECT_EQ(users.users_.at("alice").keys[0].state, shard::UserState::kDisabled);
  EXPECT_EQ(brief("POST", path + "/enable"), "204");
  EXPECT_EQ(users.users_.at("alice").keys[0].state, shard::UserState::kActive);
  EXPECT_EQ(brief("DELETE", path), "204");
  EXPECT_EQ(brief("DELETE", path), "404 NotFound");
  EXPECT_EQ(brief("POST", path + "/enable"), "404 NotFound");
  EXPECT_EQ(brief("POST", "/v1/users/bob/keys"), "404 NotFound");
}

TEST_F(UsersApiTest, ListsAreLinearizable) {
  EXPECT_EQ(brief("GET", "/v1/users"), "200");
  EXPECT_TRUE(users.linearizable);
}

TEST_F(UsersApiTest, NeedsAnAdminAction) {
  call("POST", "/v1/users", "{\"name\":\"alice\"}");
  call("POST", "/v1/users/alice/keys");
  const shard::AccessKey& key = users.users_.at("alice").keys[0];
  const std::pair<const char*, const char*> requests[] = {{"GET", "/v1/users"},
                                                          {"POST", "/v1/users"},
                                                          {"DELETE", "/v1/users/alice"},
                                                          {"POST", "/v1/users/alice/keys"},
                                                          {"DELETE", "/v1/keys/K"}};
  for (const auto& [method, path] : requests) {
    for (const auth::Credentials& as :
         {auth::Credentials{key.id, key.secret}, auth::Credentials{"ROOT", "wrong"},
          auth::Credentials{"", ""}}) {
      EXPECT_EQ(call(method, path, "{\"name\":\"x\"}", as).head.status, 401) << path;
    }
  }
  EXPECT_EQ(users.users_.size(), 1u);
}

TEST_F(UsersApiTest, PathsAndMethods) {
  EXPECT_EQ(brief("PUT", "/v1/users"), "405 MethodNotAllowed");
  EXPECT_EQ(call("PUT", "/v1/users").head.headers.get("Allow"), "GET, HEAD, POST");
  EXPECT_EQ(brief("POST", "/v1/users/alice"), "405 MethodNotAllowed");
  EXPECT_EQ(brief("GET", "/v1/users/alice/keys"), "405 MethodNotAllowed");
  EXPECT_EQ(brief("GET", "/v1/keys/K"), "405 MethodNotAllowed");
  EXPECT_EQ(brief("GET", "/v1/keys/K/enable"), "405 MethodNotAllowed");
  for (const char* path :
       {"/v1/users/", "/v1/users//keys", "/v1/users/a/", "/v1/users/a/b", "/v1/users/a/keys/b",
        "/v1/keys/", "/v1/keys/K/x", "/v1/usersx", "/v1/users/%zz", "/v1/users/%4"}) {
    EXPECT_EQ(call("GET", path).head.status, 404) << path;
  }
  call("POST", "/v1/users", "{\"name\":\"a@b\"}");
  EXPECT_EQ(brief("GET", "/v1/users/a%40b"), "200");
  EXPECT_EQ(brief("GET", "/v1/users/a@b?x=y"), "200");
}

TEST_F(UsersApiTest, Bodies) {
  for (const char* bad : {"", "x", "[]", "{}", "{\"name\":1}", "{\"name\":\"a\",\"more\":1}",
                          "{\"name\":\"a\"} x", "{\"nam\":\"a\"}"}) {
    EXPECT_EQ(brief("POST", "/v1/users", bad), "400 InvalidArgument") << bad;
  }
  EXPECT_EQ(brief("POST", "/v1/users", std::string(5000, ' ')), "400 InvalidArgument");
  EXPECT_TRUE(users.users_.empty());
}

TEST_F(UsersApiTest, PoliciesAndGroups) {
  const std::string policy =
      R"({"Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}})";
  call("POST", "/v1/users", "{\"name\":\"alice\"}");
  EXPECT_EQ(brief("PUT", "/v1/policies/all", policy), "204");
  EXPECT_EQ(call("GET", "/v1/policies/all").body, policy);
  EXPECT_EQ(brief("PUT", "/v1/policies/all", "{}"), "400 MalformedPolicy");
  EXPECT_EQ(brief("PUT", "/v1/policies/all", std::string(30000, ' ')), "400 BadRequest");
  EXPECT_EQ(brief("GET", "/v1/policies/none"), "404 NotFound");
  EXPECT_EQ(brief("POST", "/v1/groups", "{\"name\":\"devs\"}"), "201");
  EXPECT_EQ(brief("PUT", "/v1/groups/devs/members/alice"), "204");
  EXPECT_EQ(brief("PUT", "/v1/groups/devs/policies/all"), "204");
  EXPECT_EQ(brief("PUT", "/v1/users/alice/policies/readonly"), "204") << "a built-in one";
  EXPECT_EQ(users.policies_.back().name, "readonly") << "is one like others from now on";
  const auto group = boost::json::parse(call("GET", "/v1/groups/devs").body).as_object();
  EXPECT_EQ(group.at("members"), boost::json::array{"alice"});
  EXPECT_EQ(group.at("policies"), boost::json::array{"all"});
  const auto user = boost::json::parse(call("GET", "/v1/users/alice").body).as_object();
  EXPECT_EQ(user.at("groups"), boost::json::array{"devs"});
  EXPECT_EQ(user.at("policies"), boost::json::array{"readonly"});
  EXPECT_EQ(brief("DELETE", "/v1/users/alice/policies/readonly"), "204");
  EXPECT_EQ(brief("DELETE", "/v1/groups/devs/members/alice"), "204");
  EXPECT_EQ(brief("DELETE", "/v1/groups/devs"), "204");
  EXPECT_EQ(brief("GET", "/v1/groups/devs"), "404 NotFound");
  users.refuse = Code::kFailedPrecondition;
  EXPECT_EQ(brief("DELETE", "/v1/policies/all"), "409 InUse");
  for (const char* path :
       {"/v1/policies/a/b", "/v1/groups/a/b", "/v1/groups/a/b/c", "/v1/policies/"})
    EXPECT_EQ(call("GET", path).head.status, 404) << path;
  EXPECT_EQ(brief("POST", "/v1/policies/all"), "405 MethodNotAllowed");
  EXPECT_EQ(brief("GET", "/v1/users/alice/policies/all"), "405 MethodNotAllowed");
}

TEST_F(UsersApiTest, ErrorsOfTheShardAndOfTheWay) {
  const std::string body = "{\"name\":\"a\"}";
  users.refuse = Code::kTooLarge;
  EXPECT_EQ(brief("POST", "/v1/users", body), "409 LimitReached");
  users.refuse = Code::kInvalidArgument;
  EXPECT_EQ(brief("POST", "/v1/users", body), "400 InvalidArgument");
  users.refuse = Code::kFailedPrecondition;
  EXPECT_EQ(brief("DELETE", "/v1/users/a"), "409 UserOwnsBuckets");
  users.fail = Status(Code::kUnavailable, "no leader");
  EXPECT_EQ(brief("POST", "/v1/users", body), "503 Unavailable");
  EXPECT_EQ(call("GET", "/v1/users").head.headers.get("Retry-After"), "1");
  users.fail = Status(Code::kOutcomeUnknown, "lost");
  EXPECT_EQ(brief("DELETE", "/v1/users/a"), "500 OutcomeUnknown");
  users.fail = Status(Code::kExhausted, "busy");
  EXPECT_EQ(brief("GET", "/v1/users/a"), "503 SlowDown");
  users.fail = Status(Code::kNoSpace, "full");
  EXPECT_EQ(brief("POST", "/v1/users", body), "507 InsufficientStorage");
  users.fail = Status(Code::kCorrupt, "bad");
  EXPECT_EQ(brief("GET", "/v1/users"), "500 InternalError");
}

}  // namespace
}  // namespace drumlin::api
