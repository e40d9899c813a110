// Policies: checks access to buckets. A bucket's policy, ACL and other access settings are compiled
// once per record, not for each request.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "store/access_settings.h"
#include "store/call.h"

namespace drumlin::router {

class Policies {
 public:
  // Whether the caller may perform the call's action on the bucket, or on an object in it. As
  // auth::authorize(): without `object` the answer can be that access depends on the object.
  Status may_use(const shard::BucketRecord& bucket, std::string_view key, const store::Call& call,
                 const shard::ObjectAttributes* object = nullptr);

  // Whether a policy of the bucket or the caller may depend on `wanted` for this call.
  bool ask_about(auth::PolicyKey wanted, const shard::BucketRecord& bucket, std::string_view key,
                 const store::Call& call);

  // Whether the bucket accepts the ACL, for itself or an object. kPermissionDenied: it blocks
  // public ACLs; kFailedPrecondition: ACLs are disabled.
  Status takes(const shard::BucketRecord& bucket, std::string_view acl);

  // Sets the owner and the ACL of a new object in `attributes`. `acl`: what the client has asked
  // for, which is checked as takes() does. An attempt with an outdated record may have changed
  // that of `attributes`.
  Status own(const shard::BucketRecord& bucket, const store::Call& call, std::string_view acl,
             shard::ObjectAttributes& attributes);

  // Whether the caller's bytes may be appended to an object with this owner and ACL.
  // kPermissionDenied: they would belong to a third user, or be public although that is blocked.
  Status may_extend(const shard::BucketRecord& bucket, const store::Call& call,
                    const shard::ObjectAttributes& object);

 private:
  struct Compiled {
    // The settings themselves identify it. A standby sees the same epoch with other settings after
    // its primary has gone back to an earlier state.
    std::array<std::string, 5> texts;
    std::optional<store::AccessSettings> settings;
  };
  // Null: the bucket has no such settings.
  const auth::BucketRules* rules_of(const shard::BucketRecord& bucket);

  std::map<std::string, Compiled, std::less<>> by_bucket_;
  size_t bytes_ = 0;  // of their source texts; the compiled form is several times larger
};

}  // namespace drumlin::router
