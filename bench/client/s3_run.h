// One measurement of an S3 server, with the bucket and the objects that it needs.
#pragma once

#include <set>
#include <string>

#include "bench/client/load.h"

namespace drumlin::bench {

// put, get, list, range   keyspace.h
// parts                   uploads.h
// all others              churn.h; "fill" and "age" take as long as they need
std::set<std::string> s3_operations();

struct S3Run {
  std::string operation = "put";
  std::string bucket = "bench";
  std::string region = "us-east-1";
  size_t bytes = 4096;             // of an object, a part or a range
  size_t ranged_bytes = 16 << 20;  // of the objects that ranges are read from
  size_t keys = 4096;
  size_t parts = 4;  // of an upload
  Payload payload = Payload::kUnsigned;
  bool encrypt = false;
  bool fill = true;
  std::string state_file;  // of the Inventory; empty: it is not kept
};

// Errors: settings that do not fit together, a preparation that fails, and those of run_load().
Result<LoadResult> run_s3(const S3Run& run, const auth::Credentials& credentials,
                          const LoadOptions& options);

}  // namespace drumlin::bench
