#include "drives/labels.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "runtime/read_again.h"

namespace drumlin::drives {
namespace {

constexpr std::string_view kTableHeading = "drumlin drives 1\n";
constexpr std::array<std::string_view, 3> kStateNames = {"active", "draining", "failed"};
constexpr uint64_t kMaxSmallFileBytes = 1 << 20;

std::string with_checksum(const std::string& text) {
  return fmt::format("{}crc32c {:08x}\n", text, crc32c(text));
}

uint64_t take_number(std::string_view& text, int base) {
  take_until(text, ' ');
  return parse_unsigned(take_until(text, '\n'), base).value_or(0);
}

}  // namespace

std::string Label::encode() const {
  return with_checksum(fmt::format("drumlin drive 1\nid {:016x}\nnode {}\nincarnation {:016x}\n",
                                   id, node, incarnation));
}

// Both decoders accept only what their encoder writes, which includes the checksum.
Result<Label> Label::decode(std::string_view text) {
  std::string_view rest = text;
  take_until(rest, '\n');
  const Label out{take_number(rest, 16), take_number(rest, 10), take_number(rest, 16)};
  if (out.encode() != text) return Status(Code::kCorrupt, "the label is damaged");
  return out;
}

std::string encode_table(const std::vector<TableRow>& rows) {
  std::string text(kTableHeading);
  for (const TableRow& row : rows) {
    text += fmt::format("{:016x} {} {}\n", row.id, kStateNames.at(static_cast<size_t>(row.state)),
                        row.path);
  }
  return with_checksum(text);
}

Result<std::vector<TableRow>> decode_table(std::string_view text) {
  std::vector<TableRow> out;
  std::string_view rest = text;
  take_until(rest, '\n');
  while (const auto id = parse_unsigned(take_until(rest, ' '), 16)) {
    const auto* const state = std::ranges::find(kStateNames, take_until(rest, ' '));
    if (state == kStateNames.end()) break;
    out.push_back({*id, static_cast<TableRow::State>(state - kStateNames.begin()),
                   std::string(take_until(rest, '\n'))});
  }
  if (encode_table(out) != text) return Status(Code::kCorrupt, "the table of drives is damaged");
  return out;
}

Result<std::string> read_small_file(BlockingDisk& disk, std::string_view name) {
  DRUMLIN_ASSIGN(const auto file, disk.open(name, OpenMode::kRead));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  std::string text(std::min(size, kMaxSmallFileBytes), '\0');
  DRUMLIN_ASSIGN(const size_t got, read_again(*file, 0, text));
  text.resize(got);
  return text;
}

Status write_small_file(BlockingDisk& disk, std::string_view name, std::string_view text) {
  const std::string temporary = std::string(name) + ".new";
  DRUMLIN_ASSIGN(const auto file, disk.open(temporary, OpenMode::kCreate));
  DRUMLIN_TRY(file->write_at(0, text));
  DRUMLIN_TRY(file->truncate(text.size()));
  DRUMLIN_TRY(file->sync());
  DRUMLIN_TRY(disk.rename(temporary, name));
  return disk.sync_dir("");
}

}  // namespace drumlin::drives
