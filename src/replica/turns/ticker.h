// Ticker: gives the groups of a node their ticks, and exchanges the rosters by which the quiet ones
// get few (quiet_groups.h). No call yields.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "replica/group.h"
#include "replica/transport/outbox.h"
#include "replica/turns/quiet_groups.h"

namespace drumlin::replica {

class Ticker {
 public:
  // All arguments must outlive it.
  Ticker(Services& services, const Groups& groups, Outbox& outbox);

  // Returns the groups that need this tick, valid until the next call.
  std::span<Group* const> begin_tick();
  // Ticks one of them.
  void tick(Group& group) const { group.tick(quiet_.ticks()); }
  // After their ticks and duties.
  void end_tick();

  // The group has got work, or a message.
  void touch(GroupId group);
  // Takes the payload of kRoster.
  Status hear(NodeId from, std::string_view payload);

 private:
  void note(const Group& group);
  void check_silent_leaders();
  // Calls `visit` with those of the groups that this node has.
  void for_each(const QuietGroups::Set& set, const auto& visit) const;

  Services& services_;
  const Groups& groups_;
  Outbox& outbox_;
  QuietGroups quiet_;
  std::vector<Group*> by_id_;
  std::vector<Group*> due_;
  std::vector<uint64_t> last_sign_;  // only in simulation: by group, see check_silent_leaders()
  observe::Gauge& quiet_shards_;
};

}  // namespace drumlin::replica
