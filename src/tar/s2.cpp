// Snappy is specified in framing_format.txt and format_description.txt of google/snappy, and S2 in
// the README of klauspost/compress/s2. Debian's libsnappy knows neither the frames nor S2's
// repeated offsets, which minio-go sends.
#include <algorithm>
#include <bit>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "tar/decompress.h"

namespace drumlin {
namespace {

constexpr size_t kMaxS2BlockBytes = 1 << 20;
// Compression can make a block larger, by at most a sixth.
constexpr size_t kMaxS2FrameBytes = kMaxS2BlockBytes / 4 * 5;

Status damaged_s2() {
  return {Code::kCorrupt, "its S2 or Snappy compression is damaged"};
}

Status s2_block_too_large() {
  return {Code::kUnsupported, "an S2 block has more than 1 MiB: compress it with smaller blocks"};
}

size_t little_endian(Reader& input, size_t bytes) {
  size_t out = 0;
  for (size_t i = 0; i < bytes; ++i)
    out |= size_t{input.u8()} << (8 * i);
  return out;
}

struct S2Copy {
  size_t offset = 0;
  size_t length = 0;
};

// `last`: the offset of the block's previous copy, or 0.
S2Copy read_copy(size_t tag, size_t last, Reader& input) {
  if (tag % 4 != 1) return {little_endian(input, tag % 4 == 2 ? 2 : 4), 1 + tag / 4};
  const size_t offset = tag / 32 * 256 + input.u8();
  const size_t code = tag / 4 % 8;
  if (offset != 0) return {offset, 4 + code};
  if (code < 5) return {last, 4 + code};
  const size_t base = code == 5 ? 8 : code == 6 ? 260 : 65540;
  return {last, base + little_endian(input, code - 4)};
}

// An overlapping copy repeats its start, so each step can take twice as much as the one before.
void append_copy(S2Copy copy, std::string& out) {
  const size_t from = out.size() - copy.offset;
  while (copy.length > 0) {
    const size_t step = std::min(copy.length, out.size() - from);
    out.append(out, from, step);
    copy.length -= step;
  }
}

Result<size_t> read_block_size(Reader& input) {
  size_t size = 0;
  for (size_t shift = 0; shift < 35; shift += 7) {
    const size_t byte = input.u8();
    size |= (byte % 128) << shift;
    if (byte >= 128) continue;
    if (size > kMaxS2BlockBytes) return s2_block_too_large();
    return size;
  }
  return damaged_s2();
}

// `input` is behind the block's size.
Status decode_block(Reader& input, size_t size, std::string& out) {
  out.reserve(size);
  for (S2Copy copy; input.ok() && input.remaining() > 0;) {
    const size_t tag = input.u8();
    if (tag % 4 == 0) {
      const size_t length = 1 + (tag / 4 < 60 ? tag / 4 : little_endian(input, tag / 4 - 59));
      if (length > size - out.size()) return damaged_s2();
      out += input.raw(length);
      continue;
    }
    copy = read_copy(tag, copy.offset, input);
    if (copy.offset == 0 || copy.offset > out.size() || copy.length > size - out.size())
      return damaged_s2();
    append_copy(copy, out);
  }
  return input.ok() && out.size() == size ? Status() : damaged_s2();
}

class S2Source final : public ByteSource {
 public:
  S2Source(SourceReader& input, const RunJob& run) : input_(input), run_(run) {}

  Result<std::string> read() override {
    for (;;) {
      DRUMLIN_ASSIGN(const std::string_view bytes, input_.take(4));
      if (bytes.empty()) return std::string();
      Reader header(bytes);
      const uint8_t type = header.u8();
      const size_t size = little_endian(header, 3);
      if (!header.ok()) return truncated_input();
      if (type >= kFirstSkippable && type != kIdentifier) {
        DRUMLIN_TRY(input_.skip(size));
        continue;
      }
      DRUMLIN_ASSIGN(std::string block, read_frame(type, size));
      if (!block.empty()) return block;
    }
  }

 private:
  static constexpr uint8_t kCompressed = 0;
  static constexpr uint8_t kUncompressed = 1;
  static constexpr uint8_t kFirstSkippable = 0x80;
  static constexpr uint8_t kIdentifier = 0xff;
  static constexpr uint32_t kChecksumMask = 0xa282ead8;

  Result<std::string> read_frame(uint8_t type, size_t size) {
    if (size > kMaxS2FrameBytes) return s2_block_too_large();
    DRUMLIN_ASSIGN(const std::string_view bytes, input_.take(size));
    if (bytes.size() < size) return truncated_input();
    if (type == kIdentifier && (bytes == "sNaPpY" || bytes == "S2sTwO")) return std::string();
    if (type != kCompressed && type != kUncompressed) return damaged_s2();
    Reader frame(bytes);
    const uint32_t checksum = frame.u32();
    DRUMLIN_ASSIGN(const size_t block_bytes, type == kCompressed
                                                 ? read_block_size(frame)
                                                 : Result<size_t>(frame.remaining()));
    if (block_bytes > kMaxS2BlockBytes) return s2_block_too_large();
    std::string out;
    bool sound = false;
    run_(block_bytes, [&] {
      if (type == kUncompressed) out = frame.rest();
      const bool decoded = type == kCompressed ? decode_block(frame, block_bytes, out).ok() : true;
      sound = decoded && frame.ok() && std::rotr(crc32c(out), 15) + kChecksumMask == checksum;
    });
    if (!sound) return damaged_s2();
    return out;
  }

  SourceReader& input_;
  const RunJob& run_;
};

}  // namespace

std::unique_ptr<ByteSource> s2_source(SourceReader& input, const RunJob& run) {
  return std::make_unique<S2Source>(input, run);
}

}  // namespace drumlin
