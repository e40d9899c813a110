#include "minio/policy_translation.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "auth/policy/names.h"
#include "auth/policy/user_policy.h"
#include "base/text/text.h"
#include "minio/policy_conditions.h"
#include "minio/policy_resources.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

constexpr const char* kAdministration = "admin:*";
constexpr const char* kMetrics = "admin:ViewMetrics";
constexpr const char* kListBuckets = "s3:ListAllMyBuckets";

// Actions that mean the same on both servers.
constexpr std::string_view kSameActions =
    "AbortMultipartUpload BypassGovernanceRetention CreateBucket DeleteBucket DeleteBucketPolicy "
    "DeleteObject DeleteObjectTagging GetBucketLocation GetBucketNotification "
    "GetBucketObjectLockConfiguration GetBucketPolicy GetBucketPolicyStatus GetBucketTagging "
    "GetBucketVersioning GetEncryptionConfiguration GetLifecycleConfiguration GetObject "
    "GetObjectAttributes GetObjectLegalHold GetObjectRetention GetObjectTagging "
    "GetObjectVersionAttributes GetReplicationConfiguration ListAllMyBuckets ListBucket "
    "ListBucketMultipartUploads ListBucketVersions ListMultipartUploadParts "
    "ListenBucketNotification PutBucketNotification PutBucketObjectLockConfiguration "
    "PutBucketPolicy PutBucketTagging PutBucketVersioning PutEncryptionConfiguration "
    "PutLifecycleConfiguration PutObject PutObjectLegalHold PutObjectRetention PutObjectTagging "
    "PutReplicationConfiguration ReplicateDelete ReplicateObject RestoreObject";

// Requests that MinIO authorizes by another action.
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
    {"s3:GetObjectVersionAcl", "s3:GetBucketPolicy"},
    {"s3:GetBucketCORS", "s3:GetBucketCors"},
    {"s3:PutBucketCORS", "s3:PutBucketCors"},
};

// A denial always wins here. MinIO lets the request pass if the other action is allowed.
struct Bypassed {
  std::string_view denied;
  std::string_view other;
  std::string_view requests;
};
constexpr Bypassed kBypassed[] = {
    {"s3:ListBucket", "s3:ListBucketVersions", "listings of versions"},
    {"s3:ListBucketVersions", "s3:ListBucket", "listings of versions"},
    {"s3:GetObjectTagging", "s3:GetObject", "copies of objects with tags"},
    {"s3:PutObjectTagging", "s3:PutObject", "writes and copies with tags"},
};

// The elements Action and NotAction of a statement.
class ActionList {
 public:
  explicit ActionList(const json::object& statement)
      : patterns_(texts_of(statement.if_contains("Action"))) {
    if (patterns_.empty()) patterns_ = texts_of(statement.if_contains("NotAction"));
    negated_ = !patterns_.empty() && texts_of(statement.if_contains("Action")).empty();
  }

  // For MinIO, naming s3:GetObjectVersion also names s3:GetObject.
  bool includes(std::string_view action) const {
    const bool by_version =
        action == "s3:GetObject" && std::ranges::count(patterns_, "s3:GetObjectVersion") > 0;
    return (names(action) || by_version) != negated_;
  }

  // Such a denial also covers the actions that only Drumlin has.
  bool is_all_of_s3() const {
    return !negated_ && std::ranges::any_of(patterns_, [](const std::string& each) {
      return each == "*" || lower(each) == "s3:*";
    });
  }

  std::set<std::string> of_s3(bool allows) const {
    std::set<std::string> out;
    for (const std::string_view name : split(kSameActions, ' ')) {
      std::string action = "s3:" + std::string(name);
      if (includes(action)) out.insert(std::move(action));
    }
    for (const Implied& each : kImplied) {
      if (includes(each.by)) out.emplace(each.action);
    }
    if (allows) return out;
    if (includes("s3:DeleteObjectVersion")) out.emplace("s3:DeleteObjectVersion");
    for (const auth::PolicyActionRow& row : auth::policy_actions().subspan(1)) {
      if (is_all_of_s3() && row.name.starts_with("s3:")) out.emplace(row.name);
    }
    return out;
  }

  // The two servers divide administration differently, so little but all or nothing carries over.
  // Wildcards and NotAction reach it only in a statement about the server.
  std::set<std::string> of_administration(bool allows, bool of_server, LostRights& lost) const {
    const auto is_admin = [](const std::string& each) { return each.starts_with("admin:"); };
    if (negated_ || std::ranges::none_of(patterns_, is_admin)) {
      if (!of_server || !includes(kAdministration)) return {};
      if (!allows) return {kAdministration};
      lost.requests.insert("administration, which needs the action admin:* by name");
      return {};
    }
    if (!allows) return {kAdministration};
    if (names(kAdministration)) return {kAdministration, kMetrics};
    for (const std::string& each : patterns_) {
      if (is_admin(each) && each != "admin:Prometheus") lost.parts.insert("the action " + each);
    }
    if (names("admin:Prometheus")) return {kMetrics};
    return {};
  }

  // MinIO gives temporary credentials to every user, unless a policy denies it.
  bool includes_sessions(bool of_server) const {
    const auto is_sts = [](const std::string& each) { return each.starts_with("sts:"); };
    return includes("sts:AssumeRole") &&
           (of_server || (!negated_ && std::ranges::any_of(patterns_, is_sts)));
  }

 private:
  // Letter case counts in MinIO, which refuses a pattern that then matches no action.
  static bool is_spelt_as_in_minio(const std::string& pattern) {
    return std::ranges::any_of(split(kSameActions, ' '), [&](std::string_view name) {
      return matches_pattern(pattern, "s3:" + std::string(name));
    });
  }
  bool names(std::string_view action) const {
    return std::ranges::any_of(patterns_, [&](const std::string& each) {
      return matches_pattern(each, action) ||
             (matches_pattern(lower(each), lower(action)) && !is_spelt_as_in_minio(each));
    });
  }

  std::vector<std::string> patterns_;
  bool negated_ = false;
};

void note_bypassed_denials(const ActionList& actions, bool of_server, LostRights& lost) {
  for (const Bypassed& each : kBypassed) {
    if (actions.includes(each.denied) && !actions.includes(each.other))
      lost.requests.insert(fmt::format("a Deny of {} also refuses {}", each.denied, each.requests));
  }
  if (of_server && actions.includes(kListBuckets))
    lost.requests.insert("a Deny of s3:ListAllMyBuckets hides all buckets in ListBuckets");
}

// The patterns for one action. Nothing: the statement is about no resource of that action.
std::optional<Statement> scope_of(const std::string& action, const Resources& resources,
                                  bool allows, LostRights& lost) {
  Statement out{allows, {}};
  if (action == kListBuckets)
    return resources.has_server != resources.negated ? std::optional(out) : std::nullopt;
  if (action == "s3:GetObjectAcl" || action == "s3:GetObjectVersionAcl") {
    // MinIO asks about the object's bucket.
    out.paths = resources.in_buckets;
    if (!resources.in_buckets_is_exact)
      lost.requests.insert("s3:GetObjectAcl, because of a wildcard inside a bucket's name");
  } else if (resources.can_merge()) {
    out.paths = resources.buckets;
    out.paths.insert(resources.objects.begin(), resources.objects.end());
  } else {
    out.paths = auth::is_object_action(action) ? resources.objects : resources.buckets;
  }
  if (out.paths.empty() && !resources.negated) return std::nullopt;
  out.not_paths = resources.negated && !out.paths.empty();
  if (out.paths.empty() || out.paths.contains("*") ||
      (out.paths.contains("*/*") && auth::is_object_action(action))) {
    out.paths = {"*"};
  }
  return out;
}

// Replaces "s3:GetA" and "s3:GetB" by "s3:Get*", if there is no other such action. Only for
// denials, because later releases may have more actions.
std::set<std::string> with_wildcards(const std::set<std::string>& actions) {
  const auto has_all = [&](std::string_view prefix) {
    return std::ranges::all_of(auth::policy_actions().subspan(1), [&](const auto& row) {
      return !row.name.starts_with(prefix) || actions.contains(std::string(row.name));
    });
  };
  std::set<std::string> out;
  std::string prefix;
  for (const std::string& action : actions) {
    if (!prefix.empty() && action.starts_with(prefix)) continue;
    prefix.clear();
    for (size_t size = 3; size < action.size() && prefix.empty(); ++size) {
      const bool at_word = action[size] >= 'A' && action[size] <= 'Z';
      if (at_word && has_all(action.substr(0, size))) prefix = action.substr(0, size);
    }
    out.insert(prefix.empty() ? action : prefix + "*");
  }
  return out;
}

// Gives each action its resources and conditions, and joins the actions that have the same.
Statements translate_s3(const ActionList& actions, bool allows, const Resources& resources,
                        const Conditions& conditions, LostRights& lost) {
  Statements out;
  for (const std::string& action : actions.of_s3(allows)) {
    std::optional<Statement> scope = scope_of(action, resources, allows, lost);
    if (!scope) continue;
    for (json::object& condition : conditions.for_action(action, lost)) {
      scope->condition = std::move(condition);
      auto same = std::ranges::find_if(out, [&](const Statement& each) {
        return each.paths == scope->paths && each.not_paths == scope->not_paths &&
               each.condition == scope->condition;
      });
      if (same == out.end()) same = out.insert(same, *scope);
      same->actions.insert(action);
    }
  }
  if (allows || out.empty()) return out;
  note_bypassed_denials(actions, resources.has_server != resources.negated, lost);
  for (Statement& each : out) {
    if (actions.is_all_of_s3()) each.actions = with_wildcards(each.actions);
  }
  return out;
}

Status translate_statement(const json::value& given, const OtherName& user, Statements& out,
                           LostRights& lost) {
  const auto effect =
      texts_of(given.is_object() ? given.get_object().if_contains("Effect") : nullptr);
  if (effect.size() != 1 || (effect[0] != "Allow" && effect[0] != "Deny"))
    return {Code::kCorrupt, "it is not a policy"};
  const json::object& statement = given.get_object();
  const bool allows = effect[0] == "Allow";
  DRUMLIN_ASSIGN(const Conditions conditions, Conditions::read(statement, allows, user, lost));
  const ActionList actions(statement);
  const Resources resources = translate_resources(statement, allows, user, lost);
  const bool of_server = resources.has_server != resources.negated;
  std::set<std::string> of_admin = actions.of_administration(allows, of_server, lost);
  if (!allows && actions.includes_sessions(of_server)) of_admin.emplace("sts:*");
  if (!of_admin.empty()) {
    for (json::object& condition : conditions.for_action(kAdministration, lost))
      out.push_back({allows, of_admin, {"*"}, false, std::move(condition)});
  }
  for (Statement& each : translate_s3(actions, allows, resources, conditions, lost))
    out.push_back(std::move(each));
  return {};
}

json::object to_json(const Statement& statement) {
  const bool of_s3 = statement.actions.begin()->starts_with("s3:");
  json::array resources;
  for (const std::string& path : statement.paths)
    resources.emplace_back(of_s3 ? "arn:aws:s3:::" + path : path);
  json::object out;
  out["Effect"] = statement.allows ? "Allow" : "Deny";
  out["Action"] = json::array(statement.actions.begin(), statement.actions.end());
  out[statement.not_paths ? "NotResource" : "Resource"] = std::move(resources);
  if (!statement.condition.empty()) out["Condition"] = statement.condition;
  return out;
}

std::string document_of(const Statements& statements) {
  json::array all;
  for (const Statement& each : statements)
    all.push_back(to_json(each));
  json::object out;
  out["Version"] = "2012-10-17";
  out["Statement"] = std::move(all);
  return json::serialize(out);
}

// Joins statements that differ only in their resources.
Statements joined(const Statements& statements) {
  Statements out;
  std::map<std::string, size_t> places;
  for (const Statement& each : statements) {
    Statement rest = each;
    if (!each.not_paths) rest.paths.clear();
    const auto [place, is_new] = places.emplace(json::serialize(to_json(rest)), out.size());
    if (is_new) out.push_back(each);
    out[place->second].paths.insert(each.paths.begin(), each.paths.end());
  }
  return out;
}

}  // namespace

Result<Statements> translate_policy(const json::value& document, const OtherName& user,
                                    LostRights& lost) {
  if (!document.is_object()) return Status(Code::kCorrupt, "it is not a policy");
  const json::value* const listed = document.get_object().if_contains("Statement");
  Statements out;
  if (listed == nullptr || listed->is_null()) return out;
  for (const json::value& each : listed->is_array() ? listed->get_array() : json::array(1, *listed))
    DRUMLIN_TRY(translate_statement(each, user, out, lost));
  return out;
}

Statements all_rights() {
  json::object everything;
  everything["Action"] = "s3:*";
  return {{true, ActionList(everything).of_s3(true)}, {true, {kAdministration, kMetrics}}};
}

std::string policy_document(const Statements& statements, LostRights& lost, size_t max_bytes) {
  const Statement nothing{true, {"none:Nothing"}};
  std::string text = document_of(statements.empty() ? Statements{nothing} : joined(statements));
  const Status accepted =
      text.size() <= max_bytes
          ? auth::UserPolicy::parse(text).status()
          : Status(Code::kTooLarge, fmt::format("it has more than {} bytes", max_bytes));
  if (accepted.ok()) return text;
  // Without its denials, other policies of its holders would allow more than before.
  const bool denies = !std::ranges::all_of(statements, &Statement::allows);
  lost.parts.insert(fmt::format("all rights, and it {}, because its translation is refused: {}",
                                denies ? "denies everything" : "allows nothing",
                                accepted.message()));
  return document_of({denies ? Statement{false, {"*"}} : nothing});
}

}  // namespace drumlin::minio
