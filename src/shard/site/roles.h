// What the role of a site means for the commands of a shard. Internal to the room.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "shard/command.h"
#include "shard/context.h"
#include "shard/site/items.h"

namespace drumlin::shard {

// Whether the shard applies the command in its role. A site that takes no writes admits only
// commands that are known to change no item, so a new command is refused there until it is listed.
// A fenced site also admits those that take rights away.
bool role_admits(const ShardSite& site, uint32_t level, const Payload& payload);

// Whether the command is a step of a bucket's change from before the last change of the primary.
// Steps are safe to repeat only while the catalogue does not go back, as it does in a fail-back.
bool is_step_of_earlier_epoch(const ShardSite& site, uint32_t level, const Command& command);

inline bool is_standby_at(const Context& c, uint64_t revision) {
  return c.state.site.role == SiteRole::kStandby && c.state.site.revision == revision;
}

// Gives shard 0 the role of its stored record.
Status follow_site_record(Context& c);

// About `count` staged rows from the name `after` on, by name.
Result<std::vector<std::pair<std::string, StagedItem>>> read_staged(const Context& c,
                                                                    const std::string& after,
                                                                    size_t count);

}  // namespace drumlin::shard
