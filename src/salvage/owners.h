// Owners: the rows of a shard that own bodies, which are objects, versions, bodies held for
// backups, prepared writes, what a standby has staged, and parts of uploads.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "salvage/shard_rows.h"
#include "shard/types.h"

namespace drumlin::salvage {

struct Owner {
  std::string row;   // its key in the kv
  std::string name;  // for operators: "bucket/key", and its kind unless it is the current object
  std::string key;   // of the object; empty if the row does not say
  shard::BodyId body;
  uint64_t size = 0;  // as clients see it
  bool sealed = false;
  std::string etag;
  uint64_t incarnation = 0;  // of the bucket; 0 if unknown
};

// The names of the shard's buckets, by incarnation.
Result<std::map<uint64_t, std::string>> bucket_names(const ShardRows& rows);

// In the order of the list at the top of this file. Owners of empty bodies are included.
Result<std::vector<Owner>> owners_in(const ShardRows& rows);

// The fields of a key under shard::Keys::all_versions() or all_uploads(), after that prefix.
struct NumberedKey {
  explicit NumberedKey(Reader row)
      : incarnation(row.u64_be()),
        key(row.raw(row.remaining() - 9)),
        number(Reader(row.rest().substr(1)).u64_be()) {}
  uint64_t incarnation;
  std::string key;
  uint64_t number;  // of an upload; of a version the inverted rank
};

}  // namespace drumlin::salvage
