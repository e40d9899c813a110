// Adds cuts to a backup: see protocol.h. All functions yield.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "backup/files.h"
#include "backup/node.h"

namespace drumlin::backup {

// Where a medium is on an S3 server.
struct BucketPlace {
  std::string bucket;
  std::string prefix;  // of the keys of all its files
};

struct SaveOptions {
  std::vector<std::string> only = {};  // buckets; empty: as in the cut before, at first all
  size_t parallel = 4;                 // partitions
  Report report = {};
  uint64_t* copied_bytes = nullptr;  // kept up to date, for a display of progress
  std::string key = {};              // see OpenBackup
  size_t pack_bytes = kPackBytes;
  // If that server is the cluster itself, the backup's own files are left out.
  std::optional<BucketPlace> place = {};
  // The cut that this process has just saved. Unless another has followed it, the run does not list
  // all manifests, and so does not notice missing ones.
  uint64_t previous_cut = 0;
};

// Copies a bucket completely the first time, and again if a manifest since then is missing.
// Otherwise it copies the changes. If it fails or is interrupted, the backup stays as it was.
// Returns the manifest of the new cut.
//
// A version whose bytes the cluster has lost is saved without them, and reported. Each later run
// tries it again while it exists. Bytes that are only out of reach fail the run.
Result<Manifest> save(Node& node, Medium& medium, const SaveOptions& options);

// The cluster stops keeping changes for the backup of that name. Returns the number of buckets.
Result<size_t> withdraw(Node& node, const std::string& backup);

}  // namespace drumlin::backup
