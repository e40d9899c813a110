// Ranges in transactions (store/ranges.h). All partitions lock a range when they prepare. The
// coordinator then reads it with an ordinary list, and decides by what it finds. So a range is read
// once, however busy its keys are, and shards evaluate no conditions on ranges.
#pragma once

#include <vector>

#include "router/bucket_access.h"
#include "store/store.h"

namespace drumlin::router {

// The caller's call, with the permission to list keys, or to delete one.
store::Call listing_call(const store::Call& call);
store::Call deleting_call(const store::Call& call);

// The operation that locks the range in a partition of `bucket`.
shard::Operation lock_of(const store::RangeOperation& range, const shard::BucketRecord& bucket);

// Reads and evaluates `request.ranges`, and checks the access to each key that is to be deleted.
// `operations`: those of the request, with their sources. Yields. REQUIRES: the ranges are locked.
Result<std::vector<store::RangeResult>> read_locked_ranges(
    store::Store& store, BucketAccess& access, const store::Transact& request,
    const std::vector<store::Operation>& operations, const store::Call& call);

}  // namespace drumlin::router
