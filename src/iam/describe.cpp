#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hash/digest.h"
#include "iam/actions.h"
#include "shard/users/table_space.h"

namespace drumlin::iam {
namespace {

// Of a user with a key.
constexpr uint64_t kTypicalRecordBytes = 300;

// A group keeps it when it is renamed, and a later group of its former name has another.
std::string source_of_id(const Subject& subject) {
  const shard::GroupRecord* const group = subject.group;
  if (group != nullptr && group->serial != 0)
    return fmt::format("group {} {}", group->serial, unix_nanos(group->created));
  if (group != nullptr && !group->first_name.empty())
    return Subject(Type::kGroup, subject.tenant, without_tenant(group->first_name)).resource();
  return subject.resource();
}

}  // namespace

// That of a user or role is its owner ID, which ACLs and GetCallerIdentity use.
std::string id_of(const Call& call, const Subject& subject) {
  constexpr size_t kDigits = 32;
  if (subject.user != nullptr)
    return auth::canonical_user_id(subject.user->id, call.request.root_access_key);
  return hex(sha256(source_of_id(subject))).substr(0, kDigits);
}

size_t attachment_count(const Call& call, std::string_view policy) {
  if (!call.attachments) {
    auto& counts = call.attachments.emplace();
    const auto count = [&](const auto& holder) {
      for (const std::string& name : holder.policies)
        ++counts[name];
    };
    each_user(*call.table, call.tenant(), count);
    each_name(*call.table, Type::kGroup, call.tenant(), {}, [&](std::string_view name) {
      if (const auto* group = call.table->group(stored_name(Type::kGroup, call.tenant(), name)))
        count(*group);
      return true;
    });
  }
  const auto found = call.attachments->find(policy);
  return found == call.attachments->end() ? 0 : found->second;
}

void describe_tags(const std::map<std::string, shard::EntityItem>& tags, const XmlNode& out) {
  const XmlNode list = out.child("Tags");
  for (const auto& [key, item] : tags) {
    const XmlNode member = list.child("member");
    member.text("Key", key);
    member.text("Value", item.value);
  }
}

void describe(const Call& call, const Subject& subject, const XmlNode& out) {
  const std::string element(names_of(subject.type).element);
  out.text("Path", subject.path());
  out.text(element + "Name", subject.name);
  out.text(element + "Id", id_of(call, subject));
  out.text("Arn", call.arn_of(subject));
  out.time("CreateDate", subject.entity.created);
  if (const auto text = subject.get(kDescriptionItem); !text.empty()) out.text("Description", text);
  if (subject.type == Type::kRole) {
    out.text("AssumeRolePolicyDocument", percent_encode(subject.get(kTrustItem), false));
    out.number("MaxSessionDuration", subject.max_session_seconds());
  }
  if (subject.type == Type::kPolicy) {
    out.text("DefaultVersionId", default_version(subject));
    out.number("AttachmentCount", attachment_count(call, subject.entity.name));
    out.number("PermissionsBoundaryUsageCount", 0);
    out.boolean("IsAttachable", true);
    out.time("UpdateDate", subject.policy != nullptr ? subject.policy->changed : WallTime());
  }
  if (const auto tags = subject.items(kTagItem); !tags.empty()) describe_tags(tags, out);
}

void describe_all(const Call& call, const std::vector<Subject>& subjects, std::string_view list) {
  const XmlNode out = call.result.child(list);
  for (const Subject& subject : subjects)
    describe(call, subject, out.child("member"));
}

Status get_account_summary(Call& call) {
  const auto count = [&](Type type) {
    size_t out = 0;
    each_name(*call.table, type, call.tenant(), {}, [&](std::string_view name) {
      const auto policy = type == Type::kPolicy
                              ? find_subject(*call.table, type, call.tenant(), name)
                              : std::nullopt;
      if (!policy || (policy->policy != nullptr && !policy->is_amazons())) ++out;
      return true;
    });
    return out;
  };
  const uint32_t level = call.table->has_journal() ? shard::kKeyDetails : shard::kImports;
  size_t policies_in_use = 0;
  each_name(*call.table, Type::kPolicy, call.tenant(), {}, [&](std::string_view name) {
    if (attachment_count(call, stored_name(Type::kPolicy, call.tenant(), name)) > 0)
      ++policies_in_use;
    return true;
  });
  const size_t users = count(Type::kUser);
  const size_t groups = count(Type::kGroup);
  const size_t roles = count(Type::kRole);
  const size_t policies = count(Type::kPolicy);
  constexpr size_t kInlineBytes = shard::kMaxPoliciesOfOne * auth::kMaxPolicyBytes;
  std::vector<std::pair<std::string_view, size_t>> entries = {
      {"Users", users},
      {"Groups", groups},
      {"Roles", roles},
      {"Policies", policies},
      {"PolicyVersionsInUse", policies_in_use},
      {"Providers", count(Type::kProvider)},
      {"InstanceProfiles", 0},
      {"ServerCertificates", 0},
      {"MFADevices", 0},
      {"MFADevicesInUse", 0},
      {"AccountMFAEnabled", 0},
      {"AccountPasswordPresent", 0},
      {"AccountSigningCertificatesPresent", 0},
      {"AccountAccessKeysPresent", call.tenant() == kDefaultTenant ? 1 : 0},  // root's
      {"AccessKeysPerUserQuota", shard::max_keys_of_user(level)},
      {"GroupsPerUserQuota", shard::kMaxGroupsOfUser},
      {"AttachedPoliciesPerUserQuota", shard::kMaxPoliciesOfOne},
      {"AttachedPoliciesPerGroupQuota", shard::kMaxPoliciesOfOne},
      {"AttachedPoliciesPerRoleQuota", shard::kMaxPoliciesOfOne},
      {"PolicySizeQuota", auth::kMaxPolicyBytes},
      {"VersionsPerPolicyQuota", kMaxPolicyVersions},
      {"AssumeRolePolicySizeQuota", auth::kMaxPolicyBytes},
      {"UserPolicySizeQuota", kInlineBytes},
      {"GroupPolicySizeQuota", kInlineBytes},
      {"RolePolicySizeQuota", kInlineBytes},
      {"InstanceProfilesQuota", 0},
      {"ServerCertificatesQuota", 0},
      {"SigningCertificatesPerUserQuota", 0},
  };
  // Only the bytes of all these together are limited, so each quota is an estimate. It would be far
  // too high for the limits of earlier feature levels.
  if (call.table->has_journal()) {
    const size_t room = shard::max_table_bytes(call.tenant()) / kTypicalRecordBytes;
    entries.insert(entries.end(), {{"UsersQuota", std::max(room, users)},
                                   {"GroupsQuota", std::max(room, groups)},
                                   {"RolesQuota", std::max(room, roles)},
                                   {"PoliciesQuota", std::max(room, policies)},
                                   {"PolicyVersionsInUseQuota", std::max(room, policies_in_use)}});
  }
  const XmlNode summary = call.result.child("SummaryMap");
  for (const auto& [key, value] : entries) {
    const XmlNode entry = summary.child("entry");
    entry.text("key", key);
    entry.number("value", value);
  }
  return {};
}

}  // namespace drumlin::iam
