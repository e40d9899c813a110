// Who can reach a bucket: the report against auth::authorize(), for random tables and requests.
#include "api/access/reach_report.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "auth/policy/names.h"
#include "auth/policy/pattern.h"
#include "base/rng.h"
#include "base/tenant.h"
#include "store/access_settings.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;
using ReachTexts = std::vector<std::string>;

constexpr std::string_view kReachRootKey = "ROOT";
const WallTime kReachNow = WallTime() + 1000h;

shard::UserRecord reach_user(uint64_t id, std::string name, ReachTexts policies = {}) {
  shard::UserRecord out;
  out.id = id;
  out.name = std::move(name);
  out.policies = std::move(policies);
  return out;
}

ReachQuery reach_query(shard::GetUsersReply records, uint64_t owner = 0,
                       store::UserSettings settings = {}) {
  ReachQuery out;
  out.table =
      std::make_shared<const store::UserTable>(std::move(records), nullptr, std::move(settings));
  out.bucket.name = "data";
  out.bucket.owner = owner;
  out.root_access_key = kReachRootKey;
  out.now = kReachNow;
  return out;
}

json::array all_principals(ReachQuery query, size_t* pages = nullptr) {
  json::array out;
  for (;;) {
    const json::object page = to_json(report_reach(query)).as_object();
    if (pages != nullptr) ++*pages;
    for (const json::value& each : page.at("principals").as_array())
      out.push_back(each);
    if (page.at("next").is_null()) return out;
    query.after = std::string(page.at("next").as_string());
  }
}

const json::value* principal_named(const json::array& all, std::string_view name) {
  const json::value* out = nullptr;
  for (const json::value& each : all) {
    const json::string& own = each.at("name").as_string();
    if ((own.empty() ? each.at("kind").as_string() : own) != name) continue;
    EXPECT_EQ(out, nullptr) << name << " is listed twice";
    out = &each;
  }
  return out;
}

// A variable that the report has left open stands for any text.
bool shown_pattern_matches(std::string text, std::string_view key) {
  for (size_t at = text.find("${aws:"); at != std::string::npos; at = text.find("${aws:"))
    text.replace(at, text.find('}', at) + 1 - at, "*");
  const auto pattern = auth::PolicyPattern::parse(text, {.wildcards = true, .variables = true});
  return pattern->match(key, auth::PolicyContext(auth::PolicyCaller())) == auth::PolicyMatch::kYes;
}

bool rules_have(const json::value& rules, std::string_view action, std::string_view key,
                bool for_certain) {
  for (const json::value& rule : rules.as_array()) {
    for (const json::value& item : rule.at("scopes").as_array()) {
      const json::object& scope = item.as_object();
      const json::array& actions = scope.at("actions").as_array();
      const auto is_it = [&](const json::value& each) {
        return each.as_string() == action || each.as_string().ends_with('*');
      };
      const auto has_key = [&](const json::value& each) {
        return shown_pattern_matches(std::string(each.as_string()), key);
      };
      if (std::none_of(actions.begin(), actions.end(), is_it) ||
          scope.contains("keys") == key.empty() || (!key.empty() && !has_key(scope.at("keys"))) ||
          (for_certain && scope.at("conditional").as_bool())) {
        continue;
      }
      const json::array except =
          scope.contains("except") ? scope.at("except").as_array() : json::array();
      if (std::none_of(except.begin(), except.end(), has_key)) return true;
    }
  }
  return false;
}

// Two tenants with users of every kind, and a bucket or namespace.
class RandomAccess {
 public:
  explicit RandomAccess(uint64_t seed) : rng_(seed), is_namespace_(rng_.chance(1, 5)) {
    shard::GetUsersReply records{1, std::vector<shard::UserRecord>()};
    shard::TenantRecord acme;
    acme.name = "acme";
    acme.number = 1;
    records.tenants.push_back(acme);
    add_tenant(0, "", records);
    add_tenant(1, "acme/", records);
    users = *records.users;
    const uint64_t owner = rng_.chance(1, 4) ? 0 : rng_.pick(users).id;
    query = reach_query(std::move(records), owner,
                        {rng_.chance(1, 4), false, {}, one({"", "111122223333"})});
    query.sees_all_tenants = rng_.chance(1, 2);
    query.limit = rng_.between(1, 8);
    if (is_namespace_) query.bucket.name = "~data";
    if (!is_namespace_) configure(query.bucket);
  }

  std::string action() {
    return is_namespace_ ? one({"kv:GetValue", "kv:PutValue", "kv:DeleteValue", "kv:ListKeys"})
                         : one({"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket",
                                "s3:DeleteObjectVersion", "s3:PutBucketPolicy", "s3:GetBucketAcl"});
  }
  std::string key() {
    return one({"a", "a/b", "a/b.txt", "b/a", "logs/1", "logs/old/1", "home/ann/x", "home/bob/x",
                "home/acme/ann/x", "curl/x", "*", "\xc3\xa4", "data/a", "ann"});
  }
  auth::RequestFacts facts(const auth::Principal& who) {
    auto context = std::make_shared<auth::PolicyContext>(auth::policy_caller(who, kReachRootKey));
    context->add(auth::PolicyKey::kSourceIp, one({"10.0.0.1", "192.0.2.1"}));
    context->add(auth::PolicyKey::kSecureTransport, one({"true", "false"}));
    if (rng_.chance(2, 3)) context->add(auth::PolicyKey::kUserAgent, one({"curl", "a", "data"}));
    return {std::nullopt, std::move(context)};
  }

  ReachQuery query;
  std::vector<shard::UserRecord> users;

 private:
  std::string one(const ReachTexts& words) { return rng_.pick(words); }
  ReachTexts some(const std::string& prefix, const ReachTexts& words) {
    ReachTexts out;
    for (const std::string& each : words) {
      if (rng_.chance(1, 4)) out.push_back(prefix + each);
    }
    return out;
  }

  std::string key_pattern() {
    return one({"*", "*", "*", "a", "a*", "a/*", "logs/*", "logs/old/*", "*.txt", "?", "?/*", "*a*",
                "home/${aws:username}/*", "${aws:UserAgent}/*", "${*}", "${aws:SourceVpc}*",
                "${aws:username, 'a'}"});
  }
  std::string resource(bool of_bucket) {
    const std::string service =
        is_namespace_ != rng_.chance(1, 8) && !of_bucket ? "arn:drumlin:kv:::" : "arn:aws:s3:::";
    if (!of_bucket && rng_.chance(1, 6)) return "*";
    const std::string name = of_bucket
                                 ? one({"data", "data", "data*"})
                                 : one({"data", "data", "data", "*", "d*", "da?a", "*a", "other",
                                        "data2", "${aws:UserAgent}", "${aws:username}*"});
    return service + name + (rng_.chance(1, 3) ? "" : "/" + key_pattern());
  }
  json::value principal() {
    if (rng_.chance(2, 5)) return "*";
    const shard::UserRecord& user = rng_.pick(users);
    if (rng_.chance(1, 8))
      return json::object{{"AWS", one({"arn:aws:iam:::root", "arn:aws:iam::111122223333:root"})}};
    if (rng_.chance(1, 2) || user.identity == shard::kRoleIdentity)
      return json::object{{"CanonicalUser", auth::canonical_user_id(user.id, kReachRootKey)}};
    return json::object{{"AWS", "arn:aws:iam:::user/" + user.name}};
  }
  json::object statement(bool of_bucket) {
    const bool allows = rng_.chance(2, 3);
    json::object out{{"Effect", allows ? "Allow" : "Deny"}};
    if (of_bucket) out[!allows && rng_.chance(1, 3) ? "NotPrincipal" : "Principal"] = principal();
    out[rng_.chance(1, 6) ? "NotAction" : "Action"] =
        rng_.chance(1, 2) ? action() : one({"*", "*", "s3:*", "s3:Get*", "*Delete*"});
    json::array resources;
    for (uint64_t count = rng_.between(1, 3); count > 0; --count)
      resources.emplace_back(resource(of_bucket));
    out[rng_.chance(1, 5) ? "NotResource" : "Resource"] = resources;
    if (rng_.chance(1, 3)) {
      out["Condition"] = json::parse(
          one({R"({"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}})",
               R"({"Bool": {"aws:SecureTransport": "false"}})",
               R"({"StringLike": {"aws:username": "*ann"}})",
               R"({"StringNotEquals": {"aws:username": "bob"}})",
               R"({"StringNotEquals": {"aws:PrincipalType": "Anonymous"}})",
               R"({"StringEquals": {"aws:ResourceAccount": "${aws:PrincipalAccount}"}})",
               R"({"StringNotEquals": {"aws:username": "${aws:UserAgent}"}})",
               R"({"StringEquals": {"aws:ResourceAccount": "111122223333"}})",
               R"({"StringNotEquals": {"aws:PrincipalAccount": "111122223333"}})",
               R"({"Null": {"aws:SourceVpc": "false"}})"}));
    }
    return out;
  }
  std::string policy(bool of_bucket = false) {
    for (;;) {
      json::array statements;
      for (uint64_t count = rng_.between(1, 3); count > 0; --count)
        statements.push_back(statement(of_bucket));
      std::string text =
          json::serialize(json::object{{"Version", "2012-10-17"}, {"Statement", statements}});
      if (of_bucket ? auth::BucketPolicy::parse(text, "data").ok()
                    : auth::UserPolicy::parse(text).ok()) {
        return text;
      }
    }
  }

  void add_inline(shard::EntityKind kind, const std::string& name, shard::GetUsersReply& records) {
    if (rng_.chance(1, 4))
      records.entities.push_back({kind, name, 1, {}, {{"policy/own", policy()}}});
  }
  shard::AccessKey random_key(std::string id, const std::optional<shard::Claims>& claims) {
    shard::AccessKey out{std::move(id), "secret"};
    if (rng_.chance(1, 8)) out.state = shard::UserState::kDisabled;
    if (rng_.chance(1, 6)) out.details.expires = kReachNow + (rng_.chance(1, 2) ? 1h : -1h);
    if (rng_.chance(1, 2)) out.details.policy = policy();
    if (rng_.chance(1, 6)) out.details.inherited.push_back(policy());
    if (rng_.chance(1, 2)) out.details.claims = claims;
    return out;
  }
  void add_tenant(uint32_t number, const std::string& prefix, shard::GetUsersReply& records) {
    const ReachTexts policies = {"p1", "p2", "p3", "own-buckets"};
    const ReachTexts groups = {"g1", "g2"};
    for (size_t i = 0; i < 3; ++i)
      records.policies.push_back({prefix + policies[i], policy(), {}});
    for (const std::string& name : groups) {
      shard::GroupRecord& group = records.groups.emplace_back();
      group.name = prefix + name;
      group.policies = some(prefix, policies);
      add_inline(shard::EntityKind::kGroup, group.name, records);
    }
    uint64_t id = first_user_of(number);
    for (const std::string name : {"ann", "bob", "eve@idp", "role:ci"}) {
      shard::UserRecord user = reach_user(++id, prefix + name, some(prefix, policies));
      user.groups = some(prefix, groups);
      if (rng_.chance(1, 10)) user.state = shard::UserState::kDisabled;
      add_inline(shard::EntityKind::kUser, user.name, records);
      std::optional<shard::Claims> claims;
      if (name == "role:ci") user.identity = shard::kRoleIdentity;
      if (name == "eve@idp") {
        user.identity = "https://idp.test eve";
        user.last_sign_in = {some(prefix, groups), some(prefix, policies)};
        claims = rng_.chance(1, 2) ? user.last_sign_in
                                   : shard::Claims{some(prefix, groups), some(prefix, policies)};
      }
      for (int i = 0; i < 2 && name != "role:ci"; ++i)
        user.keys.push_back(random_key(fmt::format("K{}-{}", id, i), claims));
      records.users->push_back(std::move(user));
    }
  }
  void configure(shard::BucketRecord& bucket) {
    const auto set = [&](std::string_view item, uint64_t one_in, std::string value) {
      if (rng_.chance(1, one_in)) bucket.configuration.emplace_back(item, std::move(value));
    };
    if (rng_.chance(3, 4)) set(shard::kPolicyItem, 1, policy(true));
    set(shard::kAclItem, 3,
        one({"public-read", "public-read-write", "authenticated-read",
             fmt::format("WRITE:{} READ_ACP:users", rng_.pick(users).id),
             fmt::format("FULL_CONTROL:{}", rng_.pick(users).id)}));
    set(shard::kOwnershipItem, 3, one({"BucketOwnerEnforced", "ObjectWriter"}));
    set(shard::kPublicAccessItem, 4, one({"IgnorePublicAcls", "RestrictPublicBuckets"}));
    set(shard::kVersioningItem, 2, std::string(shard::kVersioningEnabled));
  }

  Rng rng_;
  bool is_namespace_;
};

struct ReachCounts {
  size_t allowed = 0;
  size_t certain = 0;
};

// `entry` is what the report says about the caller. `is_own`: it is not one for many callers.
void compare_with_requests(RandomAccess& world, const auth::Principal& who,
                           const json::value* entry, bool is_own, ReachCounts& counts) {
  const shard::BucketRecord& bucket = world.query.bucket;
  const store::AccessSettings settings(bucket);
  const auth::ObjectRules plain_object;
  for (int i = 0; i < 20; ++i) {
    const std::string action = world.action();
    const bool of_key = auth::is_object_action(action) || auth::is_value_action(action);
    const std::string key = of_key ? world.key() : "";
    const Status decision = auth::authorize(
        who, *auth::Action::named(action),
        {bucket.name, bucket.owner, key, &settings.rules(), &plain_object}, world.facts(who));
    const auto described = [&] {
      return fmt::format("{} {} {}: {}\n{}", who.name, action, key, decision.to_string(),
                         entry == nullptr ? "not listed" : json::serialize(*entry));
    };
    if (decision.ok()) {
      ++counts.allowed;
      ASSERT_TRUE(entry != nullptr && rules_have(entry->at("grants"), action, key, false))
          << "omitted: " << described();
    }
    if (entry != nullptr && is_own && rules_have(entry->at("grants"), action, key, true) &&
        !rules_have(entry->at("denials"), action, key, false)) {
      ++counts.certain;
      ASSERT_TRUE(decision.ok()) << "promised: " << described();
    }
  }
}

void compare_user(RandomAccess& world, const json::array& all, const shard::UserRecord& user,
                  ReachCounts& counts) {
  const store::UserTable& table = *world.query.table;
  const json::value* const own = principal_named(all, user.name);
  const bool is_hidden = !world.query.sees_all_tenants &&
                         tenant_of_user(user.id) != tenant_of_user(world.query.bucket.owner);
  if (is_hidden || user.state != shard::UserState::kActive) {
    ASSERT_EQ(own, nullptr) << user.name;
  }
  if (user.state != shard::UserState::kActive) return;
  const json::value* entry = own;
  if (entry == nullptr) entry = principal_named(all, auth::canonical_user_id(user.id, {}));
  if (entry == nullptr) entry = principal_named(all, "authenticated");
  compare_with_requests(world, table.principal(user, user.last_sign_in), entry, own != nullptr,
                        counts);
  for (const shard::AccessKey& key : user.keys) {
    const json::value* const of_key =
        own == nullptr ? nullptr : principal_named(own->at("keys").as_array(), key.id);
    if (key.state == shard::UserState::kActive && !key.has_expired(kReachNow)) {
      compare_with_requests(world, table.principal({&user, &key}),
                            of_key != nullptr ? of_key : entry, own != nullptr, counts);
    } else if (own != nullptr) {
      ASSERT_TRUE(of_key != nullptr && of_key->at("grants").as_array().empty()) << key.id;
    }
  }
}

TEST(ReachReport, ListsWhoeverIsAllowedAndPromisesNothingElse) {
  ReachCounts counts;
  for (uint64_t seed = 1; seed <= 600 && !HasFailure(); ++seed) {
    RandomAccess world(seed);
    const shard::BucketRecord& bucket = world.query.bucket;
    SCOPED_TRACE(fmt::format("seed {}, policy {}, ACL {}", seed, bucket.setting(shard::kPolicyItem),
                             bucket.setting(shard::kAclItem)));
    const json::array all = all_principals(world.query);
    compare_with_requests(world, auth::Principal::root(world.query.table->settings().account_id),
                          principal_named(all, "root"), true, counts);
    compare_with_requests(world, auth::Principal::anonymous(), principal_named(all, "anonymous"),
                          true, counts);
    for (const shard::UserRecord& user : world.users)
      compare_user(world, all, user, counts);
    if (!world.query.sees_all_tenants && tenant_of_user(bucket.owner) == 0) {
      EXPECT_EQ(json::serialize(all).find("acme/"), std::string::npos);
    }
  }
  EXPECT_GT(counts.allowed, 10'000U);
  EXPECT_GT(counts.certain, 10'000U);
}

// The grants of a user with these statements, as "ACTIONS KEYS" with "?" for a condition.
ReachTexts grants_under(const std::string& statements) {
  shard::GetUsersReply records{1, std::vector{reach_user(1, "ann", {"p"})}};
  records.policies.push_back(
      {"p", R"({"Version": "2012-10-17", "Statement": [)" + statements + "]}", {}});
  const json::array all = all_principals(reach_query(std::move(records)));
  const json::value* const ann = principal_named(all, "ann");
  ReachTexts out;
  for (const json::value& rule : ann == nullptr ? json::array() : ann->at("grants").as_array()) {
    for (const json::value& scope : rule.at("scopes").as_array()) {
      out.push_back(json::serialize(scope.at("actions")) + " " +
                    std::string(scope.at("keys").as_string()) +
                    (scope.at("conditional").as_bool() ? " ?" : ""));
    }
  }
  return out;
}

std::string reach_statement(std::string_view effect, std::string_view action, std::string_view path,
                            std::string_view condition = "{}") {
  return fmt::format(
      R"({{"Effect": "{}", "Action": "{}", "Resource": "arn:aws:s3:::{}", "Condition": {}}})",
      effect, action, path, condition);
}

TEST(ReachReport, LeavesOutWhatIsAlwaysDenied) {
  const std::string allow = reach_statement("Allow", "s3:GetObject", "data/logs/*") + ",";
  const ReachTexts whole = {R"(["s3:GetObject"] logs/*)"};
  EXPECT_EQ(grants_under(allow + reach_statement("Deny", "s3:Get*", "d*/log*")), ReachTexts());
  EXPECT_EQ(grants_under(allow + reach_statement("Deny", "s3:*", "data/logs/old/*")), whole);
  EXPECT_EQ(grants_under(allow + reach_statement("Deny", "s3:*", "*",
                                                 R"({"Bool": {"aws:SecureTransport": false}})")),
            whole);
  EXPECT_EQ(grants_under(allow + reach_statement("Deny", "s3:*", "*",
                                                 R"({"StringEquals": {"aws:username": "ann"}})")),
            ReachTexts());
}

TEST(ReachReport, FillsInTheCallerAndLeavesTheRequestOpen) {
  EXPECT_EQ(grants_under(reach_statement("Allow", "s3:PutObject", "data/${aws:username}/*")),
            ReachTexts{R"(["s3:PutObject"] ann/*)"});
  EXPECT_EQ(grants_under(reach_statement("Allow", "s3:PutObject", "data/${aws:SourceIp}/*")),
            ReachTexts{R"(["s3:PutObject"] ${aws:sourceip}/* ?)"});
  EXPECT_EQ(grants_under(reach_statement("Allow", "s3:*", "data-${aws:username}/*")), ReachTexts());
}

TEST(ReachReport, PagesThroughFiftyThousandUsers) {
  shard::GetUsersReply records{1, std::vector<shard::UserRecord>()};
  for (uint64_t id = 1; id <= 50'000; ++id) {
    records.users->push_back(
        reach_user(id, fmt::format("u{:05}", id), {id % 10'000 == 0 ? "readonly" : "own-buckets"}));
  }
  ReachQuery query = reach_query(std::move(records), 7);
  query.bucket.configuration.emplace_back(shard::kAclItem, "public-read");
  size_t pages = 0;
  ReachTexts names;
  for (const json::value& each : all_principals(query, &pages))
    names.emplace_back(each.at("name").as_string());
  EXPECT_EQ(names, (ReachTexts{"", "", "root", "u00007", "u10000", "u20000", "u30000", "u40000",
                               "u50000"}));
  EXPECT_GT(pages, 1U);
  EXPECT_LT(pages, 10U);
}

TEST(ReachReport, SaysSoIfPoliciesAreTooLargeToCompare) {
  std::string resources;
  for (int i = 0; i < 400; ++i)
    resources += fmt::format("{}\"arn:aws:s3:::data/{}/*\"", i == 0 ? "" : ",", i);
  shard::GetUsersReply records{
      1, std::vector{reach_user(1, "ann", {"p"}), reach_user(2, "bob", {"p"})}};
  records.policies.push_back(
      {"p",
       R"({"Statement": {"Effect": "Allow", "Action": "*", "Resource": [)" + resources + "]}}",
       {}});
  const json::array all = all_principals(reach_query(std::move(records)));
  for (const char* const name : {"ann", "bob"}) {
    const json::value* const entry = principal_named(all, name);
    ASSERT_NE(entry, nullptr);
    EXPECT_TRUE(entry->at("approximate").as_bool());
    EXPECT_TRUE(rules_have(entry->at("grants"), "s3:GetObject", "399/a", false));
    EXPECT_FALSE(rules_have(entry->at("grants"), "s3:GetObject", "400/a", true));
  }
}

}  // namespace
}  // namespace drumlin::api
