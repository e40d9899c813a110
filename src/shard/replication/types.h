// What a shard keeps for bucket replication (rules.h): receipts, removals and doubts.
//
// Each destination is a consumer (consumers/types.h), but its events only name keys to look at.
// What is left to do follows from the rows alone, so a gap in the events loses nothing:
//
//   a version whose CopyReceipt is empty or outdated     must be copied
//   a Removal, which a permanently deleted version left  its copies may have to be deleted
//   a Doubt                                              its key may have to be checked later
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "shard/features.h"
#include "shard/feed/types.h"
#include "shard/types.h"

namespace drumlin::shard {

struct VersionRecord {
  ObjectRecord object;
  bool marker = false;
  void fields(auto& a) { a(object, marker); }
};
// Stored. Of the version it has the id, the tags and the receipt of one remote.
using Removal = VersionRecord;

// Stored. A change that the destination may have, or may still get from a late request, although no
// version here shows it: the version is deleted, a former primary has given the change up, or it is
// a request that only corrects the destination. It is kept until such a request must have arrived.
struct Doubt {
  Event change;  // the rows are in the order of its time
  // Otherwise its key is checked only if requests of that time are unknown (Scan::unsure_until).
  bool must_check = false;
  bool operator==(const Doubt&) const = default;
  void fields(auto& a) { a(change, must_check); }
};

// Replaces a receipt of a version, or of its Removal. kNotFound: there is neither. kCut: later
// versions of the key are buried now.
struct NoteCopy {
  static constexpr CommandTraits kTraits{"NoteCopy",      kRemotes,           Locking::kKey,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  std::string key;
  uint64_t id = 0;
  uint64_t rank = 0;
  CopyReceipt receipt;
  bool on_top = false;  // the copy is new, and so the latest version at the destination
  void fields(auto& a) { a(bucket, incarnation, key, id, rank, receipt, on_top); }
};

// Without a key: some removals and doubts of a remote that is no destination any more. kCut: there
// are more.
struct ForgetRemovals {
  static constexpr CommandTraits kTraits{"ForgetRemovals", kRemotes,           Locking::kNone,
                                         SpaceUse::kNone,  Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t incarnation = 0;
  std::string remote;
  std::string key = {};
  std::vector<uint64_t> ids = {};
  void fields(auto& a) { a(incarnation, remote, key, ids); }
};

// New doubts get the time of the entry.
struct ChangeDoubts {
  // Counts as taking no space, because the rows are removed again.
  static constexpr CommandTraits kTraits{"ChangeDoubts",     kDoubts,
                                         Locking::kNone,     SpaceUse::kNone,
                                         Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t incarnation = 0;
  std::string remote;
  std::vector<Doubt> added = {};
  std::vector<Doubt> forgotten = {};
  void fields(auto& a) { a(incarnation, remote, added, forgotten); }
};

// Query: the oldest doubts.
struct ReadDoubts {
  uint64_t incarnation = 0;
  std::string remote;
  uint32_t limit = 0;
  void fields(auto& a) { a(incarnation, remote, limit); }
};
struct Doubts {
  std::vector<Doubt> each;
  void fields(auto& a) { a(each); }
};

// Query: versions of a key, the oldest first.
struct ReadVersions {
  uint64_t incarnation = 0;
  std::string key;
  uint64_t from_rank = 0;
  uint32_t limit = 0;
  std::string remote = {};  // whose removals are wanted
  bool since_copy = false;  // begins no later than with the newest version that the remote has
  void fields(auto& a) { a(incarnation, key, from_rank, limit, remote, since_copy); }
};
struct KeyVersions {
  std::vector<VersionRecord> versions;
  bool more = false;
  std::vector<Removal> removals;  // at most `limit`, with the last page
  void fields(auto& a) { a(versions, more, removals); }
};

// Query: the next keys that have versions, or removals for the remote.
struct ScanKeys {
  uint64_t incarnation = 0;
  std::string remote;
  std::string after;
  uint32_t limit = 0;
  void fields(auto& a) { a(incarnation, remote, after, limit); }
};
struct ScannedKeys {
  std::vector<std::string> keys;  // none: the scan has ended
  void fields(auto& a) { a(keys); }
};

}  // namespace drumlin::shard
