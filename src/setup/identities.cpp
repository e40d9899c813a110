// Applies the tenants, policies, groups and users of a declaration.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/tenant.h"
#include "client/documents.h"
#include "setup/changes.h"

namespace drumlin::setup {
namespace {

namespace json = boost::json;

std::string name_document(const std::string& name) {
  return json::serialize(json::object{{"name", name}});
}

// Returns the record of a user or group, which is empty if it had to be created.
Result<json::object> find_or_create(Changes& changes, const std::string& kind,
                                    const std::string& name) {
  const std::string all = "/v1/" + kind + "s";
  DRUMLIN_ASSIGN(auto present, changes.read_object(all + "/" + segment(name)));
  if (present) return std::move(*present);
  DRUMLIN_TRY(changes.make("create " + kind + " " + name, "POST", all, name_document(name)));
  return json::object();
}

// Calls change(name, added) for each difference. Additions come first, so that a right that
// stays is never missing. `holder` supplies the tenant of names that have none.
template <typename Change>
Status change_set(const json::array& present, const std::optional<Names>& wanted,
                  const std::string& holder, const Change& change) {
  if (!wanted) return {};
  Names extra;
  for (const json::value& each : present) {
    if (each.is_string()) extra.emplace(each.get_string());
  }
  for (const std::string& name : *wanted) {
    const size_t had =
        extra.erase(name) + extra.erase(name_in_tenant(tenant_of_name(holder), name));
    if (had == 0) DRUMLIN_TRY(change(name, true));
  }
  for (const std::string& name : extra)
    DRUMLIN_TRY(change(name, false));
  return {};
}

Status attach_policies(Changes& changes, const std::string& kind, const std::string& holder,
                       const json::object& record, const std::optional<Names>& wanted) {
  const auto attach = [&](const std::string& policy, bool added) {
    return changes.make(
        fmt::format("{} policy {} {} {} {}", added ? "attach" : "detach", policy,
                    added ? "to" : "from", kind, holder),
        added ? "PUT" : "DELETE",
        fmt::format("/v1/{}s/{}/policies/{}", kind, segment(holder), segment(policy)));
  };
  return change_set(items_in(record, "policies"), wanted, holder, attach);
}

Result<bool> has_secret(Changes& changes, const std::string& key, const std::string& secret) {
  DRUMLIN_ASSIGN(const auto answer,
                 changes.read("/v1/keys/" + segment(key) + "/check", "POST",
                              json::serialize(json::object{{"secret_key", secret}})));
  if (!answer) return false;
  DRUMLIN_ASSIGN(json::object verdict, client::parse_json_object(*answer));
  return verdict["matches"] == json::value(true);
}

Status set_keys(Changes& changes, const std::string& user, const json::array& present,
                std::map<std::string, std::string> missing) {
  for (const json::value& each : present) {
    const std::string key = text_in(each, "access_key");
    const std::string path = "/v1/keys/" + segment(key);
    bool stays = false;
    if (missing.contains(key)) {
      DRUMLIN_ASSIGN(stays, has_secret(changes, key, missing.at(key)));
    }
    if (!stays) {
      DRUMLIN_TRY(changes.make(fmt::format("delete key {} of user {}", key, user), "DELETE", path));
      continue;
    }
    missing.erase(key);
    if (text_in(each, "state") != "active")
      DRUMLIN_TRY(changes.make("enable key " + key, "POST", path + "/enable"));
  }
  for (const auto& [key, secret] : missing) {
    DRUMLIN_TRY(
        changes.make(fmt::format("create key {} of user {}", key, user), "POST",
                     "/v1/users/" + segment(user) + "/keys",
                     json::serialize(json::object{{"access_key", key}, {"secret_key", secret}})));
  }
  return {};
}

// The keys come last: a user without policies may do more than one that has some.
Status apply_user(Changes& changes, const std::string& name, const User& wanted) {
  DRUMLIN_ASSIGN(const json::object record, find_or_create(changes, "user", name));
  const bool enabled = text_in(record, "state") != "disabled";
  if (wanted.enabled.value_or(enabled) != enabled) {
    const std::string verb = enabled ? "disable" : "enable";
    DRUMLIN_TRY(
        changes.make(verb + " user " + name, "POST", "/v1/users/" + segment(name) + "/" + verb));
  }
  DRUMLIN_TRY(attach_policies(changes, "user", name, record, wanted.policies));
  const auto join = [&](const std::string& group, bool added) {
    const std::string whole =
        group.find('/') == std::string::npos ? name_in_tenant(tenant_of_name(name), group) : group;
    return changes.make(fmt::format("{} user {} {} group {}", added ? "add" : "remove", name,
                                    added ? "to" : "from", whole),
                        added ? "PUT" : "DELETE",
                        "/v1/groups/" + segment(whole) + "/members/" + segment(name));
  };
  DRUMLIN_TRY(change_set(items_in(record, "groups"), wanted.groups, name, join));
  DRUMLIN_TRY(changes.set_quota("user", name, wanted.quota));
  return wanted.keys ? set_keys(changes, name, items_in(record, "keys"), *wanted.keys) : Status();
}

Status apply_tenants(Changes& changes, const std::map<std::string, QuotaHolder>& wanted) {
  if (wanted.empty()) return {};
  DRUMLIN_ASSIGN(const auto listing, changes.read_object("/v1/tenants"));
  Names present;
  for (const json::value& each : items_in(listing.value_or(json::object()), "tenants"))
    present.insert(text_in(each, "name"));
  for (const auto& [name, tenant] : wanted) {
    if (!present.contains(name))
      DRUMLIN_TRY(
          changes.make("create tenant " + name, "POST", "/v1/tenants", name_document(name)));
    DRUMLIN_TRY(changes.set_quota("tenant", name, tenant.quota));
  }
  return {};
}

}  // namespace

Status apply_identities(Changes& changes, const Declaration& wanted) {
  DRUMLIN_TRY(apply_tenants(changes, wanted.tenants));
  for (const auto& [name, text] : wanted.policies) {
    const std::string path = "/v1/policies/" + segment(name);
    DRUMLIN_ASSIGN(const auto present, changes.read(path));
    if (present && same_json(*present, text)) continue;
    DRUMLIN_TRY(
        changes.make((present ? "replace policy " : "create policy ") + name, "PUT", path, text));
  }
  for (const auto& [name, group] : wanted.groups) {
    DRUMLIN_ASSIGN(const json::object record, find_or_create(changes, "group", name));
    DRUMLIN_TRY(attach_policies(changes, "group", name, record, group.policies));
  }
  for (const auto& [name, user] : wanted.users)
    DRUMLIN_TRY(apply_user(changes, name, user));
  return {};
}

}  // namespace drumlin::setup
