// What an item of the table of users has changed, for `drumlin admin site lost`. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "shard/site/types.h"

namespace drumlin::shard {

// Whether the item is the record of a user, a group, a policy, a tenant or an entity. The other
// rows of the table follow from these.
bool holds_rights(std::string_view name);

struct RightsChange {
  std::string_view kind;  // "user", "group", "policy", "tenant" or "provider"
  std::string name;
  std::string what;      // such as "key deleted"
  std::string subject;   // the key, policy or group that `what` speaks of; may be empty
  bool revokes = false;  // it may take access away
  bool operator==(const RightsChange&) const = default;
};

// Entries below the level kSiteRights lack SiteItem::before, and are described without details.
// kCorrupt, kUnsupported.
Result<std::vector<RightsChange>> changes_of_rights(const SiteItem& item);

}  // namespace drumlin::shard
