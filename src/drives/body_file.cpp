#include "drives/body_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::drives {
namespace {

constexpr std::string_view kMagic = "DrBF";
constexpr uint32_t kVersion = 1;
constexpr size_t kFooterBytes = 16;                       // version, length, checksum, magic
constexpr size_t kUncheckedBytes = 8;                     // the last two of these
constexpr size_t kFixedTrailerBytes = 52 + kFooterBytes;  // all but the checksums

uint64_t pieces_in(uint64_t bytes) {
  return (bytes + kPieceBytes - 1) / kPieceBytes;
}

void put_crcs(Writer& out, const std::vector<uint32_t>& crcs) {
  out.u32(static_cast<uint32_t>(crcs.size()));
  for (const uint32_t crc : crcs)
    out.u32(crc);
}

std::vector<uint32_t> take_crcs(Reader& in) {
  std::vector<uint32_t> out;
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left)
    out.push_back(in.u32());
  return out;
}

std::string name_of(const FileId& id) {
  if (id.is_copy()) return fmt::format("{:016x}", id.body);
  return fmt::format("{:016x}-{:x}-{:x}-{:x}", id.body, id.attempt, id.slot, id.assignment);
}

}  // namespace

std::string directory_of(uint32_t shard) {
  return fmt::format("{}/{}", kBodyDirectory, shard);
}

std::string FileId::path() const {
  return directory_of(shard) + "/" + name_of(*this);
}

std::optional<FileId> FileId::of_name(uint32_t shard, std::string_view name) {
  std::array<uint64_t, 4> numbers{};
  std::string_view rest = name;
  for (uint64_t& number : numbers) {
    const std::string_view digits = rest.substr(0, rest.find('-'));
    number = parse_unsigned(digits, 16).value_or(0);
    rest.remove_prefix(std::min(rest.size(), digits.size() + 1));
  }
  const FileId id{shard, numbers[0], numbers[1], static_cast<uint32_t>(numbers[2]), numbers[3]};
  if (name_of(id) != name) return std::nullopt;
  return id;
}

bool Content::sound() const {
  return size != 0 && chunk_bytes != 0 && crcs.size() == (size - 1) / chunk_bytes + 1;
}

uint32_t Content::size_of(uint32_t chunk) const {
  return static_cast<uint32_t>(std::min<uint64_t>(chunk_bytes, size - offset_of(chunk)));
}

std::vector<uint32_t> piece_crcs_of(const Blob& chunk) {
  std::vector<uint32_t> out;
  for (size_t at = 0; at < chunk.size(); at += kPieceBytes)
    out.push_back(chunk.slice(chunk.view().substr(at, kPieceBytes)).crc32c());
  return out;
}

uint32_t joined_crc(const std::vector<uint32_t>& piece_crcs, size_t size) {
  uint32_t out = 0;
  for (const uint32_t crc : piece_crcs) {
    const size_t bytes = std::min<size_t>(size, kPieceBytes);
    out = crc32c_reseeded(crc, 0, out, bytes);
    size -= bytes;
  }
  return out;
}

uint64_t file_bytes(uint64_t size, uint32_t chunk_bytes) {
  const uint64_t full = (size - 1) / chunk_bytes;  // the chunks before the last
  const uint64_t pieces = (full * pieces_in(chunk_bytes)) + pieces_in(size - (full * chunk_bytes));
  return size + kFixedTrailerBytes + ((full + 1 + pieces) * sizeof(uint32_t));
}

size_t Trailer::first_piece_of(uint32_t chunk) const {
  return chunk * pieces_in(content.chunk_bytes);
}

std::string Trailer::encode() const {
  std::string bytes;
  Writer out(bytes);
  out.u32(id.shard);
  out.u64(id.body);
  out.u64(id.attempt);
  out.u32(id.slot);
  out.u64(id.assignment);
  out.u64(content.size);
  out.u32(content.chunk_bytes);
  put_crcs(out, content.crcs);
  put_crcs(out, piece_crcs);
  const auto length = static_cast<uint32_t>(bytes.size() + kFooterBytes);
  out.u32(kVersion);
  out.u32(length);
  out.u32(crc32c(bytes));
  out.raw(kMagic);
  return bytes;
}

Result<uint32_t> Trailer::length_in(std::string_view end_of_file) {
  if (end_of_file.size() < kFooterBytes || !end_of_file.ends_with(kMagic))
    return Status(Code::kCorrupt, "the file does not end with a trailer");
  return Reader(end_of_file.substr(end_of_file.size() - kUncheckedBytes - sizeof(uint32_t))).u32();
}

Result<Trailer> Trailer::decode(std::string_view bytes) {
  DRUMLIN_ASSIGN(const uint32_t length, length_in(bytes));
  const std::string_view checked = bytes.substr(0, bytes.size() - kUncheckedBytes);
  if (length != bytes.size() || crc32c(checked) != Reader(bytes.substr(checked.size())).u32())
    return Status(Code::kCorrupt, "the trailer does not match its checksum");
  const uint32_t version = Reader(bytes.substr(bytes.size() - kFooterBytes)).u32();
  if (version != kVersion)
    return Status(Code::kUnsupported, fmt::format("the body file has format {}", version));
  Reader in(bytes.substr(0, bytes.size() - kFooterBytes));
  Trailer out{{in.u32(), in.u64(), in.u64(), in.u32(), in.u64()},
              {in.u64(), in.u32(), take_crcs(in)},
              take_crcs(in)};
  if (!in.done() || !out.content.sound()) return Status(Code::kCorrupt, "malformed trailer");
  const auto last = static_cast<uint32_t>(out.content.crcs.size() - 1);
  if (out.piece_crcs.size() != out.first_piece_of(last) + pieces_in(out.content.size_of(last)))
    return Status(Code::kCorrupt, "malformed trailer");
  return out;
}

}  // namespace drumlin::drives
