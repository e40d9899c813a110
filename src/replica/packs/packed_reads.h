// PackedReads: the packed bodies of one query. A query holds its shard's permit, so it must not
// wait for a data drive. It notes the bodies that it wants instead, and runs again when PackReader
// has fetched them. If their pack is deleted meanwhile, it then finds their new place, so readers
// need no pins.
#pragma once

#include <map>
#include <vector>

#include "base/blob.h"
#include "base/status.h"
#include "shard/packs/rows.h"

namespace drumlin::replica {

struct PackedReads {
  // Of the last pass. Unless it is empty, that pass has no valid answer.
  std::vector<shard::PlacedBody> wanted;
  bool met_lost_body = false;    // in the last pass
  bool met_absent_body = false;  // with neither pieces nor a member row, in any pass
  std::map<shard::PackMember, Result<Blob>> fetched;  // kCorrupt, kUnavailable
};

}  // namespace drumlin::replica
