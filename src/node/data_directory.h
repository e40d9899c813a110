// DataDirectory: opens and owns all that a node stores.
//
// A damaged kv is set aside and rebuilt from the other replicas, but never if it may have the last
// copy of anything: then the start fails, and nothing is deleted.
#pragma once

#include <memory>

#include "bodies/kv/kv_body_store.h"
#include "drives/body_files.h"
#include "membership/local_registry.h"
#include "node/identity.h"
#include "node/storage.h"
#include "replica/disk/recovery.h"
#include "replica/services.h"

namespace drumlin::node {

class DataDirectory : public Storage {
 public:
  // All arguments must outlive it.
  DataDirectory(const LocalNode& self, const Hooks& hooks,
                const membership::LocalRegistry& registry)
      : runtime_(self.runtime),
        observer_(self.observer),
        config_(self.config),
        hooks_(hooks),
        registry_(registry) {}

  // Opens all members, and records this start. Returns the logs of the shards. Yields.
  Result<replica::RecoveredLogs> open(const InitialDisk& found, const replica::Voters& voters,
                                      Cancellation& stop);
  // For a failure to open the replicas: marks a damaged kv for the next start, or adds the remedy.
  // Yields.
  Status explain(const Status& failure);
  // After open(): as wal::Wal::found(), for the peers, which refuse a disk that has gone back.
  Lsn found_end_of_log() const { return end_is_damaged_ ? Lsn(UINT64_MAX) : wal->found(); }
  // Durable on return; halts the node if that fails. Yields.
  void change_superblock(const std::function<void(wal::Superblock&)>& change);

  std::unique_ptr<wal::HardStateStore> hard_states;
  bodies::KvBodyStore bodies;
  std::unique_ptr<wal::Wal> wal;
  std::unique_ptr<wal::SuperblockStore> superblock;
  std::unique_ptr<drives::DriveSet> drives;  // both are null if the kv is in memory
  std::unique_ptr<drives::BodyFiles> files;

 private:
  bool has_last_copy() const;
  Status open_kv(bool set_aside);
  Status open_or_rebuild_kv();
  Status note_damaged_kv();
  Result<replica::RecoveredLogs> known_logs(const replica::Voters& voters);
  Status note_torn_end(const wal::Hole& hole, const replica::Voters& voters);
  Status note_lost_end(const replica::Voters& voters);
  Status judge_end_of_log(const InitialDisk& found, const replica::Voters& voters,
                          const replica::RecoveredLogs& logs, bool was_torn);
  Status open_log(const InitialDisk& found, const replica::Voters& voters,
                  replica::RecoveredLogs& logs, Cancellation& stop);
  Status open_drives();

  Runtime& runtime_;
  const observe::Observer observer_;
  const Config& config_;
  const Hooks& hooks_;
  const membership::LocalRegistry& registry_;
  bool end_is_damaged_ = false;  // the former end of the log is then unknown
};

}  // namespace drumlin::node
