// `drumlin admin buckets`: lists buckets with their owners and sizes.
#pragma once

#include <optional>
#include <string_view>

#include "cli/settings.h"

namespace drumlin::cli {

// What follows the row of a bucket: empty unless the node says that it is public.
std::string_view public_mark(std::optional<bool> is_public);

// Lists the buckets whose names begin with `prefix`. Returns the exit code.
int run_admin_buckets(const Settings& settings, const std::string& prefix, bool json);

}  // namespace drumlin::cli
