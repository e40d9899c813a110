// The consumers of a partition (types.h). Internal to apply.
#pragma once

#include <string>
#include <vector>
#include "shard/context.h"

namespace drumlin::shard {

// Makes `names` the consumers of the partition. New ones start after the latest event. The caller
// writes the row.
Status declare_consumers(Context& c, BucketRow& row, const std::vector<std::string>& names);

// Also forgets the failures of the events that it passes. The cursor never moves back.
void advance_cursor(Consumer& consumer, const FeedCursor& through);

}  // namespace drumlin::shard
