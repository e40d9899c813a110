// Reads an object of any size, or a value of the key-value API, in ranges of 8 MiB. A broken
// connection repeats only one range. All calls yield, and have the errors of Client.
#pragma once

#include <functional>
#include <string>

#include "transfer/attributes.h"
#include "transfer/client.h"

namespace drumlin::transfer {

inline constexpr size_t kRangeBytes = 8 << 20;

// A stream of bytes: each call returns the next piece, and an empty one at the end. May yield.
using Body = std::function<Result<std::string>()>;
Body body_of(std::string bytes);
// Both read the body to its end.
Result<std::string> read_all(const Body& body);
Result<std::string> sha256_of(Runtime& runtime, const Body& body);

struct ObjectName {
  std::string bucket;
  std::string key;
  std::string version = {};  // empty: the present one
};

struct ObjectInfo {
  uint64_t size = 0;
  std::string etag;         // without quotes
  uint64_t modified = 0;    // Unix seconds
  uint64_t part_bytes = 0;  // of the first part of a multipart object; only download() sets it
  Attributes attributes;    // with tags
};

// Sends a GET or HEAD of an object so that the answer is about its stored bytes, also at servers
// that decompress or compress objects on the way.
Result<Response> send_for_stored_bytes(Client& client, Request request);

// Tags take a second request. Drumlin announces them in a header; other servers may not.
enum class Tags : unsigned char { kIfAnnounced, kAlwaysAsk };
Result<ObjectInfo> stat_object(Client& client, const ObjectName& name,
                               Tags tags = Tags::kIfAnnounced);

struct Download {
  ObjectInfo info;
  // Refers to the client, and holds the first range. Never mixes two objects: fails with
  // kFailedPrecondition or kNotFound if the object is replaced or deleted meanwhile.
  Body body;
};
Result<Download> download(Client& client, const ObjectName& name);

}  // namespace drumlin::transfer
