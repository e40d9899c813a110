// Builds the records of S3 event messages from the changes of buckets.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "feed/window.h"

namespace drumlin::notify {

// "s3:ObjectCreated:Put", ... Empty: S3 has no event for such a change.
std::string_view event_name(const shard::Event& event);

// MinIO's name, if it has another one or is alone in having the event. Else empty.
std::string_view minio_event_name(const shard::Event& event);

// Whether `name` matches one of the `wanted` event names. A trailing "*" matches any suffix.
bool is_wanted(const std::vector<std::string>& wanted, std::string_view name);

// Where changes come from.
struct Source {
  std::string bucket;
  std::string owner;  // canonical id of the bucket's owner
  std::string region;
};

// The header of user metadata as MinIO's clients look it up: "X-Amz-Meta-Camera-Model".
std::string metadata_header(std::string_view name);

// Messages to webhooks have the key URL-encoded. MinIO's listeners get it unencoded.
enum class KeyForm : unsigned char { kEncoded, kPlain };

// One record. REQUIRES: the change has one of the two names.
boost::json::object record(const Source& source, const feed::Change& change, KeyForm form);

}  // namespace drumlin::notify
