// S3Workload: operations on users. It creates users and their keys, rotates keys while they are in
// use, and tries to use other users' buckets and revoked keys.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <functional>

#include "base/hash/digest.h"
#include "sim/workload/names.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

// After this time every node knows a new key, so that a careful rotation causes no refusals.
constexpr Duration kSettle = 1100ms;

std::string user_name(uint32_t number) {
  return fmt::format("user-{}", number);
}

json::object parse(const std::string& body) {
  json::error_code error;
  json::value value = json::parse(body, error);
  return error || !value.is_object() ? json::object() : std::move(value.as_object());
}

std::string text(const json::object& object, std::string_view field) {
  const json::value* const value = object.if_contains(field);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

}  // namespace

uint32_t S3Workload::owner_of(uint32_t bucket) const {
  return bucket % plan_.users;
}

auth::Credentials S3Workload::credentials_of(uint32_t user) const {
  return users_.at(user).current;
}

// Signs as the bucket's owner, except for intrusions and revoked keys.
void S3Workload::sign_as_owner(Client& client, const Op& op) {
  if (plan_.users == 0) return;
  client.s3->keys = credentials_of(owner_of(op.bucket));
}

void S3Workload::note_key(const std::string& key, Instant began, const S3Answer& answer) {
  if (answer.status == 0 || answer.status == 503) return;
  // The refusal of a HEAD has no error code; check_answer() requires one of its possible reasons.
  const bool wordless = answer.status == 403 && answer.code.empty();
  if (wordless) return;
  access_.used(key, began, answer.code == "InvalidAccessKeyId");
}

// Asks the nodes in turn until one gives a definite answer.
S3Answer S3Workload::ask_api(Client& client, std::string_view method, const std::string& target,
                             std::string_view body) {
  for (;; client.node = 1 + client.node % plan_.nodes) {
    S3Answer answer = client.s3->api(cluster_.api(client.node), method, target, body);
    if (answer.status != 0 && answer.status < 500) return answer;
    (void)client.runtime.sleep_for(kPause);
  }
}

bool S3Workload::revoke(Client& client, const std::string& key, bool disable) {
  const S3Answer answer = disable ? ask_api(client, "POST", "/v1/keys/" + key + "/disable")
                                  : ask_api(client, "DELETE", "/v1/keys/" + key);
  // An attempt with an unknown outcome may have deleted the key (docs/API.md).
  if (!answer.ok() && (answer.status != 404 || catalogue_.users().latest().keys.contains(key))) {
    verdict_.safety("answer", fmt::format("revoking {}: {} {}", key, answer.status, answer.body));
    return false;
  }
  return true;
}

// Removes unused keys: those whose creation got no answer, and disabled ones.
void S3Workload::sweep_keys(Client& client, uint32_t user) {
  const S3Answer answer = ask_api(client, "GET", "/v1/users/" + user_name(user));
  const json::object record = parse(answer.body);
  const json::value* const keys = record.if_contains("keys");
  if (!answer.ok() || keys == nullptr || !keys->is_array()) {
    verdict_.safety("answer",
                    fmt::format("{}: {} {}", user_name(user), answer.status, answer.body));
    return;
  }
  for (const json::value& each : keys->get_array()) {
    const std::string key = text(each.as_object(), "access_key");
    if (key != users_[user].current.access_key) revoke(client, key, /*disable=*/false);
  }
}

std::optional<auth::Credentials> S3Workload::make_key(Client& client, uint32_t user) {
  sweep_keys(client, user);
  // No retry: after a lost answer the key may exist, and a retry would create another.
  const S3Answer answer = client.s3->api(cluster_.api(client.node), "POST",
                                         "/v1/users/" + user_name(user) + "/keys", {});
  // 409: the user has too many keys, if creations with unknown outcomes were applied late.
  if (answer.status / 100 == 4 && answer.status != 409)
    verdict_.safety("answer", fmt::format("a new key: {} {}", answer.status, answer.body));
  if (answer.status != 201) return std::nullopt;
  const json::object made = parse(answer.body);
  return auth::Credentials{text(made, "access_key"), text(made, "secret_key")};
}

void S3Workload::prepare_users(Client& client) {
  for (uint32_t u = 0; u < plan_.users; ++u) {
    const std::string body = json::serialize(json::object{{"name", user_name(u)}});
    const S3Answer made = ask_api(client, "POST", "/v1/users", body);
    if (made.status != 201 && made.status != 409) {
      verdict_.safety("answer", fmt::format("a user: {} {}", made.status, made.body));
      return;
    }
    for (;;) {
      if (auto key = make_key(client, u)) {
        users_[u].current = std::move(*key);
        break;
      }
      client.node = 1 + client.node % plan_.nodes;
      (void)client.runtime.sleep_for(kPause);
    }
  }
}

// Rotates a key as an administrator would: create the new one, wait, switch all clients to it,
// remove the old one.
S3Answer S3Workload::rotate_key(Client& client, const Op& op, uint32_t node) {
  const uint32_t number = op.key % plan_.users;
  User& user = users_[number];
  S3Answer answer;
  answer.outcome = Outcome::kNotDone;
  answer.status = 409;
  answer.code = "Rotating";
  if (user.rotating) return answer;  // another client is rotating the key
  user.rotating = true;
  client.node = node;
  if (auto key = make_key(client, number)) {
    (void)client.runtime.sleep_for(kSettle);
    user.retired.push_back(std::exchange(user.current, std::move(*key)));
    revoke(client, user.retired.back().access_key, /*disable=*/op.choice(2) == 1);
    answer.outcome = Outcome::kDone;
    answer.status = 204;
    answer.code.clear();
  }
  user.rotating = false;
  return answer;
}

S3Answer S3Workload::old_key(Client& client, const Op& op, const Endpoint& node) {
  const std::vector<auth::Credentials>& retired = users_[owner_of(op.bucket)].retired;
  if (!retired.empty()) client.s3->keys = retired[op.key % retired.size()];
  const std::string bucket = bucket_name(op.bucket);
  switch (op.choice(3)) {
    case 0:
      return client.s3->call(node, "GET", "/" + bucket + "?list-type=2");
    case 1:
      return client.s3->call(node, "GET", object_target(op));
    default:
      return client.s3->call(node, "GET", "/");
  }
}

// Tries one of several operations on another user's bucket.
S3Answer S3Workload::intrude(Client& client, const Op& op, const Endpoint& node) {
  constexpr uint32_t kMake = 7;
  constexpr uint32_t kKinds = 9;
  const uint32_t kind = op.choice(kKinds);
  // Not the buckets that come and go, as the user could become their owner.
  const uint32_t number = kind == kMake ? op.bucket % plan_.buckets : op.bucket;
  const std::string bucket = bucket_name(number);
  client.s3->keys = credentials_of((owner_of(number) + 1) % plan_.users);
  const History::Start start = history_.begin(bucket, key_of(op.key));
  const Instant began = world_.now();
  const auto call = [&](std::string_view method, const std::string& target) {
    return client.s3->call(node, method, target);
  };
  S3Answer answer;
  std::string what;
  switch (kind) {
    case 0:
      what = "GET of an object";
      answer = call("GET", object_target(op));
      break;
    case 1:
      what = "HEAD of an object";
      answer = call("HEAD", object_target(op));
      break;
    case 2: {
      what = "PUT of an object";
      const std::string id = fmt::format("intruder{}-{}", client.number, client.puts++);
      const std::string body = body_of(id, 100);
      answer = client.s3->put(node, object_target(op), body, id, Encoding::kSigned);
      history_.wrote(start, bucket, key_of(op.key),
                     History::Value{id, hex(as_view(md5(body))), body.size()}, answer.outcome,
                     answer.version);
      break;
    }
    case 3:
      what = "DELETE of an object";
      answer = call("DELETE", object_target(op));
      break;
    case 4:
      what = "a listing";
      answer = call("GET", "/" + bucket + "?list-type=2");
      break;
    case 5:
      what = "HEAD of a bucket";
      answer = call("HEAD", "/" + bucket);
      break;
    case 6:
      what = "DELETE of a bucket";
      answer = call("DELETE", "/" + bucket);
      break;
    case kMake:
      what = "making a bucket";
      answer = call("PUT", "/" + bucket);
      break;
    default:
      return list_own(client, op, node);
  }
  judge_intrusion(start, began, bucket, what, answer);
  return answer;
}

void S3Workload::judge_intrusion(const History::Start& start, Instant began,
                                 const std::string& bucket, const std::string& what,
                                 const S3Answer& answer) {
  if (answer.status == 0 || answer.status >= 500) return;
  const bool gone = answer.status == 404 && !answer.headers.has("x-drumlin-version") &&
                    (answer.code.empty() || answer.code == "NoSuchBucket");
  // The latter while the owner tries to delete the bucket. The answer to a HEAD has no code.
  const bool taken =
      answer.code == "BucketAlreadyExists" ||
      (answer.status == 409 && (answer.code == "OperationAborted" || answer.code.empty()) &&
       catalogue_.may_be_changing(bucket, began));
  const bool denied = answer.status == 403;
  access_.intruded(what + " in " + bucket, !gone && !taken && !denied,
                   fmt::format("{} {}", answer.status, answer.code));
  if (gone) history_.saw_bucket(start, bucket, false);
}

// The answer must contain all permanent buckets of the user, and none of another's.
S3Answer S3Workload::list_own(Client& client, const Op& op, const Endpoint& node) {
  const uint32_t user = (owner_of(op.bucket) + 1) % plan_.users;
  S3Answer answer = client.s3->call(node, "GET", "/");
  if (!answer.ok()) return answer;
  const std::vector<std::string> names = xml_elements(answer.body, "Name");
  for (uint32_t b = 0; b < plan_.buckets + plan_.churn_buckets(); ++b) {
    const bool there = std::find(names.begin(), names.end(), bucket_name(b)) != names.end();
    const bool own = owner_of(b) == user;
    const bool stays = b < plan_.buckets;
    access_.intruded("ListBuckets", there ? !own : own && stays,
                     fmt::format("{} is {}", bucket_name(b), there ? "listed" : "missing"));
  }
  return answer;
}

// All buckets of the caller, page by page.
S3Answer S3Workload::list_buckets(Client& client, const Op& op, const Endpoint& node) {
  std::string token;
  std::string last;
  for (;;) {
    const std::string target = fmt::format("/?max-buckets={}&continuation-token={}", op.max_keys(),
                                           uri_encode(token, false));
    const History::Start start = history_.begin();
    S3Answer answer =
        client.s3->call(node, "GET", token.empty() ? target.substr(0, target.find('&')) : target);
    if (!answer.ok()) return answer;
    const std::vector<std::string> names = xml_elements(answer.body, "Name");
    const std::vector<std::string> tokens = xml_elements(answer.body, "ContinuationToken");
    const bool more = !tokens.empty();
    const bool sorted = std::is_sorted(names.begin(), names.end(), std::less_equal<>());
    if (!sorted || names.size() > op.max_keys() || (names.empty() ? more : names.front() <= last)) {
      verdict_.safety("listing", fmt::format("a page of buckets after {}: {}", last, answer.body));
      return answer;
    }
    for (uint32_t b = 0; b < plan_.buckets + plan_.churn_buckets(); ++b) {
      const std::string name = bucket_name(b);
      const bool there = std::find(names.begin(), names.end(), name) != names.end();
      const bool own = plan_.users == 0 || owner_of(b) == owner_of(op.bucket);
      if (there || (own && name > last && (!more || name < names.back())))
        history_.saw_bucket(start, name, there);
      if (there && !own) access_.intruded("ListBuckets", true, name + " is listed");
    }
    if (!more) return answer;
    token = tokens.front();
    last = names.back();
  }
}

}  // namespace drumlin::sim
