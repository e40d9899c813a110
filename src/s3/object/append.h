// PutObject with x-amz-write-offset-bytes. Internal to the room.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/directory-buckets-objects-append.html
#pragma once

#include <string_view>

#include "s3/protocol/request.h"

namespace drumlin::s3 {

inline constexpr std::string_view kWriteOffsetHeader = "x-amz-write-offset-bytes";

Outcome<Response> append_object(Context& context, const Request& request);

}  // namespace drumlin::s3
