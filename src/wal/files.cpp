#include "wal/files.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::wal {
namespace {

constexpr std::string_view kPrefix = "wal-";
constexpr std::string_view kSparePrefix = "free-";
constexpr std::string_view kNewestPrefix = "newest-";
constexpr std::string_view kSuffix = ".log";
constexpr size_t kDigits = 16;

std::optional<Lsn> parse_name(std::string_view name, std::string_view prefix,
                              std::string_view suffix = kSuffix) {
  if (name.size() != prefix.size() + kDigits + suffix.size() || !name.starts_with(prefix) ||
      !name.ends_with(suffix)) {
    return std::nullopt;
  }
  const auto value = parse_unsigned(name.substr(prefix.size(), kDigits), 16);
  if (!value) return std::nullopt;
  return Lsn(*value);
}

std::string name_of(std::string_view prefix, Lsn first, std::string_view suffix = kSuffix) {
  std::array<unsigned char, 8> big_endian{};
  for (size_t i = 0; i < 8; ++i) {
    big_endian[i] = static_cast<unsigned char>(first.value() >> (8 * (7 - i)));
  }
  return std::string(prefix) + hex(big_endian) + std::string(suffix);
}

}  // namespace

Result<std::vector<Lsn>> Files::list() {
  DRUMLIN_ASSIGN(const std::vector<DirEntry> entries, runtime_.disk().list(directory_));
  std::vector<Lsn> found;
  for (const DirEntry& entry : entries) {
    if (entry.is_directory) continue;
    if (const auto first = parse_name(entry.name, kPrefix)) found.push_back(*first);
    if (parse_name(entry.name, kSparePrefix)) spares_.push_back(directory_ + "/" + entry.name);
    noted_newest_ =
        std::max(noted_newest_, parse_name(entry.name, kNewestPrefix, "").value_or(Lsn()));
  }
  std::sort(found.begin(), found.end());
  return found;
}

std::string Files::path_of(Lsn first) const {
  return directory_ + "/" + name_of(kPrefix, first);
}

uint32_t Files::add(Entry entry) {
  entries_.push_back(std::move(entry));
  return newest();
}

uint32_t Files::newest() const {
  DRUMLIN_CHECK(!entries_.empty());
  return oldest_ + static_cast<uint32_t>(entries_.size()) - 1;
}

const Files::Entry& Files::operator[](uint32_t position) const {
  DRUMLIN_CHECK_GE(position, oldest_);
  DRUMLIN_CHECK_LT(position - oldest_, entries_.size());
  return entries_[position - oldest_];
}

uint64_t Files::bytes() const {
  uint64_t out = 0;
  for (const Entry& entry : entries_)
    out += entry.bytes;
  return out;
}

uint32_t Files::holding(uint64_t bytes) const {
  uint32_t position = newest();
  uint64_t held = last().bytes;
  while (position > oldest_ && held < bytes) {
    --position;
    held += (*this)[position].bytes;
  }
  return position;
}

Status Files::retire_oldest() {
  DRUMLIN_CHECK_GT(entries_.size(), size_t{1});
  const Entry old = entries_.front();
  std::erase_if(readers_, [this](const auto& open) { return open.first == oldest_; });
  entries_.pop_front();
  ++oldest_;
  Disk& disk = runtime_.disk();
  const bool keep = keep_spares_ && old.reusable && spares_.size() < most_spares_;
  const std::string spare = directory_ + "/" + name_of(kSparePrefix, old.header.first);
  DRUMLIN_TRY((keep ? disk.rename(old.path, spare) : disk.remove(old.path)).with_context(old.path));
  DRUMLIN_TRY(disk.sync_dir(directory_));
  // Not before: if the old name came back after a crash, it must lead to the old bytes.
  if (keep) spares_.push_back(spare);
  return {};
}

Status Files::keep_spares(bool keep) {
  keep_spares_ = keep;
  while (spares_.size() > (keep ? most_spares_ : 0)) {
    const std::string spare = std::move(spares_.back());
    spares_.pop_back();
    DRUMLIN_TRY(runtime_.disk().remove(spare).with_context(spare));
  }
  return {};
}

Status Files::note_newest() {
  const Lsn first = last().header.first;
  // The superblock says that the first file exists.
  if (first == Lsn(1) || first == noted_newest_) return {};
  Disk& disk = runtime_.disk();
  const auto note_of = [this](Lsn lsn) {
    return directory_ + "/" + name_of(kNewestPrefix, lsn, "");
  };
  const Status noted = noted_newest_ == Lsn()
                           ? disk.open(note_of(first), OpenMode::kCreateNew).status()
                           : disk.rename(note_of(noted_newest_), note_of(first));
  if (noted.is(Code::kNoSpace)) return {};
  DRUMLIN_TRY(noted.with_context(note_of(first)));
  noted_newest_ = first;
  return disk.sync_dir(directory_);
}

Status Files::create_directory() {
  Disk& disk = runtime_.disk();
  DRUMLIN_TRY(disk.create_dir(directory_));
  const size_t slash = directory_.rfind('/');
  return disk.sync_dir(slash == std::string::npos ? "" : directory_.substr(0, slash));
}

FileHeader Files::new_header(Lsn first) {
  std::array<char, 8> salt{};
  runtime_.secure_random(salt);
  return FileHeader{first, load_le<uint64_t>(salt.data())};
}

Result<Files::Made> Files::create(Lsn first) {
  Disk& disk = runtime_.disk();
  Entry entry{path_of(first), new_header(first)};
  if (!spares_.empty()) return make_of_spare(std::move(entry));
  DRUMLIN_ASSIGN(std::unique_ptr<File> file, disk.open(entry.path, OpenMode::kCreateNew));
  const Status written = file->write_at(0, encode(entry.header));
  if (written.is(Code::kNoSpace)) {
    file.reset();
    DRUMLIN_TRY(disk.remove(entry.path));
  }
  DRUMLIN_TRY(written);
  DRUMLIN_TRY(file->sync());
  DRUMLIN_TRY(disk.sync_dir(directory_));
  add(std::move(entry));
  return Made{std::move(file)};
}

// It gets its name when it is what the name says: after a crash there is no half of it.
Result<Files::Made> Files::make_of_spare(Entry entry) {
  const std::string spare = std::move(spares_.back());
  spares_.pop_back();
  entry.header.reused = true;
  DRUMLIN_ASSIGN(std::unique_ptr<File> file, runtime_.disk().open(spare, OpenMode::kReadWrite));
  const std::string begins = encode(entry.header) + std::string(kBatchFixedBytes, '\0');
  Status done = file->write_and_sync(0, begins);
  if (done.ok()) done = runtime_.disk().rename(spare, entry.path).with_context(spare);
  if (done.is(Code::kNoSpace)) spares_.push_back(spare);
  DRUMLIN_TRY(done);
  DRUMLIN_TRY(runtime_.disk().sync_dir(directory_));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  runtime_.probe("wal.file_reused");
  add(std::move(entry));
  return Made{std::move(file), size};
}

Result<Files::Made> Files::finish(Lsn first) {
  Entry entry{path_of(first), new_header(first)};
  DRUMLIN_ASSIGN(std::unique_ptr<File> file,
                 runtime_.disk().open(entry.path, OpenMode::kReadWrite));
  DRUMLIN_TRY(file->write_and_sync(0, encode(entry.header)));
  DRUMLIN_TRY(runtime_.disk().sync_dir(directory_));
  add(std::move(entry));
  return Made{std::move(file)};
}

Result<std::shared_ptr<File>> Files::reader(uint32_t position) {
  const auto it = std::find_if(readers_.begin(), readers_.end(),
                               [&](const auto& open) { return open.first == position; });
  if (it != readers_.end()) {
    auto found = std::move(*it);
    readers_.erase(it);
    readers_.push_back(found);
    return found.second;
  }
  if (position < oldest_) return Status(Code::kNotFound, "the log file is gone");
  DRUMLIN_ASSIGN(std::unique_ptr<File> opened,
                 runtime_.disk().open((*this)[position].path, OpenMode::kRead));
  std::shared_ptr<File> file = std::move(opened);
  if (position < oldest_) return file;  // good for what is being read, and no longer
  // Another fiber may have opened it meanwhile: two handles do no harm.
  readers_.emplace_back(position, file);
  if (readers_.size() > kOpenReaders) readers_.pop_front();
  return file;
}

}  // namespace drumlin::wal
