// Stores a body in the node's kv, cut into pieces, so that reading a range does not read all of it.
//
//   key     see bodies/keys/piece_key.h
//   value   0 u32 crc32c of the key, then of the value from 4   4 u64 size of the body   12 bytes
//
// (The value is little-endian.) Piece p has the bytes from p * kPieceBytes on, all pieces but the
// last are full, and an empty body has one empty piece. The checksum covers the key, so that a
// piece under a wrong key does not match.
//
// With large pieces a small range reads more than it needs; with small ones a body takes more
// lookups. Measured with RocksDB, 16 MiB of cache, files in the page cache, 64 bodies of 8 MiB:
//
//   piece      32 KiB   64 KiB   128 KiB   256 KiB   1 MiB
//   4 KiB     0.04 ms  0.05 ms   0.10 ms   0.16 ms  0.4 ms
//   8 MiB      6.5 ms   6.0 ms    6.2 ms    6.0 ms  4.4 ms
#pragma once

#include "base/buffer_pool.h"
#include "bodies/api/body_store.h"

namespace drumlin::bodies {

// One object serves all shards of a node. As thread-safe as the kv.
class KvBodyStore final : public BodyStore {
 public:
  static constexpr uint64_t kPieceBytes = 64 * 1024;

  // For engines that store the values elsewhere: size of the header before the bytes.
  static constexpr size_t kHeaderBytes = 12;
  static uint64_t size_of(std::string_view value);  // of the whole body

  // As collect(), which needs no store.
  static Result<Blob> assemble(const BodyKey& id, const Candidates& candidates);

  Status put(const BodyKey& id, const Blob& bytes, kv::Batch& batch) override;
  Status drop(const BodyKey& id, uint64_t size, kv::Batch& batch) override;
  Result<bool> has(const BodyKey& id, const kv::View& view) const override;
  Result<Blob> read(const BodyKey& id, uint64_t first, uint64_t count,
                    const kv::View& view) const override;
  Result<Blob> collect(const BodyKey& id, const Candidates& candidates) const override {
    return assemble(id, candidates);
  }

 private:
  Result<Blob> read_pieces(const BodyKey& id, uint64_t first, uint64_t end,
                           const kv::View& view) const;

  BufferPool buffers_;  // for reads
};

}  // namespace drumlin::bodies
