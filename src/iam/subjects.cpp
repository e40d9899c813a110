// The actions that users, groups, roles and managed policies have in common.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "auth/policy/trust_policy.h"
#include "auth/session_token.h"
#include "base/text/text.h"
#include "iam/actions.h"

namespace drumlin::iam {
namespace {

constexpr size_t kMaxTags = 50;
constexpr size_t kMaxTagKey = 128;
constexpr size_t kMaxTagValue = 256;
constexpr size_t kMaxPath = 512;
constexpr size_t kMaxDescription = 1000;
constexpr uint64_t kLeastMaxSession = 3600;
constexpr uint64_t kMostMaxSession = auth::kMaxSessionDuration / 1s;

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

Status set_role_attributes(const Call& call, Subject& role) {
  if (call.has("MaxSessionDuration")) {
    const uint64_t seconds = parse_unsigned(call.get("MaxSessionDuration")).value_or(0);
    if (seconds < kLeastMaxSession || seconds > kMostMaxSession) {
      return invalid_input(fmt::format("MaxSessionDuration is a number from {} to {}",
                                       kLeastMaxSession, kMostMaxSession));
    }
    role.set(kMaxSessionItem, std::to_string(seconds));
  }
  for (const char* const parameter : {"AssumeRolePolicyDocument", "PolicyDocument"}) {
    if (!call.has(parameter)) continue;
    const auto trust = auth::TrustPolicy::parse(call.get(parameter));
    if (!trust.ok()) return call.malformed_policy(trust.status().message());
    role.set(kTrustItem, call.get(parameter));
  }
  return {};
}

// The parameters of ListPolicies.
Status filter_policies(const Call& call, std::map<std::string, Subject>& policies) {
  const std::string scope = call.get("Scope", "All");
  if (scope != "All" && scope != "AWS" && scope != "Local")
    return invalid_input("Scope must be All, AWS or Local");
  DRUMLIN_ASSIGN(const bool only_attached, call.flag("OnlyAttached"));
  std::erase_if(policies, [&](const auto& each) {
    return scope == (each.second.policy != nullptr ? "AWS" : "Local") ||
           (only_attached && attachment_count(call, each.second) == 0);
  });
  return {};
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
  if (!shard::valid_user_name(name))
    return invalid_input(element + "Name is 1 to 64 letters, digits or one of + = , . @ _ -");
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
    root.text("UserId", auth::canonical_user_id(shard::kRootUser, call.request.root_access_key));
    root.text("Arn", "arn:aws:iam:::root");
    root.time("CreateDate", WallTime());
    return {};
  }
  DRUMLIN_ASSIGN(const Subject subject, call.subject());
  describe(call, subject, call.result.child(names_of(call.type).element));
  if (call.type != Type::kGroup) return {};
  auto members = members_of(call, subject);
  DRUMLIN_TRY(call.keep_page(members));
  const XmlNode list = call.result.child("Users");
  for (const auto& [name, user] : members)
    describe(call, user, list.child("member"));
  return {};
}

Status list_subjects(Call& call) {
  auto subjects = call.all(call.type);
  call.keep_path(subjects);
  if (call.type == Type::kPolicy) DRUMLIN_TRY(filter_policies(call, subjects));
  DRUMLIN_TRY(call.keep_page(subjects));
  const XmlNode list = call.result.child(names_of(call.type).plural);
  for (const auto& [name, subject] : subjects)
    describe(call, subject, list.child("member"));
  return {};
}

Status update_subject(Call& call) {
  DRUMLIN_ASSIGN(Subject subject, call.subject());
  const std::string renames = fmt::format("New{}Name", names_of(call.type).element);
  if (call.get(renames, subject.name) != subject.name)
    return invalid_input("Names cannot be changed: create another, and delete this one");
  DRUMLIN_TRY(set_attributes(call, subject));
  if (call.request.action == "UpdateRoleDescription")
    describe(call, subject, call.result.child("Role"));
  return call.save(subject);
}

Status delete_subject(Call& call) {
  DRUMLIN_ASSIGN(const Subject subject, call.subject());
  if (const std::string_view what = in_the_way(subject); !what.empty()) {
    return {Code::kFailedPrecondition, fmt::format("The {} {} has {}: remove them first",
                                                   names_of(call.type).noun, subject.name, what)};
  }
  const std::string& name = subject.entity.name;
  if (call.type == Type::kGroup) return call.change({shard::DeleteGroup{name}});
  if (call.type == Type::kPolicy) return call.change({shard::DeletePolicy{name}});
  if (call.type == Type::kProvider) return call.change({shard::DeleteProvider{name}});
  return call.change({shard::DeleteUser{name}});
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
