#include "drives/file_reader.h"

#include <algorithm>
#include <bit>

#include "base/hash/digest.h"
#include "runtime/read_again.h"

namespace drumlin::drives {
namespace {

constexpr uint64_t kUsualTrailerBytes = 4096;
constexpr uint32_t kMaxTrailerBytes = 64 << 20;

Status read_all(BlockingFile& file, uint64_t offset, std::span<char> into) {
  const Result<size_t> got = read_again(file, offset, into);
  if (!got.ok()) return {Code::kCorrupt, "the drive cannot read it: " + got.status().message()};
  if (*got != into.size()) return {Code::kCorrupt, "the file is too short"};
  return {};
}

Result<Trailer> read_trailer(BlockingFile& file, uint64_t size) {
  std::string end(std::min(size, kUsualTrailerBytes), '\0');
  DRUMLIN_TRY(read_all(file, size - end.size(), end));
  DRUMLIN_ASSIGN(const uint32_t length, Trailer::length_in(end));
  if (length > size || length > kMaxTrailerBytes) return Status(Code::kCorrupt, "no trailer");
  if (length > end.size()) {
    end.resize(length);
    DRUMLIN_TRY(read_all(file, size - length, end));
  }
  DRUMLIN_ASSIGN(Trailer out, Trailer::decode(std::string_view(end).substr(end.size() - length)));
  if (out.content.size != size - length) return Status(Code::kCorrupt, "wrong length");
  return out;
}

}  // namespace

Result<Blob> read_checked(BlockingFile& file, const StoredChunk& chunk, uint64_t first,
                          uint64_t count, const BufferPool& buffers, bool may_wait) {
  if (first >= chunk.size || count == 0) return Blob();
  const uint64_t end = first + std::min<uint64_t>(count, chunk.size - first);
  const uint64_t from = first / kPieceBytes * kPieceBytes;
  const uint64_t to =
      std::min<uint64_t>(chunk.size, (end + kPieceBytes - 1) / kPieceBytes * kPieceBytes);
  Buffer buffer = buffers.take(to - from);
  if (may_wait) {
    DRUMLIN_TRY(read_all(file, chunk.offset + from, buffer.bytes()));
  } else if (!file.read_cached(chunk.offset + from, buffer.bytes())) {
    return Status(Code::kWouldBlock);
  }
  for (uint64_t at = from; at < to; at += kPieceBytes) {
    if (crc32c(buffer.view().substr(at - from, kPieceBytes)) !=
        chunk.piece_crcs[at / kPieceBytes]) {
      return Status(Code::kCorrupt,
                    "wrong checksum at offset " + std::to_string(chunk.offset + at));
    }
  }
  const Blob all = std::move(buffer).into_blob();
  return all.share(all.view().substr(first - from, end - first));
}

Status FileReader::sync_and_drop_cache() const {
  DRUMLIN_TRY(file_->sync());
  file_->drop_cache().ignore();  // the sync has succeeded, so the cache is hardly in doubt
  return {};
}

Result<std::shared_ptr<const FileReader>> FileReader::open(BlockingDisk& disk, const FileId& id) {
  DRUMLIN_ASSIGN(std::shared_ptr<BlockingFile> file, disk.open(id.path(), OpenMode::kRead));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  Result<Trailer> read = read_trailer(*file, size);
  if (read.is(Code::kUnsupported)) return read.status().with_context(id.path());
  std::optional<Trailer> trailer;
  if (read.ok() && read->id == id) trailer = std::move(*read);
  return std::make_shared<const FileReader>(std::move(file), std::move(trailer));
}

Result<Blob> FileReader::read(uint32_t chunk, uint64_t first, uint64_t count,
                              const BufferPool& buffers, bool may_wait) const {
  if (!trailer_) return Status(Code::kCorrupt, "the trailer is damaged");
  const Content& content = trailer_->content;
  if (chunk >= content.crcs.size()) return Status(Code::kNotFound, "there is no such chunk");
  const StoredChunk stored{
      content.offset_of(chunk), content.size_of(chunk),
      std::span(trailer_->piece_crcs).subspan(trailer_->first_piece_of(chunk))};
  // The kernel takes the two ranges of a packed body that spans chunks for the start of a stream.
  const bool is_whole = first == 0 && count >= stored.size;
  const auto bit = static_cast<int>(chunk % 64);
  file_->allow_read_ahead(is_whole && (std::rotr(next_chunks_.get(), bit) & 1U) != 0);
  DRUMLIN_ASSIGN(const Blob bytes, read_checked(*file_, stored, first, count, buffers, may_wait));
  if (is_whole) next_chunks_.with([bit](uint64_t& bits) { bits |= std::rotl(uint64_t{2}, bit); });
  return may_wait ? bytes : bytes.with_origin({file_, stored.offset + first});
}

Result<Blob> FileReader::read_expected(uint64_t offset, uint32_t size, uint32_t crc,
                                       const BufferPool& buffers) const {
  Buffer buffer = buffers.take(size);
  DRUMLIN_TRY(read_all(*file_, offset, buffer.bytes()));
  if (crc32c(buffer.view()) != crc)
    return Status(Code::kCorrupt,
                  "wrong checksum of the chunk at offset " + std::to_string(offset));
  return std::move(buffer).into_blob();
}

}  // namespace drumlin::drives
