// A client that uses many features without a model, and a description of all that clients have left
// behind. Two sites with the same description are equal.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/sites/client.h"

namespace drumlin::sim {

// All yield. Makes one random change at the site; it may fail.
void change_something(SiteClient& client, uint32_t site, bool may_change_users);
// Reads a random object, whose content must match its ETag.
void check_some_object(SiteClient& client, uint32_t site, Verdict& verdict);
// Sends one group the receipt of another. REQUIRES: no shard is held below the newest level.
void check_foreign_receipt(SiteClient& client, uint32_t site, Verdict& verdict);
// Ends what would go on changing the site, or keep its parts: lifecycle rules and uploads.
void stop_changes(SiteClient& client, uint32_t site);
// One line for each request.
std::vector<std::string> describe_site(SiteClient& client, uint32_t site);

}  // namespace drumlin::sim
