#include <algorithm>

#include "base/hash/digest.h"
#include "iam/actions.h"

namespace drumlin::iam {

// That of a user or role is its owner ID, which ACLs and GetCallerIdentity use.
std::string id_of(const Call& call, const Subject& subject) {
  constexpr size_t kDigits = 32;
  if (subject.user != nullptr)
    return auth::canonical_user_id(subject.user->id, call.request.root_access_key);
  return hex(sha256(subject.resource())).substr(0, kDigits);
}

size_t attachment_count(const Call& call, const Subject& policy) {
  const auto has_it = [&](const auto& holder) {
    return std::ranges::count(holder.policies, policy.entity.name) > 0;
  };
  return static_cast<size_t>(std::ranges::count_if(call.table->users(), has_it) +
                             std::ranges::count_if(call.table->groups(), has_it));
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
  out.text("Arn", subject.arn());
  out.time("CreateDate", subject.entity.created);
  if (const auto text = subject.get(kDescriptionItem); !text.empty()) out.text("Description", text);
  if (subject.type == Type::kRole) {
    out.text("AssumeRolePolicyDocument", percent_encode(subject.get(kTrustItem), false));
    out.number("MaxSessionDuration", subject.max_session_seconds());
  }
  if (subject.type == Type::kPolicy) {
    out.text("DefaultVersionId", default_version(subject));
    out.number("AttachmentCount", attachment_count(call, subject));
    out.number("PermissionsBoundaryUsageCount", 0);
    out.boolean("IsAttachable", true);
    out.time("UpdateDate", subject.policy != nullptr ? subject.policy->changed : WallTime());
  }
  if (const auto tags = subject.items(kTagItem); !tags.empty()) describe_tags(tags, out);
}

}  // namespace drumlin::iam
