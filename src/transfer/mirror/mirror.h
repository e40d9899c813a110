// Mirror: copies buckets from any S3 server into Drumlin, follows the source, and verifies.
//
// A pass compares the version listings of both sides and repairs the keys that differ
// (key_mirror.h). Notifications (hints.h) only make changes arrive before the next pass. The final
// passes also compare metadata or content, and one of them must find nothing to do. Bucket
// configuration comes last (bucket_mirror.h).
//
// The journal records which versions of the target are copies. No other version is ever deleted,
// and none is replaced without `overwrite`. The source is only read.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "transfer/client.h"
#include "transfer/mirror/journal.h"
#include "transfer/mirror/kms_keys.h"
#include "transfer/selection.h"
#include "transfer/text.h"

namespace drumlin::transfer {

// How much of a version is compared. Each includes those before it.
enum class Depth : unsigned char { kListing, kMetadata, kContent };

struct MirrorOptions {
  std::vector<Selection> buckets;  // empty: all, including those that appear meanwhile
  size_t parallel = 16;
  bool overwrite = false;  // write over keys and configuration that are not copies
  bool remove = false;     // delete copies whose original was deleted
  bool has_users = false;  // the caller copies users, groups and policies
  Depth verify = Depth::kMetadata;
  Cancellation* follow_until = nullptr;  // null: do not follow
  Duration interval = 30s;               // between passes while following
  Report report;                         // required
};

struct MirrorCounts {
  uint64_t copied = 0;  // versions and delete markers
  uint64_t bytes = 0;
  uint64_t updated = 0;  // tags and locks
  uint64_t removed = 0;
  struct Pass {
    uint64_t keys = 0;  // of the source
    uint64_t versions = 0;
    uint64_t only_in_target = 0;  // keys that are not copies; no difference
    uint64_t differences = 0;     // each is reported
    uint64_t raced = 0;           // keys that changed while they were copied
    uint64_t new_dates = 0;       // copies whose date is not the original's
    uint64_t new_ids = 0;         // the same for version ids
  } pass;                         // the latest one
  // Set while following: the last complete pass.
  struct Comparison {
    Instant begun;         // all earlier changes of the source are copied, except:
    uint64_t pending = 0;  // keys that differed, or changed while they were copied
    uint64_t changes = 0;  // that the pass has made
    uint64_t number = 0;   // from 1
  };
  std::optional<Comparison> compared;
  // Why the target has refused to keep a date or id; empty if it has not.
  std::string source_refused;
  bool may_keep_source = true;          // false: these keys lack the permission
  std::vector<std::string> not_copied;  // for the summary: see not_copied.h
};

// State shared by the parts of a mirror.
struct MirrorContext {
  Client& source;
  Client& target;
  Journal& journal;
  KmsKeys& kms_keys;  // of the target
  const MirrorOptions& options;
  MirrorCounts& counts;  // kept up to date meanwhile
};

// How far the target is behind the source, in words. REQUIRES: counts.compared.
std::string describe_lag(const MirrorCounts& counts, Instant now);

// OK if the verification finds no difference. kFailedPrecondition if it does, if the source keeps
// changing, or if the journal is that of another source. kInvalidArgument: see same_server.h.
// Otherwise the errors of Client; while following, an unavailable server is waited for. Yields.
Status mirror(const MirrorContext& context);

}  // namespace drumlin::transfer
