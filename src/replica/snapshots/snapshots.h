// Snapshots: send the state of a shard to a replica that needs truncated log entries.
//
// The leader reads the rows from one view of the kv and sends them in parts, each as a request. The
// receiver stages them in an unused generation of the shard's rows (staging.h), and finally switches
// to it in one durable write (Applier::install). Until then it continues to vote and to take
// entries. A lost part is sent again; a repeated part is recognised by its offset.
//
// Most bytes are bodies, which never change. So their pieces are first offered by key and hash, and
// sent only if they are not staged yet. That solves two problems:
//
//   - After a restart of either side, or a change of leader, the next transfer keeps the bodies.
//   - If a transfer took so long that the log may not reach back to its view, the leader sends a
//     newer view instead of ending. Such a round costs only the other rows and the new bodies, so
//     the rounds get shorter.
//
// Chunks of large bodies are not in the snapshot. The receiver fetches the chunks that it lacks
// from any replica, after it has installed the rows (repair/missing_bodies.h).
//
// The received state is checked by a hash over all rows, and against the shard's own records.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <set>

#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/services.h"
#include "replica/transport/wire.h"

namespace drumlin::replica {

class Snapshots {
 public:
  static constexpr Duration kPartTimeout = 10s;
  // The shard now has the durable state after entry `index`, of `term`. Must not yield.
  using Installed = std::function<void(LogIndex index, Term term)>;
  // All arguments must outlive it and the fibers that use it.
  Snapshots(Services& services, Loop& loop, GroupId group, raft::Raft& core, Applier& applier,
            Installed installed);

  // Sends the shard's state to the replica that needs it, and reports the result to the core.
  // Yields.
  void send(const raft::Output::Snapshot& wanted);
  // Takes a part. kAborted: the transfer has ended, or its sender is no longer the leader.
  // kUnavailable: try again later. Yields.
  Result<SnapshotReply> receive(const SnapshotPart& part);
  // Discards a wrong state (raft::Raft::state_lost(), Applier::rebuild), and ends a transfer
  // that is in progress. Does nothing if a snapshot has just replaced the state. Yields.
  void rebuild();
  // Removes the rows of an unfinished transfer: if the log has overtaken it, if there is no `room`
  // for it, or if no part has come for Options::draft_patience. Yields if there may be any.
  void sweep(bool room);
  // The index that a follower with `match` will have after the transfer in progress.
  LogIndex pinned(LogIndex match) const {
    return sending_.empty() ? match : std::max(match, *sending_.begin());
  }
  bool sending() const { return !sending_.empty(); }
  bool receiving() const { return receiving_.locked(); }
  void stop() { stopped_ = true; }

 private:
  // Adds the rows of a part to the hash over all rows of a snapshot.
  static uint64_t hash_with(uint64_t hash, const SnapshotPart& part);

  struct Round {
    int number = 1;
    uint64_t transfer = 0;      // of the last round that has begun
    bool takes_offers = false;  // false until the receiver has said so
  };
  class Source;
  Result<LogIndex> send_all(const raft::Output::Snapshot& wanted);
  Result<LogIndex> send_image(const Applier::Image& image, const raft::Output::Snapshot& wanted,
                              Round& round);
  bool is_outdated(const Applier::Image& image, uint64_t wal_bytes_before) const;
  Result<SnapshotReply> deliver(Source& source, SnapshotPart& part,
                                const raft::Output::Snapshot& wanted);
  Result<SnapshotReply> send_part(NodeId to, const SnapshotPart& part,
                                  const raft::Output::Snapshot& wanted);
  bool wanted_still(const raft::Output::Snapshot& wanted) const;

  struct Incoming {
    uint64_t transfer = 0;
    uint64_t received = 0;
    uint64_t hash = 0;
    std::string last_key = {};
    bool whole = false;  // all rows have come, and match their hash
  };
  Result<SnapshotReply> take(const SnapshotPart& part);
  Status begin(const SnapshotPart& part);
  Result<std::vector<uint32_t>> stage(const SnapshotPart& part);

  Services& services_;
  Loop& loop_;
  const GroupId group_;
  raft::Raft& core_;
  Applier& applier_;
  Installed installed_;
  std::optional<Incoming> incoming_;
  bool rows_left_ = true;  // rows of a transfer, or possibly so
  LogIndex useful_until_;  // a replica that has applied this entry does not need those rows
  Instant last_part_;      // or the start
  uint64_t unflushed_bytes_ = 0;
  std::multiset<LogIndex> sending_;  // entry indexes of the states that are being sent
  Mutex receiving_;                  // held while a part is being taken
  observe::Counter& sent_bytes_;
  bool stopped_ = false;
};

}  // namespace drumlin::replica
