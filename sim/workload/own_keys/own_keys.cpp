#include "sim/workload/own_keys/own_keys.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "sim/workload/own_keys/session_token.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

constexpr char kHolderKey[] = "HOLDER";
constexpr char kSecondKey[] = "SECOND";
constexpr std::array<const char*, 2> kHolderSecrets = {"first-secret-of-the-holder",
                                                       "other-secret-of-the-holder"};
constexpr uint32_t kCellarDoors = 2;

std::string cellar_door(uint32_t door) {
  return fmt::format("cellar/door-{}", door);
}

std::string policy_for_reading(std::string_view objects) {
  return fmt::format(
      R"({{"Version":"2012-10-17","Statement":[)"
      R"({{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::{0}"}},)"
      R"({{"Effect":"Allow","Action":"kv:GetValue","Resource":"arn:drumlin:kv:::{0}"}},)"
      R"({{"Effect":"Allow","Action":["kv:ListKeys","kv:PutValue"],"Resource":"*"}},)"
      R"({{"Effect":"Allow","Action":["s3:ListBucket","s3:PutObject"],"Resource":"*"}},)"
      R"({{"Effect":"Allow","Action":"admin:ManageOwnKeys"}}]}})",
      objects);
}

std::string new_key_body(std::string_view access_key, std::string_view secret) {
  return fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", access_key, secret);
}

// Each way to read needs the permission for the door. The transactions also write.
ApiClient::Answer read_door(ApiClient& api, uint32_t door, bool may_write, http::Headers headers) {
  const uint64_t way = may_write ? api.rng.below(6) : 5;
  if (way > 1) return api.ask("GET", "/v1/s3/" + cellar_door(door), {}, headers);
  if (way == 1) {
    return api.ask("POST", "/v1/transactions",
                   fmt::format(R"({{"writes":[{{"bucket":"cellar","key":"copy",)"
                               R"("copy_from":{{"bucket":"cellar","key":"door-{}"}}}}]}})",
                               door),
                   headers);
  }
  // All credentials of the user share the id, so most get the stored answer of another.
  headers.append("x-drumlin-request-id", fmt::format("door-{}", door));
  return api.ask("POST", "/v1/transactions",
                 fmt::format(R"({{"namespace":"cellar","reads":[{{"prefix":"door-{}"}}],)"
                             R"("writes":[{{"key":"seen","value":"1"}}]}})",
                             door),
                 headers);
}

// Null unless the credentials fit a key that is enabled, of a user who is.
const UsersState::Key* fitting_key(const UsersState& state, const auth::Credentials& shown) {
  const UsersState::Key* const key = state.usable(shown.access_key);
  return key != nullptr && key->secret == shown.secret_key ? key : nullptr;
}

bool opens_door(const UsersState& state, const UsersState::Key& key, uint32_t door) {
  const auto allows = [&](const std::string& policy) {
    return policy.empty() || policy.find(cellar_door(door)) != std::string::npos;
  };
  return !state.policies_of(key.user).empty() && allows(key.details.policy) &&
         std::ranges::all_of(key.details.inherited, allows);
}

}  // namespace

OwnKeysWorkload::OwnKeysWorkload(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster), catalogue_(cluster.verdict()) {
  if (plan.key_steps > 0) catalogue_.follow(world, cluster);
}

void OwnKeysWorkload::spawn(void (OwnKeysWorkload::*body)(ApiClient&)) {
  ++busy_;
  runtime_->spawn("own keys", [this, body, name = fmt::format("own keys {}", fibers_++)] {
    ApiClient api(*runtime_, world_.stream(name), cluster_, 1, plan_.nodes);
    (this->*body)(api);
    --busy_;
  });
}

void OwnKeysWorkload::start() {
  if (plan_.key_steps == 0) return;
  runtime_ = &world_.client_runtime("own keys");
  spawn(&OwnKeysWorkload::administer);
}

void OwnKeysWorkload::read_back() {
  if (!callers_.empty()) spawn(&OwnKeysWorkload::read_with_all);
}

// -- Changes

void OwnKeysWorkload::administer(ApiClient& api) {
  if (!prepare(api)) return;
  // An earlier release has no keys with policies.
  while (plan_.old_nodes != 0 && !stopped_ && !cluster_.serves_all_features())
    (void)api.runtime.sleep_for(300ms);
  for (const char* secret : kHolderSecrets)
    callers_.push_back({{kHolderKey, secret}});
  callers_.push_back({{kSecondKey, kHolderSecrets[0]}});
  spawn(&OwnKeysWorkload::keep_reading);
  for (uint32_t step = 0; step < plan_.key_steps && !stopped_; ++step) {
    if (step == 0 || api.rng.chance(3, 4)) repair(api);
    if (step == 0) try_narrowed_session_of_root(api);
    if (api.rng.chance(1, 2)) begin_session(api);
    if (api.rng.chance(1, 3)) create_second_key(api);
    take_step(api);
    // Only a state that outlasts the caches has to show in the answers.
    const Duration pause = api.rng.chance(1, 2) ? kUsersAge + 600ms : 100ms;
    (void)api.runtime.sleep_for(pause);
  }
  changing_ = false;
}

bool OwnKeysWorkload::prepare(ApiClient& api) {
  const auto put = [&](const std::string& target, std::string_view body) {
    while (!stopped_) {
      const ApiClient::Answer answer = api.retry_until_answered("PUT", target, body, stopped_);
      if (answer.status / 100 == 2 || answer.body.find("OwnedByYou") != std::string::npos) return;
      (void)api.runtime.sleep_for(200ms);
    }
  };
  put("/v1/s3/cellar", {});
  put("/v1/kv/cellar?partitions=1", {});
  // The first object has chunks, where that takes few bytes.
  const std::string large(plan_.inline_bytes <= 16384 ? plan_.inline_bytes + 1 : 1, 'o');
  for (uint32_t door = 0; door < kCellarDoors; ++door) {
    put("/v1/s3/" + cellar_door(door), door == 0 ? large : "open");
    put("/v1/kv/" + cellar_door(door), "open");
  }
  put("/v1/policies/holding", policy_for_reading("cellar/*"));
  return !stopped_;
}

// Makes the key usable.
void OwnKeysWorkload::repair(ApiClient& api) {
  const UsersState state = catalogue_.users().latest();
  const auto user = state.users.find("holder");
  if (user == state.users.end()) {
    change(api, "POST", "/v1/users", R"({"name":"holder"})");
  } else if (!user->second.enabled) {
    change(api, "POST", "/v1/users/holder/enable");
  }
  if (user == state.users.end() || user->second.policies.empty())
    change(api, "PUT", "/v1/users/holder/policies/holding");
  const auto key = state.keys.find(kHolderKey);
  if (key == state.keys.end()) {
    change(api, "POST", "/v1/users/holder/keys", new_key_body(kHolderKey, kHolderSecrets[0]));
    return;
  }
  if (!key->second.enabled) change(api, "POST", "/v1/keys/HOLDER/enable");
  if (key->second.details.expires != WallTime() && api.rng.chance(1, 2))
    update(api, "expires", "never", [](const auto& k) { return k.details.expires == WallTime(); });
}

void OwnKeysWorkload::take_step(ApiClient& api) {
  const uint64_t roll = api.rng.below(10);
  if (roll < 2) {
    update(api, "expires", fmt::format("{}ms", api.rng.log_uniform(100, 2000)),
           [](const auto& key) { return key.details.expires != WallTime(); });
  } else if (roll < 4) {
    const std::string door = cellar_door(static_cast<uint32_t>(api.rng.below(kCellarDoors)));
    update(api, "policy", policy_for_reading(door),
           [&](const auto& key) { return key.details.policy.find(door) != std::string::npos; });
  } else if (roll == 4) {
    update(api, "policy", "none", [](const auto& key) { return key.details.policy.empty(); });
  } else if (roll == 5) {
    const std::string secret = api.rng.pick(kHolderSecrets);
    update(api, "secret_key", secret, [&](const auto& key) { return key.secret == secret; });
  } else if (roll == 6) {
    change(api, "POST",
           api.rng.chance(1, 2) ? "/v1/keys/HOLDER/disable" : "/v1/users/holder/disable");
  } else {
    change(api, "DELETE", roll == 7 ? "/v1/users/holder" : "/v1/keys/HOLDER");
    if (api.rng.chance(3, 4)) repair(api);
  }
}

// 404, 409 and 412: a request with an unknown outcome may have been applied, even late.
bool OwnKeysWorkload::change(ApiClient& api, std::string_view method, const std::string& target,
                             std::string_view body) {
  api.choose_node();
  const ApiClient::Answer answer = api.retry_until_answered(method, target, body, stopped_);
  // The request was delayed for longer than the key was to live.
  if (answer.status == 400 && answer.body.find("has passed") != std::string::npos) return false;
  if (answer.status == 400 && answer.body.contains("time has jumped") &&
      time_may_be_in_doubt(cluster_))
    return false;
  return api.expect("keys", answer, {200, 201, 204, 404, 409, 412}) && answer.status / 100 == 2;
}

void OwnKeysWorkload::update(ApiClient& api, std::string_view field, const std::string& value,
                             const Effect& effect) {
  const Instant asked = world_.now();
  const std::string body = boost::json::serialize(boost::json::object{{field, value}});
  if (!change(api, "POST", "/v1/keys/HOLDER/update", body)) return;
  cluster_.verdict().evaluated("keys");
  const auto shows = [&](const UsersState& state) {
    const auto key = state.keys.find(kHolderKey);
    return key != state.keys.end() && effect(key->second);
  };
  if (!catalogue_.users().held(asked, shows))
    cluster_.verdict().safety("keys", "an acknowledged update of a key had no effect: " + body);
}

auth::Credentials OwnKeysWorkload::present_key() const {
  const UsersState& state = catalogue_.users().latest();
  const auto key = state.keys.find(kHolderKey);
  return {kHolderKey, key == state.keys.end() ? kHolderSecrets[0] : key->second.secret};
}

void OwnKeysWorkload::create_second_key(ApiClient& api) {
  if (catalogue_.users().latest().keys.contains(kSecondKey))
    change(api, "DELETE", "/v1/keys/SECOND");
  const auth::Credentials creator = present_key();
  const Instant asked = world_.now();
  api.keys = creator;
  const auto answer = api.ask("POST", "/v1/keys", new_key_body(kSecondKey, kHolderSecrets[0]));
  api.keys = ApiClient::root_keys();
  if (answer.status != 201) return;
  const boost::json::value made = boost::json::parse(answer.body);
  const auto explains = [&](const UsersState& state) {
    const UsersState::Key* const key = fitting_key(state, creator);
    return key != nullptr && made.at("limited").as_bool() == !key->details.policy.empty() &&
           made.at("expires").is_null() == (key->details.expires == WallTime());
  };
  cluster_.verdict().evaluated("keys");
  if (!catalogue_.users().held(asked - kUsersAge, explains))
    cluster_.verdict().safety("keys", "a new key lacks the bounds of its creator: " + answer.body);
}

void OwnKeysWorkload::begin_session(ApiClient& api) {
  Caller caller{present_key()};
  const Instant asked = world_.now();
  api.choose_node();
  const auto session = get_session_token(api.runtime, cluster_.s3(api.node()), caller.key);
  if (!session) return;
  caller.temporary = session->key;
  caller.token = session->token;
  caller.expires = session->expires;
  catalogue_.users().held(asked - kUsersAge, [&](const UsersState& state) {
    if (const auto* key = fitting_key(state, caller.key))
      caller.generations.insert(key->generation);
    return false;
  });
  if (caller.generations.empty())
    return cluster_.verdict().safety("keys", "an unusable key got temporary credentials");
  world_.chaos().reached("sim.session_of_a_key");
  callers_.push_back(std::move(caller));
}

// A key of the holder could read the cellar, which this session cannot.
void OwnKeysWorkload::try_narrowed_session_of_root(ApiClient& api) {
  const auto session = get_session_token(
      api.runtime, cluster_.s3(api.node()), ApiClient::root_keys(),
      R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"admin:ManageUsers"}})");
  if (!session) return;
  http::Headers headers;
  headers.append("x-amz-security-token", session->token);
  api.keys = session->key;
  const ApiClient::Answer answer = api.ask("POST", "/v1/users/holder/keys", {}, headers);
  api.keys = ApiClient::root_keys();
  if (!answer.is_definite()) return;
  cluster_.verdict().evaluated("keys");
  if (answer.status == 201)
    cluster_.verdict().safety("keys", "a session with a policy has made a key for another user");
}

// -- Reads

void OwnKeysWorkload::keep_reading(ApiClient& api) {
  while (changing_ && !stopped_) {
    const Caller caller = api.rng.chance(1, 3) ? Caller{present_key()} : api.rng.pick(callers_);
    read(api, caller, /*may_write=*/true);
    (void)api.runtime.sleep_for(api.rng.duration_between(0ms, 200ms));
  }
}

void OwnKeysWorkload::read_with_all(ApiClient& api) {
  for (const Caller& caller : callers_)
    read(api, caller, /*may_write=*/false);
}

std::set<int> OwnKeysWorkload::statuses_in(const UsersState& state, const Caller& caller,
                                           uint32_t door, WallTime asked) const {
  const UsersState::Key* const key = fitting_key(state, caller.key);
  const bool temporary = !caller.token.empty();
  if (key == nullptr || (temporary && !caller.generations.contains(key->generation))) return {401};
  const Duration error = clock_error(cluster_);
  const WallTime expires = key->details.expires;
  std::set<int> out;
  if (expires == WallTime() || asked - error < expires)
    out.insert(opens_door(state, *key, door) ? 200 : 403);
  if (expires != WallTime() && expires <= world_.true_time() + error) out.insert(401);
  if (temporary && (caller.generations.size() > 1 || caller.expires <= world_.true_time() + error))
    out.insert(401);
  return out;
}

void OwnKeysWorkload::read(ApiClient& api, const Caller& caller, bool may_write) {
  const auto door = static_cast<uint32_t>(api.rng.below(kCellarDoors));
  const bool temporary = !caller.token.empty();
  http::Headers headers;
  if (temporary) headers.append("x-amz-security-token", caller.token);
  api.keys = temporary ? caller.temporary : caller.key;
  api.choose_node();
  const Instant asked = world_.now();
  const WallTime time = world_.true_time();
  const ApiClient::Answer answer = read_door(api, door, may_write, headers);
  if (!answer.is_definite() || answer.is("ConcurrentChange")) return;
  cluster_.verdict().evaluated("keys");
  std::set<int> allowed;
  const auto explains = [&](const UsersState& state) {
    allowed.merge(statuses_in(state, caller, door, time));
    return allowed.contains(answer.status);
  };
  if (catalogue_.users().held(asked - kUsersAge, explains)) return;
  cluster_.verdict().safety(
      "keys", fmt::format("a read with {}key {} was answered with {}, but the keys of the last "
                          "second allow only {}: {}",
                          temporary ? "temporary credentials of " : "", caller.key.access_key,
                          answer.status, fmt::join(allowed, " or "), answer.body));
}

}  // namespace drumlin::sim
