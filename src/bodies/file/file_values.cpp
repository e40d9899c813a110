#include "bodies/file/file_values.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "bodies/api/read_whole.h"
#include "runtime/forbidden_directories.h"

namespace drumlin::bodies {
namespace {

using kv::Access;

constexpr std::string_view kMagic = "DrFP";
constexpr char kAgain = '~';
constexpr std::string_view kNameless = "_";  // directory of files without a label
constexpr uint64_t kBytesToTidy = 16 << 20;
constexpr uint64_t kBytesToTidyIfTight = 256 << 10;
constexpr size_t kMostOpen = 32;  // unsynced files kept open; further ones are synced at once

struct Row {
  uint32_t crc = 0;
  uint32_t length = 0;
  uint64_t offset = 0;
  std::string_view head;
  std::string_view path;
};

std::string encode(const Row& row) {
  std::string bytes(kMagic);
  Writer out(bytes);
  out.u32(row.crc);
  out.u32(row.length);
  out.u64(row.offset);
  out.u32(static_cast<uint32_t>(row.head.size()));
  out.raw(row.head);
  out.raw(row.path);
  return bytes;
}

std::optional<Row> decode(std::string_view value) {
  if (!value.starts_with(kMagic)) return std::nullopt;
  Reader in(value.substr(kMagic.size()));
  Row row;
  row.crc = in.u32();
  row.length = in.u32();
  row.offset = in.u64();
  row.head = in.raw(in.u32());
  row.path = in.rest();
  if (!in.ok() || row.path.empty() || row.head.size() > row.length) return std::nullopt;
  return row;
}

std::string directory_of(std::string_view path) {
  return std::string(path.substr(0, path.find('/')));
}

bool is_of(std::string_view path, const Home& home) {
  path.remove_prefix(path.find_last_of("/@") + 1);
  return path.substr(0, path.find(kAgain)) == home.name;
}

// Escapes a name as in URLs, so that it is a single visible file name. It is cut if most file
// systems would not accept the length.
std::string visible(std::string_view name) {
  constexpr size_t kMostBytes = 160;
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  size_t end = 0;  // end of the last complete character
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte & 0xC0U) != 0x80) end = out.size();
    if (c == '/' || c == '%' || byte < ' ' || byte == 0x7F || (c == '.' && out.empty())) {
      out += {'%', kDigits[byte >> 4U], kDigits[byte & 15U]};
    } else {
      out += c;
    }
    if (out.size() > kMostBytes) return out.substr(0, end) + "...";
  }
  return out;
}

// The part of the label before the first '/' becomes the directory.
std::string path_of(std::string_view label, std::string_view name) {
  const size_t slash = label.find('/');
  if (slash == 0 || slash == std::string_view::npos)
    return std::string(kNameless) + "/" + std::string(name);
  return visible(label.substr(0, slash)) + "/" + visible(label.substr(slash + 1)) + "@" +
         std::string(name);
}

// The directory may contain files of others, or of the file system.
bool is_ours(std::string_view directory, const DirEntry& file) {
  return !file.is_directory && (directory == kNameless || file.name.find('@') != std::string::npos);
}

// Whether the row of a key with this prefix refers to the file.
Result<bool> refers_to(const kv::View& rows, const std::string& prefix, std::string_view path) {
  const auto cursor = rows.cursor(prefix, {});
  for (; cursor->valid() && cursor->key().starts_with(prefix); cursor->next()) {
    const std::optional<Row> row = decode(cursor->value());
    if (row && row->path == path) return true;
  }
  DRUMLIN_TRY(cursor->status());
  return false;
}

Status later() {
  return {Code::kWouldBlock, "files are a job's work"};
}

Result<std::string> read_value(BlockingDisk& disk, const std::string& directory, const Row& row) {
  const std::string path = directory + "/" + std::string(row.path);
  DRUMLIN_ASSIGN(const auto file, disk.open(path, OpenMode::kRead));
  std::string value(row.head);
  value.resize(row.length);
  const std::span<char> rest(value.data() + row.head.size(), value.size() - row.head.size());
  const std::string where = path + " at offset " + std::to_string(row.offset);
  DRUMLIN_TRY(read_whole(*file, row.offset, rest).with_context(where));
  if (crc32c(value) != row.crc) {
    return Status(Code::kCorrupt, where + ": not the bytes that were written");
  }
  return value;
}

Result<uint64_t> size_of(BlockingDisk& disk, const std::string& path) {
  DRUMLIN_ASSIGN(const auto file, disk.open(path, OpenMode::kRead));
  return file->size();
}

}  // namespace

class FileValues::OpenReader final : public Values::Reader {
 public:
  OpenReader(BlockingDisk& disk, std::string directory, std::shared_ptr<Readers> readers)
      : disk_(disk), directory_(std::move(directory)), readers_(std::move(readers)) {
    const FlagLock lock(readers_->changing);
    since_ = readers_->now;
    readers_->since.insert(since_);
  }
  ~OpenReader() override {
    const FlagLock lock(readers_->changing);
    readers_->since.erase(readers_->since.find(since_));
  }
  OpenReader(const OpenReader&) = delete;
  OpenReader& operator=(const OpenReader&) = delete;

  Result<std::string> read(std::string_view /*key*/, std::string_view row,
                           Access access) const override {
    if (access == Access::kNonBlocking) return later();
    return read_value(disk_, directory_, decode(row).value());
  }

 private:
  BlockingDisk& disk_;
  const std::string directory_;
  const std::shared_ptr<Readers> readers_;
  uint64_t since_ = 0;
};

Result<std::unique_ptr<FileValues>> FileValues::open(BlockingDisk& disk, Options options) {
  std::unique_ptr<FileValues> out(new FileValues(disk, std::move(options)));
  DRUMLIN_TRY(out->find().with_context("files in " + out->options_.directory));
  return out;
}

Status FileValues::find() {
  DRUMLIN_TRY(disk_.create_dir(options_.directory));
  return disk_.sync_dir("");
}

Result<std::vector<std::string>> FileValues::directories() const {
  DRUMLIN_ASSIGN(std::vector<DirEntry> found, disk_.list(options_.directory));
  std::vector<std::string> out;
  for (DirEntry& one : found) {
    if (one.is_directory && one.name != "lost+found") out.push_back(std::move(one.name));
  }
  return out;
}

bool FileValues::is_row(std::string_view value) const {
  return decode(value).has_value();
}

bool FileValues::matches(std::string_view row, std::string_view value) const {
  const Row was = decode(row).value();
  return was.length == value.size() && was.crc == crc32c(value);
}

// A file is removed when the rows of one home have left it, so two homes must not share it.
bool FileValues::may_adopt(std::string_view key, std::string_view row, const kv::Kv& rows) const {
  const std::string path(decode(row).value().path);
  {
    const FlagLock lock(changing_);
    if (ending_.contains(path)) return false;
  }
  if (!options_.twins) return true;
  const auto view = rows.snapshot(Access::kBlocking);
  return std::ranges::all_of(options_.twins(key), [&](const std::string& prefix) {
    const Result<bool> shared = refers_to(*view, prefix, path);
    return shared.ok() && !*shared;
  });
}

// The file no longer needs the value of `row`, or soon will not.
void FileValues::loses(const std::string& row, const std::string& rows) {
  const std::optional<Row> was = decode(row);
  if (!was) return;
  const FlagLock lock(changing_);
  RemovalCandidate& ending =
      ending_.try_emplace(std::string(was->path), RemovalCandidate{rows}).first->second;
  ending.lost_bytes += was->length;
  ++lost_rows_;
  // A body is removed in several batches. If end_files() ran in between, the earlier ones are
  // counted again with the last.
  lost_bytes_ += std::exchange(ending.counted, false) ? ending.lost_bytes : was->length;
}

Status FileValues::forget(std::span<const Lost> keys, const kv::Kv& rows, Access access) {
  if (access == Access::kNonBlocking) return later();
  const auto view = rows.snapshot(access);
  for (const auto& [key, removed] : keys) {
    DRUMLIN_ASSIGN(const std::optional<std::string> row, view->get(key));
    if (row) loses(*row, options_.home(key, {}).rows);
  }
  return {};
}

Status FileValues::append(std::span<const Value> values, const kv::Kv& rows, Access access,
                          std::vector<std::string>& out) {
  DRUMLIN_TRY(failed());
  if (access == Access::kNonBlocking) return later();
  std::map<std::string, std::string> begun;
  const Status written = write(values, rows, begun, out);
  if (written.ok()) return written;
  // No row will refer to the files that were begun for this batch, and the disk may be full.
  const FlagLock lock(changing_);
  for (const auto& [path, prefix] : begun)
    ending_.try_emplace(path, RemovalCandidate{prefix});
  if (!begun.empty()) lost_rows_ += options_.tidy_rows;
  return written;
}

// `begun`: new files, each with the common prefix of its keys.
Status FileValues::write(std::span<const Value> values, const kv::Kv& rows,
                         std::map<std::string, std::string>& begun, std::vector<std::string>& out) {
  const auto view = rows.snapshot(Access::kBlocking);
  std::map<std::string, std::string> chosen;  // files by the name of their home
  std::vector<Written> written;
  std::set<std::string> directories;
  std::string scratch;
  for (const auto& [key, value, label, tail] : values) {
    const std::string_view data = value->flat(scratch);
    const Home home = options_.home(key, data);
    DRUMLIN_ASSIGN(const std::optional<std::string> before, view->get(key));
    const bool occupied = before && is_row(*before);
    std::string path;
    uint64_t offset = home.offset;
    if (occupied && matches(*before, data)) {
      // Repeated, or a repair. A sound value is not written again: a power cut could damage it.
      if (read_value(disk_, options_.directory, *decode(*before)).ok()) {
        out.push_back(*before);
        continue;
      }
      path = std::string(decode(*before)->path);  // the file may be missing
      offset = decode(*before)->offset;
      directories.insert(directory_of(path));
    } else {
      if (occupied) loses(*before, home.rows);
      std::string& known = chosen[home.name];
      if (known.empty() || occupied) {
        DRUMLIN_ASSIGN(known, choose_file(home, label, *view, occupied, begun));
      }
      path = known;
    }
    if (written.empty() || written.back().path != path) {
      if (written.size() > kMostOpen) DRUMLIN_TRY(sync_and_close(written.back()));
      DRUMLIN_ASSIGN(auto file, open_again(path));
      written.push_back({path, std::move(file)});
    }
    DRUMLIN_TRY(written.back().file->write_at(offset, data.substr(home.head_bytes)));
    out.push_back(encode({value->crc32c(), static_cast<uint32_t>(data.size()), offset,
                          data.substr(0, home.head_bytes), path}));
  }
  size_t waiting = 0;
  {
    const FlagLock lock(changing_);
    waiting = unsynced_.size();
  }
  for (Written& one : written) {
    if (one.file != nullptr && ++waiting > kMostOpen) DRUMLIN_TRY(sync_and_close(one));
  }
  const FlagLock lock(changing_);  // only after all writes, as a sync may be in progress
  for (Written& one : written) {
    if (one.file != nullptr) unsynced_.push_back(std::move(one));
  }
  unsynced_directories_.merge(directories);
  return {};
}

// Syncs before closing, because the kernel may never report a write-back that fails between a close
// and the next open.
Status FileValues::sync_and_close(Written& one) {
  const Status done = one.file->sync().with_context("cannot sync " + full(one.path));
  one.file.reset();
  if (!done.ok()) fail(done);
  return done;
}

// Permanent, because after a failed sync the page cache may differ from the disk.
void FileValues::fail(const Status& why) {
  const FlagLock lock(changing_);
  if (failed_) return;
  failure_ = why;
  failed_ = true;
}

// Chooses the file with the other values of this home. A file that has lost a value is not used,
// since a reader may still need it.
Result<std::string> FileValues::choose_file(const Home& home, std::string_view label,
                                            const kv::View& rows, bool occupied,
                                            std::map<std::string, std::string>& begun) {
  if (occupied) return begin_file(home, label, /*alone=*/false, begun);
  bool alone = true;
  const auto cursor = rows.cursor(home.rows, {});
  for (; cursor->valid() && cursor->key().starts_with(home.rows); cursor->next()) {
    const std::optional<Row> other = decode(cursor->value());
    if (!other || !is_of(other->path, home)) continue;
    alone = false;
    const FlagLock lock(changing_);
    if (!ending_.contains(std::string(other->path))) return std::string(other->path);
  }
  DRUMLIN_TRY(cursor->status());
  return begin_file(home, label, alone, begun);
}

// `alone`: no row refers to a file of this home. An existing file that has lost nothing since the
// start is then a leftover from before a crash. But a protected file of a large body may have the
// last copy of other chunks than the one that is written.
Result<std::string> FileValues::begin_file(const Home& home, std::string_view label, bool alone,
                                           std::map<std::string, std::string>& begun) {
  const std::string first = path_of(label, home.name);
  const std::string directory = directory_of(first);
  const FlagLock lock(changing_);
  DRUMLIN_TRY(disk_.create_dir(full(directory)));
  for (int n = 1;; ++n) {
    const std::string path = n == 1 ? first : first + kAgain + std::to_string(n);
    if (ending_.contains(path)) continue;
    const bool may_exist = alone && n == 1 && !(protecting_ && home.in_chunks);
    const auto file = disk_.open(full(path), may_exist ? OpenMode::kCreate : OpenMode::kCreateNew);
    if (file.is(Code::kAlreadyExists)) continue;
    DRUMLIN_TRY(file.status());
    begun.emplace(path, home.rows);
    DRUMLIN_TRY((*file)->truncate(0));
    if (!swept_) made_.insert(path);
    unsynced_directories_.insert(directory);
    return path;
  }
}

// The file and its directory may have been removed.
Result<std::unique_ptr<BlockingFile>> FileValues::open_again(const std::string& path) {
  const FlagLock lock(changing_);
  DRUMLIN_TRY(disk_.create_dir(full(directory_of(path))));
  return disk_.open(full(path), OpenMode::kCreate);
}

Status FileValues::sync() {
  const FlagLock one(syncing_);
  DRUMLIN_TRY(failed());
  std::vector<Written> files;
  std::set<std::string> directories;
  {
    const FlagLock lock(changing_);
    files.swap(unsynced_);
    directories.swap(unsynced_directories_);
  }
  const auto sync_all = [&]() -> Status {
    for (auto& [path, file] : files) {
      DRUMLIN_TRY(file->sync().with_context("cannot sync " + full(path)));
      file.reset();
    }
    for (const std::string& directory : directories)
      DRUMLIN_TRY(disk_.sync_dir(full(directory)));
    return directories.empty() ? Status() : disk_.sync_dir(options_.directory);
  };
  const Status done = sync_all();
  if (!done.ok()) fail(done);
  return done;
}

std::shared_ptr<const Values::Reader> FileValues::reader(
    const std::function<void()>& meanwhile) const {
  auto out = std::make_shared<OpenReader>(disk_, options_.directory, readers_);
  meanwhile();
  return out;
}

bool FileValues::may_remove() const {
  const uint64_t oldest = oldest_gone_;
  if (oldest == 0) return false;
  const FlagLock lock(readers_->changing);
  return readers_->since.empty() || *readers_->since.begin() >= oldest;
}

bool FileValues::untidy(bool tight) const {
  return sweep_due() || lost_rows_ >= options_.tidy_rows ||
         lost_bytes_ >= (tight ? kBytesToTidyIfTight : kBytesToTidy) || may_remove();
}

Status FileValues::tidy(Rows& rows) {
  if (sweep_due()) return sweep(rows);
  if (may_remove()) return remove_gone();
  return untidy(/*tight=*/true) ? end_files(rows) : Status();
}

Result<kv::FileFindings> FileValues::check_files(bool begins, Rows& rows) {
  using Fault = kv::FileFindings::Fault;
  constexpr size_t kMaxRows = 1024;
  if (begins) check_from_.clear();
  std::unique_ptr<kv::View> view;
  const auto keeps_files = reader([&] { view = rows.snapshot(); });
  kv::FileFindings out;
  if (begins) {
    for (std::string& forbidden : forbidden_directories(disk_, options_.directory))
      out.files.push_back({std::move(forbidden), Fault::kUnreadable});
  }
  std::string path;
  Result<uint64_t> size = uint64_t{0};
  const auto cursor = view->cursor(check_from_, {});
  for (size_t n = 0; cursor->valid() && n < kMaxRows; cursor->next(), ++n) {
    const std::optional<Row> row = decode(cursor->value());
    if (!row) continue;
    if (std::string next = full(row->path); next != path) {
      path = std::move(next);
      size = size_of(disk_, path);
    }
    Fault fault = Fault::kShort;
    if (size.is(Code::kNotFound)) {
      fault = Fault::kMissing;
    } else if (size.is(Code::kPermissionDenied)) {
      fault = Fault::kUnreadable;
    } else if (!size.ok()) {
      return size.status();
    } else if (*size >= row->offset + row->length - row->head.size()) {
      continue;
    }
    if (out.files.empty() || out.files.back().path != path) out.files.push_back({path, fault});
    if (fault != Fault::kUnreadable) out.lost_keys.emplace_back(cursor->key());
  }
  DRUMLIN_TRY(cursor->status());
  out.done = !cursor->valid();
  check_from_ = out.done ? std::string_view() : cursor->key();
  return out;
}

// After a start, removes files whose rows were lost in a crash or removed before it. One directory
// at a time.
Status FileValues::sweep(Rows& rows) {
  if (!sweep_) {
    DRUMLIN_ASSIGN(sweep_, begin_sweep(rows));
  }
  if (!sweep_->directories.empty()) {
    const std::string directory = std::move(sweep_->directories.back());
    sweep_->directories.pop_back();
    return sweep_directory(directory, sweep_->named);
  }
  sweep_.reset();
  const FlagLock lock(changing_);
  made_.clear();
  swept_ = true;
  return {};
}

Result<FileValues::Sweep> FileValues::begin_sweep(Rows& rows) const {
  Sweep out;
  std::vector<uint64_t>& named = out.named;
  const auto view = rows.snapshot();
  const auto cursor = view->cursor({}, {});
  for (; cursor->valid(); cursor->next()) {
    const std::optional<Row> row = decode(cursor->value());
    if (!row) continue;
    const uint64_t hash = xxh3(row->path);
    if (named.empty() || named.back() != hash) named.push_back(hash);
  }
  DRUMLIN_TRY(cursor->status());
  std::sort(named.begin(), named.end());
  DRUMLIN_ASSIGN(out.directories, directories());
  return out;
}

Status FileValues::sweep_directory(const std::string& directory,
                                   const std::vector<uint64_t>& named) {
  DRUMLIN_ASSIGN(const std::vector<DirEntry> files, disk_.list(full(directory)));
  if (files.empty()) {  // the bucket was deleted or is empty
    const FlagLock lock(changing_);
    disk_.remove(full(directory)).ignore();  // fails if a file was added meanwhile
  }
  for (const DirEntry& file : files) {
    const std::string path = directory + "/" + file.name;
    if (!is_ours(directory, file) || std::binary_search(named.begin(), named.end(), xxh3(path))) {
      continue;
    }
    const FlagLock lock(changing_);
    if (made_.contains(path) || ending_.contains(path)) continue;
    probe(options_.probes, "file.swept");
    DRUMLIN_TRY(remove(path));
  }
  return {};
}

// The file may be removed already.
Status FileValues::remove(const std::string& path) {
  const Status removed = disk_.remove(full(path));
  return removed.is(Code::kNotFound) ? Status() : removed;
}

// Removes the files to which no row refers. None can get a new row while it is in ending_.
Status FileValues::end_files(Rows& rows) {
  std::map<std::string, std::string> ending;
  std::unique_ptr<kv::View> view;
  DRUMLIN_TRY(
      rows.alone([&](kv::Kv& kv) -> Status {  // the view must include all removals that are counted
        view = kv.snapshot(Access::kBlocking);
        const FlagLock lock(changing_);
        lost_rows_ = lost_bytes_ = 0;
        for (auto& [path, file] : ending_) {
          ending.emplace(path, file.rows);
          file.counted = true;
        }
        return {};
      }));
  for (const PendingRemoval& gone : gone_) {
    for (const std::string& path : gone.paths)
      ending.erase(path);
  }
  DRUMLIN_TRY(rows.flush());  // makes the removals that the view shows durable
  PendingRemoval gone;
  for (const auto& [path, prefix] : ending) {
    DRUMLIN_ASSIGN(const bool named, refers_to(*view, prefix, path));
    if (!named) gone.paths.push_back(path);
  }
  if (gone.paths.empty()) return {};
  const FlagLock lock(readers_->changing);
  gone.since = ++readers_->now;
  gone_.push_back(std::move(gone));
  oldest_gone_ = gone_.front().since;
  return {};
}

// Forgets each removed file at once: if this is repeated after an error, there may be a new file
// with the same name.
Status FileValues::remove_gone() {
  std::vector<std::string>& paths = gone_.front().paths;
  while (!paths.empty()) {
    DRUMLIN_TRY(remove(paths.back()));
    const FlagLock lock(changing_);
    ending_.erase(paths.back());
    paths.pop_back();
  }
  probe(options_.probes, "file.removed");
  gone_.pop_front();
  oldest_gone_ = gone_.empty() ? 0 : gone_.front().since;
  return {};
}

}  // namespace drumlin::bodies
