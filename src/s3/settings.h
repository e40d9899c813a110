// Settings of the S3 API of a node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"

namespace drumlin::s3 {

struct Settings {
  // Root's owner ID derives from the access key. They sign only without identity::Shared::root.
  std::string access_key;
  std::string secret_key;
  std::string region = "us-east-1";
  uint64_t max_body_bytes = (8u << 20) - 1;  // of what is taken into memory as a whole
  // Of the memory of the node for bodies, what one user may hold. REQUIRES: max_body_bytes or more.
  size_t body_bytes_per_user = 128u << 20;
  Duration request_timeout = 10s;  // for the store; and, before that, for memory
  size_t max_requests = 1024;      // served at once, from head to end of answer
  // The store takes larger bodies, which come and go in chunks, and uploads in parts.
  bool large_bodies = false;
  uint64_t inline_bytes = 1u << 20;  // larger ones do
  uint32_t chunk_bytes = 1u << 20;
  // Of one request. An object has shard::kMaxParts parts of it at most, which is Amazon's limit,
  // too: 48.8 TiB.
  uint64_t max_put_bytes = 5ull << 30;
  uint64_t least_part_bytes = 5u << 20;           // but for the last of an upload
  bool presigned_v2 = true;                       // see auth::Verifier
  bool header_v2 = false;                         // the same
  bool tls = false;                               // clients come by https
  std::vector<std::string> domains = {};          // a Host BUCKET.DOMAIN names a bucket
  std::vector<std::string> website_domains = {};  // the same, of its website
  std::vector<std::string> webhooks = {};         // names that notification rules may use
  std::string own_host = {};                      // the name of the S3 endpoint, if it is known
  std::vector<std::string> cors_origins = {};     // for buckets without rules
  bool iam = true;                                // whether the IAM API is served
  bool any_region = false;                        // in signatures, and for new buckets
  bool listed_milliseconds = false;               // see listed_time()
  bool veeam_sosapi = false;                      // see s3/vendor/veeam.h

  // Of an object that comes in one request.
  uint64_t max_object_bytes() const { return large_bodies ? max_put_bytes : max_body_bytes; }
};

}  // namespace drumlin::s3
