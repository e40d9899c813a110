// Bucket replication as S3 clients see it. Internal to the room.
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketReplication.html
#pragma once

#include <string>
#include <string_view>

#include "s3/protocol/operations.h"

namespace drumlin::s3 {

// As BucketSetting::read_for and show.
Outcome<std::string> read_replication(const Context& context, const Request& request,
                                      std::string_view document);
std::string show_replication(std::string_view kept);

// Marks a new object as a replica, if the request asks for that and the caller may. May yield.
Check mark_replica(const Context& context, const Request& request,
                   shard::ObjectAttributes& attributes);

}  // namespace drumlin::s3
