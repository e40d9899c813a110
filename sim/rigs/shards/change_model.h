// ChangeModel: judges what followers, the consumer group and backups learn of the changes that the
// shards have made (Model::changes()), by the promises of docs/CHANGES.md and docs/BACKUP.md.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/protocol.h"
#include "sim/rigs/shards/model.h"
#include "store/changes.h"
#include "store/consumers.h"

namespace drumlin::sim::routers {

// What a follower has been given since its first cursor.
struct Followed {
  uint64_t incarnation = 0;
  // The start and the end of the request for that cursor. Changes between them are optional.
  Tick asked = 0;
  Tick begun = 0;
  std::set<size_t> delivered = {};  // positions in Model::changes()
};

// One delivery to a worker of the group.
struct Lease {
  uint64_t incarnation = 0;
  store::Receipt receipt;
  size_t through = 0;  // the position in Model::changes() after its last change; 0: it has none
  Instant earliest_end{};
  Instant granted_by{};       // when the worker got it
  Instant returned = kNever;  // when its acknowledgement began
  // `through` and Receipt::through for the first change alone.
  size_t first_through = 0;
  shard::FeedCursor first_cursor = {};

  // As a webhook does, which may stop within an entry.
  void keep_first_change() {
    if (through == 0) return;
    through = first_through;
    receipt.through = first_cursor;
  }
};

class ChangeModel {
 public:
  ChangeModel(Environment& environment, const Layout& layout, const Model& model)
      : environment_(environment), layout_(layout), model_(model) {}

  // Call it after Model::applied().
  void applied();

  // One page of a follower.
  void followed(Followed& follower, const std::vector<feed::Change>& page);
  bool has_all(const Followed& follower) const;

  // The group exists in all partitions from now on.
  void group_declared(uint64_t incarnation);
  // `asked`: the start of the request. The result lives as long as this object.
  Lease& pulled(Instant asked, Duration length, uint64_t incarnation,
                const store::Delivery& delivery);
  void acknowledging(Lease& lease);
  void acknowledged(const Lease& lease);
  // Whether the group of the present bucket, if any, has acknowledged all changes.
  bool group_has_all() const;

  void cut_taken(Tick began, const backup::Cut& cut);
  // `image`: the body of each key that the backup holds at this cut.
  void backed_up(const backup::Cut& cut, uint64_t incarnation,
                 const std::map<std::string, std::string>& image);

 private:
  // The group in one partition, as positions in Model::changes().
  struct Progress {
    size_t maybe_acknowledged = 0;           // the highest Lease::through that was sent
    std::map<Instant, size_t> acknowledged;  // the highest that was confirmed, by time
    size_t first_delivered = SIZE_MAX;
  };
  struct Group {
    Tick declared = kNoTick;
    std::map<uint32_t, Progress> partitions;
  };

  uint32_t shard_of(const ObjectChange& change) const {
    return layout_.shard_of(layout_.partition_of(change.key));
  }
  std::optional<size_t> find(uint64_t incarnation, const feed::Change& change);
  std::string describe(size_t position) const;
  bool is_due(const Followed& follower, size_t position) const;
  void check_exclusive(const Lease& lease);
  void check_settled(const backup::Cut& cut, size_t position);

  Environment& environment_;
  const Layout& layout_;
  const Model& model_;
  std::map<uint64_t, Group> groups_;  // by incarnation
  std::deque<Lease> leases_;
  std::vector<backup::Cut> cuts_;
  size_t checked_changes_ = 0;
};

}  // namespace drumlin::sim::routers
