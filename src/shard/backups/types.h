// What a shard does for backups (see backup/protocol.h).
//
// A backup is a consumer (consumers/types.h) with two extras. Events carry the whole record of the
// new version. And a body that is overwritten or deleted before every backup has copied it is held:
// a row owns it in place of the object. The same rows keep bodies for a standby, and for requests
// that still read them (replica/pins/messages.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>
#include "shard/features.h"
#include "shard/types.h"
#include "txn/id.h"

namespace drumlin::shard {

// The version in the row of a held body that no backup or standby needs: they have saved all up to
// this one.
inline constexpr uint64_t kOnlyForReaders = 0;

// Deletes held bodies. From the leader.
struct ReleaseHeld {
  static constexpr CommandTraits kTraits{"ReleaseHeld",   kCapture,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t incarnation = 0;
  std::vector<BodyId> bodies;
  void fields(auto& a) { a(incarnation, bodies); }
};

// Query: where the log of the shard is, for a consistent cut (router/cut/long_cut.h).
struct GetPosition {
  // How long the leader delays new commands, except Finish. 0 ends a pause.
  std::optional<uint32_t> pause_ms;
  void fields(auto& a) { a(pause_ms); }
};
struct LogPosition {
  uint64_t applied = 0;
  uint64_t settled = 0;  // no later entry writes an object whose version is this or less
  std::vector<txn::TransactionId> prepared;
  // Committed here, and maybe not finished elsewhere; or staged, and so maybe committed.
  std::vector<txn::TransactionId> decided;
  void fields(auto& a) { a(applied, settled, prepared, decided); }
};
Result<LogPosition> decode_log_position(std::string_view bytes);

}  // namespace drumlin::shard
