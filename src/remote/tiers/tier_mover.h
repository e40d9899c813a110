// TierMover: works off the queues of tiers (shard/tiers/types.h) in the shards that this node
// leads. It also deletes retired objects, and checks daily that the stored ones exist. Each tier
// has its own fiber, so one that hangs delays no other. Internal to the room.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "remote/context.h"
#include "remote/tiers/tier_reader.h"

namespace drumlin::remote {

class TierMover {
 public:
  TierMover(Context& c, TierReader& reader) : c_(c), reader_(reader) {}
  // Until the node stops.
  void run();
  // As find_unknown_object() after the last scrub. Only the leader of shard 0 looks.
  std::string unknown_object_in(const std::string& tier) const;

 private:
  // What a pass over the shards has found.
  struct Pass {
    bool has_worked = false;
    Status failure = {};  // the last one
    // In a row. They count apart, because a full tier refuses moves until it gets the deletions.
    uint32_t failed_moves = 0;
    uint32_t failed_deletions = 0;
    std::vector<uint32_t> with_failed_bodies = {};  // shards
  };
  // It begins at any shard, so that frequent restarts do not starve the later ones.
  struct Scrub {
    uint32_t first_shard = 0;
    uint32_t shards_done = 0;
    uint64_t body = 0;  // the next
    Instant due{};
    bool has_read = false;  // one object, since the right to list is not the right to read
  };
  bool is_active(const std::string& tier) const;
  std::set<std::string> find_tiers_without_record();
  void serve(const std::string& tier);
  Status work_on(const std::string& tier, uint32_t shard, Pass& pass);
  Status note_failure(const std::string& tier, uint32_t shard, const shard::Relocation& row,
                      const Status& failure);
  Status scrub_body(const std::string& tier, uint32_t shard, const shard::Relocation& row);
  Result<bool> scrub_batch(const std::string& tier, uint32_t shard, Scrub& at);
  Status scrub(const std::string& tier, Scrub& at);
  Status fetch_lost_bodies(const std::string& tier, uint32_t shard);

  Context& c_;
  TierReader& reader_;
  std::set<std::string> served_;
  std::set<std::string> without_record_;
  std::map<std::string, std::string> unknown_objects_;  // by tier
};

}  // namespace drumlin::remote
