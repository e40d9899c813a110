#include "minio/policy_translation.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <iterator>

#include "auth/policy/user_policy.h"
#include "base/text/text.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

constexpr std::string_view kArnPrefix = "arn:aws:s3:::";
constexpr const char* kAdministration = "admin:*";
constexpr const char* kMetrics = "admin:ViewMetrics";

// Actions that mean the same on both servers.
constexpr std::string_view kSameActions =
    "AbortMultipartUpload BypassGovernanceRetention CreateBucket DeleteBucket DeleteBucketPolicy "
    "DeleteObject DeleteObjectTagging GetBucketCORS GetBucketLocation GetBucketNotification "
    "GetBucketObjectLockConfiguration GetBucketPolicy GetBucketPolicyStatus GetBucketTagging "
    "GetBucketVersioning GetEncryptionConfiguration GetLifecycleConfiguration GetObject "
    "GetObjectAttributes GetObjectLegalHold GetObjectRetention GetObjectTagging "
    "GetObjectVersionAttributes GetReplicationConfiguration ListAllMyBuckets ListBucket "
    "ListBucketMultipartUploads ListBucketVersions ListMultipartUploadParts "
    "ListenBucketNotification PutBucketCORS PutBucketNotification PutBucketObjectLockConfiguration "
    "PutBucketPolicy PutBucketTagging PutBucketVersioning PutEncryptionConfiguration "
    "PutLifecycleConfiguration PutObject PutObjectLegalHold PutObjectRetention PutObjectTagging";

// Requests that MinIO authorizes by another action. A denial of their own action also counts.
struct Implied {
  std::string_view action;
  std::string_view by;
};
constexpr Implied kImplied[] = {
    {"s3:GetObjectVersion", "s3:GetObject"},
    {"s3:DeleteObjectVersion", "s3:DeleteObject"},
    {"s3:ListBucketVersions", "s3:ListBucket"},
    {"s3:GetObjectVersionTagging", "s3:GetObjectTagging"},
    {"s3:PutObjectVersionTagging", "s3:PutObjectTagging"},
    {"s3:DeleteObjectVersionTagging", "s3:DeleteObjectTagging"},
    {"s3:GetBucketAcl", "s3:GetBucketPolicy"},
    {"s3:GetObjectAcl", "s3:GetBucketPolicy"},
};

// Condition keys that have the same value on both servers, in lower case and without a tag's name.
constexpr std::string_view kSameKeys =
    "aws:currenttime aws:epochtime aws:referer aws:securetransport aws:sourceip aws:useragent "
    "s3:authtype s3:delimiter s3:existingobjecttag s3:locationconstraint s3:max-keys "
    "s3:object-lock-legal-hold s3:object-lock-mode s3:object-lock-remaining-retention-days "
    "s3:object-lock-retain-until-date s3:prefix s3:requestobjecttag s3:requestobjecttagkeys "
    "s3:signatureage s3:signatureversion s3:versionid s3:x-amz-content-sha256 s3:x-amz-copy-source "
    "s3:x-amz-metadata-directive s3:x-amz-server-side-encryption "
    "s3:x-amz-server-side-encryption-aws-kms-key-id "
    "s3:x-amz-server-side-encryption-customer-algorithm s3:x-amz-storage-class";

// Whether `pattern` matches `text`. If that is a pattern too, then it matches all that `text` does.
bool covers(std::string_view pattern, std::string_view text) {
  size_t star = std::string_view::npos;
  size_t resume = 0;
  size_t p = 0;
  for (size_t t = 0; t < text.size();) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      resume = t;
    } else if (p < pattern.size() && (pattern[p] == '?' ? text[t] != '*' : pattern[p] == text[t])) {
      ++p;
      ++t;
    } else if (star != std::string_view::npos) {
      p = star + 1;
      t = ++resume;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

// False only if no text matches both patterns.
bool may_overlap(std::string_view a, std::string_view b) {
  const size_t in_a = a.find_first_of("*?");
  const size_t in_b = b.find_first_of("*?");
  if (in_a == std::string_view::npos || in_b == std::string_view::npos)
    return covers(a, b) || covers(b, a);
  const size_t fixed = std::min(in_a, in_b);
  return a.substr(0, fixed) == b.substr(0, fixed);
}

// A string, a number, a Boolean, or a list of them.
std::vector<std::string> texts_of(const json::value* value) {
  std::vector<std::string> out;
  if (value == nullptr || value->is_null()) return out;
  for (const json::value& each : value->is_array() ? value->get_array() : json::array(1, *value))
    out.push_back(each.is_string() ? std::string(each.get_string()) : json::serialize(each));
  return out;
}

// MinIO's user id is the name.
bool is_user_name(std::string_view key) {
  return lower(key) == "aws:username" || lower(key) == "aws:userid";
}

// Nothing: it has a variable other than the user's name.
std::optional<std::string> translate_variables(std::string_view text,
                                               const std::optional<std::string>& user) {
  std::string out;
  for (size_t open = 0; (open = text.find("${")) != std::string_view::npos;) {
    const size_t close = text.find('}', open);
    if (close == std::string_view::npos || !is_user_name(text.substr(open + 2, close - open - 2)))
      return std::nullopt;
    out.append(text.substr(0, open)).append(user.value_or("${aws:username}"));
    text.remove_prefix(close + 1);
  }
  return out.append(text);
}

// The elements Action and NotAction of a statement.
class ActionList {
 public:
  explicit ActionList(const json::object& statement)
      : patterns_(texts_of(statement.if_contains("Action"))) {
    if (patterns_.empty()) patterns_ = texts_of(statement.if_contains("NotAction"));
    negated_ = !patterns_.empty() && texts_of(statement.if_contains("Action")).empty();
  }

  std::set<std::string> of_s3(bool allows) const {
    if (!allows && !negated_ && names("s3:*")) return {"s3:*"};
    std::set<std::string> out;
    for (const std::string_view name : split(kSameActions, ' ')) {
      std::string action = "s3:" + std::string(name);
      if (includes(action)) out.insert(std::move(action));
    }
    for (const Implied& each : kImplied) {
      if (includes(each.by) || (!allows && !negated_ && names(each.action)))
        out.emplace(each.action);
    }
    // policy_document() allows it along with s3:PutObject.
    if (!allows && out.contains("s3:PutObject")) out.emplace("s3:PutObjectAcl");
    return out;
  }

  // The two servers divide administration differently, so little but all or nothing carries over.
  std::set<std::string> of_administration(bool allows, LostRights& lost) const {
    const auto is_admin = [](const std::string& each) { return each.starts_with("admin:"); };
    const bool any = std::ranges::any_of(patterns_, is_admin);
    if (!allows) {
      if (negated_ ? names(kAdministration) : !any && !names(kAdministration)) return {};
      return {kAdministration};
    }
    if (negated_ || !any) return {};
    if (names(kAdministration)) return {kAdministration, kMetrics};
    for (const std::string& each : patterns_) {
      if (is_admin(each) && each != "admin:Prometheus") lost.insert("the action " + each);
    }
    if (names("admin:Prometheus")) return {kMetrics};
    return {};
  }

 private:
  bool names(std::string_view action) const {
    return std::ranges::any_of(
        patterns_, [&](const std::string& each) { return covers(lower(each), lower(action)); });
  }
  // For MinIO, naming s3:GetObjectVersion also names s3:GetObject.
  bool includes(std::string_view action) const {
    const bool by_version =
        action == "s3:GetObject" && std::ranges::count(patterns_, "s3:GetObjectVersion") > 0;
    return (names(action) || by_version) != negated_;
  }

  std::vector<std::string> patterns_;
  bool negated_ = false;
};

// MinIO matches a bucket as "NAME/", so the pattern "NAME/*" includes the bucket itself. `grants`:
// a match leads to more rights.
std::optional<std::string> bucket_in(const std::string& path, bool grants) {
  const size_t slash = path.find('/');
  if (slash == 0 || slash == std::string::npos ||
      path.find_first_not_of('*', slash + 1) != std::string::npos) {
    return std::nullopt;
  }
  const std::string bucket = path.substr(0, slash);
  // Without the slash, such a pattern would also match keys that it did not match before.
  const size_t wildcard = bucket.find_first_of("*?");
  const bool wider =
      wildcard != std::string::npos && (wildcard + 1 < slash || slash + 1 == path.size());
  if (grants && wider) return std::nullopt;
  return bucket;
}

void translate_resources(const json::object& statement, const std::optional<std::string>& user,
                         Statement& out, LostRights& lost) {
  std::vector<std::string> resources = texts_of(statement.if_contains("NotResource"));
  out.not_paths = !resources.empty();
  if (resources.empty()) resources = texts_of(statement.if_contains("Resource"));
  const bool grants = out.allows != out.not_paths;
  out.paths.clear();
  for (const std::string& resource : resources) {
    if (resource != "*" && !resource.starts_with(kArnPrefix)) continue;
    const auto path =
        translate_variables(resource == "*" ? resource : resource.substr(kArnPrefix.size()), user);
    if (!path) {
      lost.insert(out.allows ? "an Allow for " + resource + ", whose variable has no value here"
                             : "a Deny for " + resource +
                                   ", whose variable has no value here, holds for all resources");
      if (!grants) out.paths.insert("*");
      continue;
    }
    out.paths.insert(*path);
    if (const auto bucket = bucket_in(*path, grants)) out.paths.insert(*bucket);
  }
  if (!out.not_paths || !out.paths.empty()) return;
  out.not_paths = false;
  out.paths = {"*"};
}

json::object to_json(const Statement& statement) {
  const bool of_s3 = statement.actions.begin()->starts_with("s3:");
  json::array resources;
  for (const std::string& path : statement.paths)
    resources.emplace_back(of_s3 ? std::string(kArnPrefix) + path : path);
  json::object out;
  out["Effect"] = statement.allows ? "Allow" : "Deny";
  out["Action"] = json::array(statement.actions.begin(), statement.actions.end());
  out[statement.not_paths ? "NotResource" : "Resource"] = std::move(resources);
  if (!statement.condition.empty()) out["Condition"] = statement.condition;
  return out;
}

std::string document_of(json::array statements) {
  json::object out;
  out["Version"] = "2012-10-17";
  out["Statement"] = std::move(statements);
  return json::serialize(out);
}

// Adds a test. False: the condition has another test with this operator and key.
bool add_test(json::object& condition, std::string_view test, std::string_view key,
              const json::value& values) {
  json::value& keys = condition[test];
  if (!keys.is_object()) keys.emplace_object();
  return keys.get_object().emplace(key, values).first->value() == values;
}

// False: it has no equivalent here.
bool translate_test(std::string_view test, const json::key_value_pair& compared,
                    const std::optional<std::string>& user, json::object& condition) {
  const bool of_name = is_user_name(compared.key());
  const std::string stem = lower(compared.key().substr(0, compared.key().find('/')));
  if (of_name ? user.has_value() : std::ranges::count(split(kSameKeys, ' '), stem) == 0)
    return false;
  json::array values;
  for (const std::string& text : texts_of(&compared.value())) {
    const auto value = translate_variables(text, user);
    if (!value) return false;
    values.emplace_back(*value);
  }
  const std::string key = of_name ? "aws:username" : std::string(compared.key());
  Statement probe{false, {"s3:*"}};
  add_test(probe.condition, test, key, values);
  return auth::UserPolicy::parse_new(document_of(json::array(1, to_json(probe)))).ok() &&
         add_test(condition, test, key, values);
}

// False: the statement is left out. A Deny only loses the test, and so denies more.
Result<bool> translate_condition(const json::object& statement,
                                 const std::optional<std::string>& user, Statement& out,
                                 LostRights& lost) {
  const json::value* const condition = statement.if_contains("Condition");
  if (condition == nullptr || condition->is_null()) return true;
  const Status malformed(Code::kCorrupt, "a condition is malformed");
  if (!condition->is_object()) return malformed;
  for (const auto& test : condition->get_object()) {
    if (!test.value().is_object()) return malformed;
    for (const auto& compared : test.value().get_object()) {
      if (translate_test(test.key(), compared, user, out.condition)) continue;
      const std::string name = std::string(test.key()) + " " + std::string(compared.key());
      lost.insert(out.allows ? "an Allow with the condition " + name
                             : "the condition " + name + " of a Deny, which holds without it");
      if (out.allows) return false;
    }
  }
  return true;
}

// Nothing: no single statement can express it.
std::optional<std::set<std::string>> common_paths(const Statement& a, const Statement& b,
                                                  LostRights& lost) {
  if (a.not_paths || b.not_paths) {
    if (!a.not_paths && a.paths.contains("*")) return b.paths;
    if (!b.not_paths && b.paths.contains("*")) return a.paths;
    return std::nullopt;
  }
  std::set<std::string> out;
  for (const std::string& first : a.paths) {
    for (const std::string& second : b.paths) {
      if (covers(first, second)) {
        out.insert(second);
      } else if (covers(second, first)) {
        out.insert(first);
      } else if (may_overlap(first, second)) {
        lost.insert("rights to what matches both " + first + " and " + second);
      }
    }
  }
  return out;
}

std::optional<Statement> common_part(const Statement& a, const Statement& b, LostRights& lost) {
  Statement out{true, {}, {}, a.not_paths || b.not_paths, a.condition};
  std::ranges::set_intersection(a.actions, b.actions,
                                std::inserter(out.actions, out.actions.end()));
  if (out.actions.empty()) return std::nullopt;
  auto paths = common_paths(a, b, lost);
  if (paths && paths->empty()) return std::nullopt;
  bool expressible = paths.has_value();
  for (const auto& test : b.condition) {
    for (const auto& compared : test.value().get_object())
      expressible &= add_test(out.condition, test.key(), compared.key(), compared.value());
  }
  if (!expressible) {
    lost.insert("an Allow whose NotResource or condition cannot be combined with its parent's");
    return std::nullopt;
  }
  out.paths = std::move(*paths);
  return out;
}

}  // namespace

Result<Statements> translate_policy(const json::value& document,
                                    const std::optional<std::string>& user, LostRights& lost) {
  const Status malformed(Code::kCorrupt, "it is not a policy");
  if (!document.is_object()) return malformed;
  const json::value* const listed = document.get_object().if_contains("Statement");
  Statements out;
  if (listed == nullptr || listed->is_null()) return out;
  for (const json::value& each :
       listed->is_array() ? listed->get_array() : json::array(1, *listed)) {
    if (!each.is_object()) return malformed;
    const json::object& statement = each.get_object();
    const auto effect = texts_of(statement.if_contains("Effect"));
    if (effect.size() != 1 || (effect[0] != "Allow" && effect[0] != "Deny")) return malformed;
    Statement of_s3{effect[0] == "Allow", {}};
    DRUMLIN_ASSIGN(const bool kept, translate_condition(statement, user, of_s3, lost));
    if (!kept) continue;
    const ActionList actions(statement);
    Statement of_admin = of_s3;
    of_admin.actions = actions.of_administration(of_s3.allows, lost);
    if (!of_admin.actions.empty()) out.push_back(std::move(of_admin));
    of_s3.actions = actions.of_s3(of_s3.allows);
    if (of_s3.actions.empty()) continue;
    translate_resources(statement, user, of_s3, lost);
    if (!of_s3.paths.empty()) out.push_back(std::move(of_s3));
  }
  return out;
}

Statements all_rights() {
  json::object everything;
  everything["Action"] = "s3:*";
  return {{true, ActionList(everything).of_s3(true)}, {true, {kAdministration, kMetrics}}};
}

Statement deny_after(const std::string& time) {
  Statement out{false, {"*"}};
  add_test(out.condition, "DateGreaterThan", "aws:CurrentTime", json::value(time));
  return out;
}

Statements intersect(const Statements& first, const Statements& second, LostRights& lost) {
  Statements out;
  const auto denies = [](const Statement& each) { return !each.allows; };
  std::ranges::copy_if(first, std::back_inserter(out), denies);
  std::ranges::copy_if(second, std::back_inserter(out), denies);
  for (const Statement& a : first) {
    for (const Statement& b : second) {
      if (!a.allows || !b.allows) continue;
      if (auto both = common_part(a, b, lost)) out.push_back(std::move(*both));
    }
  }
  return out;
}

std::string policy_document(const Statements& statements, LostRights& lost) {
  json::array all;
  for (const Statement& each : statements) {
    all.push_back(to_json(each));
    if (!each.allows || !each.actions.contains("s3:PutObject")) continue;
    // Many clients send an ACL with every write. MinIO ignores it, and these two publish nothing.
    Statement acl = each;
    acl.actions = {"s3:PutObjectAcl"};
    add_test(acl.condition, "StringEquals", "s3:x-amz-acl",
             json::array{"private", "bucket-owner-full-control"});
    all.push_back(to_json(acl));
  }
  if (all.empty()) all.push_back(to_json({true, {"none:Nothing"}}));
  std::string text = document_of(std::move(all));
  const auto parsed = auth::UserPolicy::parse_new(text);
  if (parsed.ok()) return text;
  // Without its denials, other policies of its holders would allow more than before.
  const bool denies = !std::ranges::all_of(statements, &Statement::allows);
  lost.insert("all rights, and it " + std::string(denies ? "denies everything" : "allows nothing") +
              ", because its translation is refused: " + parsed.status().message());
  return document_of(json::array(1, to_json({!denies, {denies ? "*" : "none:Nothing"}})));
}

}  // namespace drumlin::minio
