#include "transfer/archive/archive.h"

#include <fmt/format.h>

#include "base/hash/digest.h"
#include "tar/headers.h"
#include "transfer/archive/format.h"
#include "transfer/text.h"

namespace drumlin::transfer {
namespace {

constexpr char kArchiveVersion[] = "1";

void count_entry(const Entry& entry, uint32_t checksum, Totals& totals) {
  if (entry.kind == Entry::Kind::kEnd) return;
  if (entry.has_content()) ++totals.keys;
  totals.bytes += entry.info.size;
  totals.checksum = crc32c(fmt::format("{:08x}", checksum), totals.checksum);
  totals.last_checksum = checksum;
}

Attributes end_attributes(const Totals& totals) {
  return {{"keys", std::to_string(totals.keys)},
          {"bytes", std::to_string(totals.bytes)},
          {"checksum", fmt::format("{:08x}", totals.checksum)}};
}

// The command that converts a file with this beginning; empty if none is known.
std::string_view converter_for(std::string_view start) {
  if (start.starts_with("\x1f\x8b")) return "gzip -dc";
  if (start.starts_with("\x28\xb5\x2f\xfd")) return "zstd -dc";
  if (start.starts_with("\xfd\x37zXZ")) return "xz -dc";
  if (start.starts_with("BZh")) return "bzip2 -dc";
  if (start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff"))
    return "iconv -f UTF-16 -t UTF-8";
  return {};
}

}  // namespace

ArchiveWriter::ArchiveWriter(LocalFile& file, Format format, Totals so_far)
    : file_(file),
      encoder_(format == Format::kTar ? tar_encoder() : jsonl_encoder()),
      totals_(so_far) {}

ArchiveWriter::~ArchiveWriter() = default;

Status ArchiveWriter::begin(const std::string& label) {
  Entry entry{Entry::Kind::kBegin};
  entry.info.attributes = {{"version", kArchiveVersion}, {"label", label}};
  return add(entry);
}

Status ArchiveWriter::add(const Entry& entry, const Body& body) {
  encoder_->begin(entry, totals_.last_checksum, buffer_);
  uint32_t checksum = description_checksum(entry);
  uint64_t size = 0;
  for (;;) {
    DRUMLIN_ASSIGN(const std::string piece, body());
    if (piece.empty()) break;
    checksum = crc32c(piece, checksum);
    size += piece.size();
    for (size_t at = 0; at < piece.size(); at += kPieceBytes) {
      encoder_->content(std::string_view(piece).substr(at, kPieceBytes), buffer_);
      DRUMLIN_TRY(flush(kPieceBytes));
    }
  }
  DRUMLIN_CHECK_EQ(size, entry.info.size);
  encoder_->end(checksum, buffer_);
  count_entry(entry, checksum, totals_);
  return flush(kPieceBytes);
}

Status ArchiveWriter::finish() {
  Entry entry{Entry::Kind::kEnd};
  entry.info.attributes = end_attributes(totals_);
  DRUMLIN_TRY(add(entry));
  DRUMLIN_TRY(flush(1));
  return file_.sync();
}

Status ArchiveWriter::flush(size_t threshold) {
  if (buffer_.size() < threshold) return {};
  DRUMLIN_TRY(file_.append(buffer_));
  buffer_.clear();
  return {};
}

ArchiveReader::ArchiveReader(LocalFile& file) : input_(file) {}
ArchiveReader::~ArchiveReader() = default;

Status ArchiveReader::located(const Status& status) const {
  if (!status.is(Code::kCorrupt)) return status;
  return status.with_context("the archive is invalid at " + decoder_->position());
}

Status ArchiveReader::detect_format() {
  DRUMLIN_ASSIGN(const std::string_view start, input_.peek(kTarBlock));
  if (start.empty()) return {Code::kNotFound, "the archive is empty"};
  const size_t first = start.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  if (is_tar_block(start)) {
    decoder_ = tar_decoder(input_);
  } else if (first != std::string_view::npos && start[first] == '{') {
    decoder_ = jsonl_decoder(input_);
  } else if (const std::string_view converter = converter_for(start); !converter.empty()) {
    return {Code::kUnsupported,
            fmt::format("the archive is compressed or encoded: use `{} FILE | drumlin import`",
                        converter)};
  } else if (first != std::string_view::npos && start[first] == '[') {
    return {Code::kUnsupported,
            "the file is a JSON array, but an import takes JSON Lines, with one object such as "
            "{\"key\": \"color\", \"value\": \"blue\"} on each line: for an array of these, use "
            "`jq -c '.[]' FILE | drumlin import`"};
  } else if (start.starts_with("PK\x03\x04")) {
    return {Code::kUnsupported,
            "the archive is a ZIP file: unpack it, and use `tar -c -C DIRECTORY . | drumlin import "
            "--into BUCKET`"};
  } else {
    return {Code::kCorrupt, "the archive is neither tar nor JSON Lines, or its start is damaged"};
  }
  return {};
}

Result<std::optional<Entry>> ArchiveReader::next() {
  if (decoder_ == nullptr) DRUMLIN_TRY(detect_format());
  DRUMLIN_TRY(skip());
  for (;;) {
    auto found = decoder_->begin();
    if (!found.ok()) return located(found.status());
    if (!found->has_value()) {
      if (label_ && !complete_) return corrupt("it is truncated: the end record is missing");
      return found;
    }
    if (complete_) return corrupt("data follows the end record");
    entry_ = **found;
    checksum_ = description_checksum(entry_);
    in_entry_ = true;
    if (!entry_.has_content()) DRUMLIN_TRY(skip());
    if (entry_.kind != Entry::Kind::kBegin && entry_.kind != Entry::Kind::kEnd) return found;
  }
}

Result<std::string> ArchiveReader::read() {
  if (!in_entry_) return std::string();
  auto piece = decoder_->content();
  if (!piece.ok()) return located(piece.status());
  checksum_ = crc32c(*piece, checksum_);
  if (piece->empty()) DRUMLIN_TRY(verify_entry());
  return piece;
}

Status ArchiveReader::skip() {
  while (in_entry_)
    DRUMLIN_TRY(read().status());
  return {};
}

Status ArchiveReader::accept_begin() {
  if (verified_bytes_ > 0) return corrupt("another export begins inside it");
  if (value_of(entry_.info.attributes, "version") != kArchiveVersion) {
    return {Code::kUnsupported, "the archive has an unknown version: use a newer drumlin"};
  }
  label_ = value_of(entry_.info.attributes, "label");
  return {};
}

Status ArchiveReader::verify_entry() {
  if (entry_.kind == Entry::Kind::kBegin) DRUMLIN_TRY(accept_begin());
  const auto end = decoder_->end();
  if (!end.ok()) return located(end.status());
  in_entry_ = false;
  if (entry_.kind == Entry::Kind::kEnd) {
    complete_ = entry_.info.attributes == end_attributes(totals_);
    if (complete_) return {};
    return corrupt(
        fmt::format("entries are missing or changed: {} keys were exported, {} were read",
                    printable(value_of(entry_.info.attributes, "keys")), totals_.keys));
  }
  if ((label_ || end->checksum) && end->checksum != checksum_) {
    return corrupt(fmt::format("the entry {} does not match its checksum",
                               display_name(entry_.container, entry_.key)));
  }
  count_entry(entry_, checksum_, totals_);
  verified_bytes_ = end->offset;
  return {};
}

}  // namespace drumlin::transfer
