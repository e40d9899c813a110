// QueryBodies: the bytes of objects in a query. The shard has the values that are in records, and
// its caller has the bodies.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/status.h"
#include "shard/types.h"

namespace drumlin::shard {

struct QueryBodies {
  // Reads a whole inline body, for a list with values. May be empty.
  std::function<Result<Blob>(const BodyId& body, uint64_t size)> read;
  // Receives ObjectRecord::value for GetObject, and for each key of GetObjects.
  std::vector<std::string> values = {};
  // Receives the values of a list, one after the other: see ListPartition::value_bytes.
  std::string listed = {};
};

}  // namespace drumlin::shard
