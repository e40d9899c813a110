// Requests: commands, queries and bodies for the shards of this node, sent by the router of any
// node. A refused command was not applied and never will be.
//
// All calls yield, and answer kNotLeader on a node that does not lead the shard: see leader_in().
#pragma once

#include <string>

#include "replica/chunks/receipts.h"
#include "replica/disk/disk_health.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/repair/repair.h"

namespace drumlin::replica {

class Requests {
 public:
  // All arguments must outlive it.
  Requests(const Services& services, const Groups& groups, Space& space, DiskHealth& health,
           Repair& repair, Receipts& receipts)
      : services_(services),
        groups_(groups),
        space_(space),
        health_(health),
        repair_(repair),
        receipts_(receipts) {}

  // Before this call the node leads no shard and answers no request.
  void admit() { admitted_ = true; }
  bool admitted() const { return admitted_; }

  // kNoSpace: the leader or a majority has no room for the command; kExhausted instead if packing
  // is about to make some. Other errors as Group's.
  Result<std::string> propose(uint32_t shard, Buffer command, Instant deadline);
  Term term(uint32_t shard) const;
  Result<QueryReply> query(const QueryRequest& request, Instant deadline);
  // Returns when all chunks of the body are durable here. Errors as Repair::complete().
  Status finish_body(uint32_t shard, const shard::LargeBody& body, Instant deadline);

 private:
  Group* find(uint32_t shard) const;
  Status check_level(Group& group, uint32_t level) const;
  Status admit_command(const Group& group, std::string_view command, Instant deadline);

  const Services& services_;
  const Groups& groups_;
  Space& space_;
  DiskHealth& health_;
  Repair& repair_;
  Receipts& receipts_;
  bool admitted_ = false;
};

}  // namespace drumlin::replica
