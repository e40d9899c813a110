#include "audit/file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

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

bool head_names_path(BlockingDisk& data, const std::string& path) {
  const auto file = data.open(kHeadFile, OpenMode::kRead);
  if (!file.ok()) return false;
  const auto line = read_range(**file, encode_head({}).size(), path.size() + 1);
  return line.ok() && *line == path + "\n";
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

// A crash leaves the beginning of a line, or zeros in the place of what was not synced.
Result<bool> begins_like_a_line(BlockingFile& file, uint64_t offset) {
  DRUMLIN_ASSIGN(const std::string start, read_range(file, offset, kLineStart.size()));
  return kLineStart.starts_with(start.substr(0, start.find('\0')));
}

}  // namespace

Result<uint64_t> File::recover() {
  DRUMLIN_ASSIGN(extent_, read_head(data_));
  if (!open_) {
    extent_.first = 0;
    return uint64_t{0};
  }
  auto found = open_(OpenMode::kReadWrite);
  if (found.is(Code::kNotFound)) {
    found = open_(OpenMode::kCreate);
    // A wrong path must not make the node forget where its file begins.
    if (found.ok() || found.is(Code::kNoSpace)) expect_new_file();
  }
  DRUMLIN_ASSIGN(auto file, std::move(found));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  DRUMLIN_ASSIGN(const std::string start, read_range(*file, 0, kLineStart.size()));
  DRUMLIN_ASSIGN(const uint64_t end, end_of_lines(*file, size));
  const uint64_t from = end - std::min<uint64_t>(end, kLineEndBytes);
  DRUMLIN_ASSIGN(const std::string tail, read_range(*file, from, end == 0 ? 0 : end - 1 - from));
  const auto last = position_in(tail);
  // A power cut can leave any bytes in the place of a new file's first line. They stay. But the
  // setting may have been changed to another program's file since the last rotation.
  const bool is_new = extent_.first != 0 && !extent_.has_lines() &&
                      (extent_.first == 1 || head_names_path(data_, path_));
  const bool is_blank = start.find_first_not_of('\0') == std::string::npos;
  if (!kLineStart.starts_with(start) && !is_blank && !is_new && !last)
    return Status(Code::kInvalidArgument, "the file exists, and is no audit log: choose another");
  // If the record is ahead, lines were removed. Continuing from it leaves the gap visible.
  if (last && last->sequence > extent_.last.sequence) extent_.last = *last;
  if (end > 0 && extent_.first == 0) extent_.first = extent_.last.sequence;
  DRUMLIN_ASSIGN(const bool torn, begins_like_a_line(*file, end));
  // Other bytes stay as evidence, on a line of their own.
  if (end < size) DRUMLIN_TRY(torn ? file->truncate(end) : file->write_at(size, "\n"));
  current_ = std::move(file);
  return torn ? size - end : 0;
}

// Before the first line, or a crash could make the new file look emptied.
void File::expect_new_file() {
  extent_.first = extent_.last.sequence + 1;
  save_extent().ignore();  // the next sync tries again, and reports a failure
}

// The path leads to an empty file. That is another one if ours is not empty, or if it is gone: on
// NFS, the handle of a deleted file fails.
void File::rotate_if_replaced() {
  if (current_ == nullptr) return;
  if (const auto size = current_->size(); size.ok() && *size == 0) return;
  sync().ignore();   // the next sync would miss it
  current_.reset();  // if it was deleted, this frees its space
  expect_new_file();
}

Status File::notice_rotation() {
  if (current_ == nullptr) return {};
  DRUMLIN_ASSIGN(const Snapshot now, snapshot());
  if (now.file != nullptr && now.size == 0) rotate_if_replaced();
  return {};
}

Result<std::string> File::append(std::string_view entries, std::string_view opening) {
  std::unique_ptr<BlockingFile> file;
  uint64_t size = 0;
  if (open_) {
    auto opened = open_(OpenMode::kCreate);
    // There is no file and no room for one, perhaps because the deleted one is still open.
    if (opened.is(Code::kNoSpace)) rotate_if_replaced();
    DRUMLIN_ASSIGN(file, std::move(opened));
    DRUMLIN_ASSIGN(size, file->size());
    if (size == 0) rotate_if_replaced();
  }
  Extent next = extent_;
  std::string lines;
  lines.reserve(entries.size() * 3 / 2);
  const bool is_empty = file != nullptr && size == 0;
  const bool was_emptied = is_empty && next.has_lines();
  if (is_empty && !was_emptied) next.first = next.last.sequence + 1;
  if (is_empty || !opened_) {
    append_line(lines, std::string(opening) + (was_emptied ? "" : previous_field(next.last)),
                next.last);
  }
  for (; !entries.empty(); entries = cut(entries, '\n').second)
    append_line(lines, cut(entries, '\n').first, next.last);
  if (file != nullptr) {
    // A sync of the file covers neither its name nor that of audit.head.
    if (is_empty || !opened_) DRUMLIN_TRY(data_.sync_dir(""));
    if (const Status written = file->write_at(size, lines); !written.ok()) {
      file->truncate(size).ignore();
      return written;
    }
    current_ = std::move(file);
    unsynced_ = true;
  }
  extent_ = std::move(next);
  opened_ = true;
  return lines;
}

Status File::sync() {
  return std::exchange(unsynced_, false) ? current_->sync() : Status();
}

Status File::save_extent() {
  DRUMLIN_ASSIGN(const auto head, data_.open(kHeadFile, OpenMode::kCreate));
  DRUMLIN_TRY(head->write_at(0, encode_head(extent_) + path_ + "\n"));
  return head->sync();
}

Result<File::Snapshot> File::snapshot() const {
  Snapshot out{nullptr, 0, extent_};
  auto file = open_(OpenMode::kRead);
  if (file.is(Code::kNotFound)) return out;
  DRUMLIN_ASSIGN(out.file, std::move(file));
  DRUMLIN_ASSIGN(out.size, out.file->size());
  return out;
}

Result<uint64_t> verify_snapshot(const File::Snapshot& snapshot) {
  const File::Extent& expected = snapshot.extent;
  Verifier verifier;
  for (uint64_t at = 0; at < snapshot.size; at += kBlockBytes) {
    DRUMLIN_ASSIGN(
        const std::string block,
        read_range(*snapshot.file, at, std::min<uint64_t>(kBlockBytes, snapshot.size - at)));
    DRUMLIN_TRY(verifier.read(block));
  }
  DRUMLIN_TRY(verifier.end_file());
  const auto broken = [](std::string why) { return Status(Code::kCorrupt, std::move(why)); };
  if (verifier.first() == 0)
    return broken("the file has no lines: it was emptied, or has just been rotated");
  if (expected.first != 0 && verifier.first() > expected.first) {
    return broken(fmt::format("the file begins at seq {}, not {}: its first lines were removed",
                              verifier.first(), expected.first));
  }
  if (verifier.position().sequence < expected.last.sequence) {
    return broken(fmt::format("the file ends at seq {}, not {}: its last lines were removed",
                              verifier.position().sequence, expected.last.sequence));
  }
  if (verifier.position().sequence > expected.last.sequence) {
    return broken(fmt::format("the file ends at seq {}, not {}: lines were added",
                              verifier.position().sequence, expected.last.sequence));
  }
  if (verifier.position() != expected.last)
    return broken("the last hash is not the one that the node wrote: the chain was rewritten");
  return verifier.first();
}

}  // namespace drumlin::audit
