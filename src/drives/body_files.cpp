// Finding, reading and checking body files. body_files_write.cpp creates and removes them.
#include "drives/body_files.h"

#include <algorithm>

#include "drives/body_files_internal.h"

namespace drumlin::drives {

BodyFiles::BodyFiles(Runtime& runtime, observe::Observer observer, DriveSet& drives)
    : runtime_(runtime),
      observer_(observer),
      drives_(drives),
      finished_(
          observer.metrics.counter("drumlin_body_files_written_total",
                                   "Files with a large body or a fragment that were completed")) {
  drives.set_on_change([this] { on_drives_changed(); });
}

BodyFiles::~BodyFiles() {
  drives_.set_on_change({});
}

void BodyFiles::on_drives_changed() {
  cache_.clear();
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    PartialPtr& partial = entry->second->partial;
    if (partial != nullptr && !partial->drive->usable()) partial.reset();
    entry = partial == nullptr && entry->second->users == 0 ? entries_.erase(entry) : ++entry;
  }
  events_.drives_changed();
}

void BodyFiles::note_damage(const FileId& id, const DriveEntry& drive, const Status& why) {
  // An operator may put a good copy in its place, so each read of this file opens it again.
  (void)cache_.take(id);
  if (!damaged_.insert(id).second) return;
  runtime_.probe("drives.file_damaged");
  observer_.log.warn("drives", "a body file is damaged",
                     {{"drive", drive.path}, {"file", id.path()}, {"why", why.message()}});
  events_.damaged(id);
}

Result<OpenBodyFile> BodyFiles::open_on(const DrivePtr& drive, const FileId& id) {
  DRUMLIN_ASSIGN(auto reader,
                 run_on(drive, [id](BlockingDisk& disk) { return FileReader::open(disk, id); }));
  if (!reader->trailer()) note_damage(id, *drive, {Code::kCorrupt, "the trailer is damaged"});
  return OpenBodyFile{std::move(reader), drive};
}

// Asks the drives, because a cached file may have been deleted from outside. kNotFound only if all
// drives that may have the file have answered.
Result<OpenBodyFile> BodyFiles::open(const FileId& id, const DrivePtr& except) {
  Status failure(Code::kNotFound, "no drive has " + id.path());
  if (drives_.away()) {
    failure =
        Status(Code::kUnavailable, drives_.awaits_drive() ? Reason::kNone : Reason::kDriveAway,
               "only a drive that is away may have " + id.path());
  }
  for (const DrivePtr& drive : drives_.ranked(id)) {
    if (drive == except) continue;
    auto file = open_on(drive, id);
    if (file.ok()) return file;
    if (!file.is(Code::kNotFound)) failure = Status(Code::kUnavailable, file.status().message());
  }
  return failure;
}

Result<Blob> BodyFiles::read_partial(const PartialPtr& partial, uint32_t chunk, uint64_t first,
                                     uint64_t count) {
  const auto written = partial->chunks.find(chunk);
  if (written == partial->chunks.end()) return Status(Code::kNotFound, "there is no such chunk");
  return run_on(partial->drive,
                [file = partial->file, id = partial->id, stored = written->second,
                 offset = uint64_t{chunk} * partial->chunk_bytes, first, count,
                 buffers = buffers_](BlockingDisk& disk) -> Result<Blob> {
                  std::shared_ptr<BlockingFile> opened = file;
                  if (opened == nullptr) {
                    DRUMLIN_ASSIGN(opened, disk.open(partial_path(id), OpenMode::kRead));
                  }
                  return read_checked(*opened, {offset, stored.size, stored.piece_crcs}, first,
                                      count, buffers,
                                      /*may_wait=*/true);
                });
}

Result<Blob> BodyFiles::read(const FileId& id, uint32_t chunk, uint64_t first, uint64_t count) {
  const Use entry(*this, id);
  if (const PartialPtr partial = entry->partial; partial && partial->chunks.contains(chunk)) {
    auto bytes = read_partial(partial, chunk, first, count);
    if (bytes.ok()) return bytes;
    if (bytes.is(Code::kCorrupt)) partial->chunks.erase(chunk);
  }
  const uint64_t generation = entry->generation;
  const uint64_t changes = drives_.changes();
  OpenBodyFile file = cache_.find(id);
  if (file.reader == nullptr) {
    DRUMLIN_ASSIGN(file, open(id));
    if (entry->generation == generation && generation % 2 == 0 && changes == drives_.changes() &&
        !damaged_.contains(id))
      cache_.put(id, file);
  }
  auto bytes = run_on(file.drive, [reader = file.reader, chunk, first, count,
                                   buffers = buffers_](BlockingDisk& /*disk*/) {
    return reader->read(chunk, first, count, buffers);
  });
  if (bytes.is(Code::kCorrupt) && entry->generation == generation)
    note_damage(id, *file.drive, bytes.status());
  return bytes;
}

Result<Blob> BodyFiles::read_cached(const FileId& id, uint32_t chunk, uint64_t first,
                                    uint64_t count) {
  const auto reader = cache_.find_reader(id);
  if (reader == nullptr) return Status(Code::kWouldBlock);
  auto bytes = reader->read(chunk, first, count, buffers_, /*may_wait=*/false);
  return bytes.ok() ? std::move(bytes) : Status(Code::kWouldBlock);
}

Result<Blob> BodyFiles::read_from_failed(const FileId& id, const Content& content, uint32_t chunk) {
  DRUMLIN_CHECK_LT(chunk, content.crcs.size());
  const auto read = [id, offset = content.offset_of(chunk), size = content.size_of(chunk),
                     crc = content.crcs[chunk],
                     buffers = buffers_](BlockingDisk& disk) -> Result<Blob> {
    DRUMLIN_ASSIGN(std::shared_ptr<BlockingFile> file, disk.open(id.path(), OpenMode::kRead));
    return FileReader(std::move(file), std::nullopt).read_expected(offset, size, crc, buffers);
  };
  for (const std::shared_ptr<DriveQueue>& drive : drives_.mount_failed()) {
    Result<Blob> bytes = drive->run(read);
    if (!bytes.ok()) continue;
    runtime_.probe("drives.failed_drive_read");
    return bytes;
  }
  return Status(Code::kNotFound, "no failed drive has " + id.path());
}

Result<Blob> BodyFiles::read_expected(const OpenBodyFile& file, const Content& content,
                                      uint32_t chunk) {
  return run_on(file.drive, [reader = file.reader, offset = content.offset_of(chunk),
                             size = content.size_of(chunk), crc = content.crcs[chunk],
                             buffers = buffers_](BlockingDisk& /*disk*/) {
    return reader->read_expected(offset, size, crc, buffers);
  });
}

BodyFiles::Lack BodyFiles::lacking(const FileId& id, const Content& content) {
  const Use entry(*this, id);
  if (entry->partial && entry->partial->has_all(content)) return {true, {}};
  const Result<OpenBodyFile> file = open(id);
  const bool as_expected =
      file.ok() && file->reader->trailer() && file->reader->trailer()->content == content;
  if (as_expected && !damaged_.contains(id)) return {true, {}};
  Lack out{file.ok() || entry->partial != nullptr, {}};
  for (uint32_t number = 0; number < content.crcs.size(); ++number) {
    if (entry->partial && entry->partial->has(content, number)) continue;
    if (!file.ok() || !read_expected(*file, content, number).ok()) out.chunks.push_back(number);
  }
  return out;
}

// A listing that has failed for another reason changes nothing.
void BodyFiles::note_forbidden(DriveEntry& drive, uint32_t shard,
                               const Result<std::vector<DirEntry>>& entries) {
  constexpr size_t kMaxPaths = 4;
  if (!entries.ok() && !entries.is(Code::kPermissionDenied) && !entries.is(Code::kNotFound)) return;
  const std::string directory = directory_of(shard);
  drive.forbidden.erase(shard);
  if (entries.is(Code::kPermissionDenied)) drive.forbidden[shard] = {directory};
  if (!entries.ok()) return;
  for (const DirEntry& each : *entries) {
    if (each.readable || !FileId::of_name(shard, each.name)) continue;
    std::vector<std::string>& paths = drive.forbidden[shard];
    if (paths.size() < kMaxPaths) paths.push_back(directory + "/" + each.name);
  }
}

Result<std::vector<BodyFiles::Listed>> BodyFiles::list(uint32_t shard, const DrivePtr& drive) {
  const auto read = [shard](BlockingDisk& disk) -> Result<std::vector<DirEntry>> {
    auto first = disk.list(directory_of(shard));
    if (!first.is(Code::kIo)) return first;
    auto second = disk.list(directory_of(shard));
    if (!second.is(Code::kIo)) return second;
    return Status(Code::kCorrupt, second.status().message());
  };
  const auto entries = run_on(drive, read, DriveQueue::Length::kLong);
  note_forbidden(*drive, shard, entries);
  if (entries.is(Code::kPermissionDenied)) {
    // The shard's directory may not even exist.
    const std::string parent(kBodyDirectory);
    const auto list_parent = [parent](BlockingDisk& disk) { return disk.list(parent); };
    if (run_on(drive, list_parent, DriveQueue::Length::kLong).is(Code::kPermissionDenied))
      drive->forbidden[shard] = {parent};
  }
  std::vector<Listed> out;
  if (entries.is(Code::kNotFound)) return out;
  if (entries.is(Code::kCorrupt)) drives_.note_unlistable(drive, entries.status());
  if (!entries.ok()) return Status(Code::kUnavailable, entries.status().message());
  // An earlier process may have died between a rename and the sync of the directory.
  if (!entries->empty()) DRUMLIN_TRY(prepare(drive, shard));
  for (const DirEntry& each : *entries) {
    std::string_view name = each.name;
    const bool partial = name.ends_with(kPartialSuffix);
    if (partial) name.remove_suffix(kPartialSuffix.size());
    const std::optional<FileId> id = FileId::of_name(shard, name);
    if (!id || each.is_directory) continue;
    if (!partial) {
      // A fragment that may not be read counts as short, so that its leader rebuilds it.
      out.push_back({*id, each.readable || id->is_copy() ? each.size_bytes : 0, drive});
      continue;
    }
    const Use entry(*this, *id);
    if (entry->changing.locked() || (entry->partial && entry->partial->drive == drive)) continue;
    const Mutex::Guard guard(entry->changing);
    run_on(drive, [path = directory_of(shard) + "/" + each.name](BlockingDisk& disk) {
      return disk.remove(path);
    }).ignore();  // the next listing tries again
  }
  std::ranges::sort(out, {}, &Listed::id);
  return out;
}

Result<std::vector<BodyFiles::Listed>> BodyFiles::list_without(uint32_t shard,
                                                               const DriveEntry* except) {
  const uint64_t changes = drives_.changes();
  std::vector<Listed> out;
  for (const DrivePtr& drive : std::vector(drives_.all())) {
    if (!drive->usable() || drive.get() == except) continue;
    DRUMLIN_ASSIGN(const std::vector<Listed> files, list(shard, drive));
    out.insert(out.end(), files.begin(), files.end());
  }
  if (drives_.awaits_drive() || changes != drives_.changes())
    return Status(Code::kUnavailable, "a drive does not respond, or the drives have changed");
  std::ranges::stable_sort(out, {}, &Listed::id);
  if (std::ranges::adjacent_find(out, {}, &Listed::id) != out.end()) duplicates_seen_ = true;
  return out;
}

Status BodyFiles::verify(const FileId& id, const OpenBodyFile& file, const Throttle& throttle) {
  if (!file.reader->trailer()) return {Code::kCorrupt, "the trailer is damaged"};
  const Use entry(*this, id);
  const uint64_t generation = entry->generation;
  const Content& content = file.reader->trailer()->content;
  for (uint32_t chunk = 0; chunk < content.crcs.size(); ++chunk) {
    const Status read = run_on(
        file.drive, [reader = file.reader, chunk, buffers = buffers_](BlockingDisk& /*disk*/) {
          return reader->read(chunk, 0, UINT64_MAX, buffers).status();
        });
    if (read.is(Code::kCorrupt) && entry->generation == generation)
      note_damage(id, *file.drive, read);
    DRUMLIN_TRY(read);
    DRUMLIN_TRY(throttle(content.size_of(chunk)));
  }
  return {};
}

Status BodyFiles::verify(const Listed& file, const Throttle& throttle) {
  DRUMLIN_ASSIGN(const OpenBodyFile opened, open_on(file.drive, file.id));
  return verify(file.id, opened, throttle);
}

Status BodyFiles::verify(const FileId& id, const Throttle& throttle) {
  DRUMLIN_ASSIGN(const OpenBodyFile opened, open(id));
  return verify(id, opened, throttle);
}

std::vector<FileId> BodyFiles::idle_since(Instant since) const {
  std::vector<FileId> out;
  for (const auto& [id, entry] : entries_) {
    if (entry->partial && entry->partial->written <= since) out.push_back(id);
  }
  return out;
}

bool BodyFiles::is_writing_to(const DriveEntry& drive) const {
  return std::ranges::any_of(entries_, [&](const auto& each) {
    const Entry& entry = *each.second;
    return entry.opening_on == &drive || (entry.partial && entry.partial->drive.get() == &drive);
  });
}

}  // namespace drumlin::drives
