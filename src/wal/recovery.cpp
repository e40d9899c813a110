#include "wal/recovery.h"

#include <algorithm>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "runtime/read_again.h"
#include "wal/salvage.h"

namespace drumlin::wal {
namespace {

constexpr uint64_t kMaxHeaderBytes = kBatchFixedBytes + kGroupBytes * kMaxBatchGroups;

Status corrupt(const std::string& path, uint64_t offset, const std::string& why) {
  return {Code::kCorrupt,
          "wal corrupt: " + path + " at offset " + std::to_string(offset) + ": " + why};
}

}  // namespace

// Reads a file through a buffer that holds the piece last looked at.
class Recovery::Window {
 public:
  // Of the newest file all must be there: what the disk does not give could be the log's end, and be cut off as one that is torn.
  Window(std::unique_ptr<File> file, uint64_t size, bool is_last)
      : file_(std::move(file)), size_(size), is_last_(is_last) {}

  uint64_t size() const { return size_; }
  File& file() { return *file_; }
  std::unique_ptr<File> take_file() { return std::move(file_); }

  // Up to n bytes from the offset, fewer at the end of the file; good until the next call. Yields.
  Result<std::string_view> view(uint64_t offset, uint64_t n) {
    DRUMLIN_CHECK_LE(offset, size_);
    n = std::min(n, size_ - offset);
    if (offset < start_ || offset + n > start_ + buffer_.size()) {
      const uint64_t want = std::min(std::max<uint64_t>(n, kReadBytes), size_ - offset);
      buffer_.resize(want);
      start_ = offset;
      auto got = read_again(*file_, offset, buffer_);
      if (!got.ok() && !is_last_) got = read_by_sectors(std::move(got));
      DRUMLIN_TRY(got.status());
      if (*got != want) return Status(Code::kIo, "the log file became shorter while it was read");
    }
    return std::string_view(buffer_).substr(offset - start_, n);
  }

 private:
  // What the disk does not give is zeros: damage, that is, which the checksums find. If it gives nothing, that is its error.
  Result<size_t> read_by_sectors(Result<size_t> refused) {
    constexpr size_t kSector = 4096;
    size_t given = 0;
    size_t n = 0;
    for (size_t at = 0; at < buffer_.size(); at += n) {
      n = std::min(kSector - (start_ + at) % kSector, buffer_.size() - at);
      const std::span<char> piece = std::span(buffer_).subspan(at, n);
      const auto got = read_again(*file_, start_ + at, piece);
      if (got.ok() && *got != n) return at + *got;
      if (got.ok()) {
        ++given;
      } else {
        std::fill(piece.begin(), piece.end(), '\0');
      }
    }
    if (given == 0) return refused;
    return buffer_.size();
  }

  static constexpr uint64_t kReadBytes = 4 << 20;
  std::unique_ptr<File> file_;
  uint64_t size_;
  bool is_last_;
  std::string buffer_;
  uint64_t start_ = 0;
};

Result<Recovered> Recovery::run() {
  DRUMLIN_TRY(files_.create_directory());
  DRUMLIN_ASSIGN(const std::vector<Lsn> found, files_.list());
  if (!found.empty() && found.back() < files_.noted_newest()) {
    return corrupt(files_.path_of(files_.noted_newest()), 0,
                   "the log went on in this file: a log file is missing");
  }
  for (size_t i = 0; i < found.size(); ++i) {
    DRUMLIN_TRY(read_file(found[i], i + 1 == found.size() ? Lsn() : found[i + 1]));
  }
  if (files_.empty()) {
    DRUMLIN_TRY(make_first());
  }
  DRUMLIN_TRY(check_base());
  // What was cut or removed might come back: all of it counts once it is synced, and only then is anything
  // appended. Files before the last one were synced before the last one was made.
  DRUMLIN_TRY(end_.tail->sync());
  DRUMLIN_TRY(runtime_.disk().sync_dir(files_.directory()));
  DRUMLIN_TRY(files_.note_newest());
  return std::move(end_);
}

Status Recovery::check_base() {
  const Lsn first = files_[files_.oldest()].header.first;
  if (first <= end_.base) return {};
  return corrupt(files_.directory(), 0,
                 "the log begins with record " + first.to_string() + ", but record " +
                     end_.base.to_string() + " must be there: a log file is missing");
}

Status Recovery::make_first() {
  if (options_.must_exist) {
    return {Code::kCorrupt,
            "wal corrupt: " + files_.directory() + " holds no log, but there was one"};
  }
  DRUMLIN_ASSIGN(Files::Made made, files_.create(Lsn(1)));
  end_.tail = std::move(made.file);
  end_.tail_bytes = end_.tail_size = kFileHeaderBytes;
  return {};
}

Status Recovery::read_file(Lsn first, Lsn first_of_next) {
  const bool is_last = first_of_next == Lsn();
  const std::string path = files_.path_of(first);
  DRUMLIN_ASSIGN(std::unique_ptr<File> file, runtime_.disk().open(path, OpenMode::kReadWrite));
  // The cache may hold, as clean, what a sync that failed in an earlier life never brought to the disk: no
  // later sync would write it. So it is the disk that is read. Files before the last one were synced well.
  if (is_last) {
    DRUMLIN_TRY(file->sync().with_context(path));
    DRUMLIN_TRY(file->drop_cache().with_context(path));
  }
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  Window window(std::move(file), size, is_last);
  if (files_.empty()) end_.last = first - 1;
  Result<FileHeader> header = read_header(window, first);
  if (!header.ok()) {
    // The header is durable before any batch follows: without one the file was never finished.
    if (header.is(Code::kCorrupt) && is_last && size <= kFileHeaderBytes &&
        first > files_.noted_newest()) {
      return finish_file(path, first);
    }
    // Where the log ends is not known without its newest file.
    if (header.is(Code::kCorrupt) && (is_last || first != next())) {
      return corrupt(path, 0, header.status().message());
    }
    if (header.is(Code::kCorrupt))
      return lose_file(path, header.status().message(), first, first_of_next);
    return header.status().with_context(path);
  }
  if (first != next()) return missing_before(path, first);
  begin_file();
  const uint32_t position = files_.add(Files::Entry{path, *header});
  DRUMLIN_TRY(read_batches(window, position, first_of_next));
  if (is_last) end_.tail = window.take_file();
  return {};
}

// A file whose making was cut short is made to its end, not removed: that it is there says that all before it was
// durable, and perhaps nothing else does.
Status Recovery::finish_file(const std::string& path, Lsn first) {
  runtime_.probe("wal.unfinished_file_made_again");
  observer_.log.warn("wal", "made a log file anew whose making was cut short", {{"file", path}});
  if (files_.empty()) return runtime_.disk().remove(path);  // it was to be the log's first
  if (first != next()) return missing_before(path, first);
  DRUMLIN_ASSIGN(Files::Made made, files_.finish(first));
  end_.tail = std::move(made.file);
  end_.tail_bytes = end_.tail_size = made.size;
  begin_file();
  return {};
}

Status Recovery::missing_before(const std::string& path, Lsn first) const {
  return corrupt(path, 0,
                 "the file begins with record " + first.to_string() + ", but record " +
                     next().to_string() + " comes next: a log file is missing");
}

// It was made once all before it was durable.
void Recovery::begin_file() {
  end_.claimed = std::max(end_.claimed, end_.last);
  end_.uncovered = false;
}

// Without its header, and so its salt, nothing in a file can be told from a client's bytes.
Status Recovery::lose_file(const std::string& path, const std::string& why, Lsn first,
                           Lsn first_of_next) {
  files_.add(Files::Entry{path, FileHeader{first, 0}});
  const Bad bad{0, 0, first_of_next, first_of_next - 1};
  DRUMLIN_TRY(report(Hole{path, 0, why, {}, true, false}, bad));
  for (const GroupId group : index_.groups())
    index_.forget(group);
  end_.last = first_of_next - 1;
  return {};
}

Result<FileHeader> Recovery::read_header(Window& window, Lsn first) {
  DRUMLIN_ASSIGN(const std::string_view bytes, window.view(0, kFileHeaderBytes));
  DRUMLIN_ASSIGN(FileHeader header, decode_file_header(bytes));
  if (header.first != first) {
    return Status(Code::kCorrupt, "the header is that of the file beginning with record " +
                                      header.first.to_string());
  }
  return header;
}

Status Recovery::read_batches(Window& window, uint32_t position, Lsn first_of_next) {
  uint64_t offset = kFileHeaderBytes;
  end_.tail_size = window.size();
  while (offset < window.size()) {
    DRUMLIN_ASSIGN(const Attempt batch, read_batch(window, position, offset));
    if (batch.why.empty()) {
      DRUMLIN_TRY(accept(batch, position, offset));
      offset += batch.header.length;
      continue;
    }
    const bool is_last = first_of_next == Lsn();
    if (is_last) {
      DRUMLIN_ASSIGN(const bool ends_here, unwritten(window, position, offset));
      if (ends_here && files_[position].header.reused) {
        // Among what the file held before there may be pieces of a write that never completed.
        end_.tail_size = offset;
        DRUMLIN_TRY(window.file().truncate(offset));
      }
      if (ends_here) break;
    }
    DRUMLIN_ASSIGN(const Bad bad, judge(window, position, offset, batch, first_of_next));
    if (is_last && bad.claimed < next()) {
      DRUMLIN_TRY(cut(window, position, offset, batch));
      break;
    }
    DRUMLIN_TRY(mend(window, position, bad, batch));
    offset = bad.end;
  }
  end_.tail_bytes = offset;
  files_.set_last_bytes(offset - kFileHeaderBytes);
  return {};
}

Result<Recovery::Attempt> Recovery::read_batch(Window& window, uint32_t position, uint64_t offset) {
  const Files::Entry& file = files_[position];
  Attempt batch;
  const auto bad = [&](std::string why) {
    batch.why = std::move(why);
    return batch;
  };
  DRUMLIN_ASSIGN(const std::string_view start, window.view(offset, kMaxHeaderBytes));
  Result<BatchHeader> header = decode_batch_header(start, file.header.salt);
  if (header.is(Code::kUnsupported)) return header.status().with_context(file.path);
  if (!header.ok()) return bad(header.status().message());
  batch.header = std::move(*header);
  if (batch.header.lsn != next()) {
    return bad("the batch begins with record " + batch.header.lsn.to_string() + " instead of " +
               next().to_string());
  }
  if (batch.header.epoch > options_.epoch) {
    return corrupt(file.path, offset,
                   "the batch was written by boot " + std::to_string(batch.header.epoch) +
                       ", but this is boot " + std::to_string(options_.epoch) +
                       ": the superblock is older than the log");
  }
  if (batch.header.epoch < epoch_)
    return bad("the batch is of an earlier boot than the one before");
  batch.header_read = true;
  end_.base =
      std::max(end_.base, batch.header.base);  // also if the records are damaged: files may be gone
  if (batch.header.length > window.size() - offset) return bad("the file ends inside the batch");
  batch.whole = true;
  DRUMLIN_ASSIGN(const std::string_view bytes, window.view(offset, batch.header.length));
  Result<std::vector<Record>> records = decode_records(bytes, batch.header, file.header.salt);
  if (!records.ok()) return bad(records.status().message());
  batch.records = std::move(*records);
  return batch;
}

Status Recovery::accept(const Attempt& batch, uint32_t position, uint64_t offset) {
  const BatchHeader& header = batch.header;
  const Files::Entry& file = files_[position];
  if (offset + header.length > std::numeric_limits<uint32_t>::max()) {
    return corrupt(file.path, offset, "the file is larger than a log file can be");
  }
  end_.last = header.next() - 1;
  end_.claimed = std::max(end_.claimed, header.durable);
  end_.uncovered = header.records != 0;
  end_.bytes += header.length;
  epoch_ = header.epoch;

  const Location location{file.path, offset, header.length, header.lsn};
  const uint32_t number = index_.add_batch(
      {header.lsn, position, static_cast<uint32_t>(offset), static_cast<uint32_t>(header.length)});
  size_t at = header.header_bytes();
  for (const Record& record : batch.records) {
    DRUMLIN_TRY(take_record(record, location, number, at));
    at += record_bytes(record);
  }
  return {};
}

Status Recovery::take_record(const Record& record, const Location& location, uint32_t batch,
                             size_t at) {
  if (record.index.value() != 0) {
    index_.add(record.group, record.index, batch, static_cast<uint32_t>(at),
               static_cast<uint32_t>(record_bytes(record)));
  }
  return visitor_(record, location);
}

// The next batch of this file that begins at `from` or later and comes after the one that is due. Batches begin at
// multiples of 8, and a header has a checksum of its own, so they can be found behind damage.
Result<std::optional<Recovery::Later>> Recovery::find_header(Window& window, uint32_t position,
                                                             uint64_t from) {
  for (uint64_t at = from; at + kBatchFixedBytes <= window.size(); at += kBatchAlignment) {
    DRUMLIN_ASSIGN(const std::string_view fixed, window.view(at, kBatchFixedBytes));
    if (!starts_batch(fixed)) continue;
    DRUMLIN_ASSIGN(const std::string_view start, window.view(at, kMaxHeaderBytes));
    Result<BatchHeader> header = decode_batch_header(start, files_[position].header.salt);
    if (header.ok() && header->lsn > next()) return std::optional(Later{at, std::move(*header)});
  }
  return std::optional<Later>();
}

// How far the damage goes, and how far the log is known to have been durable.
Result<Recovery::Bad> Recovery::judge(Window& window, uint32_t position, uint64_t offset,
                                      const Attempt& batch, Lsn first_of_next) {
  Bad bad{offset, window.size(), first_of_next, end_.claimed};
  const uint64_t from = batch.whole ? offset + batch.header.length : offset;
  if (batch.whole) {
    bad.end = from;
    bad.next = batch.header.next();
  }
  bool followed = batch.whole;
  for (uint64_t at = from;; at += kBatchAlignment) {
    DRUMLIN_ASSIGN(const auto later, find_header(window, position, at));
    if (!later) return bad;
    at = later->offset;
    bad.claimed = std::max(bad.claimed, later->header.durable);
    // Files are removed only when a batch that gives them up is durable, and so all before it.
    const Lsn first = files_[files_.oldest()].header.first;
    if (first > end_.base && first <= later->header.base)
      bad.claimed = std::max(bad.claimed, later->header.lsn - 1);
    if (!std::exchange(followed, true)) {
      bad.end = at;
      bad.next = later->header.lsn;
    }
  }
}

Status Recovery::mend(Window& window, uint32_t position, const Bad& bad, const Attempt& batch) {
  const Files::Entry& file = files_[position];
  DRUMLIN_ASSIGN(const std::string_view bytes, window.view(bad.offset, bad.end - bad.offset));
  const BatchHeader* header = batch.whole ? &batch.header : nullptr;
  const Salvaged saved = salvage(bytes, file.header.salt, next(), header, bad.next);
  const Location location{file.path, bad.offset, bad.end - bad.offset, next()};
  const uint32_t number = index_.add_batch({next(), position, static_cast<uint32_t>(bad.offset),
                                            static_cast<uint32_t>(bad.end - bad.offset)});
  const auto take = [&](const Salvaged::Found& found) {
    return take_record(found.record, location, number, found.offset);
  };
  for (size_t i = 0; i < saved.before_damage; ++i)
    DRUMLIN_TRY(take(saved.found[i]));
  if (saved.lost.empty() && !saved.any_lost) {
    observer_.log.warn("wal", "damage to the log, but no record is lost",
                       {{"file", file.path}, {"offset", bad.offset}, {"why", batch.why}});
    runtime_.probe("wal.damage_mended");
  } else {
    runtime_.probe("wal.hole");
    Hole hole{file.path, bad.offset, batch.why, {}, saved.any_lost, false};
    for (const BatchGroup& group : saved.lost)
      hole.groups.push_back({group.group, group.last_index, group.last_term});
    DRUMLIN_TRY(report(hole, bad));
    std::vector<GroupId> gone = saved.any_lost ? index_.groups() : std::vector<GroupId>();
    for (const BatchGroup& group : saved.lost) {
      if (group.last_index != LogIndex()) gone.push_back(group.group);
    }
    for (const GroupId group : gone)
      index_.forget(group);
  }
  for (size_t i = saved.before_damage; i < saved.found.size() && !saved.any_lost; ++i) {
    const GroupId group = saved.found[i].record.group;
    const bool whole = std::none_of(saved.lost.begin(), saved.lost.end(),
                                    [&](const BatchGroup& lost) { return lost.group == group; });
    if (whole) DRUMLIN_TRY(take(saved.found[i]));
  }
  end_.last = bad.next - 1;
  end_.claimed = std::max(end_.claimed, bad.claimed);
  end_.bytes += bad.end - bad.offset;
  // What said that it was durable may be about to be cut.
  end_.uncovered = true;
  return {};
}

Status Recovery::report(const Hole& hole, const Bad& bad) {
  if (!holes_) {
    return corrupt(hole.file, hole.offset,
                   hole.why + " (record " + next().to_string() +
                       " is damaged; the log was durable up to record " + bad.claimed.to_string() +
                       ")");
  }
  observer_.log.error(
      "wal", "the log is damaged: records that were durable are lost",
      {{"file", hole.file}, {"offset", hole.offset}, {"record", next()}, {"why", hole.why}});
  return holes_(hole, [this](GroupId group, LogIndex first, LogIndex last) {
    return reread(group, first, last);
  });
}

Result<std::vector<Record>> Recovery::reread(GroupId group, LogIndex first, LogIndex last) {
  std::vector<Record> out;
  for (LogIndex at = first; at <= last; ++at) {
    const std::optional<Index::Entry> entry = index_.find(group, at);
    if (!entry) {
      return Status(Code::kNotFound,
                    "no entry " + at.to_string() + " of group " + group.to_string());
    }
    const Index::Batch batch = index_.batch(entry->batch).value();
    DRUMLIN_ASSIGN(const auto file, files_.reader(batch.file));
    std::string bytes(entry->length, '\0');
    DRUMLIN_ASSIGN(const size_t got, file->read_at(batch.offset + entry->offset, bytes));
    bytes.resize(got);
    DRUMLIN_ASSIGN(Record record,
                   decode_record(bytes, files_[batch.file].header.salt, batch.lsn, entry->offset));
    out.push_back(std::move(record));
  }
  return out;
}

// Whether no write has begun at the offset, which is where the log ends then: there is only space taken ahead.
Result<bool> Recovery::unwritten(Window& window, uint32_t position, uint64_t offset) {
  if (!files_[position].header.reused) return only_zeros(window, offset, window.size());
  DRUMLIN_ASSIGN(const bool zeros,
                 only_zeros(window, offset, std::min(offset + kBatchFixedBytes, window.size())));
  if (!zeros) return false;
  // But a part of the disk may have been lost: then the log goes on behind it.
  DRUMLIN_ASSIGN(const auto later, find_header(window, position, offset));
  return !later.has_value();
}

Result<bool> Recovery::only_zeros(Window& window, uint64_t offset, uint64_t end) {
  constexpr uint64_t kPiece = 64 * 1024;
  while (offset < end) {
    DRUMLIN_ASSIGN(const std::string_view piece,
                   window.view(offset, std::min(kPiece, end - offset)));
    if (piece.find_first_not_of('\0') != std::string_view::npos) return false;
    offset += piece.size();
  }
  return true;
}

Status Recovery::cut(Window& window, uint32_t position, uint64_t offset, const Attempt& batch) {
  const std::string& path = files_[position].path;
  if (holes_) {
    // The damage may also have taken later batches, without a trace if it left zeros or a shorter
    // file. So the header of this one does not say whose acknowledged records are lost.
    const Hole hole{path, offset, batch.why, {}, /*any_group=*/true, /*torn=*/true};
    DRUMLIN_TRY(holes_(hole, [this](GroupId group, LogIndex first, LogIndex last) {
      return reread(group, first, last);
    }));
  }
  bool is_only_batch = batch.header_read;
  if (batch.whole) {
    DRUMLIN_ASSIGN(is_only_batch, unwritten(window, position, offset + batch.header.length));
  }
  end_.tail_size = offset;
  end_.reach = is_only_batch ? batch.header.next() - 1 : Lsn(UINT64_MAX);
  runtime_.probe("wal.torn_tail_cut");
  observer_.log.warn("wal", "cut a torn tail",
                     {{"file", path},
                      {"offset", offset},
                      {"bytes", window.size() - offset},
                      {"durable", end_.claimed},
                      {"why", batch.why}});
  return window.file().truncate(offset);  // run() makes it durable before anything is appended
}

}  // namespace drumlin::wal
