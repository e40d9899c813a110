// Writes an object of any size, or a value of the key-value API, from a stream.
//
// Objects above 64 MiB, and those with info.part_bytes, are sent as multipart uploads, one part at
// a time. One part is in memory: at most 64 MiB, or 1/10,000 of the object if that is more. A
// part that fails is repeated. An upload that fails is aborted, at the latest before the next one.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "transfer/download.h"

namespace drumlin::transfer {

// The least size of a part that is not the last one.
inline constexpr uint64_t kMinPartBytes = 5U << 20U;

// A version of the same key at the server, whose bytes are the first ones of an upload.
struct Beginning {
  std::string version;  // empty: the current one
  std::string etag;
  uint64_t size = 0;  // at least kMinPartBytes, and less than that of the upload
};

struct Upload {
  std::string bucket;
  std::string key;
  // The object's size and attributes. With the part_bytes of its original a copy keeps the ETag.
  ObjectInfo info;
  // The ETag that the present object must have; empty: there must be none. Nothing: no condition.
  std::optional<std::string> replaces = {};
  // Both hooks are optional and may yield. An error of theirs ends the upload.
  // Called when a multipart upload exists, so that the caller can abort it after a crash.
  std::function<Status(const std::string& upload_id)> on_multipart = {};
  // Called before the request that makes the object visible, with the ETag of the bytes.
  std::function<Status(const std::string& etag)> before_commit = {};
  // A time to live from the write on; 0: none. If the attributes have one too, the earlier counts.
  uint64_t ttl_ms = 0;
  // If set, it sends the request that makes the object visible, in place of Client::send().
  std::function<Result<Response>(const Request& request)> send_commit = {};
  uint64_t exact_part_bytes = 0;  // if not 0, it replaces the choice of a part's size
  // Of the whole object, such as {"sha256", BASE64}. It is sent if one request has all bytes, and
  // left out if the server refuses it.
  std::optional<std::pair<std::string, std::string>> checksum = {};
  // The server copies these bytes itself, and the body has only the rest. Not with `before_commit`.
  std::optional<Beginning> beginning = {};
};

// How much of the object upload() holds at a time.
uint64_t bytes_in_memory(const Upload& what);

struct Uploaded {
  std::string etag;
  std::string version;  // kNullVersion in a bucket without versioning
};

// Reads `body` to its end before the object becomes visible, so an error of the body, also at its
// end, writes nothing. kCorrupt if its length is not info.size. Otherwise the errors of Client;
// kFailedPrecondition or kNotFound if `replaces` does not hold. Yields.
Result<Uploaded> upload(Client& client, const Upload& what, const Body& body);

// Also succeeds if the upload has already ended. Yields.
Status abort_upload(Client& client, const ObjectName& name, const std::string& upload_id);

}  // namespace drumlin::transfer
