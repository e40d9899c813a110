// BackupReads: pins the versions that backups are copying. As with a restore (restore_drafts.h), no
// request can hold the pin, so it lasts while the backup asks for chunks of that version.
//
// A deleted version is held for a backup anyway, but only up to changes.backup_bytes, and one
// object can be larger. None of the calls yields.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/runtime.h"
#include "store/objects.h"

namespace drumlin::router {

class BackupReads {
 public:
  // `clock` must outlive it. `patience`: how long a silent backup is waited for.
  BackupReads(const Clock& clock, Duration patience) : clock_(clock), patience_(patience) {}

  // A backup was told of these parts of the pinned version.
  void keep(uint32_t shard, store::Pin pin, const std::vector<shard::ObjectPart>& parts);
  void note_read(uint32_t shard, uint64_t body);
  void end_abandoned();

 private:
  struct Version {
    store::Pin pin;
    Instant read{};
  };
  const Clock& clock_;
  const Duration patience_;
  std::multimap<std::pair<uint32_t, uint64_t>, std::shared_ptr<Version>> by_part_;
  Instant next_look_{};
};

}  // namespace drumlin::router
