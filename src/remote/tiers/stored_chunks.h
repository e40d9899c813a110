// Reads of the object that holds a body in a tier. Internal to the room.
//
// All yield. kCorrupt: the tier lacks the object, or has other bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "remote/s3_server.h"
#include "shard/large/types.h"

namespace drumlin::remote {

struct ChunkRange {
  uint32_t next = 0;  // advances as chunks arrive
  uint32_t end = 0;
  // The fetch fails after so long without a byte; 0: as the server's client decides.
  Duration patience{};
  // These are optional, and must not yield.
  std::function<void(uint32_t number, Blob verified)> on_chunk = {};
  std::function<void()> on_bytes = {};
};

// Passes each chunk on as soon as it is there. After a broken connection it goes on with the first
// missing byte. kUnavailable for all other failures.
Status fetch_chunks(S3Server& server, const std::string& name, const shard::LargeBody& body,
                    ChunkRange& range);

// The object's ETag, if it has the body's size. It reads one byte, because HEAD also succeeds for
// an object in an archive.
Result<std::string> stored_etag(S3Server& server, const std::string& name,
                                const shard::LargeBody& body, Duration persistence = {});

// As in Relocation::etag.
std::string kept_etag(std::string_view header);

}  // namespace drumlin::remote
