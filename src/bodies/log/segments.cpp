#include "bodies/log/segments.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "bodies/api/read_whole.h"

namespace drumlin::bodies {
namespace {

constexpr std::string_view kSuffix = ".seg";
constexpr std::string_view kLogSuffix = ".wal";
// Shards apply entries of the log's last file while others are still in the one before.
constexpr size_t kMaxBorrowed = 2;
constexpr size_t kDigits = 8;
// More files than a node begins between two flushes of the kv.
constexpr uint64_t kNumbersPerBoot = 1024;
// A node that starts again and again without writing must not use up the numbers.
constexpr uint64_t kMaxSkippedBoots = 1 << 14;
// Copying more than this would block the reactor too long; this much takes 100 us.
constexpr size_t kMostAtOnce = 256 * 1024;
// Beyond this, appends wait for the disk in a job.
constexpr size_t kMaxBufferedBytes = 4 << 20;

std::optional<uint32_t> parse_name(std::string_view name) {
  if (name.size() < kDigits) return std::nullopt;
  if (name.substr(kDigits) != kSuffix && name.substr(kDigits) != kLogSuffix) return std::nullopt;
  const auto number = parse_unsigned(name.substr(0, kDigits), 16);
  if (!number) return std::nullopt;
  return static_cast<uint32_t>(*number);
}

std::string name_of(uint32_t number, bool of_log) {
  std::string digits(kDigits, '0');
  for (size_t i = kDigits; i-- > 0; number >>= 4)
    digits[i] = "0123456789abcdef"[number & 15];
  return digits + std::string(of_log ? kLogSuffix : kSuffix);
}

Status later(const char* why) {
  return {Code::kWouldBlock, why};
}

}  // namespace

std::string where(const Place& place) {
  return "segment " + name_of(place.segment, place.in_log) + " at offset " +
         std::to_string(place.offset);
}

Result<std::unique_ptr<Segments>> Segments::open(BlockingDisk& disk, Options options) {
  std::unique_ptr<Segments> out(new Segments(disk, std::move(options)));
  DRUMLIN_TRY(out->find().with_context("segments in " + out->options_.directory));
  return out;
}

Result<std::map<uint32_t, DirEntry>> Segments::list() const {
  std::map<uint32_t, DirEntry> out;
  Result<std::vector<DirEntry>> entries = disk_.list(options_.directory);
  if (entries.is(Code::kNotFound)) return out;
  DRUMLIN_TRY(entries.status());
  for (DirEntry& entry : *entries) {
    const auto number = parse_name(entry.name);
    if (number && !entry.is_directory) out[*number] = std::move(entry);
  }
  return out;
}

std::string Segments::path_of(const Place& place) const {
  return options_.directory + "/" + name_of(place.segment, place.in_log);
}

std::shared_ptr<SegmentFile> Segments::file_for(uint32_t number, const DirEntry& entry) const {
  auto file = std::make_shared<SegmentFile>();
  file->header.number = number;
  file->path = options_.directory + "/" + entry.name;
  file->of_log = entry.name.ends_with(kLogSuffix);
  file->bytes = file->synced = entry.size_bytes;
  return file;
}

Status Segments::create_directory() {
  DRUMLIN_TRY(disk_.create_dir(options_.directory));
  return disk_.sync_dir("");
}

Status Segments::find() {
  DRUMLIN_TRY(create_directory());
  DRUMLIN_ASSIGN(const auto entries, list());
  std::vector<std::shared_ptr<SegmentFile>> found;
  std::shared_ptr<SegmentFile> last_written;
  for (const auto& [number, entry] : entries) {
    const auto file = found.emplace_back(file_for(number, entry));
    written_ += entry.size_bytes;
    newest_ = newest_old_ = number;
    if (file->of_log) to_measure_ = {number};
    if (!file->of_log && entry.readable && entry.size_bytes > kFileHeaderBytes) last_written = file;
  }
  files_ = std::make_shared<Files>(found);
  next_ = newest_old_ + 1;
  // If a later release has written another format, the last file has it.
  return last_written == nullptr ? Status() : check_version(*last_written);
}

void Segments::continue_after(uint32_t highest, uint64_t boot) {
  const FlagLock lock(appending_);
  DRUMLIN_CHECK(newest_ == newest_old_, "a segment was begun before the summaries were read");
  const uint64_t boots = std::min(options_.boot - std::min(options_.boot, boot), kMaxSkippedBoots);
  newest_ = newest_old_ = std::max<uint32_t>(newest_old_, highest);
  next_ = std::max(next_, static_cast<uint32_t>(highest + boots * kNumbersPerBoot + 1));
}

void Segments::reopen(uint32_t number, const DirEntry& entry, bool was_absent) {
  std::shared_ptr<SegmentFile> file = file_for(number, entry);
  const FlagLock lock(changing_);
  const std::shared_ptr<SegmentFile> before = files_->find(number);
  if (before == nullptr && !was_absent) return;
  if (before != nullptr) file->header = before->header;
  files_ = std::make_shared<Files>(files_->with(number, std::move(file)));
}

// Locations have checksums of their own, so a damaged header only prevents reading the segment
// without the kv.
Status Segments::check_version(const SegmentFile& file) {
  DRUMLIN_ASSIGN(const auto opened, disk_.open(file.path, OpenMode::kRead));
  std::string header(kFileHeaderBytes, '\0');
  if (!read_whole(*opened, 0, header).ok()) return {};
  const Result<FileHeader> read = decode_file_header(header);
  return read.is(Code::kUnsupported) ? read.status().with_context(file.path) : Status();
}

uint64_t Segments::identify(uint32_t number) const {
  const std::shared_ptr<SegmentFile> file = files()->find(number);
  if (file == nullptr) return 0;
  if (number > newest_old_ && !file->of_log) return xxh3(encode(file->header));
  const auto opened = open_.get(file, kv::Access::kBlocking);
  std::string header(kFileHeaderBytes, '\0');
  return opened.ok() && read_whole(**opened, 0, header).ok() ? xxh3(header) : 0;
}

// Null removes it.
void Segments::set_file(uint32_t number, std::shared_ptr<SegmentFile> file) {
  const FlagLock lock(changing_);
  if (file != nullptr && file->grows) to_sync_.insert(number);
  files_ = std::make_shared<Files>(files_->with(number, std::move(file)));
  newest_ = std::max<uint32_t>(newest_, number);
}

Status Segments::failed() const {
  return failed_ ? failure_ : Status();
}

// The file's name must be durable before its content.
Status Segments::begin_file() {
  auto file = std::make_shared<SegmentFile>();
  file->header = {next_, options_.salt ^ next_};
  file->path = options_.directory + "/" + name_of(next_, /*of_log=*/false);
  const std::string header = encode(file->header);
  auto created = disk_.open(file->path, OpenMode::kCreate);
  if (created.is(Code::kNotFound)) {  // somebody has moved the directory away
    DRUMLIN_TRY(create_directory());
    created = disk_.open(file->path, OpenMode::kCreate);
  }
  DRUMLIN_ASSIGN(last_file_, std::move(created));
  DRUMLIN_TRY(last_file_->write_at(0, header));
  DRUMLIN_TRY(disk_.sync_dir(options_.directory));
  file->bytes = header.size();
  file->grows = true;
  open_.add(file, last_file_);
  set_file(next_++, file);
  last_ = std::move(file);
  return {};
}

Status Segments::append(std::span<const Value> values, kv::Access access,
                        std::vector<Place>& places) {
  DRUMLIN_TRY(failed());
  const bool may_wait = access == kv::Access::kBlocking;
  size_t bytes = 0;
  for (const Value& value : values)
    bytes += record_bytes(value.key.size(), value.data->size());
  if (!may_wait && bytes > kMostAtOnce) return later("so many bytes are a job's work");
  if (!may_wait && buffered_ + bytes > kMaxBufferedBytes) return later("the buffer is full");
  const FlagLock lock(appending_, may_wait);
  if (!lock.had()) return later("another thread appends");
  if (may_wait && last_ != nullptr) DRUMLIN_TRY(write_back(last_));
  if (last_ == nullptr || last_->bytes >= options_.segment_bytes) {
    if (!may_wait) return later("a new segment is due");
    end_file();
    DRUMLIN_TRY(begin_file());
  }
  const uint64_t base = last_->bytes;
  std::vector<Record> records;
  records.reserve(values.size());  // `pieces` points into them
  std::vector<std::string_view> pieces;
  places.clear();
  for (uint64_t at = base; const Value& value : values) {
    const Record& record =
        records.emplace_back(make_record(last_->header, at, value.key, *value.data, value.codec));
    pieces.push_back(record.head);
    value.data->add_pieces_to(pieces);
    pieces.push_back(record.padding);
    places.push_back(record.place);
    at += record_bytes(value.key.size(), value.data->size());
  }
  if (!may_wait) {
    buffered_ += bytes;
    last_->buffer.append(base, pieces);
  } else if (Status written = last_file_->write_pieces(base, pieces); !written.ok()) {
    // The disk may be full, and a part of it written. If this fails, too, the next append takes its place.
    last_file_->truncate(base).ignore();
    return written;
  }
  last_->bytes = base + bytes;
  written_ += bytes;
  return {};
}

// A file with buffered bytes is not synced, so it is still open for writing.
Status Segments::write_back(const std::shared_ptr<SegmentFile>& file) {
  if (file->buffer.empty()) return {};
  DRUMLIN_ASSIGN(const auto open, open_.get(file, kv::Access::kBlocking));
  return file->buffer.write_to(*open, buffered_);
}

Status Segments::write_back() {
  std::vector<std::shared_ptr<SegmentFile>> unsynced;
  {
    const FlagLock lock(changing_);
    for (const uint32_t number : to_sync_) {
      if (auto file = files_->find(number)) unsynced.push_back(std::move(file));
    }
  }
  for (const std::shared_ptr<SegmentFile>& file : unsynced)
    DRUMLIN_TRY(write_back(file));
  return {};
}

Result<std::optional<uint32_t>> Segments::borrow(const kv::FileBytes& bytes, kv::Access access) {
  DRUMLIN_TRY(failed());
  const bool may_wait = access == kv::Access::kBlocking;
  const FlagLock lock(appending_, may_wait);
  if (!lock.had()) return later("another thread appends");
  auto known = borrowed_.find(bytes.path);
  if (known == borrowed_.end()) {
    if (!borrowed_.empty() && bytes.path < borrowed_.rbegin()->first)
      return std::optional<uint32_t>();
    if (!may_wait) return later("a new link is due");
    DRUMLIN_ASSIGN(auto linked, link(bytes.path));
    keep_borrowed(kMaxBorrowed - 1);
    known = borrowed_.emplace(bytes.path, std::move(linked)).first;
  }
  if (known->second == nullptr) return std::optional<uint32_t>();
  extend(*known->second, bytes.offset + bytes.length);
  return std::optional(known->second->header.number);
}

// Null if there is no link: the file system has none, or the log has removed the file.
Result<std::shared_ptr<SegmentFile>> Segments::link(std::string_view path) {
  auto file = std::make_shared<SegmentFile>();
  file->header.number = next_++;
  file->path = options_.directory + "/" + name_of(file->header.number, /*of_log=*/true);
  file->of_log = true;
  if (!disk_.link(path, file->path).ok()) return std::shared_ptr<SegmentFile>();
  DRUMLIN_TRY(disk_.sync_dir(options_.directory));
  set_file(file->header.number, file);
  to_measure_.insert(file->header.number);
  ++links_;
  return file;
}

// The others get their final size: what the log wrote after their last value is waste too.
void Segments::keep_borrowed(size_t newest) {
  for (; borrowed_.size() > newest; borrowed_.erase(borrowed_.begin())) {
    if (borrowed_.begin()->second != nullptr) measure(borrowed_.begin()->second);
  }
}

std::set<uint32_t> Segments::measure_links() {
  const FlagLock lock(appending_);
  const Set set = files();
  std::set<uint32_t> numbers = std::exchange(to_measure_, {});
  for (const uint32_t number : numbers) {
    if (const auto file = set->find(number)) measure(file);
  }
  if (!numbers.empty()) to_measure_ = {*numbers.rbegin()};
  return numbers;
}

void Segments::measure(const std::shared_ptr<SegmentFile>& link) {
  const auto opened = open_.get(link, kv::Access::kBlocking);
  if (!opened.ok()) return;  // its readers report that
  if (const auto size = (*opened)->size(); size.ok()) extend(*link, *size);
}

void Segments::extend(SegmentFile& file, uint64_t bytes) {
  if (bytes <= file.bytes) return;
  written_ += bytes - file.bytes;
  file.bytes = bytes;
}

std::vector<std::shared_ptr<SegmentFile>> Segments::files_to_sync() {
  const FlagLock lock(changing_);
  std::vector<std::shared_ptr<SegmentFile>> out;
  std::erase_if(to_sync_, [&](uint32_t number) {
    std::shared_ptr<SegmentFile> file = files_->find(number);
    if (file == nullptr) return true;
    // In this order, because its size is final only when it has stopped growing.
    const bool complete = !file->grows && !file->unsynced();
    out.push_back(std::move(file));
    return complete;
  });
  return out;
}

Status Segments::sync() {
  const FlagLock lock(syncing_);
  DRUMLIN_TRY(failed());
  for (const std::shared_ptr<SegmentFile>& file : files_to_sync()) {
    const uint64_t written = file->bytes;
    if (!file->grows && !file->unsynced()) {
      open_.close_written(*file);
      file->buffer.shrink();
    }
    if (!file->unsynced()) continue;
    DRUMLIN_ASSIGN(const auto open, open_.get(file, kv::Access::kBlocking));
    Status done = write_back(file);
    if (done.is(Code::kNoSpace)) return done;  // nothing was synced, so it may be tried again
    if (done.ok()) done = open->sync();
    if (!done.ok()) {
      failure_ = done.with_context("cannot sync " + file->path);
      failed_ = true;
      return failure_;
    }
    file->synced = written;
  }
  return {};
}

Result<std::string> Segments::read(const Files& files, const Place& place,
                                   kv::Access access) const {
  std::string bytes(place.stored_bytes(), '\0');
  DRUMLIN_TRY(read_into(files, place, access, bytes).status());
  return bytes;
}

Result<kv::Copied> Segments::read_into(const Files& files, const Place& place, kv::Access access,
                                       std::span<char> into) const {
  const std::shared_ptr<SegmentFile> segment = files.find(place.segment);
  if (segment == nullptr) return Status(Code::kNotFound, where(place) + ": the file is missing");
  DRUMLIN_ASSIGN(const auto file, open_.get(segment, access));
  const std::span<char> data = into.subspan(place.head.copy(into.data(), into.size()));
  const bool is_buffered = segment->buffer.read(place.offset, data);
  if (is_buffered) {
    // The file does not have the bytes yet.
  } else if (access == kv::Access::kNonBlocking) {
    if (!file->read_cached(place.offset, data)) return later("not in the page cache");
  } else if (const Status read = read_whole(*file, place.offset, data); !read.ok()) {
    return read.with_context(where(place));
  }
  if (crc32c({into.data(), into.size()}) != place.crc)
    return Status(Code::kCorrupt, where(place) + ": checksum of a value");
  if (is_buffered || access == kv::Access::kBlocking) return kv::Copied{into.size(), place.crc};
  return kv::Copied{into.size(), place.crc, {file, place.offset}, data.size()};
}

uint64_t Segments::free_bytes() const {
  const Result<DiskSpace> space = disk_.space();
  return space.ok() ? space->free_bytes : 0;
}

std::vector<uint32_t> Segments::growing() {
  const FlagLock lock(appending_);
  const bool left = !borrowed_.empty() &&
                    disk_.open(borrowed_.rbegin()->first, OpenMode::kRead).is(Code::kNotFound);
  keep_borrowed(left ? 0 : 1);
  std::vector<uint32_t> out;
  if (last_ != nullptr) out.push_back(last_->header.number);
  for (const auto& [path, file] : borrowed_) {
    if (file != nullptr) out.push_back(file->header.number);
  }
  return out;
}

void Segments::seal() {
  const FlagLock lock(appending_);
  end_file();
  keep_borrowed(0);
}

void Segments::end_file() {
  if (last_ != nullptr) last_->grows = false;
  last_.reset();
  last_file_.reset();
}

Status Segments::remove(std::span<const uint32_t> numbers) {
  const Set known = files();
  for (const uint32_t number : numbers) {
    const std::shared_ptr<SegmentFile> file = known->find(number);
    if (file == nullptr) continue;
    DRUMLIN_TRY(write_back(file));
    DRUMLIN_TRY(open_.remove(file));
    set_file(number, nullptr);
  }
  const Status synced = numbers.empty() ? Status() : disk_.sync_dir(options_.directory);
  return synced.is(Code::kNotFound) ? Status() : synced;
}

}  // namespace drumlin::bodies
