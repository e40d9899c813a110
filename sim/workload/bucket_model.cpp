#include "sim/workload/bucket_model.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"

namespace drumlin::sim {

std::string BucketModel::document(Item item, std::string_view choice, std::string_view bucket) {
  const auto in = [](std::string_view name, std::string_view content) {
    return fmt::format("<{0}>{1}</{0}>", name, content);
  };
  switch (item) {
    case kVersioning:
      return in("VersioningConfiguration", in("Status", choice));
    case kEncryption: {
      const std::string how = choice == "AES256"
                                  ? in("SSEAlgorithm", choice)
                                  : in("SSEAlgorithm", "aws:kms") + in("KMSMasterKeyID", choice);
      return in("ServerSideEncryptionConfiguration",
                in("Rule", in("ApplyServerSideEncryptionByDefault", how)));
    }
    case kPolicy:
      return fmt::format(
          R"({{"Statement": {{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", )"
          R"("Resource": "arn:aws:s3:::{}/*"{}}}}})",
          bucket,
          choice == "all"
              ? ""
              : R"(, "Condition": {"StringEquals": {"s3:ExistingObjectTag/open": "yes"}})");
    case kBlock:
      return in("PublicAccessBlockConfiguration", in(choice, "true"));
    case kOwnership:
      return in("OwnershipControls", in("Rule", in("ObjectOwnership", choice)));
  }
  DRUMLIN_UNREACHABLE("item");
}

void BucketModel::add(Versions& versions, Version version) const {
  std::erase_if(versions, [&](const Version& each) { return each.id == version.id; });
  if (version.body.empty() && chosen[kVersioning].empty()) return;
  versions.insert(versions.begin(), std::move(version));
}

int BucketModel::status_of_public_write() const {
  if (chosen[kOwnership] == "BucketOwnerEnforced") return 400;
  return chosen[kBlock] == "BlockPublicAcls" ? 403 : 200;
}

bool BucketModel::allows_anonymous_read(const Version& version) const {
  const bool by_acl = version.public_acl && chosen[kBlock] != "IgnorePublicAcls" &&
                      chosen[kOwnership] != "BucketOwnerEnforced";
  const bool by_policy =
      chosen[kPolicy] == "all" || (chosen[kPolicy] == "tagged" && version.tagged);
  return by_acl || (by_policy && chosen[kBlock] != "RestrictPublicBuckets");
}

}  // namespace drumlin::sim
