#include "router/buckets/policies.h"

#include <algorithm>

#include "auth/rights.h"
#include "store/objects.h"

namespace drumlin::router {
namespace {

constexpr std::string_view kPrivate = "private";
constexpr std::string_view kToBucketOwner = "bucket-owner-full-control";
constexpr size_t kRememberedBytes = 4u << 20;

}  // namespace

const auth::BucketRules* Policies::rules_of(const shard::BucketRecord& bucket) {
  const std::string_view policy = bucket.setting(shard::kPolicyItem);
  const std::string_view acl = bucket.setting(shard::kAclItem);
  const std::string_view ownership = bucket.setting(shard::kOwnershipItem);
  const std::string_view block = bucket.setting(shard::kPublicAccessItem);
  if (policy.empty() && acl.empty() && ownership.empty() && block.empty()) return nullptr;
  const std::array texts = {policy, acl, ownership, block, bucket.setting(shard::kVersioningItem)};
  const auto known = by_bucket_.find(bucket.name);
  if (known != by_bucket_.end() && std::ranges::equal(known->second.texts, texts)) {
    return &known->second.settings->rules();
  }
  const size_t bytes = bucket.name.size() + policy.size() + acl.size();
  if (bytes_ + bytes > kRememberedBytes) {
    by_bucket_.clear();
    bytes_ = 0;
  }
  bytes_ += bytes;
  Compiled& now = by_bucket_[bucket.name];
  std::ranges::copy(texts, now.texts.begin());
  return &now.settings.emplace(bucket).rules();
}

Status Policies::may_use(const shard::BucketRecord& bucket, std::string_view key,
                         const store::Call& call, const shard::ObjectAttributes* object) {
  const auth::BucketRules* const rules = rules_of(bucket);
  if (object == nullptr) return call.may_use(bucket, rules, key);
  const auth::ObjectRules found{object->owner, object->acl, &object->tags};
  return call.may_use(bucket, rules, key, &found);
}

bool Policies::ask_about(auth::PolicyKey wanted, const shard::BucketRecord& bucket,
                         std::string_view key, const store::Call& call) {
  const auth::Access& access = call.access;
  if (!access.in.context) return false;
  const auth::BucketRules* const rules = rules_of(bucket);
  if (rules != nullptr && rules->policy != nullptr && rules->policy->asks_about(wanted))
    return true;
  if (!access.who.rights) return false;
  const std::string path = bucket.name + "/" + std::string(key);
  const auto asks = [&](const auth::Action& action) {
    return access.who.rights->ask_about(wanted, action.name(), path, *access.in.context);
  };
  return asks(access.action) || std::ranges::any_of(access.also, asks);
}

Status Policies::takes(const shard::BucketRecord& bucket, std::string_view acl) {
  const auth::BucketRules* const rules = rules_of(bucket);
  if (rules == nullptr || acl.empty()) return {};
  if (rules->ownership == auth::Ownership::kEnforced && acl != kToBucketOwner) {
    return {Code::kFailedPrecondition, Reason::kAclsDisabled,
            "the bucket takes no access control lists"};
  }
  if (rules->block.block_acls && auth::is_public_acl(acl)) {
    return {Code::kPermissionDenied, "the bucket takes no public access control lists"};
  }
  return {};
}

Status Policies::may_extend(const shard::BucketRecord& bucket, const store::Call& call,
                            const shard::ObjectAttributes& object) {
  const auth::BucketRules* const rules = rules_of(bucket);
  if (rules != nullptr && rules->ownership == auth::Ownership::kEnforced) return {};
  const auth::Principal& who = call.access.who;
  if (object.owner && (who.kind != auth::Principal::Kind::kUser || who.user != *object.owner))
    return {Code::kPermissionDenied,
            "the object belongs to another user, who could read the bytes"};
  return takes(bucket, object.acl);
}

Status Policies::own(const shard::BucketRecord& bucket, const store::Call& call,
                     std::string_view acl, shard::ObjectAttributes& attributes) {
  const auth::Principal& who = call.access.who;
  const bool by_other = who.kind == auth::Principal::Kind::kUser && who.user != bucket.owner;
  attributes.owner.reset();
  attributes.acl = acl;
  if (!by_other && attributes.acl.empty()) return {};
  const auth::BucketRules* const rules = rules_of(bucket);
  const auth::Ownership ownership = rules == nullptr ? auth::Ownership::kUnset : rules->ownership;
  DRUMLIN_TRY(takes(bucket, attributes.acl));
  const bool to_owner = attributes.acl == kToBucketOwner;
  if (ownership == auth::Ownership::kEnforced) {
    attributes.acl.clear();
    return {};
  }
  if (by_other && !(to_owner && ownership == auth::Ownership::kPreferred)) {
    attributes.owner = who.user;
  }
  // These ACLs are equivalent to none.
  const bool says_nothing = attributes.acl == kPrivate || (to_owner && !attributes.owner);
  if (says_nothing) attributes.acl.clear();
  return {};
}

}  // namespace drumlin::router
