#include "sim/workload/rounds/users_round.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "backup/protocol_codec.h"
#include "base/text/text.h"
#include "sim/plan/rounds.h"

namespace drumlin::sim {
namespace {

constexpr size_t kLongestListOfUser = 20;  // docs/LIMITS.md
// A space at the end is the only mistake that names of groups share with the others.
constexpr std::string_view kInvalidEnd = " ";

// Empty for the default tenant.
std::string tenant_part(const std::string& name) {
  const size_t slash = name.find('/');
  return slash == std::string::npos ? "" : name.substr(0, slash);
}

// With the tenant, since a policy or member without one would be in that of its holder.
std::string name_in_path(const std::string& name) {
  const std::string tenant = tenant_part(name);
  return tenant.empty() ? "default%2F" + name : tenant + "%2F" + name.substr(tenant.size() + 1);
}

const std::string& name_of_record(const std::string& name) {
  return name;
}

template <typename Value>
const std::string& name_of_record(const std::pair<const std::string, Value>& record) {
  return record.first;
}

std::string name_document(const std::string& name) {
  return fmt::format(R"({{"name":"{}"}})", name);
}

RoundClient::Request backup_step(const backup::Request& request) {
  return {"POST",
          "/v1/backup",
          backup::encode(request),
          {{"Content-Type", "application/octet-stream"}}};
}

std::string holder_line(std::string_view name, const std::set<std::string>& policies,
                        const std::set<std::string>& groups, const std::set<std::string>& keys,
                        bool disabled) {
  return fmt::format("{} policies({}) groups({}) keys({}){}", name, fmt::join(policies, " "),
                     fmt::join(groups, " "), fmt::join(keys, " "), disabled ? " disabled" : "");
}

std::string listed_holder_line(const boost::json::object& holder) {
  const auto names_in = [&](std::string_view field) {
    std::set<std::string> names;
    if (!holder.contains(field)) return names;
    for (const boost::json::value& each : holder.at(field).as_array())
      names.emplace((each.is_object() ? each.at("access_key") : each).as_string());
    return names;
  };
  return holder_line(holder.at("name").as_string(), names_in("policies"), names_in("groups"),
                     names_in("keys"), holder.contains("state") && holder.at("state") != "active");
}

}  // namespace

UsersRound::UsersRound(const Plan& plan, uint32_t number, Rng& rng)
    : suffix_(fmt::format("-round{}", number)),
      strict_(round_owns_users(plan)),
      special_step_(static_cast<uint32_t>(rng.between(12, 20))) {
  restores_ = strict_ && number == 0;
  fills_ = !restores_ && rng.chance(1, 8);
  // Quotas of deleted namespaces are kept only at the newest feature level.
  reuses_namespace_ = !restores_ && !fills_ && plan.old_nodes == 0 && plan.buckets_per_user == 0;
}

std::string UsersRound::draw_tenant(Rng& rng) const {
  return (rng.chance(1, 4) ? "East" : "east") + suffix_;
}

std::string UsersRound::draw_new_name(Rng& rng) const {
  constexpr std::array kNames = {"ann", "ann", "aNn", "bob"};
  const std::string name = rng.pick(kNames) + suffix_;
  return rng.chance(1, 3) ? name : draw_tenant(rng) + "/" + name;
}

// Mostly one that exists.
template <typename Records>
std::string UsersRound::draw_name(Rng& rng, const Records& records) const {
  if (records.empty() || rng.chance(1, 8)) return draw_new_name(rng);
  return std::next(records.begin(), static_cast<std::ptrdiff_t>(rng.below(records.size())))->first;
}

template <typename Records>
int UsersRound::creation_status(const std::string& name, const Records& records,
                                int success) const {
  const std::string tenant = tenant_part(name);
  if (name.ends_with(kInvalidEnd) || (!tenant.empty() && !table_.tenants.contains(tenant)))
    return 400;
  const bool collides = std::ranges::any_of(records, [&](const auto& record) {
    const std::string& other = name_of_record(record);
    return other == name ||
           (strict_ && tenant_part(other) == tenant && lower(other) == lower(name));
  });
  return collides ? 409 : success;
}

bool UsersRound::step(RoundClient& client) {
  // The first steps create something of each kind, so that few of the others get 404.
  if (++steps_ == 1) {
    create_tenant(client, "east" + suffix_);
    const std::string name = draw_new_name(client.rng);
    create_holder(client, name, /*is_group=*/false);
    create_holder(client, name, /*is_group=*/true);
    put_policy(client, name);
  } else if (steps_ == special_step_) {
    if (restores_) save_and_restore(client);
    if (fills_) fill_list(client);
    if (reuses_namespace_) reuse_namespace(client);
  } else {
    change(client);
  }
  return true;
}

void UsersRound::change(RoundClient& client) {
  Rng& rng = client.rng;
  const bool is_group = rng.chance(1, 2);
  const std::string end(rng.chance(1, 10) ? kInvalidEnd : "");
  const std::string holder = draw_name(rng, holders(is_group));
  const std::string user = draw_name(rng, table_.users);
  const std::string policy = draw_name(rng, table_.policies);
  const uint64_t roll = rng.below(24);
  if (roll < 2) return create_tenant(client, draw_tenant(rng) + end);
  if (roll < 4) return delete_tenant(client, draw_tenant(rng));
  if (roll < 5) return create_user_twice(client, draw_new_name(rng));
  if (roll < 8) return create_holder(client, draw_new_name(rng) + end, is_group);
  if (roll < 11) return delete_holder(client, holder, is_group);
  if (roll < 13) return put_policy(client, draw_new_name(rng));
  if (roll < 15) return delete_policy(client, policy);
  if (roll < 18) return toggle_policy(client, policy, holder, is_group);
  if (roll < 20) return toggle_member(client, draw_name(rng, table_.groups), user);
  if (roll < 22) return toggle_key(client, user);
  if (roll < 23) return toggle_state(client, user);
  compare_all(client);
}

void UsersRound::create_tenant(RoundClient& client, const std::string& name) {
  const int status = creation_status(name, table_.tenants, 201);
  if (client.expect(status, {"POST", "/v1/tenants", name_document(name)}))
    table_.tenants.insert(name);
}

void UsersRound::delete_tenant(RoundClient& client, const std::string& name) {
  const auto is_in_it = [&](const auto& record) { return tenant_part(record.first) == name; };
  const int status = !table_.tenants.contains(name)                ? 404
                     : std::ranges::any_of(table_.users, is_in_it) ? 409
                                                                   : 204;
  if (!client.expect(status, {"DELETE", "/v1/tenants/" + name})) return;
  table_.tenants.erase(name);
  if (std::erase_if(table_.groups, is_in_it) + std::erase_if(table_.policies, is_in_it) == 0)
    return;
  client.reached("sim.tenant_deleted_with_records");
  compare_all(client);
}

void UsersRound::create_holder(RoundClient& client, const std::string& name, bool is_group) {
  const int status = creation_status(name, holders(is_group), 201);
  if (status == 409 && !holders(is_group).contains(name)) client.reached("sim.spellings_collide");
  if (client.expect(status, {"POST", is_group ? "/v1/groups" : "/v1/users", name_document(name)}))
    holders(is_group)[name] = {};
}

// A retry under the same id gets the first answer, unless a fault kept that from being stored.
void UsersRound::create_user_twice(RoundClient& client, const std::string& name) {
  const http::Headers id = {{"x-drumlin-request-id", fmt::format("step{}{}", steps_, suffix_)}};
  const RoundClient::Request create = {"POST", "/v1/users", name_document(name), id};
  const Instant asked = client.runtime.clock().now();
  if (!client.expect(creation_status(name, table_.users, 201), create)) return;
  table_.users[name] = {};
  const auto again = client.ask(create);
  if (again && client.cluster.is_calm_and_complete(asked) &&
      !clocks_may_have_skipped(client.cluster, kNamesKept)) {
    client.compare("the answer to a retry", {std::to_string(again->status)}, {"201"});
  }
}

void UsersRound::delete_holder(RoundClient& client, const std::string& name, bool is_group) {
  const bool has_members = is_group && std::ranges::any_of(table_.users, [&](const auto& user) {
                             return user.second.groups.contains(name);
                           });
  const int status = !holders(is_group).contains(name) ? 404 : has_members ? 409 : 204;
  const std::string target = (is_group ? "/v1/groups/" : "/v1/users/") + name_in_path(name);
  if (client.expect(status, {"DELETE", target})) holders(is_group).erase(name);
}

void UsersRound::put_policy(RoundClient& client, const std::string& name) {
  const std::string text = fmt::format(
      R"({{"Version":"2012-10-17","Statement":{{"Effect":"Allow","Action":"s3:GetObject",)"
      R"("Resource":"arn:aws:s3:::none/{}"}}}})",
      steps_);
  const int status =
      table_.policies.contains(name) ? 204 : creation_status(name, table_.policies, 204);
  if (client.expect(status, {"PUT", "/v1/policies/" + name_in_path(name), text}))
    table_.policies[name] = text;
}

void UsersRound::delete_policy(RoundClient& client, const std::string& name) {
  const auto has_it = [&](const auto& holder) { return holder.second.policies.contains(name); };
  const bool attached =
      std::ranges::any_of(table_.users, has_it) || std::ranges::any_of(table_.groups, has_it);
  const int status = !table_.policies.contains(name) ? 404 : attached ? 409 : 204;
  if (client.expect(status, {"DELETE", "/v1/policies/" + name_in_path(name)}))
    table_.policies.erase(name);
}

void UsersRound::toggle_policy(RoundClient& client, const std::string& policy,
                               const std::string& holder, bool is_group) {
  const auto found = holders(is_group).find(holder);
  const bool exists = found != holders(is_group).end();
  const bool detaches = exists && found->second.policies.contains(policy);
  int status = 204;
  if (exists && !detaches && found->second.policies.size() == kLongestListOfUser) status = 409;
  if (!exists || !table_.policies.contains(policy)) status = 404;
  if (tenant_part(policy) != tenant_part(holder)) status = 400;
  const std::string target = fmt::format("/v1/{}/{}/policies/{}", is_group ? "groups" : "users",
                                         name_in_path(holder), name_in_path(policy));
  if (!client.expect(status, {detaches ? "DELETE" : "PUT", target})) return;
  if (found->second.policies.erase(policy) == 0) found->second.policies.insert(policy);
}

void UsersRound::toggle_member(RoundClient& client, const std::string& group,
                               const std::string& user) {
  const auto found = table_.users.find(user);
  const bool exists = found != table_.users.end();
  const bool leaves = exists && found->second.groups.contains(group);
  int status = 204;
  if (exists && !leaves && found->second.groups.size() == kLongestListOfUser) status = 409;
  if (!exists || !table_.groups.contains(group)) status = 404;
  if (tenant_part(group) != tenant_part(user)) status = 400;
  const std::string target =
      fmt::format("/v1/groups/{}/members/{}", name_in_path(group), name_in_path(user));
  if (!client.expect(status, {leaves ? "DELETE" : "PUT", target})) return;
  if (found->second.groups.erase(group) == 0) found->second.groups.insert(group);
}

// Users compete for two access keys.
void UsersRound::toggle_key(RoundClient& client, const std::string& user) {
  const std::string key = (client.rng.chance(1, 2) ? "one" : "two") + suffix_;
  const auto found = table_.users.find(user);
  if (found != table_.users.end() && found->second.keys.contains(key)) {
    if (client.expect(204, {"DELETE", "/v1/keys/" + key})) found->second.keys.erase(key);
    return;
  }
  const bool taken = std::ranges::any_of(
      table_.users, [&](const auto& each) { return each.second.keys.contains(key); });
  const bool is_short = found != table_.users.end() && !taken && client.rng.chance(1, 4);
  const int status = found == table_.users.end() ? 404 : taken ? 409 : is_short ? 400 : 201;
  const std::string body = fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", key,
                                       is_short ? "short" : "a secret that is long enough");
  if (client.expect(status, {"POST", "/v1/users/" + name_in_path(user) + "/keys", body}))
    found->second.keys.insert(key);
}

void UsersRound::toggle_state(RoundClient& client, const std::string& user) {
  const bool exists = table_.users.contains(user);
  const bool disables = !exists || !table_.users[user].disabled;
  const std::string target =
      "/v1/users/" + name_in_path(user) + (disables ? "/disable" : "/enable");
  if (client.expect(exists ? 204 : 404, {"POST", target})) table_.users[user].disabled = disables;
}

void UsersRound::fill_list(RoundClient& client) {
  const std::string user = "busy" + suffix_;
  const bool of_groups = client.rng.chance(1, 2);
  create_holder(client, user, /*is_group=*/false);
  for (size_t i = 0; i <= kLongestListOfUser; ++i) {
    const std::string name = fmt::format("n{}{}", i, suffix_);
    if (of_groups) {
      create_holder(client, name, /*is_group=*/true);
      toggle_member(client, name, user);
    } else {
      put_policy(client, name);
      toggle_policy(client, name, user, /*is_group=*/false);
    }
  }
}

// A restore must refuse a table that has users, tenants or one of the saved names.
void UsersRound::save_and_restore(RoundClient& client) {
  const auto cut = client.expect(200, backup_step(backup::TakeCut{/*only_catalogue=*/true}));
  if (!cut) return;
  auto decoded = decode_value<backup::Cut>(cut->body, "cut");
  if (!decoded.ok()) return client.violation(decoded.status().to_string());
  const RoundClient::Request restore = backup_step(backup::WriteUsers{std::move(decoded->users)});
  const Table saved = table_;
  // Each part of the table is left alone in turn, so that it is the reason for the refusal.
  const auto expect_refusal = [&](bool has_obstacle) {
    if (has_obstacle) client.expect(412, restore);
  };
  expect_refusal(!table_.users.empty());
  for (const auto& user : saved.users)
    delete_holder(client, user.first, /*is_group=*/false);
  expect_refusal(!table_.tenants.empty());
  for (const std::string& tenant : saved.tenants)
    delete_tenant(client, tenant);
  const Table rest = table_;
  expect_refusal(!rest.groups.empty() || !rest.policies.empty());
  for (const auto& group : rest.groups)
    delete_holder(client, group.first, /*is_group=*/true);
  for (const auto& policy : rest.policies)
    delete_policy(client, policy.first);
  if (!client.expect(200, restore)) return;
  table_ = saved;
  client.reached("sim.users_restored");
  // An interrupted restore is continued by the same requests.
  if (client.rng.chance(1, 2)) client.expect(200, restore);
  compare_all(client);
}

// The next namespace of the name gets the quota of a deleted one, unless that was removed.
void UsersRound::reuse_namespace(RoundClient& client) {
  const std::string target = "/v1/kv/values" + suffix_;
  const std::string quota = "/v1/quotas?namespace=values" + suffix_;
  const bool removes = client.rng.chance(1, 3);
  const bool is_reused = client.expect(201, {"PUT", target + "?partitions=1"}) &&
                         client.expect(204, {"PUT", quota + "&bytes=2"}) &&
                         client.expect(204, {"DELETE", target}) &&
                         (!removes || client.expect(204, {"DELETE", quota})) &&
                         client.expect(201, {"PUT", target + "?partitions=1"});
  if (!is_reused) return;
  client.reached("sim.quota_outlived_its_namespace");
  client.expect(removes ? 204 : 403, {"PUT", target + "/key", "more than two bytes"});
}

std::vector<std::string> UsersRound::expected_lines() const {
  std::vector<std::string> lines;
  for (const std::string& tenant : table_.tenants)
    lines.push_back("tenants: " + holder_line(tenant, {}, {}, {}, false));
  for (const auto& [name, user] : table_.users) {
    lines.push_back("users: " +
                    holder_line(name, user.policies, user.groups, user.keys, user.disabled));
  }
  for (const auto& [name, group] : table_.groups)
    lines.push_back("groups: " + holder_line(name, group.policies, {}, {}, false));
  for (const auto& policy : table_.policies) {
    Names groups;
    for (const auto& [name, group] : table_.groups) {
      if (group.policies.contains(policy.first)) groups.insert(name);
    }
    lines.push_back("policies: " + holder_line(policy.first, {}, groups, {}, false));
  }
  std::ranges::sort(lines);
  return lines;
}

bool UsersRound::compare_all(RoundClient& client) {
  std::vector<std::string> lines;
  for (const std::string kind : {"tenants", "users", "groups", "policies"}) {
    const auto answer = client.expect(200, {"GET", "/v1/" + kind});
    if (!answer) return false;
    const boost::json::value list = boost::json::parse(answer->body);
    for (const boost::json::value& each : list.at(kind).as_array()) {
      if (each.at("name").as_string().ends_with(suffix_))
        lines.push_back(kind + ": " + listed_holder_line(each.as_object()));
    }
  }
  std::ranges::sort(lines);
  client.compare("the table of users", lines, expected_lines());
  const std::string policy = draw_name(client.rng, table_.policies);
  const auto text = client.expect(table_.policies.contains(policy) ? 200 : 404,
                                  {"GET", "/v1/policies/" + name_in_path(policy)});
  if (text) client.compare("policy " + policy, {text->body}, {table_.policies.at(policy)});
  return true;
}

}  // namespace drumlin::sim
