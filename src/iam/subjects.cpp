// The actions that users, groups, roles and managed policies have in common.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "auth/policy/trust_policy.h"
#include "auth/session_token.h"
#include "base/text/group_name.h"
#include "base/text/text.h"
#include "iam/actions.h"
#include "iam/roles.h"

namespace drumlin::iam {
namespace {

constexpr size_t kMaxTags = 50;
constexpr size_t kMaxTagKey = 128;
constexpr size_t kMaxTagValue = 256;
constexpr size_t kMaxPath = 512;
constexpr size_t kMaxDescription = 1000;
constexpr uint64_t kShortestMaxSession = 3600;
constexpr uint64_t kLongestMaxSession = auth::kMaxSessionDuration / 1s;

Status set_tags(const Call& call, Subject& subject) {
  const std::vector<std::string> keys = call.list("Tags", ".Key");
  if (std::set(keys.begin(), keys.end()).size() < keys.size())
    return invalid_input("Tags has a key twice");
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string value = call.get(member_name("Tags", i, ".Value"));
    DRUMLIN_TRY(check_text("A tag's key", keys[i], 1, kMaxTagKey));
    DRUMLIN_TRY(check_text("A tag's value", value, 0, kMaxTagValue));
    subject.set(std::string(kTagItem) + keys[i], value);
  }
  if (subject.items(kTagItem).size() <= kMaxTags) return {};
  return {Code::kTooLarge, fmt::format("There may be at most {} tags", kMaxTags)};
}

Status set_path(const std::string& path, Subject& subject) {
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (!path.starts_with('/') || !path.ends_with('/') || path.size() > kMaxPath ||
      !std::ranges::all_of(path, is_visible)) {
    return invalid_input("A path begins and ends with /, and has at most 512 ASCII characters");
  }
  subject.set(kPathItem, path);
  return {};
}

// Other tenants' users count as unknown: they cannot assume the role, and their names are private.
std::vector<std::string> unknown_principals(const Call& call, const auth::TrustPolicy& trust) {
  std::vector<std::string> out;
  const auto is_in_tenant = [&](const shard::UserRecord* user) {
    return tenant_of_name(user->name) == call.tenant();
  };
  for (const std::string& name : trust.named_users()) {
    if (std::ranges::any_of(call.table->users_named(name), is_in_tenant)) continue;
    out.push_back(fmt::format("the principal {} matches no user: write user/{}",
                              auth::quoted_for_warning("user/" + name),
                              name_in_tenant(call.tenant(), "[PATH/]NAME")));
  }
  return out;
}

Status set_role_attributes(const Call& call, Subject& role) {
  if (call.has("MaxSessionDuration")) {
    const uint64_t seconds = parse_unsigned(call.get("MaxSessionDuration")).value_or(0);
    if (seconds < kShortestMaxSession || seconds > kLongestMaxSession) {
      return invalid_input(fmt::format("MaxSessionDuration is a number from {} to {}",
                                       kShortestMaxSession, kLongestMaxSession));
    }
    role.set(kMaxSessionItem, std::to_string(seconds));
  }
  for (const char* const parameter : {"AssumeRolePolicyDocument", "PolicyDocument"}) {
    if (!call.has(parameter)) continue;
    const auto trust =
        auth::TrustPolicy::parse_new(call.get(parameter), call.table->settings().account_id);
    if (!trust.ok()) return call.malformed_policy(trust.status().message());
    if (trust->has_new_forms(role.tenant)) {
      if (!call.table->has_journal()) {
        return call.malformed_policy(
            "a principal can have an account or a path, and a claim another spelling, once all "
            "nodes are upgraded");
      }
      role.set(kTrustFormsItem, "1");
    }
    role.set(kTrustItem, call.get(parameter));
    call.answer.warnings = unknown_principals(call, *trust);
  }
  return {};
}

Status check_new_name(Type type, const std::string& parameter, std::string_view name) {
  if (type == Type::kGroup) {
    return valid_group_name(name) ? Status()
                                  : invalid_input(parameter + ": " + std::string(kGroupNameRule));
  }
  if (shard::valid_user_name(name)) return {};
  return invalid_input(parameter + " is 1 to 64 letters, digits or one of + = , . @ _ -");
}

// Two commands if the path changes too. The one with more reasons to refuse comes first.
Status rename_subject(Call& call, const Subject& before, const Subject& after) {
  const bool of_group = call.type == Type::kGroup;
  const Status renamed =
      call.change({shard::Rename{before.entity.name, after.entity.name, of_group}});
  if (renamed.is(Code::kAlreadyExists)) {
    return {Code::kAlreadyExists,
            fmt::format("The {} {} already exists", names_of(call.type).noun, after.name)};
  }
  if (!renamed.ok() || after.path() == before.path()) return renamed;
  const Status saved = call.save(after);
  if (saved.ok()) return {};
  return {Code::kOutcomeUnknown,
          "it has the new name, but perhaps not the new path: " + saved.message()};
}

// What must be removed before the subject, as at Amazon. The shard refuses the other conflicts.
std::string_view in_the_way(const Subject& subject) {
  if (subject.type == Type::kProvider) return {};
  if (subject.type == Type::kPolicy)
    return subject.items(kVersionItem).size() > 1 ? "versions besides the default one" : "";
  if (!subject.attached().empty()) return "attached policies";
  if (!subject.items(shard::kInlinePolicyItem).empty()) return "inline policies";
  if (subject.user == nullptr) return {};
  if (!subject.user->keys.empty()) return "access keys";
  return subject.user->groups.empty() ? "" : "memberships of groups";
}

}  // namespace

Status set_attributes(const Call& call, Subject& subject) {
  for (const char* const parameter : {"Path", "NewPath"}) {
    if (call.has(parameter)) DRUMLIN_TRY(set_path(call.get(parameter), subject));
  }
  if (call.has("Description")) {
    DRUMLIN_TRY(check_text("Description", call.get("Description"), 0, kMaxDescription));
    subject.set(kDescriptionItem, call.get("Description"));
  }
  if (subject.type == Type::kRole) DRUMLIN_TRY(set_role_attributes(call, subject));
  return set_tags(call, subject);
}

Status create_subject(Call& call) {
  const std::string element(names_of(call.type).element);
  const std::string name = call.get(element + "Name");
  DRUMLIN_TRY(check_new_name(call.type, element + "Name", name));
  Subject subject(call.type, call.tenant(), name);
  DRUMLIN_TRY(set_attributes(call, subject));
  std::string text;
  if (call.type == Type::kPolicy) {
    DRUMLIN_ASSIGN(text, call.policy_document("PolicyDocument"));
  }
  DRUMLIN_ASSIGN(const Subject created, call.create(subject, std::move(text)));
  describe(call, created, call.result.child(element));
  return {};
}

Status get_subject(Call& call) {
  if (call.type == Type::kUser && !call.has("UserName") && call.request.who.is_root()) {
    const XmlNode root = call.result.child("User");
    const auth::PolicyCaller caller =
        auth::policy_caller(call.request.who, call.request.root_access_key);
    root.text("UserId", caller.account_id.empty() ? caller.id : caller.account_id);
    root.text("Arn", caller.arn());
    root.time("CreateDate", WallTime());
    return {};
  }
  DRUMLIN_ASSIGN(const Subject subject, call.subject());
  describe(call, subject, call.result.child(names_of(call.type).element));
  return call.type == Type::kGroup ? list_members(call, subject) : Status();
}

Status list_subjects(Call& call) {
  // These two are parameters of ListPolicies only.
  const std::string scope = call.get("Scope", "All");
  if (scope != "All" && scope != "AWS" && scope != "Local")
    return invalid_input("Scope must be All, AWS or Local");
  DRUMLIN_ASSIGN(const bool only_attached, call.flag("OnlyAttached"));
  const auto is_wanted = [&](Type type, const std::string& stored) {
    if (only_attached && attachment_count(call, stored) == 0) return false;
    if (scope == "All") return true;
    const auto policy = find_subject(*call.table, type, call.tenant(), without_tenant(stored));
    return policy && (policy->policy == nullptr || policy->is_amazons()) == (scope == "AWS");
  };
  DRUMLIN_ASSIGN(const auto subjects, call.page({call.type}, is_wanted));
  describe_all(call, subjects, names_of(call.type).plural);
  return {};
}

Status update_subject(Call& call) {
  DRUMLIN_ASSIGN(const Subject before, call.subject());
  Subject after = before;
  DRUMLIN_TRY(set_attributes(call, after));
  const std::string parameter = fmt::format("New{}Name", names_of(call.type).element);
  after.name = call.get(parameter, before.name);
  const bool renames = after.name != before.name;
  if (renames) {
    DRUMLIN_TRY(check_new_name(call.type, parameter, after.name));
    after.entity.name = stored_name(call.type, call.tenant(), after.name);
  }
  if (renames || after.path() != before.path()) {
    DRUMLIN_TRY(call.check_denials(after.spellings()));
    DRUMLIN_TRY(check_rename(call, before, after));
  }
  if (renames) return rename_subject(call, before, after);
  if (call.request.action == "UpdateRoleDescription")
    describe(call, after, call.result.child("Role"));
  return call.save(after);
}

Status delete_subject(Call& call) {
  DRUMLIN_ASSIGN(const Subject subject, call.subject());
  if (const std::string_view what = in_the_way(subject); !what.empty()) {
    return {Code::kFailedPrecondition, fmt::format("The {} {} has {}: remove them first",
                                                   names_of(call.type).noun, subject.name, what)};
  }
  const std::string& name = subject.entity.name;
  const auto remove = [&](shard::CheckedEntity checked) {
    if (call.type == Type::kGroup) return call.change({shard::DeleteGroup{name, checked}});
    if (call.type == Type::kPolicy) return call.change({shard::DeletePolicy{name, checked}});
    if (call.type == Type::kProvider) return call.change({shard::DeleteProvider{name}});
    return call.change({shard::DeleteUser{name, checked}});
  };
  // The shard checks again, since another request may add something meanwhile.
  const Status removed = remove(subject.entity.version);
  return removed.is(Code::kUnsupported) ? remove(std::nullopt) : removed;
}

Status untag_subject(Call& call) {
  DRUMLIN_ASSIGN(Subject subject, call.subject());
  for (const std::string& key : call.list("TagKeys"))
    subject.erase(std::string(kTagItem) + key);
  return call.save(subject);
}

Status list_tags(Call& call) {
  DRUMLIN_ASSIGN(const Subject subject, call.subject());
  auto tags = subject.items(kTagItem);
  DRUMLIN_TRY(call.keep_page(tags));
  describe_tags(tags, call.result);
  return {};
}

}  // namespace drumlin::iam
