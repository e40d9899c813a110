// Creating, replacing and removing body files.
#include <algorithm>
#include <array>
#include <optional>

#include "base/concurrency/no_yield.h"
#include "drives/body_files.h"
#include "drives/body_files_internal.h"

namespace drumlin::drives {
namespace {

// Other uploads may take the room of a drive while a partial file is moved there.
constexpr int kMaxMoves = 3;

// Far above the largest body, and low enough that no offset overflows.
constexpr uint64_t kMaxFileBytes = uint64_t{1} << 44;

Result<FileIdentity> identity_of(const DrivePtr& drive, const FileId& id) {
  return run_on(drive, [id](BlockingDisk& disk) -> Result<FileIdentity> {
    DRUMLIN_ASSIGN(const auto file, disk.open(id.path(), OpenMode::kRead));
    return file->identity();
  });
}

// Empty if the two drives have different files of this name.
Result<std::optional<FileIdentity>> shared_file(const FileId& id, const DrivePtr& one,
                                                const DrivePtr& other) {
  DRUMLIN_ASSIGN(const FileIdentity first, identity_of(one, id));
  DRUMLIN_ASSIGN(const FileIdentity second, identity_of(other, id));
  return first.is_same(second) ? std::optional(first) : std::nullopt;
}

}  // namespace

Status BodyFiles::prepare(const DrivePtr& drive, uint32_t shard) {
  if (drive->prepared.contains(shard)) return {};
  const Status synced =
      run_on(drive, [directory = directory_of(shard)](BlockingDisk& disk) -> Status {
        DRUMLIN_TRY(disk.create_dir(kBodyDirectory));
        DRUMLIN_TRY(disk.create_dir(directory));
        DRUMLIN_TRY(disk.sync_dir(""));
        DRUMLIN_TRY(disk.sync_dir(kBodyDirectory));
        return disk.sync_dir(directory);
      });
  DRUMLIN_TRY(drives_.judge(drive, synced));
  drive->prepared.insert(shard);
  return {};
}

// Partial files come last, because they may be begun during the lookups.
std::vector<const DriveEntry*> BodyFiles::drives_of(const std::vector<FileId>& files) {
  std::vector<const DriveEntry*> out;
  if (!drives_.has_data_drives()) return out;
  for (const FileId& id : files) {
    if (const Result<OpenBodyFile> file = open(id); file.ok()) out.push_back(file->drive.get());
  }
  for (const FileId& id : files) {
    const auto entry = entries_.find(id);
    if (entry == entries_.end()) continue;
    const PartialPtr& partial = entry->second->partial;
    out.push_back(partial != nullptr ? partial->drive.get() : entry->second->opening_on);
  }
  return out;
}

// Opens a partial file that close_partial() has closed, or forgets it if it was deleted.
// REQUIRES: entry.changing is held.
Status BodyFiles::reopen_partial(Entry& entry) {
  const PartialPtr partial = entry.partial;
  if (partial == nullptr || partial->file != nullptr) return {};
  runtime_.probe("drives.partial_file_reopened");
  auto file = run_on(partial->drive, [path = partial_path(partial->id)](BlockingDisk& disk) {
    return disk.open(path, OpenMode::kReadWrite);
  });
  if (file.ok()) partial->file = std::move(*file);
  if (!file.is(Code::kNotFound)) return drives_.judge(partial->drive, file.status());
  entry.partial.reset();  // deleted from outside
  return {};
}

// `room`: the bytes that are known to come. REQUIRES: entry.changing is held.
Status BodyFiles::begin_partial(Entry& entry, const FileId& id, uint32_t chunk_bytes,
                                uint64_t room) {
  DRUMLIN_TRY(reopen_partial(entry));
  if (entry.partial != nullptr) return {};
  DRUMLIN_ASSIGN(const DrivePtr drive,
                 drives_.choose(id, room, drives_of(std::vector(entry.siblings))));
  entry.opening_on = drive.get();
  Status created = create_partial(entry, id, chunk_bytes, drive);
  entry.opening_on = nullptr;
  return created;
}

Status BodyFiles::create_partial(Entry& entry, const FileId& id, uint32_t chunk_bytes,
                                 const DrivePtr& drive) {
  DRUMLIN_TRY(prepare(drive, id.shard));
  if (entry.moving != nullptr && entry.moving->drive == drive) entry.moving.reset();
  const auto file =
      run_on(drive, [id](BlockingDisk& disk) -> Result<std::shared_ptr<BlockingFile>> {
        // A new file, because writes to a discarded one may still be in progress.
        disk.remove(partial_path(id)).ignore();
        DRUMLIN_ASSIGN(std::shared_ptr<BlockingFile> created,
                       disk.open(partial_path(id), OpenMode::kCreateNew));
        return created;
      });
  // Its directory was deleted from outside.
  if (file.is(Code::kNotFound) || file.is(Code::kAlreadyExists)) {
    drive->prepared.erase(id.shard);
    return {Code::kUnavailable, file.status().message()};
  }
  DRUMLIN_TRY(drives_.judge(drive, file.status()));
  if (!drive->usable()) return {Code::kUnavailable, drive->path + " does not respond"};
  if (drive->is_system() && drives_.has_data_drives()) drive->displaced = true;
  entry.partial =
      std::make_shared<Partial>(Partial{id, drive, *file, chunk_bytes, {}, runtime_.clock().now()});
  return {};
}

// REQUIRES: entry.changing is held.
void BodyFiles::discard(Entry& entry) {
  if (const PartialPtr partial = std::exchange(entry.partial, nullptr)) remove_partial(*partial);
}

void BodyFiles::remove_partial(const Partial& partial) {
  run_on(partial.drive, [id = partial.id](BlockingDisk& disk) {
    return disk.remove(partial_path(id));
  }).ignore();  // list() removes leftovers
}

// REQUIRES: there is a partial file.
Status BodyFiles::write_to(Entry& entry, const FileId& id, uint32_t chunk_bytes, uint32_t number,
                           uint32_t crc, const Blob& bytes) {
  const PartialPtr partial = entry.partial;
  const uint64_t offset = uint64_t{number} * chunk_bytes;
  if (chunk_bytes != partial->chunk_bytes || bytes.empty() || bytes.size() > chunk_bytes ||
      offset > kMaxFileBytes) {
    return {Code::kInvalidArgument, "a chunk does not fit its body"};
  }
  DriveEntry& drive = *partial->drive;
  if (!drives_.has_room(drive, id, bytes.size()))
    return {Code::kNoSpace, "drive " + drive.path + " is full"};
  drive.space.free_bytes -= std::min<uint64_t>(drive.space.free_bytes, bytes.size());
  entry.writes.add();
  auto piece_crcs =
      run_on(partial->drive,
             [file = partial->file, offset, crc, direct = drives_.options().direct_io,
              bytes](BlockingDisk& /*disk*/) -> Result<std::vector<uint32_t>> {
               std::vector<uint32_t> crcs = piece_crcs_of(bytes);
               if (joined_crc(crcs, bytes.size()) != crc)
                 return Status(Code::kInvalidArgument, "a chunk does not match its checksum");
               DRUMLIN_TRY(direct ? file->write_direct(offset, bytes.view())
                                  : file->write_pieces(offset, std::array{bytes.view()}));
               return crcs;
             });
  entry.writes.done();
  if (piece_crcs.is(Code::kInvalidArgument)) return piece_crcs.status();
  if (!piece_crcs.ok()) {
    partial->chunks.erase(number);
    return drives_.judge(partial->drive, piece_crcs.status());
  }
  if (entry.partial != partial) return {Code::kUnavailable, "the partial file was given up"};
  partial->chunks[number] = {static_cast<uint32_t>(bytes.size()), crc, std::move(*piece_crcs)};
  partial->written = runtime_.clock().now();
  return {};
}

Status BodyFiles::admit(const FileId& id) {
  const NoYield no_yield;
  const size_t max = runtime_.buggify("drives.few_partial_files",
                                      drives_.options().max_partial_files, size_t{1}, size_t{3});
  if (entries_.size() < max || entries_.contains(id)) return {};
  const auto is_closed = [](const auto& each) {
    return each.second->partial != nullptr && each.second->partial->file == nullptr;
  };
  if (entries_.size() - static_cast<size_t>(std::ranges::count_if(entries_, is_closed)) < max)
    return {};
  constexpr Duration kWarningInterval = 60s;
  constexpr std::string_view kWhy =
      "too many large bodies are being written at once; if that lasts, raise ulimit -n or add "
      "nodes";
  if (runtime_.clock().now() >= next_warning_) {
    next_warning_ = after(runtime_.clock(), kWarningInterval);
    observer_.log.warn("drives", kWhy, {{"open", entries_.size()}});
  }
  return {Code::kUnavailable, std::string(kWhy)};
}

Status BodyFiles::write(const FileId& id, uint32_t chunk_bytes, uint32_t number, uint32_t crc,
                        const Blob& bytes, const std::vector<FileId>& siblings) {
  const Use entry(*this, id);
  entry->siblings = siblings;
  {
    const Mutex::Guard guard(entry->changing);
    DRUMLIN_TRY(begin_partial(*entry, id, chunk_bytes, chunk_bytes));
  }
  DRUMLIN_CHECK(entry->partial != nullptr, "nothing yields after begin_partial()");
  const PartialPtr partial = entry->partial;
  Status written = write_to(*entry, id, chunk_bytes, number, crc, bytes);
  if (!written.is(Code::kNoSpace)) return written;
  // Only if it is fuller than was known: a copy that met the reserve must not keep fragments out.
  if (drives_.has_room(*partial->drive, id, bytes.size())) partial->drive->space.free_bytes = 0;
  const Mutex::Guard guard(entry->changing);
  (void)entry->writes.wait();
  for (int moves = 0; moves < kMaxMoves && written.is(Code::kNoSpace); ++moves) {
    if (entry->partial != nullptr && (moves > 0 || entry->partial == partial)) {
      const Status moved = move_partial(*entry, id);
      // Fragments that are written together must not all wait for each other's space.
      if (moved.is(Code::kNoSpace) && !id.is_copy()) discard(*entry);
      DRUMLIN_TRY(moved);
    }
    if (entry->partial == nullptr) return {Code::kUnavailable, "the partial file was given up"};
    written = write_to(*entry, id, chunk_bytes, number, crc, bytes);
  }
  return written;
}

// The size of an upload is not known when its drive is chosen, so the file may outgrow the drive.
// The former file stays if no other drive takes its chunks. REQUIRES: entry.changing is held, and
// there is a partial file.
Status BodyFiles::move_partial(Entry& entry, const FileId& id) {
  entry.moving = entry.partial;
  Status copied = copy_partial(entry, id);
  const PartialPtr former = std::exchange(entry.moving, nullptr);
  if (former == nullptr || former == entry.partial) return copied;
  if (copied.ok()) {
    remove_partial(*former);
    return copied;
  }
  discard(entry);
  if (former->drive->usable()) entry.partial = former;
  return copied;
}

// Makes a copy of the partial file take its place. Chunks that cannot be read are fetched again.
Status BodyFiles::copy_partial(Entry& entry, const FileId& id) {
  const PartialPtr former = entry.partial;
  const uint32_t chunk_bytes = former->chunk_bytes;
  const uint64_t room = (former->chunks.size() + 1) * uint64_t{chunk_bytes};
  Status moved(Code::kNoSpace);
  for (int moves = 0; moves < kMaxMoves && moved.is(Code::kNoSpace); ++moves) {
    DRUMLIN_ASSIGN(const DrivePtr other, drives_.choose(id, room));
    if (moves == 0 && other == former->drive) return {};  // it has room again
    runtime_.probe("drives.partial_file_moved");
    if (entry.partial == former) entry.partial.reset();
    discard(entry);
    moved = begin_partial(entry, id, chunk_bytes, room);
    for (const auto& [number, chunk] : std::map(former->chunks)) {
      if (!moved.ok()) break;
      const Result<Blob> bytes = read_partial(former, number, 0, chunk.size);
      if (entry.partial == nullptr) return {};
      if (bytes.ok()) moved = write_to(entry, id, chunk_bytes, number, chunk.crc, *bytes);
    }
    if (entry.partial == nullptr) break;
  }
  return moved;
}

// Turns the partial file into the complete one. REQUIRES: entry.changing is held, and the partial
// file has all chunks.
Status BodyFiles::seal(Entry& entry, const FileId& id, const Content& content) {
  const PartialPtr partial = entry.partial;
  Trailer trailer{id, content, {}};
  for (uint32_t number = 0; number < content.crcs.size(); ++number) {
    const std::vector<uint32_t>& crcs = partial->chunks.at(number).piece_crcs;
    trailer.piece_crcs.insert(trailer.piece_crcs.end(), crcs.begin(), crcs.end());
  }
  const auto reader = std::make_shared<std::shared_ptr<const FileReader>>();
  ++entry.generation;
  const Status sealed = run_on(
      partial->drive,
      [reader, end = std::move(trailer), file = partial->file](BlockingDisk& disk) -> Status {
        const std::string bytes = end.encode();
        DRUMLIN_TRY(file->write_at(end.content.size, bytes));
        // Also frees the blocks that XFS has allocated beyond the end of the growing file.
        DRUMLIN_TRY(file->truncate(end.content.size + bytes.size()));
        DRUMLIN_TRY(file->sync());
        DRUMLIN_TRY(disk.rename(partial_path(end.id), end.id.path()));
        // Readers get a descriptor that cannot write. Without one they open the file themselves.
        if (auto opened = disk.open(end.id.path(), OpenMode::kRead); opened.ok())
          *reader = std::make_shared<const FileReader>(std::move(*opened), end);
        return disk.sync_dir(directory_of(end.id.shard));
      });
  ++entry.generation;
  cache_.take(id);
  // The file may have its name without a sync of the directory, as when descriptors have run out.
  if (!sealed.ok()) partial->drive->prepared.erase(id.shard);
  if (sealed.is(Code::kNoSpace)) return sealed;
  entry.partial.reset();
  if (sealed.is(Code::kNotFound))
    return {Code::kUnavailable, sealed.message()};  // deleted from outside
  DRUMLIN_TRY(drives_.judge(partial->drive, sealed));
  if (!partial->drive->usable()) return {Code::kUnavailable, "the drive does not respond"};
  if (*reader != nullptr) cache_.put(id, {*reader, partial->drive});
  damaged_.erase(id);
  finished_.Increment();
  return {};
}

// Fills the gaps of the partial file, and replaces `former` by it. REQUIRES: entry.changing is
// held.
Status BodyFiles::rewrite(Entry& entry, const FileId& id, const Content& content,
                          const OpenBodyFile& former, const Source& source) {
  DRUMLIN_TRY(reopen_partial(entry));
  if (entry.partial && entry.partial->chunk_bytes != content.chunk_bytes) discard(entry);
  for (uint32_t number = 0; number < content.crcs.size(); ++number) {
    if (entry.partial && entry.partial->has(content, number)) continue;
    Result<Blob> bytes = Status(Code::kNotFound, "it has not arrived");
    if (former.reader != nullptr) bytes = read_expected(former, content, number);
    if (bytes.is(Code::kCorrupt)) note_damage(id, *former.drive, bytes.status());
    if (!bytes.ok() && source) bytes = source(number);
    if (!bytes.ok()) {
      return {Code::kFailedPrecondition,
              "chunk " + std::to_string(number) + " is missing: " + bytes.status().message()};
    }
    DRUMLIN_TRY(begin_partial(entry, id, content.chunk_bytes, content.size));
    const auto write_chunk = [&]() -> Status {
      if (entry.partial == nullptr) return {Code::kUnavailable, "the partial file was given up"};
      return write_to(entry, id, content.chunk_bytes, number, content.crcs[number], *bytes);
    };
    Status written = write_chunk();
    // The drive of a fetched chunk was chosen for that chunk alone, and would be chosen again.
    if (written.is(Code::kNoSpace) && entry.partial != nullptr) {
      written = move_partial(entry, id);
      if (written.ok()) written = write_chunk();
    }
    if (written.is(Code::kNoSpace) && former.reader != nullptr) discard(entry);
    DRUMLIN_TRY(written);
  }
  if (!entry.partial || !entry.partial->has_all(content))
    return {Code::kUnavailable, "the partial file was lost with its drive"};
  const DrivePtr drive = entry.partial->drive;
  Status sealed = seal(entry, id, content);
  const auto proof = decide(id, sealed.ok() ? Testimony::kStored : Testimony::kUnknown).proof;
  if (!proof || former.reader == nullptr || former.drive == drive) return sealed;
  // The former name may lead to the new file by a link. Any other file that stays is a duplicate,
  // which upkeep removes.
  if (const auto shared = shared_file(id, former.drive, drive); shared.ok() && !shared->has_value())
    unlink(entry, former.drive, *proof).ignore();
  return sealed;
}

Status BodyFiles::finish(const FileId& id, const Content& content, const Source& source) {
  DRUMLIN_CHECK(content.sound());
  const Use entry(*this, id);
  const Mutex::Guard guard(entry->changing);
  (void)entry->writes.wait();
  DRUMLIN_TRY(reopen_partial(*entry));
  const bool arrived = entry->partial && entry->partial->has_all(content);
  if (arrived && !damaged_.contains(id)) return seal(*entry, id, content);
  const Result<OpenBodyFile> found = open(id);
  const OpenBodyFile former = found.ok() ? *found : OpenBodyFile();
  const bool sound = found.ok() && !damaged_.contains(id) && former.reader->trailer() &&
                     former.reader->trailer()->content == content;
  if (!sound) return rewrite(*entry, id, content, former, source);
  discard(*entry);
  DRUMLIN_TRY(prepare(former.drive, id.shard));
  return former.drive->usable() ? Status() : Status(Code::kUnavailable, "the drive is not in use");
}

// The removal is not synced: a file that returns after a crash is found and removed again.
// REQUIRES: entry.changing is held.
Status BodyFiles::unlink(Entry& entry, const DrivePtr& drive, const DeletionProof& proof) {
  const FileId& id = proof.file();
  ++entry.generation;
  // The job closes the file, because freeing its blocks takes time.
  auto reader = std::make_shared<std::shared_ptr<const FileReader>>(cache_.take(id).reader);
  const Status removed = run_on(drive, [id, reader](BlockingDisk& disk) {
    reader->reset();
    return disk.remove(id.path());
  });
  ++entry.generation;
  return removed.is(Code::kNotFound) ? Status() : drives_.judge(drive, removed);
}

Status BodyFiles::remove(const DeletionProof& proof) {
  const FileId& id = proof.file();
  const Use entry(*this, id);
  const Mutex::Guard guard(entry->changing);
  (void)entry->writes.wait();
  discard(*entry);
  for (const DrivePtr& drive : drives_.ranked(id))
    DRUMLIN_TRY(unlink(*entry, drive, proof));
  damaged_.erase(id);
  return {};
}

void BodyFiles::close_partial(const FileId& id) {
  const Use entry(*this, id);
  if (entry->users > 1) return;
  const Mutex::Guard guard(entry->changing);
  // A drive is not emptied while it has a partial file, which may never be finished.
  if (entry->partial && drives_.is_leaving(*entry->partial->drive) && reopen_partial(*entry).ok() &&
      entry->partial != nullptr)
    move_partial(*entry, id).ignore();
  const PartialPtr partial = entry->partial;
  if (partial == nullptr || partial->file == nullptr) return;
  // A late chunk of a complete body begins a partial file that is never finished.
  const Result<OpenBodyFile> complete = open(id);
  if (complete.ok() && complete->reader->trailer() && !damaged_.contains(id))
    return discard(*entry);
  // A descriptor that is opened later may not learn that one of these writes has failed.
  const Status synced = run_on(
      partial->drive, [file = partial->file](BlockingDisk& /*disk*/) { return file->sync(); });
  if (!drives_.judge(partial->drive, synced).ok()) return discard(*entry);
  partial->file.reset();
}

Status BodyFiles::refuse_shared(const Listed& file, const DriveEntry& other) {
  constexpr std::string_view kWhy =
      "two drives reach the same body file: stop the node, and remove the link or mount between "
      "them";
  if (!std::exchange(sharing_logged_, true)) {
    observer_.log.error(
        "drives", kWhy,
        {{"drive", file.drive->path}, {"other", other.path}, {"file", file.id.path()}});
  }
  return {Code::kFailedPrecondition, std::string(kWhy)};
}

Status BodyFiles::move_away(const Listed& file, const Throttle& throttle,
                            const std::vector<FileId>& siblings) {
  const FileId& id = file.id;
  // Before the file is locked, and in steps, so that other users of the rate get their turns.
  constexpr uint64_t kThrottledBytes = 1 << 20;
  for (uint64_t at = 0; at < file.bytes; at += kThrottledBytes)
    DRUMLIN_TRY(throttle(std::min(kThrottledBytes, file.bytes - at)));
  const Use entry(*this, id);
  const Mutex::Guard guard(entry->changing);
  (void)entry->writes.wait();
  DRUMLIN_ASSIGN(const OpenBodyFile leaving, open_on(file.drive, id));
  const Result<OpenBodyFile> other = open(id, file.drive);
  std::optional<FileIdentity> shared;
  if (other.ok()) {
    DRUMLIN_ASSIGN(shared, shared_file(id, file.drive, other->drive));
  }
  // A file is no witness for itself. Hard links become separate files when one is written again.
  if (shared && shared->names == 1) return refuse_shared(file, *other->drive);
  if (other.ok() && !shared) {
    const std::optional<Trailer>& trailer = leaving.reader->trailer();
    const bool same = !trailer || other->reader->trailer() == trailer;
    if (same) {
      const auto sync = [reader = other->reader](BlockingDisk& /*disk*/) {
        return reader->sync_and_drop_cache();
      };
      DRUMLIN_TRY(
          drives_.judge(other->drive, run_on(other->drive, sync, DriveQueue::Length::kLong)));
    }
    const bool intact =
        same && verify(id, *other, [](uint64_t /*bytes*/) { return Status(); }).ok();
    if (const auto proof = decide(id, intact ? Testimony::kStored : Testimony::kUnknown).proof) {
      DRUMLIN_TRY(prepare(other->drive, id.shard));
      if (!other->drive->usable()) return {Code::kUnavailable, "the drive is not in use"};
      runtime_.probe("drives.duplicate_removed");
      DRUMLIN_TRY(unlink(*entry, file.drive, *proof));
      damaged_.erase(id);  // the file that stays was just verified
      return {};
    }
  }
  if (!shared && !drives_.is_leaving(*file.drive))
    return {Code::kCorrupt, "no other drive has the file intact"};
  if (!leaving.reader->trailer()) return {Code::kCorrupt, "the trailer is damaged"};
  if (entry->partial && entry->partial->drive == file.drive) discard(*entry);
  DRUMLIN_ASSIGN(const DrivePtr target, drives_.choose(id, file.bytes));
  if (target == file.drive) return {Code::kNoSpace, "no other drive has room"};
  runtime_.probe("drives.file_moved");
  entry->siblings = siblings;
  return rewrite(*entry, id, leaving.reader->trailer()->content, leaving, {});
}

}  // namespace drumlin::drives
