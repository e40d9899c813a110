#include "backup/header.h"
#include <fmt/format.h>
#include "backup/encryption.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::backup {
namespace {

// Readers of format 1 refuse a file that does not begin with 16 hexadecimal digits.
constexpr std::string_view kFormatLabel = "drumlin backup ";
constexpr uint32_t kLatestFormat = 2;

std::string leading_hex(std::string_view text) {
  return std::string(text.substr(0, text.find_first_not_of("0123456789abcdef")));
}

Result<Header> read_header(Medium& medium) {
  const auto text = medium.read(kHeaderFile, 0, 4096);
  if (text.is(Code::kNotFound))
    return Status(Code::kNotFound, "there is no backup: the file drumlin-backup is missing");
  DRUMLIN_TRY(text.status());
  return parse_header(*text);
}

}  // namespace

std::string encode_header(const Header& header) {
  if (header.format == 1) return header.name + "\n";
  return fmt::format("{}{}\n{}\n{}\n", kFormatLabel, header.format, header.name,
                     header.key_check.empty() ? "plain" : header.key_check);
}

Result<Header> parse_header(std::string_view text) {
  if (std::string name = leading_hex(text); name.size() == 16) return Header{1, std::move(name)};
  const std::vector<std::string_view> lines = split(text, '\n');
  if (text.starts_with(kFormatLabel)) {
    const uint64_t format = parse_unsigned(lines[0].substr(kFormatLabel.size())).value_or(0);
    if (format > kLatestFormat) {
      return Status(Code::kUnsupported,
                    fmt::format("the backup has format {}, and this release reads up to {}: use a "
                                "later release",
                                format, kLatestFormat));
    }
  }
  if (lines.size() == 4) {
    Header out{kLatestFormat, leading_hex(lines[1]), leading_hex(lines[2])};
    const bool complete =
        out.name.size() == 16 && (out.key_check.empty() || out.key_check.size() == 64);
    if (complete && encode_header(out) == text) return out;
  }
  return Status(Code::kCorrupt,
                "the file drumlin-backup of the backup is damaged: take it from another copy");
}

Result<std::string> read_name(Medium& medium) {
  DRUMLIN_ASSIGN(Header header, read_header(medium));
  return std::move(header.name);
}

OpenBackup::OpenBackup(Runtime& runtime, Medium& medium, Header header, std::string_view key)
    : header_(std::move(header)), stored_(&medium) {
  if (!key.empty()) encrypted_ = encrypted_medium(runtime, medium, key, header_.name);
}

Result<OpenBackup> OpenBackup::open(Runtime& runtime, Medium& medium, std::string_view key) {
  DRUMLIN_ASSIGN(Header header, read_header(medium));
  if (key.empty() && !header.key_check.empty())
    return Status(Code::kInvalidArgument, "the backup is encrypted: give its key with --key-file");
  if (!key.empty() && header.key_check.empty()) {
    return Status(Code::kInvalidArgument,
                  "the backup is not encrypted: leave out --key-file, or start an encrypted backup "
                  "in another place");
  }
  if (!key.empty() && !constant_time_equal(key_check(key, header.name), header.key_check)) {
    return Status(Code::kInvalidArgument,
                  "the backup is encrypted with another key: give the --key-file of its first run");
  }
  return OpenBackup(runtime, medium, std::move(header), key);
}

Result<OpenBackup> OpenBackup::open_or_create(Runtime& runtime, Medium& medium,
                                              std::string_view key) {
  auto opened = open(runtime, medium, key);
  if (!opened.is(Code::kNotFound)) return opened;
  // A new header would mix two backups, possibly an encrypted and a plain one.
  DRUMLIN_ASSIGN(const auto cuts, list_files(medium, FileName::Kind::kCut));
  if (!cuts.empty()) {
    return Status(Code::kCorrupt,
                  "the backup has cuts, but its file drumlin-backup is missing: take it from "
                  "another copy, or start a backup in another place");
  }
  Header header{1, fmt::format("{:016x}", runtime.secure_u64())};
  if (!key.empty()) {
    header.format = kLatestFormat;
    header.key_check = key_check(key, header.name);
  }
  DRUMLIN_TRY(medium.create(kHeaderFile, encode_header(header)));
  return OpenBackup(runtime, medium, std::move(header), key);
}

Status OpenBackup::raise_format() {
  if (header_.format == kLatestFormat) return {};
  Header raised = header_;
  raised.format = kLatestFormat;
  DRUMLIN_TRY(stored_->replace(kHeaderFile, encode_header(raised)));
  header_ = std::move(raised);
  return {};
}

}  // namespace drumlin::backup
