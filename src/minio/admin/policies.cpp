#include "minio/admin/policies.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <set>
#include <utility>

#include "auth/policy/user_policy.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "minio/admin/requests.h"
#include "minio/admin/routes.h"
#include "minio/policy_translation.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

constexpr std::string_view kCannedPolicies[] = {"consoleAdmin", "diagnostics", "readonly",
                                                "readwrite", "writeonly"};

bool is_canned(std::string_view name) {
  return std::ranges::count(kCannedPolicies, name) != 0;
}

Statements allow_as_minio(const json::array& actions) {
  const json::object statement{{"Effect", "Allow"}, {"Action", actions}, {"Resource", "*"}};
  LostRights none;
  return translate_policy(json::object{{"Statement", statement}}, std::nullopt, none).value();
}

// Empty for the policies of administrators, whose actions differ. REQUIRES: is_canned(name).
json::array canned_actions(std::string_view name) {
  if (name == "readonly") return {"s3:GetBucketLocation", "s3:GetObject"};
  if (name == "readwrite") return json::array(1, "s3:*");
  return name == "writeonly" ? json::array(1, "s3:PutObject") : json::array();
}

std::string canned_text(std::string_view name) {
  Statements rights = all_rights();
  if (name == "diagnostics") rights = {Statement{true, {"admin:ViewMetrics", "admin:ViewStatus"}}};
  if (!canned_actions(name).empty()) rights = allow_as_minio(canned_actions(name));
  LostRights none;
  return policy_document(rights, none);
}

std::string canned_as_in_minio(std::string_view name) {
  if (canned_actions(name).empty()) return canned_text(name);
  const json::object statement{{"Effect", "Allow"},
                               {"Action", canned_actions(name)},
                               {"Resource", json::array(1, "arn:aws:s3:::*")}};
  return json::serialize(
      json::object{{"Version", "2012-10-17"}, {"Statement", json::array(1, statement)}});
}

// Empty for kNoRights.
std::string_view shown_policy(std::string_view stored) {
  const std::string_view name = without_tenant(stored);
  if (name == kNoRights) return {};
  return name.starts_with(kPolicyPrefix) ? name.substr(kPolicyPrefix.size()) : name;
}

const shard::PolicyRecord* stored_policy(const AdminCall& call, const std::string& stored) {
  return call.table->policies().find(stored);
}

// The stored name of a policy, which need not exist. Policies that were written with Drumlin's own
// tools have no prefix.
Result<std::string> resolve_policy(const AdminCall& call, const std::string& name) {
  DRUMLIN_ASSIGN(std::string plain, call.stored_name(name));
  std::string prefixed = name_in_tenant(call.tenant(), std::string(kPolicyPrefix) + name);
  const bool is_drumlins = !is_canned(name) && shown_policy(plain) == name &&
                           stored_policy(call, plain) != nullptr &&
                           stored_policy(call, prefixed) == nullptr;
  return is_drumlins ? plain : prefixed;
}

Result<std::string> existing_policy(AdminCall& call, const std::string& name) {
  DRUMLIN_ASSIGN(std::string stored, resolve_policy(call, name));
  if (is_canned(name) || stored_policy(call, stored) != nullptr) return stored;
  return call.refuse({404, "XMinioAdminNoSuchPolicy"}, "policy \"" + name + "\" does not exist");
}

const std::string& shown_text(const shard::PolicyRecord& policy) {
  return policy.given.empty() ? policy.text : policy.given;
}

// Below the feature level, older nodes would drop the given text.
Status put_translated(const AdminCall& call, shard::PutPolicy put) {
  if (!call.table->has_journal()) put.given.clear();
  return call.change({std::move(put)});
}

// A canned policy is stored when it is first attached, unless another request writes it meanwhile.
Status attach_stored(const AdminCall& call, const shard::AttachPolicy& attach) {
  if (stored_policy(call, attach.policy) == nullptr) {
    const std::string_view name = shown_policy(attach.policy);
    const Status stored = put_translated(call, {.policy = attach.policy,
                                                .text = canned_text(name),
                                                .given = canned_as_in_minio(name),
                                                .only_new = true});
    if (!stored.is(Code::kAborted)) DRUMLIN_TRY(stored);
  }
  return call.change({attach});
}

json::value policy_as_json(std::string_view text) {
  json::error_code error;
  return json::parse(text, error);  // null if it is nested too deeply
}

// A user or a group.
struct PolicyHolder {
  std::string name;
  bool is_group = false;
  std::vector<std::string> policies;
};

Result<PolicyHolder> find_holder(AdminCall& call, const std::string& name, bool is_group) {
  call.subjects.push_back((is_group ? "group " : "user ") + name);
  if (is_group) {
    DRUMLIN_ASSIGN(const shard::GroupRecord* const group, call.find_group(name));
    return PolicyHolder{group->name, true, group->policies};
  }
  DRUMLIN_ASSIGN(const shard::UserRecord* const user, call.find_user(name));
  return PolicyHolder{user->name, false, user->policies};
}

// The stored names of those policies that the holder lacks.
Result<std::vector<std::string>> missing_policies(AdminCall& call, const PolicyHolder& holder,
                                                  const std::vector<std::string>& names) {
  std::vector<std::string> out;
  for (const std::string& name : names) {
    DRUMLIN_ASSIGN(std::string stored, existing_policy(call, name));
    if (!contains(holder.policies, stored) && !contains(out, stored))
      out.push_back(std::move(stored));
  }
  if (holder.policies.size() + out.size() <= shard::kMaxPoliciesOfOne) return out;
  return Status(Code::kTooLarge,
                fmt::format("a user or group has at most {} policies: detach some first",
                            shard::kMaxPoliciesOfOne));
}

Status attach_all(AdminCall& call, const PolicyHolder& holder,
                  const std::vector<std::string>& stored) {
  for (const std::string& policy : stored) {
    call.subjects.push_back("attach " + policy);
    DRUMLIN_TRY(attach_stored(call, {policy, holder.name, holder.is_group}));
  }
  return {};
}

Status detach_all(AdminCall& call, const PolicyHolder& holder,
                  const std::vector<std::string>& stored) {
  if (stored.empty()) return {};
  for (const shard::UserRecord& user : call.table->users()) {
    if (holder.is_group ? contains(user.groups, holder.name) : user.name == holder.name)
      DRUMLIN_TRY(prevent_default_rights(call, user));
  }
  for (const std::string& policy : stored) {
    call.subjects.push_back("detach " + policy);
    DRUMLIN_TRY(call.change(
        {shard::AttachPolicy{policy, holder.name, holder.is_group, /*attached=*/false}}));
  }
  return {};
}

Result<std::string> report_attachment(AdminCall& call, std::string_view field,
                                      const std::vector<std::string>& stored) {
  if (stored.empty()) {
    return call.refuse({400, "XMinioAdminPolicyChangeAlreadyApplied"},
                       "this change of policies is already in effect");
  }
  json::array names;
  for (const std::string& policy : stored)
    names.emplace_back(shown_policy(policy));
  return json::serialize(
      json::object{{field, std::move(names)}, {"updatedAt", rfc3339(call.runtime.clock().wall())}});
}

// Whether Drumlin has the action and MinIO does not, so that a translation would drop it.
bool is_only_drumlins(const json::string& name) {
  // MinIO has these, but they allow nothing alone, or belong to features that Drumlin lacks.
  constexpr std::string_view kWithoutEffect =
      "s3:DeleteObjectVersion s3:DeleteObjectVersionTagging s3:GetObjectVersionForReplication "
      "s3:GetObjectVersionTagging s3:PutObjectVersionTagging s3:ReplicateTags";
  if (lower(name).starts_with("kv:")) return true;
  const auto action = auth::Action::named(name);
  return action && std::ranges::count(split(kWithoutEffect, ' '), action->name()) == 0 &&
         allow_as_minio(json::array(1, name)).empty();
}

void find_drumlins_actions(const json::value& value, bool in_actions, LostRights& found) {
  if (value.is_string() && in_actions && is_only_drumlins(value.get_string()))
    found.parts.insert("the action " + std::string(value.get_string()));
  if (const json::array* const items = value.if_array()) {
    for (const json::value& each : *items)
      find_drumlins_actions(each, in_actions, found);
  }
  if (const json::object* const fields = value.if_object()) {
    for (const json::key_value_pair& each : *fields)
      find_drumlins_actions(each.value(), each.key() == "Action", found);
  }
}

Result<std::string> translate_text(std::string_view text, const OtherName& user, size_t max_bytes) {
  std::string detail;
  if (const auto parsed = auth::UserPolicy::parse(text, &detail); !parsed.ok())
    return detail.empty() ? parsed.status() : parsed.status().with_suffix(" (" + detail + ")");
  LostRights lost;
  const json::value document = policy_as_json(text);
  find_drumlins_actions(document, /*in_actions=*/false, lost);
  DRUMLIN_ASSIGN(const Statements statements, translate_policy(document, user, lost));
  std::string out = policy_document(statements, lost, max_bytes);
  if (lost.parts.empty()) return out;
  return Status(Code::kInvalidArgument,
                fmt::format("this part of the policy cannot be translated: {}. Remove it, or write "
                            "the policy in Drumlin's terms with `drumlin admin policy put`",
                            fmt::join(lost.parts, "; ")));
}

}  // namespace

Result<std::string> translate_whole(AdminCall& call, std::string_view text, const OtherName& user,
                                    size_t max_bytes) {
  Result<std::string> out =
      call.runtime.offload([&] { return translate_text(text, user, max_bytes); });
  if (out.ok()) return out;
  return call.refuse({400, "XMinioMalformedIAMPolicy"}, out.status().message());
}

std::set<std::string_view> shown_policy_names(const std::vector<std::string>& stored) {
  std::set<std::string_view> names;
  for (const std::string& policy : stored)
    names.insert(shown_policy(policy));
  names.erase("");
  return names;
}

std::string shown_policies(const std::vector<std::string>& stored) {
  return fmt::format("{}", fmt::join(shown_policy_names(stored), ","));
}

Status attach_no_rights(const AdminCall& call, const std::string& user) {
  const std::string policy = name_in_tenant(call.tenant(), kNoRights);
  LostRights none;
  const std::string text = policy_document({}, none);
  const shard::PolicyRecord* const present = stored_policy(call, policy);
  if (present == nullptr || present->text != text)
    DRUMLIN_TRY(call.change({shard::PutPolicy{policy, text}}));
  return call.change({shard::AttachPolicy{policy, user}});
}

Status attach_all_rights(AdminCall& call, const std::string& user) {
  DRUMLIN_ASSIGN(const std::string policy, existing_policy(call, "consoleAdmin"));
  return attach_stored(call, {policy, user});
}

Status prevent_default_rights(const AdminCall& call, const shard::UserRecord& user) {
  // Users of single sign-on have no default rights.
  const bool needed = !call.table->rights_of(user).policies.empty() && user.identity.empty() &&
                      !contains(user.policies, name_in_tenant(call.tenant(), kNoRights));
  return needed ? attach_no_rights(call, user.name) : Status();
}

Result<std::string> put_policy(AdminCall& call) {
  DRUMLIN_ASSIGN(const std::string stored, resolve_policy(call, call.parameter("name")));
  if (!shard::valid_user_name(without_tenant(stored))) {
    return Status(Code::kInvalidArgument,
                  fmt::format("the name of a policy has at most {} characters",
                              shard::kMaxUserNameBytes - kPolicyPrefix.size()));
  }
  const std::string given = drumlin::text_of(call.body);
  // Older nodes cannot read a larger text.
  const size_t max_bytes =
      call.table->has_journal() ? auth::kMaxTranslatedPolicyBytes : auth::kMaxPolicyBytes;
  DRUMLIN_ASSIGN(const std::string text, translate_whole(call, given, std::nullopt, max_bytes));
  DRUMLIN_TRY(put_translated(call, {stored, text, given}));
  return std::string();
}

Result<std::string> remove_policy(AdminCall& call) {
  const std::string name = call.parameter("name");
  DRUMLIN_ASSIGN(const std::string stored, resolve_policy(call, name));
  if (is_canned(name))
    return Status(Code::kInvalidArgument, "policy \"" + name + "\" is built in, and stays");
  const Status removed = call.change({shard::DeletePolicy{stored}});
  if (removed.is(Code::kFailedPrecondition))
    return call.refuse({400, "XMinioIAMPolicyInUse"}, removed.message());
  if (!removed.ok() && !removed.is(Code::kNotFound)) return removed;
  return std::string();
}

Result<std::string> list_policies(AdminCall& call) {
  json::object out;
  for (const std::string_view name : kCannedPolicies)
    out[name] = policy_as_json(canned_as_in_minio(name));
  for (const shard::PolicyRecord& policy : call.table->policies()) {
    if (!call.in_tenant(policy.name)) continue;
    const std::string name(shown_policy(policy.name));
    const auto stored = resolve_policy(call, name);
    if (stored.ok() && *stored == policy.name) out[name] = policy_as_json(shown_text(policy));
  }
  return json::serialize(out);
}

Result<std::string> show_policy(AdminCall& call) {
  const std::string name = call.parameter("name");
  DRUMLIN_ASSIGN(const std::string stored, existing_policy(call, name));
  const shard::PolicyRecord* const policy = stored_policy(call, stored);
  std::string text = policy != nullptr ? shown_text(*policy) : canned_as_in_minio(name);
  if (call.parameter("v") != "2") return text;
  json::object out{{"PolicyName", name}, {"Policy", policy_as_json(text)}};
  if (policy != nullptr) out["UpdateDate"] = rfc3339(policy->changed);
  return json::serialize(out);
}

Result<std::string> attach_policies(AdminCall& call) {
  DRUMLIN_ASSIGN(const AttachmentRequest request, parse_attachment_request(call.body));
  DRUMLIN_ASSIGN(const PolicyHolder holder, find_holder(call, request.holder, request.of_group));
  DRUMLIN_ASSIGN(const auto added, missing_policies(call, holder, request.policies));
  DRUMLIN_TRY(attach_all(call, holder, added));
  return report_attachment(call, "policiesAttached", added);
}

Result<std::string> detach_policies(AdminCall& call) {
  DRUMLIN_ASSIGN(const AttachmentRequest request, parse_attachment_request(call.body));
  DRUMLIN_ASSIGN(const PolicyHolder holder, find_holder(call, request.holder, request.of_group));
  std::vector<std::string> removed = holder.policies;
  std::erase_if(removed, [&](const std::string& each) {
    return shown_policy(each).empty() || !contains(request.policies, shown_policy(each));
  });
  DRUMLIN_TRY(detach_all(call, holder, removed));
  return report_attachment(call, "policiesDetached", removed);
}

// `mc admin policy set` of releases before 2023, which replaces the holder's policies.
Result<std::string> set_policies(AdminCall& call) {
  const std::string is_group = call.parameter("isGroup");
  if (is_group != "true" && is_group != "false")
    return Status(Code::kInvalidArgument, "the parameter isGroup must be true or false");
  DRUMLIN_ASSIGN(const PolicyHolder holder,
                 find_holder(call, call.parameter("userOrGroup"), is_group == "true"));
  const std::string listed = call.parameter("policyName");
  std::vector<std::string> names;
  std::vector<std::string> removed = holder.policies;
  std::erase(removed, name_in_tenant(call.tenant(), kNoRights));
  for (const std::string_view name : split(listed, ',')) {
    if (trim(name).empty()) continue;
    DRUMLIN_ASSIGN(const std::string stored, existing_policy(call, names.emplace_back(trim(name))));
    std::erase(removed, stored);
  }
  DRUMLIN_ASSIGN(const auto added, missing_policies(call, holder, names));
  DRUMLIN_TRY(attach_all(call, holder, added));
  DRUMLIN_TRY(detach_all(call, holder, removed));
  return std::string();
}

}  // namespace drumlin::minio
