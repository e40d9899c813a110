// Lists what a mirror does not copy: everything but objects and bucket settings.
#pragma once

#include <string>
#include <vector>

#include "transfer/client.h"

namespace drumlin::transfer {

// One phrase for each item. S3 has no requests about users, so they are named unless the caller
// `has_users`. MinIO is also asked for its groups, its policies, and the quotas of `buckets`.
// Yields.
std::vector<std::string> list_not_copied(Client& source, const std::vector<std::string>& buckets,
                                         bool has_users);

}  // namespace drumlin::transfer
