#include "tar/headers.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin {
namespace {

struct TarField {
  size_t at;
  size_t size;
  std::string_view bytes(std::string_view block) const { return block.substr(at, size); }
  std::string text(std::string_view block) const { return std::string(cut(bytes(block), 0).first); }
  void set(std::string& block, std::string_view value) const { value.copy(&block[at], size); }
};
constexpr TarField kName{0, 100};
constexpr TarField kMode{100, 8};
constexpr TarField kUser{108, 8};
constexpr TarField kGroup{116, 8};
constexpr TarField kSize{124, 12};
constexpr TarField kTime{136, 12};
constexpr TarField kSum{148, 8};
constexpr size_t kTypeAt = 156;
constexpr TarField kLink{157, 100};
constexpr TarField kMagic{257, 6};
constexpr TarField kRevision{263, 2};
constexpr TarField kPrefix{345, 155};

constexpr uint64_t kMaxOctal = 077777777777;
constexpr uint64_t kMaxExtension = 1 << 20;
constexpr size_t kMaxMinioRecordBytes = 64 << 10;
constexpr size_t kShownTarNameBytes = 1024;
// The name of our extended headers. Unlike their records, it is covered by the header's checksum.
constexpr std::string_view kOwnExtension = "PaxHeaders/.drumlin-entry";

// What extended headers say about the next member.
struct Extensions {
  std::optional<std::string> path;
  std::optional<std::string> link;
  std::optional<std::string> comment;
  std::optional<uint64_t> size;
  bool sparse = false;
  std::vector<std::pair<std::string, std::string>> minio_records;
  size_t minio_bytes = 0;
};

bool all_zero(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == std::string_view::npos;
}

uint64_t header_sum(std::string_view block) {
  uint64_t sum = 0;
  for (size_t i = 0; i < kTarBlock; ++i)
    sum += static_cast<unsigned char>(i >= kSum.at && i < kSum.at + kSum.size ? ' ' : block[i]);
  return sum;
}

std::optional<uint64_t> tar_number(std::string_view field) {
  if (field[0] != '\x80') {
    const std::string_view digits = trim(cut(field, 0).first);
    return digits.empty() ? 0 : parse_unsigned(digits, 8);
  }
  uint64_t value = 0;
  for (const char c : field.substr(1)) {
    if (value >> 55 != 0) return std::nullopt;
    value = value << 8 | static_cast<unsigned char>(c);
  }
  return value;
}

std::string header_block(std::string_view name, char type, uint64_t size, uint64_t modified) {
  std::string block(kTarBlock, '\0');
  kName.set(block, name);
  kMode.set(block, type == '5' ? "0000755" : "0000644");
  kUser.set(block, "0000000");
  kGroup.set(block, "0000000");
  kSize.set(block, fmt::format("{:011o}", size > kMaxOctal ? 0 : size));
  kTime.set(block, fmt::format("{:011o}", std::min(modified, kMaxOctal)));
  block[kTypeAt] = type;
  kMagic.set(block, "ustar");
  kRevision.set(block, "00");
  kSum.set(block, fmt::format("{:06o}{} ", header_sum(block), '\0'));
  return block;
}

// "LENGTH name=value\n", where the length includes its own digits.
std::string pax_record(std::string_view name, std::string_view value) {
  const size_t rest = name.size() + value.size() + 3;
  size_t length = rest;
  while (length != rest + std::to_string(length).size())
    ++length;
  return fmt::format("{} {}={}\n", length, name, value);
}

Status parse_pax(std::string_view records, bool own, Extensions& out) {
  const Status malformed(Code::kCorrupt, "a pax header is damaged");
  if (own) out.comment.emplace();
  while (!records.empty()) {
    const std::string_view digits = cut(records, ' ').first;
    const uint64_t length = parse_unsigned(digits).value_or(0);
    if (length < digits.size() + 3 || length > records.size() || records[length - 1] != '\n') {
      return malformed;
    }
    const auto [name, value] =
        cut(records.substr(digits.size() + 1, length - digits.size() - 2), '=');
    if (name == "path") out.path = value;
    if (name == "linkpath") out.link = value;
    if (name == "comment" && own) out.comment = value;
    if (name.starts_with("GNU.sparse.")) out.sparse = true;
    if (name.starts_with("minio.")) {
      out.minio_bytes += length;
      if (out.minio_bytes > kMaxMinioRecordBytes)
        return {Code::kUnsupported, "a member has more than 64 KiB of MinIO's pax records"};
      out.minio_records.emplace_back(name, value);
    }
    if (name == "size") {
      out.size = parse_unsigned(value);
      if (!out.size) return malformed;
    }
    records.remove_prefix(length);
  }
  return {};
}

Result<TarHeader> member_header(std::string_view block, uint64_t size, const Extensions& extended) {
  TarHeader out;
  std::string path = kName.text(block);
  if (kMagic.text(block) == "ustar" && !kPrefix.text(block).empty()) {
    path = kPrefix.text(block) + "/" + path;
  }
  out.path = extended.path.value_or(path);
  out.link = extended.link.value_or(kLink.text(block));
  out.comment = extended.comment;
  out.minio_records = extended.minio_records;
  const char type = block[kTypeAt];
  if (extended.sparse || type == 'S' || type == 'M') {
    return Status(Code::kUnsupported,
                  "\"" + percent_encode(out.path.substr(0, kShownTarNameBytes)) +
                      "\" is sparse or continues another volume: create the tar without --sparse "
                      "and --multi-volume (bsdtar: with --no-read-sparse)");
  }
  if (type < '1' || type > '6') out.size = extended.size.value_or(size);
  if (type == '5' || type == 'D' || (out.path.ends_with('/') && out.size == 0)) {
    out.type = TarHeader::Type::kDirectory;
  } else if (type == '1') {
    out.type = TarHeader::Type::kHardLink;
  } else if (type != '0' && type != '\0' && type != '7') {
    out.type = TarHeader::Type::kSpecial;
  }
  return out;
}

Status expect_only_zeros(SourceReader& input) {
  for (;;) {
    DRUMLIN_ASSIGN(const std::string_view rest, input.take(kTarBlock));
    if (rest.empty()) return {};
    if (!all_zero(rest)) return {Code::kCorrupt, "data follows the end mark of the tar"};
  }
}

}  // namespace

bool is_tar_block(std::string_view block) {
  return block.size() == kTarBlock &&
         (all_zero(block) || tar_number(kSum.bytes(block)) == header_sum(block));
}

void write_tar_header(const TarHeader& header, std::string& out) {
  std::string records = pax_record("path", header.path);
  if (header.size > kMaxOctal) records += pax_record("size", std::to_string(header.size));
  if (header.comment) records += pax_record("comment", *header.comment);
  out += header_block(header.comment ? kOwnExtension : "PaxHeaders/entry", 'x', records.size(), 0);
  out.append(records).append(tar_padding(records.size()), '\0');
  out += header_block(header.path, header.type == TarHeader::Type::kDirectory ? '5' : '0',
                      header.size, header.modified);
}

Result<std::string> read_tar_bytes(SourceReader& input, size_t size) {
  DRUMLIN_ASSIGN(const std::string_view bytes, input.take(size));
  if (bytes.size() < size) return truncated_input();
  return std::string(bytes);
}

Result<std::optional<TarHeader>> read_tar_header(SourceReader& input) {
  for (Extensions extended;;) {
    DRUMLIN_ASSIGN(const std::string block, read_tar_bytes(input, kTarBlock));
    if (all_zero(block)) {
      if (extended.path) return Status(Code::kCorrupt, "a tar header is missing");
      DRUMLIN_TRY(expect_only_zeros(input));
      return std::optional<TarHeader>();
    }
    const auto size = tar_number(kSize.bytes(block));
    if (!is_tar_block(block) || !size) return Status(Code::kCorrupt, "a tar header is damaged");
    const char type = block[kTypeAt];
    if (std::string_view("xgLKV").find(type) == std::string_view::npos) {
      DRUMLIN_ASSIGN(TarHeader header, member_header(block, *size, extended));
      return std::optional(std::move(header));
    }
    if (*size > kMaxExtension) return Status(Code::kCorrupt, "a tar header has more than 1 MiB");
    DRUMLIN_ASSIGN(std::string data, read_tar_bytes(input, *size + tar_padding(*size)));
    data.resize(*size);
    if (type == 'x') DRUMLIN_TRY(parse_pax(data, kName.text(block) == kOwnExtension, extended));
    if (type == 'L') extended.path = cut(data, 0).first;
    if (type == 'K') extended.link = cut(data, 0).first;
  }
}

}  // namespace drumlin
