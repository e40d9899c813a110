// BodyStore: the bytes of objects, by body id. The shard has the metadata; the log decides which
// bodies exist. Every engine passes the suite in tests/bodies.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/blob.h"
#include "base/status.h"
#include "bodies/keys/piece_key.h"
#include "kv/api/kv.h"

namespace drumlin::bodies {

class BodyStore {
 public:
  virtual ~BodyStore() = default;
  // Both add to `batch`, so they take effect together with the metadata. Idempotent. Must not
  // yield. drop() gets the body's size from the metadata, which saves a read.
  virtual Status put(const BodyKey& id, const Blob& bytes, kv::Batch& batch) = 0;
  virtual Status drop(const BodyKey& id, uint64_t size, kv::Batch& batch) = 0;
  // Whether the body exists, without reading its bytes.
  virtual Result<bool> has(const BodyKey& id, const kv::View& view) const = 0;
  // Bytes [first, first + count) of the body, cut at its end. Verifies the checksums of what it
  // reads. kNotFound, kCorrupt, kIo, and kWouldBlock if `view` is non-blocking and the disk is
  // needed.
  virtual Result<Blob> read(const BodyKey& id, uint64_t first, uint64_t count,
                            const kv::View& view) const = 0;

  // Offers values that may be the piece with this key, of any generation, until one is accepted.
  // Returns whether one was.
  using Accept = std::function<bool(std::string_view value)>;
  using Candidates = std::function<bool(const PieceKey& key, const Accept& accept)>;
  // Builds a whole body from candidates that match their checksums. kNotFound: a piece has none.
  virtual Result<Blob> collect(const BodyKey& id, const Candidates& candidates) const = 0;
};

}  // namespace drumlin::bodies
