// Usage: how many objects a partition holds of each bucket, and how many bytes, in the bucket's
// row.
//
// Buckets created at feature level 1 or later are counted from their first object: each entry adds
// its Changes. The shard's leader counts an older bucket once (replica/disk/migrator.h):
//
//   BeginCount  resets the counters, and changes are counted from here on
//   (the leader scans a snapshot taken right after that entry, however long that takes)
//   EndCount    adds the result of the scan
//
// So no replica scans old data while it applies an entry. Damage that the scan meets affects only
// the leader, as in any other read, and the next leader starts over.
//
// From level 13 on, a second pair of counters has what the bucket retains besides its present
// objects: BucketRow::retained. Older buckets get it in the same way.
#pragma once

#include <optional>
#include <string>

#include "base/status.h"
#include "shard/context.h"

namespace drumlin::shard {

// Adds the entry's Changes to the bucket rows.
Status count_changes(Context& c);
// Adds to the bucket's retained usage. An unfinished upload counts as an object.
Status count_retained(Context& c, const std::string& bucket, uint64_t incarnation, int64_t objects,
                      int64_t bytes);

// For the leader. Both block for the disk: kCorrupt, kIo. The first uncounted bucket after `after`,
// if there is one.
Result<std::optional<std::string>> next_uncounted(const kv::View& view, const Keys& keys,
                                                  const std::string& after, bool retained = false);
// The number of uncounted buckets.
Result<uint64_t> count_uncounted(const kv::View& view, const Keys& keys, bool retained = false);

// The progress of counting one bucket in steps.
struct Count {
  Usage sum;
  std::string last;  // the last row that is in the sum
  bool finished = false;
  bool retained = false;  // what is counted
};
// Adds up to `max` more objects to `count`.
Status count_objects(const kv::View& view, const Keys& keys, const std::string& bucket, size_t max,
                     Count& count);

// Recounts all buckets whose usage is complete. Returns a mismatch, or an empty string. Blocks for
// the disk. kCorrupt, kIo.
Result<std::string> check_usage(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
