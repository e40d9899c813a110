// Settings of the router of a node.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.h"
#include "encryption/api/key_server.h"
#include "encryption/api/ring.h"
#include "router/observer.h"
#include "store/users.h"

namespace drumlin::router {

struct Settings {
  uint64_t buckets_per_user = 1000;  // including unfinished creations and deletions
  size_t remembered_buckets = 4096;  // cached bucket records
  uint32_t chunk_bytes = 1u << 20;   // for chunks of large bodies
  // Memory for requests in progress (bodies, received and sent, and listings): in total, and per
  // user.
  size_t body_bytes = 256u << 20;
  size_t body_bytes_per_user = 128u << 20;
  encryption::Ring ring =
      {};                 // empty: the cluster keeps a key of its own (router/objects/encryptor.h)
  bool encrypts = false;  // objects whose bucket does not say anything else
  Duration lifecycle_day = 24h;  // how long a day of lifecycle rules is
  Duration feed_age = 24h;       // how long clients that follow a bucket may stay away
  // For SSE-KMS; must outlive the router. Null: the ring is used.
  encryption::KeyServer* key_server = nullptr;
  uint32_t bucket_partitions = 0;  // of new buckets; 0: by the number of nodes
  store::UserSettings users = {};
  Duration reader_patience = 60s;   // for a backup that sends nothing
  Duration draft_patience = 1h;     // and for a restore
  RouterObserver* watch = nullptr;  // simulation only
};

}  // namespace drumlin::router
