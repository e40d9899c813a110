// Headers that a presigned URL has in its query. Internal to the room.
#pragma once

#include <optional>

#include "http/message.h"
#include "s3/protocol/uri.h"

namespace drumlin::s3 {

// What presigning SDKs move from headers into the query means what it means as a header, so it must
// not be ignored: x-amz-meta-*, x-amz-acl, x-amz-checksum-mode, ...; with Version 2 Content-Type
// and Content-MD5 too, unless they came as headers. Nothing if there is no such thing.
// kInvalidArgument: a parameter is no valid header.
Outcome<std::optional<http::RequestHead>> with_hoisted_headers(const http::RequestHead& head,
                                                               const Target& target);

}  // namespace drumlin::s3
