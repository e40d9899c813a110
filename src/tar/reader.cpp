#include "tar/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin {
namespace {

using namespace std::string_view_literals;

struct Compression {
  std::string_view magic;
  std::string_view name;
  std::unique_ptr<ByteSource> (*open)(SourceReader&, const RunJob&) = nullptr;  // null: refused
};
constexpr Compression kCompressions[] = {{"\x1f\x8b", "gzip", gzip_source},
                                         {"\xff\x06\0\0"sv, "S2", s2_source},
                                         {"\x28\xb5\x2f\xfd", "zstd", zstd_source},
                                         // pzstd begins with a skippable frame.
                                         {"\x50\x2a\x4d\x18", "zstd", zstd_source},
                                         {"\x04\x22\x4d\x18", "LZ4", lz4_source},
                                         {"BZh", "bzip2", bzip2_source},
                                         {"\xfd\x37zXZ", "xz"},
                                         {"PK\x03\x04", "ZIP"}};

Status tar_too_large(uint64_t max_bytes) {
  return {Code::kTooLarge,
          fmt::format("it has more than {} bytes without compression: split it", max_bytes)};
}

}  // namespace

// The tar without its compression.
class TarReader::Plain final : public ByteSource {
 public:
  Plain(ByteSource& source, uint64_t max_bytes, RunJob run)
      : packed_(source), max_bytes_(max_bytes), run_(std::move(run)) {}

  Result<std::string> read() override {
    if (!std::exchange(opened_, true)) DRUMLIN_TRY(open());
    DRUMLIN_ASSIGN(std::string piece, decompressed_ ? decompressed_->read() : read_as_it_is());
    bytes_ += piece.size();
    if (bytes_ > max_bytes_) return tar_too_large(max_bytes_);
    return piece;
  }

 private:
  Status open() {
    DRUMLIN_ASSIGN(const std::string_view start, packed_.peek(kTarBlock));
    // This comes first, because the name of the first member may look like any magic number.
    if (start.empty() || is_tar_block(start)) return {};
    for (const Compression& each : kCompressions) {
      if (!start.starts_with(each.magic)) continue;
      if (each.open == nullptr) {
        return {Code::kUnsupported, fmt::format("it is compressed with {}: send a tar that is "
                                                "plain, or compressed with gzip, zstd, LZ4, "
                                                "bzip2, S2 or Snappy",
                                                each.name)};
      }
      decompressed_ = each.open(packed_, run_);
      return {};
    }
    return {Code::kCorrupt, "it is not a tar, or its first header is damaged"};
  }

  Result<std::string> read_as_it_is() {
    constexpr size_t kPieceBytes = 256 << 10;
    DRUMLIN_ASSIGN(const std::string_view piece, packed_.take(kPieceBytes));
    return std::string(piece);
  }

  SourceReader packed_;
  const uint64_t max_bytes_;
  const RunJob run_;
  bool opened_ = false;
  std::unique_ptr<ByteSource> decompressed_;  // null: it is not compressed
  uint64_t bytes_ = 0;
};

TarReader::TarReader(ByteSource& source, uint64_t max_bytes, RunJob run)
    : max_bytes_(max_bytes),
      plain_(std::make_unique<Plain>(source, max_bytes, std::move(run))),
      input_(*plain_) {}

TarReader::~TarReader() = default;

Result<std::optional<TarHeader>> TarReader::read_header() {
  DRUMLIN_TRY(input_.skip(std::exchange(left_, 0) + std::exchange(padding_, 0)));
  DRUMLIN_ASSIGN(const std::string_view more, input_.peek(1));
  if (more.empty()) return std::optional<TarHeader>();
  DRUMLIN_ASSIGN(std::optional<TarHeader> header, read_tar_header(input_));
  if (!header) return header;
  // Before any time is spent on its bytes.
  if (header->size > max_bytes_ - input_.offset()) return tar_too_large(max_bytes_);
  left_ = header->size;
  padding_ = tar_padding(left_);
  return header;
}

Result<std::optional<TarHeader>> TarReader::next() {
  DRUMLIN_TRY(status_);
  Result<std::optional<TarHeader>> header = read_header();
  status_ = header.status();
  return header;
}

Result<std::string_view> TarReader::read(size_t max_bytes) {
  DRUMLIN_TRY(status_);
  const size_t wanted = std::min<uint64_t>(max_bytes, left_);
  const Result<std::string_view> bytes = input_.take(wanted);
  status_ = bytes.ok() && bytes->size() < wanted ? truncated_input() : bytes.status();
  DRUMLIN_TRY(status_);
  left_ -= wanted;
  return *bytes;
}

}  // namespace drumlin
