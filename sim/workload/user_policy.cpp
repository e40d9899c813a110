#include "sim/workload/user_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/plan/old_release.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kAccessRounds = 6;
constexpr uint32_t kDoors = 2;
constexpr uint32_t kVisitedNodes = 3;
constexpr char kVisitorKey[] = "VISITOR";
constexpr char kOwnPass[] = "/v1/users/visitor/policies/pass";
constexpr char kGroupPass[] = "/v1/groups/guests/policies/pass";
constexpr char kMembership[] = "/v1/groups/guests/members/visitor";

std::string door_path(uint32_t door) {
  return fmt::format("lobby/door-{}", door);
}

std::string visitor_secret(uint32_t number) {
  return fmt::format("secret-of-the-visitor-{}", number);
}

// The error code, or the object's body.
std::string answer_to_visitor(const UsersState& state, uint32_t secret, uint32_t door) {
  const UsersState::Key* const key = state.usable(kVisitorKey);
  if (key == nullptr) return "InvalidAccessKeyId";
  if (key->secret != visitor_secret(secret)) return "SignatureDoesNotMatch";
  const bool allowed = state.policies_of(key->user).find(door_path(door)) != std::string::npos;
  return allowed ? door_path(door) : "AccessDenied";
}

}  // namespace

UserPolicyWorkload::UserPolicyWorkload(World& world, const Plan& plan, Cluster& cluster,
                                       Verdict& verdict)
    : world_(world),
      cluster_(cluster),
      verdict_(verdict),
      rounds_(plan.users > 0 && !has_first_release(plan) ? kAccessRounds : 0),
      unchecked_({}, false),
      catalogue_(verdict) {
  if (rounds_ > 0) catalogue_.follow(world, cluster);
}

void UserPolicyWorkload::start() {
  if (rounds_ == 0) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("doorman");
  runtime.spawn("doorman", [this, &runtime] {
    PersistentClient client(world_, runtime, cluster_, unchecked_, "doorman", 300, stopped_);
    ApiClient api(runtime, world_.stream("doorman api"), cluster_, 1, cluster_.nodes());
    if (prepare(client)) run(client, api);
    --busy_;
  });
}

bool UserPolicyWorkload::prepare(PersistentClient& client) {
  client.retry_until_answered(
      [&](const Endpoint& node) { return client.s3.call(node, "PUT", "/lobby"); });
  for (uint32_t door = 0; door < kDoors; ++door) {
    const S3Answer written = client.retry_until_answered([&](const Endpoint& node) {
      return client.s3.put(node, "/" + door_path(door), door_path(door), "door", Encoding::kSigned);
    });
    if (!written.ok()) return false;
  }
  return true;
}

// The visits at the end of a round also fill the caches just before the next change. In half of the
// rounds no visit follows for a second, because a visit makes its node refresh the cache early.
void UserPolicyWorkload::run(PersistentClient& client, ApiClient& api) {
  for (uint32_t round = 0; round < rounds_ && !stopped_; ++round) {
    const uint32_t old_secret = secret_;
    if (client.rng.chance(1, 2)) visit_meanwhile(client.runtime, round);
    round % 2 == 0 ? grant(api) : revoke(api);
    if (stopped_) return;
    (void)client.runtime.sleep_for(kUsersAge + 1ms);
    for (uint32_t i = 0; i < std::min(cluster_.nodes(), kVisitedNodes) && !stopped_; ++i) {
      visit(client, secret_, door_);
      client.next_node();
    }
    if (old_secret != secret_) visit(client, old_secret, door_);
    visit(client, secret_, (door_ + 1) % kDoors);
  }
}

void UserPolicyWorkload::grant(ApiClient& api) {
  const UsersState state = catalogue_.users().latest();
  if (!state.users.contains("visitor")) {
    change(api, "POST", "/v1/users", R"({"name":"visitor"})");
  } else if (!state.users.at("visitor").enabled) {
    change(api, "POST", "/v1/users/visitor/enable");
  }
  if (!state.keys.contains(kVisitorKey)) {
    create_key(api);
  } else if (!state.keys.at(kVisitorKey).enabled) {
    change(api, "POST", "/v1/keys/VISITOR/enable");
  }
  door_ = static_cast<uint32_t>(api.rng.below(kDoors));
  put_policy(api, door_);
  if (api.rng.chance(1, 2)) return change(api, "PUT", kOwnPass);
  if (!state.groups.contains("guests")) change(api, "POST", "/v1/groups", R"({"name":"guests"})");
  change(api, "PUT", kGroupPass);
  change(api, "PUT", kMembership);
}

void UserPolicyWorkload::revoke(ApiClient& api) {
  const UsersState state = catalogue_.users().latest();
  const auto user = state.users.find("visitor");
  if (user == state.users.end()) return;
  const bool attached = !user->second.policies.empty();
  const bool member = !user->second.groups.empty();
  switch (api.rng.below(8)) {
    case 0:
      return change(
          api, "POST",
          api.rng.chance(1, 2) ? "/v1/users/visitor/disable" : "/v1/keys/VISITOR/disable");
    case 1:
      return put_policy(api, (door_ + 1) % kDoors);
    case 2:  // the key must not come back with its user's name
    case 3:  // nor the policies and groups
      change(api, "DELETE", "/v1/users/visitor");
      change(api, "POST", "/v1/users", R"({"name":"visitor"})");
      if (api.rng.chance(2, 3)) create_key(api);
      return;
    case 4:
      change(api, "DELETE", "/v1/keys/VISITOR");
      return create_key(api);
    case 5:  // the new group must not have the old one's policy
      if (attached) change(api, "DELETE", kOwnPass);
      change(api, "DELETE", kMembership);
      change(api, "DELETE", "/v1/groups/guests");
      change(api, "POST", "/v1/groups", R"({"name":"guests"})");
      return change(api, "PUT", kMembership);
    case 6:
      change(api, "DELETE", kOwnPass);
      change(api, "DELETE", kGroupPass);
      change(api, "DELETE", "/v1/policies/pass");
      put_policy(api, (door_ + 1) % kDoors);
      return change(api, "PUT", kOwnPass);
    default:
      if (member) change(api, "DELETE", api.rng.chance(1, 2) ? kMembership : kGroupPass);
      if (attached) change(api, "DELETE", kOwnPass);
  }
}

void UserPolicyWorkload::create_key(ApiClient& api) {
  change(api, "POST", "/v1/users/visitor/keys",
         fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", kVisitorKey,
                     visitor_secret(++secret_)));
}

void UserPolicyWorkload::put_policy(ApiClient& api, uint32_t door) {
  change(api, "PUT", "/v1/policies/pass",
         fmt::format(R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow",)"
                     R"("Action":["s3:GetObject"],"Resource":"arn:aws:s3:::{}"}}]}})",
                     door_path(door)));
}

// The catalogue's log shows whether the change took effect.
void UserPolicyWorkload::change(ApiClient& api, std::string_view method, const std::string& target,
                                std::string_view body) {
  api.choose_node();
  // 404 and 409: a request with an unknown outcome may have been applied, even late (docs/API.md).
  api.expect("visitors", api.retry_until_answered(method, target, body, stopped_),
             {200, 201, 204, 404, 409});
}

void UserPolicyWorkload::visit_meanwhile(Runtime& runtime, uint32_t round) {
  ++busy_;
  runtime.spawn("visitor", [this, &runtime, round] {
    PersistentClient client(world_, runtime, cluster_, unchecked_, fmt::format("visitor-{}", round),
                            301 + round, stopped_);
    const uint32_t secret = secret_;
    for (Duration pause = 10ms; pause < kUsersAge && !stopped_; pause *= 4) {
      (void)runtime.sleep_for(client.rng.duration_between(0ms, pause));
      client.choose_node();
      visit(client, client.rng.chance(1, 2) ? secret : secret_, door_);
    }
    --busy_;
  });
}

void UserPolicyWorkload::visit(PersistentClient& client, uint32_t secret, uint32_t door) {
  client.s3.keys = {kVisitorKey, visitor_secret(secret)};
  const S3Answer answer = client.retry_until_answered(
      [&](const Endpoint& node) { return client.s3.call(node, "GET", "/" + door_path(door)); });
  if (!tells_something(answer)) return;
  verdict_.evaluated("visitors");
  const std::string& got = answer.ok() ? answer.body : answer.code;
  std::set<std::string> allowed;
  const auto explains = [&](const UsersState& state) {
    return *allowed.insert(answer_to_visitor(state, secret, door)).first == got;
  };
  if (catalogue_.users().held(client.asked() - kUsersAge, explains)) return;
  verdict_.safety(
      "visitors",
      fmt::format("a visitor was answered with {} {}, but the users and policies of the "
                  "last second allow only {}",
                  answer.status, got, fmt::join(allowed, " or ")));
}

}  // namespace drumlin::sim
