// The settings of a bucket whose record is lost, or older than the rows of its partitions. Pure.
#pragma once

#include "shard/types.h"

namespace drumlin::shard {

// Older settings could lose objects. So the record gets the row's versioning and default retention,
// and loses its lifecycle rules. A row does not know an object lock without a default retention.
void take_settings(BucketRecord& record, const BucketRow& row);

// Whether only a locked version can tell that such a record should have an object lock.
bool may_lack_object_lock(const BucketRecord& record);
// For a bucket that has a locked version. Without the setting, no lock could be extended or added.
void keep_object_lock(BucketRecord& record);

}  // namespace drumlin::shard
