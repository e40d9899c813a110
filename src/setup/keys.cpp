// Plans the changes of one user's access keys.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "base/text/utc.h"
#include "client/documents.h"
#include "setup/plan.h"

namespace drumlin::setup {
namespace {

namespace json = boost::json;

Result<bool> has_secret(Changes& changes, const std::string& key, const std::string& secret) {
  DRUMLIN_ASSIGN(const auto answer,
                 changes.read("/v1/keys/" + segment(key) + "/check", "POST",
                              json::serialize(json::object{{"secret_key", secret}})));
  if (!answer) return false;
  DRUMLIN_ASSIGN(json::object verdict, client::parse_json_object(*answer));
  return verdict["matches"] == json::value(true);
}

// The fields of a request that give `present` the wanted details. It is null for a new key.
json::object changed_details(const json::value& present, const Key& wanted) {
  json::object out;
  if (wanted.name && *wanted.name != text_in(present, "name")) out["name"] = *wanted.name;
  if (wanted.description && *wanted.description != text_in(present, "description"))
    out["description"] = *wanted.description;
  if (wanted.expires) {
    const std::string time = *wanted.expires == WallTime() ? "" : rfc3339(*wanted.expires);
    if (time != text_in(present, "expires")) out["expires"] = time.empty() ? "never" : time;
  }
  if (wanted.policy && (!same_json(wanted.policy->text, text_in(present, "policy")) ||
                        wanted.policy->given != text_in(present, "given_policy"))) {
    out["policy"] = wanted.policy->text.empty() ? "none" : wanted.policy->text;
    if (!wanted.policy->given.empty()) out["given_policy"] = wanted.policy->given;
  }
  return out;
}

class KeyPlanner {
 public:
  KeyPlanner(Changes& changes, const std::string& user, const std::string& key, Plan& plan)
      : changes_(changes), user_(user), key_(key), plan_(plan) {}

  void remove() {
    plan_.push_back(
        {Stage::kLock, fmt::format("delete key {} of user {}", key_, user_), "DELETE", path()});
  }

  // A key declared as disabled starts with a random secret, so it never works in between.
  void create(const Key& wanted) {
    const bool enabled = wanted.enabled.value_or(true);
    json::object body = changed_details(nullptr, wanted);
    if (enabled) body["secret_key"] = wanted.secret;
    post_new(Stage::kKeys, std::move(body));
    if (enabled) return;
    set_state(Stage::kKeys, false);
    update(Stage::kKeys, {{"secret_key", wanted.secret}});
  }

  Status change(const json::value& present, const Key& wanted) {
    const bool was_enabled = text_in(present, "state") == "active";
    const bool enabled = wanted.enabled.value_or(was_enabled);
    if (was_enabled && !enabled) set_state(Stage::kLock, false);
    json::object body = changed_details(present, wanted);
    DRUMLIN_ASSIGN(const bool same_secret, has_secret(changes_, key_, wanted.secret));
    // A node that shows no details has no route for updates either.
    if (!same_secret && body.empty() && !present.get_object().contains("expires")) {
      remove();
      post_new(Stage::kLock, {{"secret_key", wanted.secret}});
      if (!enabled) set_state(Stage::kLock, false);
      return {};
    }
    // Neither the old secret nor the old policy may meet the user's new rights.
    const bool is_first_policy = body.contains("policy") && text_in(present, "policy").empty();
    json::object early = is_first_policy ? std::exchange(body, {}) : json::object();
    if (!same_secret) early["secret_key"] = wanted.secret;
    if (!early.empty()) update(Stage::kLock, early);
    if (body.contains("policy")) {
      plan_.push_back({Stage::kSuspend, "suspend key " + key_, "POST", path() + "/update",
                       json::serialize(json::object{{"policy", kSuspendedPolicy}})});
    }
    if (!body.empty()) update(Stage::kKeys, body);
    if (enabled && !was_enabled) set_state(Stage::kUnlock, true);
    return {};
  }

 private:
  std::string path() const { return "/v1/keys/" + segment(key_); }

  void post_new(Stage stage, json::object body) {
    body["access_key"] = key_;
    plan_.push_back({stage, fmt::format("create key {} of user {}", key_, user_), "POST",
                     "/v1/users/" + segment(user_) + "/keys", json::serialize(body)});
  }

  void update(Stage stage, const json::object& body) {
    std::vector<std::string_view> fields;
    for (const auto& field : body) {
      if (field.key() != "given_policy") fields.emplace_back(field.key());
    }
    plan_.push_back({stage, fmt::format("set {} of key {}", fmt::join(fields, ", "), key_), "POST",
                     path() + "/update", json::serialize(body)});
  }

  void set_state(Stage stage, bool enabled) {
    const std::string verb = enabled ? "enable" : "disable";
    plan_.push_back({stage, verb + " key " + key_, "POST", path() + "/" + verb});
  }

  Changes& changes_;
  const std::string& user_;
  const std::string& key_;
  Plan& plan_;
};

}  // namespace

Status plan_keys(Changes& changes, const std::string& user, const json::array& present,
                 const Keys& wanted, Plan& plan) {
  Keys missing = wanted;
  std::erase_if(missing, [&](const auto& each) {
    const WallTime expires = each.second.expires.value_or(WallTime());
    return expires != WallTime() && expires <= changes.now();
  });
  for (const json::value& each : present) {
    const std::string key = text_in(each, "access_key");
    KeyPlanner planner(changes, user, key, plan);
    const auto declared = missing.extract(key);
    if (declared.empty() || !each.is_object()) {
      planner.remove();
    } else {
      DRUMLIN_TRY(planner.change(each, declared.mapped()));
    }
  }
  for (const auto& [key, declared] : missing)
    KeyPlanner(changes, user, key, plan).create(declared);
  return {};
}

}  // namespace drumlin::setup
