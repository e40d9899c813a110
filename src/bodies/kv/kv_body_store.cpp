#include "bodies/kv/kv_body_store.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::bodies {
namespace {

constexpr size_t kChecksumBytes = 4;
constexpr uint64_t kPiece = KvBodyStore::kPieceBytes;
constexpr uint64_t kMinGuessedBytes = 4 * kPiece;  // so a guess wastes at most a quarter
constexpr uint64_t kMaxGuessedBytes = BufferPool::kMaxIdleBytes;
constexpr uint64_t kMaxBodyBytes = kPiece << 31;  // keeps the numbers of pieces within their field

std::string key_of(const BodyKey& id, uint64_t piece) {
  DRUMLIN_CHECK_LE(piece, 0xffffffffu);
  return PieceKey{id, static_cast<uint32_t>(piece)}.encode();
}

std::string name(const BodyKey& id, uint64_t piece) {
  return "body " + std::to_string(id.index) + "." + std::to_string(id.n) + " of shard " +
         std::to_string(id.shard) + ", piece " + std::to_string(piece);
}

uint64_t pieces(uint64_t size) {
  return size == 0 ? 1 : (size - 1) / kPiece + 1;
}

// Of a piece's checksum. Covers the key without its generation, because a snapshot copies the rows to
// another generation.
uint32_t seed_of(std::string_view key) {
  return crc32c(key.substr(PieceKey::kGenerationEnd), crc32c(key.substr(0, PieceKey::kShardEnd)));
}

// Returns the size of the whole body. `crc`: that of the whole value, if the engine has computed it.
// The piece's checksum follows from it without a second pass over the bytes.
Result<uint64_t> check(const BodyKey& id, uint64_t piece, std::string_view value,
                       std::optional<uint32_t> crc) {
  Reader reader(value);
  const uint32_t expected = reader.u32();
  const uint64_t size = reader.u64();
  const auto checksum = [&] {
    const uint32_t seed = seed_of(key_of(id, piece));
    const std::string_view covered = value.substr(kChecksumBytes);
    if (!crc) return crc32c(covered, seed);
    return crc32c_reseeded(*crc, crc32c(value.substr(0, kChecksumBytes)), seed, covered.size());
  };
  if (!reader.ok() || checksum() != expected) {
    return Status(Code::kCorrupt, name(id, piece) + " does not match its checksum");
  }
  const uint64_t begin = piece * kPiece;
  if (begin > size || reader.remaining() != std::min(kPiece, size - begin)) {
    return Status(Code::kCorrupt, name(id, piece) + " has the wrong length");
  }
  return size;
}

// Finds out whether the bytes of all pieces follow each other in one file, as those in the log do.
class FileExtent {
 public:
  void add(const kv::Copied& piece) {
    if (bytes_ == 0) first_ = piece.origin;
    contiguous_ = contiguous_ && piece.file_bytes + KvBodyStore::kHeaderBytes == piece.size &&
                  piece.origin.offset == first_.offset + bytes_ &&
                  piece.origin.file.lock() == first_.file.lock();
    bytes_ += piece.file_bytes;
  }
  // `bytes` begin at `offset` in the first piece.
  Blob with_origin(const Blob& bytes, uint64_t offset) const {
    return contiguous_ ? bytes.with_origin({first_.file, first_.offset + offset}) : bytes;
  }

 private:
  FileOrigin first_;
  uint64_t bytes_ = 0;
  bool contiguous_ = true;
};

// Reads the piece at the cursor so that its bytes follow those of the piece before. `room` begins with
// the last of those: the header is read over them, and they are put back. Returns the body's size.
Result<uint64_t> read_behind(const kv::Cursor& cursor, const BodyKey& id, uint64_t piece,
                             std::span<char> room, FileExtent& extent) {
  if (!cursor.valid()) DRUMLIN_TRY(cursor.status());
  if (!cursor.valid() || cursor.key() != key_of(id, piece)) {
    return Status(Code::kNotFound, name(id, piece) + " is missing");
  }
  std::array<char, KvBodyStore::kHeaderBytes> covered{};
  std::copy_n(room.begin(), covered.size(), covered.begin());
  const Result<kv::Copied> copied = cursor.copy_value(room);
  if (copied.is(Code::kTooLarge)) {
    return Status(Code::kCorrupt, name(id, piece) + " has the wrong length");
  }
  DRUMLIN_TRY(copied.status());
  DRUMLIN_ASSIGN(const uint64_t size, check(id, piece, {room.data(), copied->size}, copied->crc));
  std::copy(covered.begin(), covered.end(), room.begin());
  extent.add(*copied);
  return size;
}

}  // namespace

uint64_t KvBodyStore::size_of(std::string_view value) {
  DRUMLIN_CHECK_GE(value.size(), kHeaderBytes);
  return load_le<uint64_t>(value.data() + kChecksumBytes);
}

Result<Blob> KvBodyStore::assemble(const BodyKey& id, const Candidates& candidates) {
  std::string bytes;
  uint64_t size = 0;
  for (uint32_t piece = 0; piece < pieces(size); ++piece) {
    const bool found = candidates({id, piece}, [&](std::string_view value) {
      const Result<uint64_t> of_body = check(id, piece, value, std::nullopt);
      if (!of_body.ok() || (piece > 0 && *of_body != size)) return false;
      size = *of_body;
      bytes += value.substr(kHeaderBytes);
      return true;
    });
    if (!found) return Status(Code::kNotFound, name(id, piece) + " is missing or damaged");
  }
  return Blob(std::move(bytes));
}

Status KvBodyStore::put(const BodyKey& id, const Blob& bytes, kv::Batch& batch) {
  for (uint64_t piece = 0; piece < pieces(bytes.size()); ++piece) {
    const Blob part = bytes.slice(bytes.view().substr(piece * kPiece, kPiece));
    const std::string key = key_of(id, piece);
    std::array<char, kHeaderBytes> header{};
    const std::string_view head(header.data(), header.size());
    store_le(header.data() + kChecksumBytes, uint64_t{bytes.size()});
    store_le(header.data(), part.crc32c(crc32c(head.substr(kChecksumBytes), seed_of(key))));
    batch.put(key, head, part);
  }
  return {};
}

Status KvBodyStore::drop(const BodyKey& id, uint64_t size, kv::Batch& batch) {
  for (uint64_t piece = 0; piece < pieces(size); ++piece)
    batch.remove(key_of(id, piece));
  return {};
}

Result<bool> KvBodyStore::has(const BodyKey& id, const kv::View& view) const {
  const std::string first = key_of(id, 0);
  const auto cursor = view.cursor(first, first + '\0');
  DRUMLIN_TRY(cursor->status());
  return cursor->valid();
}

// Reads [first, end), cut at the body's end, with one cursor into one buffer. kNotFound: the piece
// of `first` is missing.
Result<Blob> KvBodyStore::read_pieces(const BodyKey& id, uint64_t first, uint64_t end,
                                      const kv::View& view) const {
  const uint64_t begin = first / kPiece * kPiece;
  const uint64_t last = (end - 1) / kPiece;
  const auto cursor = view.cursor(key_of(id, first / kPiece), key_of(id, last).append(1, '\0'));
  // Only the first piece tells the body's size. To save its copy, a long range is taken to exist.
  const uint64_t most = (last + 1) * kPiece - begin;
  const bool guessed = end - first >= kMinGuessedBytes && most <= kMaxGuessedBytes;
  Buffer buffer = buffers_.take(kHeaderBytes + (guessed ? most : kPiece));
  FileExtent extent;
  DRUMLIN_ASSIGN(const uint64_t size,
                 read_behind(*cursor, id, first / kPiece, buffer.bytes(), extent));
  if (first >= size) return Blob();
  end = std::min(end, size);
  if (!guessed) {
    Buffer exact = buffers_.take(kHeaderBytes + std::min(most, size - begin));
    std::copy_n(buffer.bytes().data(), kHeaderBytes + std::min(kPiece, size - begin),
                exact.bytes().data());
    buffer = std::move(exact);
  }
  for (uint64_t at = begin + kPiece; at < end; at += kPiece) {
    cursor->next();
    const auto of =
        read_behind(*cursor, id, at / kPiece, buffer.bytes().subspan(at - begin), extent);
    if (of.is(Code::kNotFound)) return Status(Code::kCorrupt, of.status().message());
    DRUMLIN_TRY(of.status());
    if (*of != size) {
      return Status(Code::kCorrupt, name(id, at / kPiece) + " is of a body of another size");
    }
  }
  const Blob all = std::move(buffer).into_blob();
  return extent.with_origin(all.share(all.view().substr(kHeaderBytes + first - begin, end - first)),
                            first - begin);
}

Result<Blob> KvBodyStore::read(const BodyKey& id, uint64_t first, uint64_t count,
                               const kv::View& view) const {
  if (first < kMaxBodyBytes && count > kPiece - first % kPiece) {
    auto bytes = read_pieces(id, first, first + std::min(count, kMaxBodyBytes - first), view);
    if (!bytes.is(Code::kNotFound)) return bytes;
  }
  // get() uses the Bloom filters, which a cursor cannot.
  uint64_t number = std::min<uint64_t>(first / kPiece, 0xffffffffu);
  DRUMLIN_ASSIGN(auto value, view.get(key_of(id, number)));
  if (!value && number > 0) {  // beyond the end, or the body does not exist
    number = 0;
    DRUMLIN_ASSIGN(value, view.get(key_of(id, number)));
  }
  if (!value) return Status(Code::kNotFound, name(id, number) + " is not there");
  DRUMLIN_ASSIGN(const uint64_t size, check(id, number, *value, std::nullopt));
  if (first >= size || count == 0) return Blob();
  if (number != first / kPiece) {
    return Status(Code::kCorrupt, name(id, first / kPiece) + " is missing");
  }
  const uint64_t end = first + std::min(count, size - first);
  // A view that is no snapshot may have got the body just now.
  if ((end - 1) / kPiece > number) return read_pieces(id, first, end, view);
  const Blob whole(std::move(*value));
  return whole.share(whole.view().substr(kHeaderBytes + first % kPiece, end - first));
}

}  // namespace drumlin::bodies
