#include "replica/chunks/copy_store.h"

#include <numeric>

#include "base/text/text.h"
#include "shard/keys.h"

namespace drumlin::replica {
namespace {

// Bytes of rows between syncs, so that the sync at the end of a body is short.
constexpr uint64_t kSyncBytes = 8 << 20;

drives::Content content_of(const shard::LargeBody& body) {
  return {body.size, body.chunk_bytes, body.crcs};
}

std::string rows_of_body(uint32_t shard, uint64_t body) {
  return bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks, body);
}

}  // namespace

Result<std::set<uint64_t>> bodies_with_rows(const kv::View& view, uint32_t shard) {
  using bodies::PieceKey;
  std::set<uint64_t> out;
  const std::string chunks = PieceKey::prefix(shard, bodies::BodyKey::kChunks);
  const auto cursor = view.cursor(chunks, shard::Keys::after_prefix(chunks));
  while (cursor->valid()) {
    const auto piece = PieceKey::decode(cursor->key());
    if (!piece) return Status(Code::kCorrupt, "not the key of a piece: " + hex(cursor->key()));
    const uint64_t body = piece->body.index;
    out.insert(body);
    cursor->seek(
        shard::Keys::after_prefix(PieceKey::prefix(shard, bodies::BodyKey::kChunks, body)));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

Status CopyStore::write(const StoreChunk& chunk, bool to_file) {
  const ChunkId& id = chunk.id;
  if (to_file) {
    return services_.files->write(file_of_copy(id.shard, id.body), chunk.chunk_bytes, id.number,
                                  chunk.crc, chunk.bytes);
  }
  Status written;
  services_.runtime.offload([&] {
    if (chunk.bytes.crc32c() != chunk.crc) {
      written = Status(Code::kInvalidArgument, "a chunk does not match its checksum");
      return;
    }
    kv::Batch batch;
    batch.set_label(chunk.label);
    written = services_.bodies.put(key_of_chunk(id), chunk.bytes, batch);
    if (written.ok()) written = services_.kv.write_logged(batch);
  });
  if (written.is(Code::kNoSpace) || written.is(Code::kInvalidArgument)) return written;
  if (!written.ok()) kv_is_broken(services_, written);
  unsynced_bytes_ += chunk.bytes.size();
  if (unsynced_bytes_ >= kSyncBytes) sync_rows();
  return {};
}

void CopyStore::sync_rows() {
  unsynced_bytes_ = 0;
  const Status synced = services_.runtime.offload([&] { return services_.kv.sync_log(); });
  if (!synced.ok()) kv_is_broken(services_, synced);
}

std::vector<uint32_t> CopyStore::lacking(uint32_t shard, const shard::LargeBody& body,
                                         const std::map<uint32_t, uint32_t>& written,
                                         bool& has_file) {
  drives::BodyFiles::Lack lack;
  if (services_.files != nullptr) {
    lack = services_.files->lacking(file_of_copy(shard, body.number), content_of(body));
  } else {
    lack.chunks.resize(body.crcs.size());
    std::iota(lack.chunks.begin(), lack.chunks.end(), 0);
  }
  has_file = lack.has_file;
  std::vector<uint32_t> out;
  if (lack.chunks.empty()) return out;
  Status status;
  services_.runtime.offload([&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    for (const uint32_t number : lack.chunks) {
      const auto found = services_.bodies.has(key_of_chunk({shard, body.number, number}), *view);
      const auto crc = written.find(number);
      const bool another = crc != written.end() && crc->second != body.crcs[number];
      if (found.ok() ? !*found || another : can_go_on(services_, found.status())) {
        out.push_back(number);
      } else if (!found.ok()) {
        status = found.status();
        return;
      }
    }
  });
  if (!status.ok()) kv_is_broken(services_, status);
  if (!out.empty() || !has_file) return out;
  // finish() copies these rows to the file, and would fail at a damaged one in every attempt.
  for (const uint32_t number : lack.chunks) {
    if (read_rows({shard, body.number, number}, 0, UINT64_MAX).is(Code::kCorrupt))
      out.push_back(number);
  }
  return out;
}

Status CopyStore::finish(uint32_t shard, const shard::LargeBody& body, bool in_file) {
  if (!in_file) {
    sync_rows();
    return {};
  }
  bool from_rows = false;
  DRUMLIN_TRY(services_.files->finish(
      file_of_copy(shard, body.number), content_of(body), [&](uint32_t number) {
        from_rows = true;
        return read_rows({shard, body.number, number}, 0, UINT64_MAX);
      }));
  if (!from_rows) return {};
  services_.runtime.probe("chunks.moved_to_file");
  return erase_rows(rows_of_body(shard, body.number));
}

Result<Blob> CopyStore::read_rows(const ChunkId& id, uint64_t first, uint64_t count) {
  Result<Blob> bytes = Status(Code::kCancelled);
  services_.runtime.offload([&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    bytes = services_.bodies.read(key_of_chunk(id), first, count, *view);
  });
  if (!bytes.ok() && !bytes.is(Code::kNotFound) && !bytes.is(Code::kCorrupt))
    kv_is_broken(services_, bytes.status());
  return bytes;
}

Result<Blob> CopyStore::read(const ChunkId& id, uint64_t first, uint64_t count) {
  if (services_.files == nullptr) return read_rows(id, first, count);
  const auto read_file = [&] {
    return services_.files->read(file_of_copy(id.shard, id.body), id.number, first, count);
  };
  // Most copies are where new ones go. Rows may move to a file at any time, but never back.
  if (services_.options.copies_in_files) {
    auto bytes = read_file();
    if (bytes.ok()) return bytes;
  }
  auto bytes = read_rows(id, first, count);
  return bytes.is(Code::kNotFound) ? read_file() : bytes;
}

Result<std::vector<uint64_t>> CopyStore::list(uint32_t shard) {
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  Result<std::set<uint64_t>> bodies =
      services_.runtime.offload([&] { return bodies_with_rows(*view, shard); });
  if (!bodies.ok() && !can_go_on(services_, bodies.status()))
    kv_is_broken(services_, bodies.status());
  DRUMLIN_TRY(bodies.status());
  if (services_.files != nullptr) {
    DRUMLIN_ASSIGN(const auto files, services_.files->list(shard));
    for (const drives::BodyFiles::Listed& file : files) {
      if (file.id.is_copy()) bodies->insert(file.id.body);
    }
    for (const drives::FileId& id : services_.files->idle_since(kNever)) {
      if (id.shard == shard && id.is_copy()) bodies->insert(id.body);
    }
  }
  return std::vector<uint64_t>(bodies->begin(), bodies->end());
}

Status CopyStore::erase_rows(const std::string& prefix) {
  Status status = services_.runtime.offload(
      [&] { return erase(services_.kv, prefix, shard::Keys::after_prefix(prefix)); });
  if (!status.ok() && !can_go_on(services_, status)) kv_is_broken(services_, status);
  return status;
}

Status CopyStore::remove(const drives::DeletionProof& proof) {
  DRUMLIN_CHECK(proof.file().is_copy());
  if (services_.files != nullptr) DRUMLIN_TRY(services_.files->remove(proof));
  return erase_rows(rows_of_body(proof.file().shard, proof.file().body));
}

}  // namespace drumlin::replica
