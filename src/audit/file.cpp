#include "audit/file.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::audit {
namespace {

constexpr std::string_view kHeadFile = "audit.head";
constexpr std::string_view kLineStart = R"({"time":")";
constexpr size_t kBlockBytes = 1U << 20U;
constexpr size_t kLineEndBytes = 128;  // enough for the fields "seq" and "hash"

Result<std::string> read_range(BlockingFile& file, uint64_t offset, size_t size) {
  std::string out(size, '\0');
  DRUMLIN_ASSIGN(const size_t got, file.read_at(offset, out));
  out.resize(got);
  return out;
}

// Always of the same length, because it is overwritten in place.
std::string encode_head(const File::Extent& extent) {
  const std::string text =
      fmt::format("{:020} {:020} {}", extent.first, extent.last.sequence, extent.last.hash);
  return fmt::format("{} {:08x}\n", text, crc32c(text));
}

// A missing or torn record says nothing.
Result<File::Extent> read_head(BlockingDisk& data) {
  const auto file = data.open(kHeadFile, OpenMode::kRead);
  if (file.is(Code::kNotFound)) return File::Extent();
  DRUMLIN_TRY(file.status());
  DRUMLIN_ASSIGN(const std::string text, read_range(**file, 0, encode_head({}).size()));
  const std::vector<std::string_view> words = split(text, ' ');
  if (words.size() != 4) return File::Extent();
  const File::Extent out{parse_unsigned(words[0]).value_or(0),
                         {parse_unsigned(words[1]).value_or(0), std::string(words[2])}};
  return encode_head(out) == text ? out : File::Extent();
}

// The offset after the last line break.
Result<uint64_t> end_of_lines(BlockingFile& file, uint64_t size) {
  while (size > 0) {
    const uint64_t from = size - std::min<uint64_t>(size, kBlockBytes);
    DRUMLIN_ASSIGN(const std::string block, read_range(file, from, size - from));
    if (const size_t at = block.rfind('\n'); at != std::string::npos) return from + at + 1;
    size = from;
  }
  return uint64_t{0};
}

}  // namespace

Status File::recover() {
  DRUMLIN_ASSIGN(extent_, read_head(data_));
  if (!open_) return {};
  DRUMLIN_ASSIGN(const auto file, open_(OpenMode::kCreate));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  DRUMLIN_ASSIGN(const std::string start, read_range(*file, 0, kLineStart.size()));
  // A crash can leave zeros in the place of lines that were not synced.
  if (!kLineStart.starts_with(start) && start.find_first_not_of('\0') != std::string::npos)
    return {Code::kInvalidArgument, "the file exists, and is no audit log: choose another"};
  DRUMLIN_ASSIGN(const uint64_t end, end_of_lines(*file, size));
  if (end < size) DRUMLIN_TRY(file->truncate(end));
  if (end == 0) return {};
  const uint64_t from = end - std::min<uint64_t>(end, kLineEndBytes);
  DRUMLIN_ASSIGN(const std::string tail, read_range(*file, from, end - 1 - from));
  // If the record is ahead, lines were removed. Continuing from the record leaves the gap visible.
  const auto last = position_in(tail);
  if (last && last->sequence > extent_.last.sequence) extent_.last = *last;
  return {};
}

Result<std::string> File::append(std::string_view entries, std::string_view opening) {
  std::unique_ptr<BlockingFile> file;
  uint64_t size = 0;
  if (open_) {
    DRUMLIN_ASSIGN(file, open_(OpenMode::kCreate));
    DRUMLIN_ASSIGN(size, file->size());
  }
  Extent next = extent_;
  std::string lines;
  lines.reserve(entries.size() * 3 / 2);
  const bool is_new = file != nullptr && size == 0;
  if (is_new) next.first = next.last.sequence + 1;
  if (is_new || !opened_)
    append_line(lines, std::string(opening) + previous_field(next.last), next.last);
  for (; !entries.empty(); entries = cut(entries, '\n').second)
    append_line(lines, cut(entries, '\n').first, next.last);
  if (file != nullptr) {
    if (const Status written = file->write_at(size, lines); !written.ok()) {
      file->truncate(size).ignore();
      return written;
    }
    // The file before this one has been rotated away, and the next sync would miss it.
    if (is_new && unsynced_ != nullptr) unsynced_->sync().ignore();
    unsynced_ = std::move(file);
  }
  extent_ = std::move(next);
  opened_ = true;
  return lines;
}

Status File::sync() {
  const auto file = std::exchange(unsynced_, nullptr);
  return file != nullptr ? file->sync() : Status();
}

Status File::save_extent() {
  DRUMLIN_ASSIGN(const auto head, data_.open(kHeadFile, OpenMode::kCreate));
  DRUMLIN_TRY(head->write_at(0, encode_head(extent_)));
  return head->sync();
}

Result<uint64_t> File::verify(const Extent& expected) const {
  const auto file = open_(OpenMode::kRead);
  if (!file.is(Code::kNotFound)) DRUMLIN_TRY(file.status());
  Verifier verifier(expected.last.sequence);
  for (uint64_t at = 0; file.ok() && !verifier.reached_last(); at += kBlockBytes) {
    DRUMLIN_ASSIGN(const std::string block, read_range(**file, at, kBlockBytes));
    DRUMLIN_TRY(verifier.read(block));
    if (block.size() < kBlockBytes) break;
  }
  const auto broken = [](std::string why) { return Status(Code::kCorrupt, std::move(why)); };
  if (verifier.first() == 0)
    return broken("the file has no lines: it was emptied, or has just been rotated");
  if (expected.first != 0 && verifier.first() > expected.first) {
    return broken(fmt::format("the file begins at seq {}, not {}: its first lines were removed",
                              verifier.first(), expected.first));
  }
  if (!verifier.reached_last()) {
    return broken(fmt::format("the file ends at seq {}, not {}: its last lines were removed",
                              verifier.position().sequence, expected.last.sequence));
  }
  if (verifier.position() != expected.last)
    return broken("the last hash is not the one that the node wrote: the chain was rewritten");
  return verifier.first();
}

}  // namespace drumlin::audit
