// CommandTraits: what the log, the locks and the disk must know of a kind of command without
// applying it. Every command declares its own as `kTraits`. No property has a default, and a
// command that omits one, or inherits its traits, does not compile.
#pragma once

#include <cstdint>
#include <string_view>

namespace drumlin::shard {

// What a command must not touch while a prepared transaction has locked it. txn/locks.h turns this
// into claims.
enum class Locking : uint8_t {
  kNone,         // makes no Change of an object
  kSelfManaged,  // changes only keys that its transaction holds, or skips locked keys itself
  kKey,          // the object `key` of the bucket `incarnation`
  kOperations,   // the keys of its `operations`
  kBucket,       // every key of the bucket `incarnation`
};

// Whether the state stays larger after the command: a new object, bucket, user or key. A full disk
// refuses only those that grow. takes_space() in command.h has the exceptions.
enum class SpaceUse : uint8_t { kNone, kGrows };

enum class Syncing : uint8_t {
  kByPolicy,  // as storage.sync says
  // Something outside the log acts on the command, and would not learn that a power cut has lost
  // it: the other site, a tier whose objects only rows name, or nodes that delete copies of a body
  // once it is coded.
  kAlways,
};

// Whether the command can name large bodies, which a quorum must have before the command is
// proposed. chunks_in() in command.h lists them.
enum class LargeBodies : uint8_t { kNone, kNamed };

struct CommandTraits {
  consteval CommandTraits(std::string_view own_name, uint32_t own_level, Locking own_locking,
                          SpaceUse own_space, Syncing own_syncing, LargeBodies own_bodies)
      : name(own_name),
        level(own_level),
        locking(own_locking),
        space(own_space),
        syncing(own_syncing),
        bodies(own_bodies) {}

  std::string_view name;  // of its type, for traces and `admin log`
  // The command is proposed only in shards that have reached this feature level (features.h). A
  // field of a later level raises it (codec.h).
  uint32_t level;
  Locking locking;
  SpaceUse space;
  Syncing syncing;
  LargeBodies bodies;
};

}  // namespace drumlin::shard
