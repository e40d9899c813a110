// The settings of a bucket whose record is lost, or older than the rows of its partitions. Pure.
#pragma once

#include "shard/types.h"

namespace drumlin::shard {

// Older settings could lose objects. So the record gets the row's versioning and default retention,
// and loses its lifecycle rules. A row does not know an object lock without a default retention.
void take_settings(BucketRecord& record, const BucketRow& row);

}  // namespace drumlin::shard
