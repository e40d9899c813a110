// Tiers: large bodies whose bytes lie on another S3 server.
//
// A version's TierLabel says where its bytes belong. Changing it gives each of its large bodies a
// Relocation, and an entry in the queue of the tier. The mover (remote/tiers/tier_mover.h) works
// the queue off:
//
//   local --BeginMove--> attempt --FinishMove--> stored, and the local body is released
//   stored --BeginLocalCopy, KeepLocalCopy--> local again, under a new number
//
// Objects keep naming the first number of their body. For the replicas that body is simply gone,
// and the router follows the Relocation when it does not find a chunk. Rows of objects never
// change, so each site and each restored cluster moves its bodies by itself.
//
// Invariants:
//   - A Relocation has `local` or `stored`.
//   - Each remote object was named by a synced entry before its first byte was sent. From then on
//     it is the `attempt` or `stored` of one Relocation, or retired. No name is used twice.
//   - A retired object is never stored again, so it may be deleted at any later time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "shard/features.h"
#include "shard/large/types.h"

namespace drumlin::shard {

struct TierObject {
  std::string tier;
  uint64_t id = 0;   // Remote::id
  std::string name;  // its whole key
  bool operator==(const TierObject&) const = default;
  void fields(auto& a) { a(tier, id, name); }
};

enum class MoveStep : uint8_t { kNone, kUpload, kFetch, kReleaseLocal };

// Stored. The row owns the large body `local`, and has the owner of `body`.
struct Relocation {
  LargeBody body;     // never coded
  std::string owner;  // "bucket/key", for operators
  TierLabel wanted;
  uint64_t local = 0;  // 0: the cluster has no copy
  std::optional<TierObject> stored = {};
  std::optional<TierObject> attempt = {};
  uint32_t failures = 0;  // that concern only this body
  WallTime not_before{};
  // Its entry in a queue: the next step, and when that is due.
  MoveStep step = MoveStep::kNone;
  WallTime due{};
  std::string etag = {};  // that `stored` had when it was verified; empty: not known
  // The version that is restored, for the notices of its restore.
  std::optional<SharedBody::Waiting> restored_for = {};

  MoveStep step_at(WallTime now) const;
  // The tier in whose queue it is. REQUIRES: it has a step.
  const std::string& queue() const { return step == MoveStep::kFetch ? stored->tier : wanted.tier; }
  void fields(auto& a) {
    a(body, owner, wanted, local, stored, attempt, failures, not_before, step, due);
    a.added(1, etag, kTierEtags);
    a.added(4, restored_for, kNotices);
    if (!stored && (local == 0 || step == MoveStep::kFetch)) a.fail();
  }
};
constexpr bool is_valid(MoveStep step) {
  return step <= MoveStep::kReleaseLocal;
}

// Stored.
struct RetiredObject {
  TierObject object;
  WallTime since{};
  bool unfinished = false;  // an upload in parts may be left
  void fields(auto& a) { a(object, since, unfinished); }
};

struct TierUsage {
  std::string name;
  uint64_t bodies = 0;  // that the tier stores
  uint64_t bytes = 0;
  uint64_t waiting = 0;  // bodies, for an upload or a download
  uint64_t waiting_bytes = 0;
  uint64_t failing = 0;  // bodies with Relocation::failures
  uint64_t retired = 0;
  std::string error = {};  // of the mover's last round
  bool operator==(const TierUsage&) const = default;

  bool is_empty() const { return bodies + waiting + failing + retired == 0; }
  void fields(auto& a) { a(name, bodies, bytes, waiting, waiting_bytes, failing, retired, error); }
};
// Stored, without empty ones.
struct TierUsages {
  std::vector<TierUsage> each;
  void fields(auto& a) { a(each); }
};

// Changes the label of a version. kNotFound; kPartChanged: it is not `version`;
// kFailedPrecondition: its body is inline, or it has no tier to restore from.
struct SetLabel {
  static constexpr CommandTraits kTraits{"SetLabel",      kRemotes,           Locking::kKey,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  uint64_t id = 0;
  uint64_t version = 0;
  std::string tier;  // empty: it stays, and `restored_until` changes
  WallTime restored_until{};
  uint32_t place = 0;  // as in DeleteIf
  void fields(auto& a) {
    a(bucket, incarnation, epoch, key, id, version, tier, restored_until);
    a.required(128, "place of a version", place, kCountedVersions);
  }
};

// The mover's commands. A full disk allows them, since they make room. Each site sends its own.

// Retires an earlier attempt. kAborted: the body needs no such upload. One that is stored needs it
// if it has failed, and still has a local copy.
struct BeginMove {
  static constexpr CommandTraits kTraits{"BeginMove",     kRemotes,         Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t body = 0;
  TierObject object;
  void fields(auto& a) { a(body, object); }
};
// The mover has seen that the object is complete. Makes the attempt `stored`, and releases a local
// copy that is not wanted. kAborted: the object is neither, and is retired.
struct FinishMove {
  static constexpr CommandTraits kTraits{"FinishMove",    kRemotes,         Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t body = 0;
  TierObject object;
  std::string etag = {};
  void fields(auto& a) {
    a(body, object);
    a.added(1, etag, kTierEtags);
  }
};
// As BeginBody.
struct BeginLocalCopy {
  static constexpr CommandTraits kTraits{"BeginLocalCopy", kRemotes,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t node = 0;
  uint64_t boot = 0;
  void fields(auto& a) { a(node, boot); }
};
// kAborted: the draft is gone or has other bytes, or the body needs no copy.
struct KeepLocalCopy {
  static constexpr CommandTraits kTraits{"KeepLocalCopy",  kRemotes,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNamed};
  uint64_t body = 0;
  LargeBody large;
  void fields(auto& a) { a(body, large); }
};
// Sets TierUsage::error. With a body, that goes to the back of the queue for `delay`.
struct NoteTierError {
  static constexpr CommandTraits kTraits{"NoteTierError", kRemotes,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string tier;
  std::string error;
  uint64_t body = 0;
  Duration delay{};
  bool damaged = false;  // it counts in Relocation::failures
  void fields(auto& a) { a(tier, error, body, delay, damaged); }
};
// The tier has deleted them.
struct ForgetRetired {
  static constexpr CommandTraits kTraits{"ForgetRetired", kRemotes,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::vector<RetiredObject> objects;
  void fields(auto& a) { a(objects); }
};

// Query: the head of a tier's queue. Without a tier the answer has only the usage.
struct ReadTierWork {
  std::string tier = {};
  WallTime now{};
  Duration delay{};  // for which retired objects stay
  uint32_t limit = 0;
  void fields(auto& a) { a(tier, now, delay, limit); }
};
struct TierWork {
  TierUsages usage;
  std::vector<Relocation> due;
  std::vector<RetiredObject> retired;
  void fields(auto& a) { a(usage, due, retired); }
};

// Query: the relocations of the bodies from `first` to `last`.
struct ReadRelocations {
  uint64_t first = 0;
  uint64_t last = 0;
  uint32_t limit = 1;
  void fields(auto& a) { a(first, last, limit); }
};
struct Relocations {
  std::vector<Relocation> each;
  void fields(auto& a) { a(each); }
};

// Query: which of these objects of a tier a row names, as stored, attempt or retired.
struct FindTierObjects {
  struct Wanted {
    std::string name;
    uint64_t body = 0;  // that the name was made for
    void fields(auto& a) { a(name, body); }
  };
  std::vector<Wanted> each;
  void fields(auto& a) { a(each); }
};
struct NamedTierObjects {
  std::vector<std::string> names;
  void fields(auto& a) { a(names); }
};

// Query: whether the cluster has all bytes of an object.
struct IsLocal {
  BodyId body;
  void fields(auto& a) { a(body); }
};
struct IsLocalReply {
  bool local = false;
  void fields(auto& a) { a(local); }
};

}  // namespace drumlin::shard
