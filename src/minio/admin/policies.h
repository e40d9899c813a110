// How MinIO's policies are stored. Internal to the room.
//
// They are translated, and get kPolicyPrefix, as in an import. A user without policies may do
// nothing in MinIO, but may use its own buckets here. So users get kNoRights, hidden from mc.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "minio/admin/call.h"
#include "minio/policy_translation.h"

namespace drumlin::minio {

// By the names that mc uses, which point into `stored`.
std::set<std::string_view> shown_policy_names(const std::vector<std::string>& stored);
// The same as "a,b".
std::string shown_policies(const std::vector<std::string>& stored);

// Refuses a policy of which a part would be lost. Yields.
Result<std::string> translate_whole(AdminCall& call, std::string_view text, const OtherName& user,
                                    size_t max_bytes);

// These yield. `user` is a stored name.
Status attach_no_rights(const AdminCall& call, const std::string& user);
Status attach_all_rights(AdminCall& call, const std::string& user);
// Call it before a change that may take the user's last policy away.
Status prevent_default_rights(const AdminCall& call, const shard::UserRecord& user);

}  // namespace drumlin::minio
