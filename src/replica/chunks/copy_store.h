// CopyStore: where the whole copies of large bodies are on this node.
//
// A copy is a body file (drives/body_files.h). Its chunks are rows of the kv instead if an earlier
// release stored or sent them, or if `storage.kv` or compression need that. Reads look in both
// places. finish() moves the rows of a body that has a file into that file.
//
// All calls run on the first reactor, and yield.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "drives/body_files.h"
#include "replica/services.h"
#include "replica/transport/wire.h"
#include "shard/large/types.h"

namespace drumlin::replica {

inline drives::FileId file_of_copy(uint32_t shard, uint64_t body) {
  return {shard, body, 0, 0, 0};
}
inline bodies::BodyKey key_of_chunk(const ChunkId& id) {
  return {id.shard, bodies::BodyKey::kChunks, id.body, id.number};
}

// The bodies of which the view has chunks. Blocks for the disk.
Result<std::set<uint64_t>> bodies_with_rows(const kv::View& view, uint32_t shard);

class CopyStore {
 public:
  // `services` must outlive it.
  explicit CopyStore(Services& services) : services_(services) {}

  // Durable after finish(). kInvalidArgument, kNoSpace, and kUnavailable for a drive.
  Status write(const StoreChunk& chunk, bool to_file);
  // The numbers of the chunks that are not here. `written`: the checksums of chunks that have
  // arrived since the start; other rows are taken to be right.
  std::vector<uint32_t> lacking(uint32_t shard, const shard::LargeBody& body,
                                const std::map<uint32_t, uint32_t>& written, bool& has_file);
  // Makes the body durable: in a file, or else as rows. REQUIRES: it lacks no chunk. Errors as
  // BodyFiles::finish().
  Status finish(uint32_t shard, const shard::LargeBody& body, bool in_file);
  // kNotFound, kCorrupt, and kUnavailable for a drive.
  Result<Blob> read(const ChunkId& id, uint64_t first, uint64_t count);
  // The bodies with a file, also a partial one, or any rows, in order. kCorrupt, and kUnavailable
  // for a drive.
  Result<std::vector<uint64_t>> list(uint32_t shard);
  Status remove(const drives::DeletionProof& proof);
  Status erase_rows(const std::string& prefix);

 private:
  Result<Blob> read_rows(const ChunkId& id, uint64_t first, uint64_t count);
  void sync_rows();

  Services& services_;
  uint64_t unsynced_bytes_ = 0;  // of rows
};

}  // namespace drumlin::replica
