#include "wal/wal.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/concurrency/no_yield.h"
#include "wal/format.h"
#include "wal/recovery.h"
#include "wal/state.h"

namespace drumlin::wal {
namespace {
constexpr uint64_t kFirstGrowth = 64 * 1024;
// A batch from this size on pays for the file system's transaction itself; zeros for the next one of
// its kind would cost more than they save.
constexpr uint64_t kLargeBatch = 128 * 1024;
constexpr uint64_t kLargeFilePart = 8;     // of a full file, for rotate_if_large()
constexpr uint64_t kSmallFile = 64 << 10;  // more than the marks of a reclaim()
constexpr size_t kKeptBuffer = 1 << 20;    // no more is held between two batches
constexpr Duration kFullPause = 100ms;     // before a full disk is tried again

// Small bodies stay in the page cache, because reading one from the device costs far more than its
// write has saved.
bool is_mostly_large(const BatchPlan& plan) {
  constexpr size_t kLargeRecordBytes = 256 << 10;
  uint64_t large = 0;
  for (const Record* record : plan.records)
    large += record->data.size() >= kLargeRecordBytes ? record->data.size() : 0;
  return large > plan.length / 4 * 3;
}

}  // namespace

Wal::Wal(std::shared_ptr<State> state) : state_(std::move(state)) {}

Wal::~Wal() {
  state_->abandoned = true;
  state_->on_durable = nullptr;
  state_->work.notify_all();
  state_->room.notify_all();
}

Result<std::unique_ptr<Wal>> Wal::open(Runtime& runtime, observe::Observer observer,
                                       Options options, const Visitor& visitor,
                                       const HoleVisitor& holes) {
  DRUMLIN_CHECK_LE(options.segment_bytes, uint64_t{1} << 31);
  DRUMLIN_CHECK_LE(options.max_batch_bytes, kMaxBatchBytes);
  auto state = std::make_shared<State>(runtime, observer, std::move(options));
  Recovery recovery(runtime, observer, state->options, state->files, state->index, visitor, holes);
  DRUMLIN_ASSIGN(Recovered found, recovery.run());
  state->tail = std::move(found.tail);
  state->tail_bytes = found.tail_bytes;
  state->tail_size = found.tail_size;
  state->found_last = std::max(found.last, found.reach);
  state->last = found.last;
  // Nothing says which of them an earlier process has lent.
  for (uint32_t at = state->files.oldest(); at <= state->files.newest(); ++at)
    state->files.never_reuse(at);
  state->first_own = state->files.newest() + (found.last == Lsn() ? 0 : 1);
  state->durable = state->synced = found.last;
  state->base = found.base;
  state->uncovered = found.uncovered;
  state->written_bytes = found.bytes;
  DRUMLIN_TRY(state->leave_linked_tail());
  // From here on damage to what was found is known as damage.
  if (state->uncovered) state->write({});
  state->running = true;
  runtime.spawn("wal", [state] { state->run(); });
  return std::unique_ptr<Wal>(new Wal(std::move(state)));
}

Lsn Wal::append(std::vector<Record> records, Source source, bool must_sync) {
  const NoYield no_yield;
  State& s = *state_;
  DRUMLIN_CHECK(!s.closing, "append to a closed log");
  if (records.empty()) return s.last;
  State::Call call;
  call.records = records.size();
  call.source = source;
  for (Record& record : records) {
    DRUMLIN_CHECK_LE(record.group.value(), std::numeric_limits<uint32_t>::max());
    ++s.last;
    if (record.index.value() != 0) s.index.queue(record.group, record.index, s.last);
    call.bytes += record_bytes(record);
    s.queue.push_back(std::move(record));
  }
  DRUMLIN_CHECK_LE(call.bytes, kMaxBatchBytes / 2);
  s.queued_of(source) += call.bytes;
  s.calls.push_back(call);
  if (must_sync) s.sync_before_counting = s.last;
  s.work.notify_one();
  return s.last;
}

Lsn Wal::durable() const {
  return state_->durable;
}

Lsn Wal::synced() const {
  return state_->synced;
}

Lsn Wal::found() const {
  return state_->found_last;
}

void Wal::set_on_durable(std::function<void(Lsn)> callback) {
  state_->on_durable = std::move(callback);
}

Status Wal::wait_durable(Lsn lsn, Instant deadline) {
  const std::shared_ptr<State> s = state_;
  while (s->durable < lsn) {
    if (s->done || s->abandoned) return {Code::kCancelled, "the log is closed"};
    const Wake wake = s->progress.wait(deadline);
    if (wake != Wake::kNotified) return wake_status(wake);
  }
  return {};
}

std::optional<Instant> Wal::writing_since() const {
  return state_->writing_since;
}

void Wal::allow_growth(bool allowed) {
  state_->grows = allowed;
}

bool Wal::out_of_space() const {
  return state_->full;
}

bool Wal::overloaded(Source source) const {
  return state_->queued_of(source) >= state_->options.queue_bytes;
}

size_t Wal::queued_bytes() const {
  return state_->queued_by[0] + state_->queued_by[1];
}

uint64_t Wal::bytes_appended() const {
  return state_->written_bytes + queued_bytes();
}

Status Wal::close() {
  const std::shared_ptr<State> s = state_;
  s->closing = true;
  s->work.notify_all();
  s->room.notify_all();
  while (!s->done)
    s->progress.wait();
  if (!s->full) return {};
  return {Code::kNoSpace,
          "the disk is full: the end of the log, of which nobody was told, is dropped"};
}

// The writer fiber.
void Wal::State::run() {
  while (!abandoned && !(closing && full)) {
    if (sync_is_due()) {
      sync();
    } else if (!calls.empty()) {
      gather();
      write(take());
    } else if (closing) {
      if (uncovered) {
        sync();
        write({});
      }
      break;
    } else if (rotation_wanted) {
      sync();
      if (calls.empty()) write({});
    } else {
      rest();
    }
  }
  done = true;
  progress.notify_all();
}

// Nothing is queued. If that lasts, a marker says that all is durable.
void Wal::State::rest() {
  const bool marks = uncovered && options.sync != SyncPolicy::kNever;
  const Instant marker = marks ? after(runtime.clock(), marker_pause()) : kNever;
  const Instant sync_at = options.sync == SyncPolicy::kInterval && unsynced_since != kNever
                              ? unsynced_since + options.sync_interval
                              : kNever;
  if (work.wait(std::min(marker, sync_at)) != Wake::kTimeout) return;
  if (runtime.clock().now() < marker) return;
  sync();
  if (calls.empty() && !closing) write({});
}

// A batch of fewer calls than the last one had waits for the others, but no longer than a second
// sync for them would take.
void Wal::State::gather() {
  const Duration patience = std::min(options.gather, last_sync);
  if (patience == Duration()) return;
  const Instant end = after(runtime.clock(), patience);
  while (calls.size() < last_calls && !gives_up()) {
    if (work.wait(end) == Wake::kTimeout) break;
  }
}

bool Wal::State::sync_is_due() const {
  if (synced == durable) return false;
  return must_sync > synced || (options.sync == SyncPolicy::kInterval &&
                                runtime.clock().now() >= unsynced_since + options.sync_interval);
}

void Wal::State::sync() {
  if (synced == durable) return;
  const Instant start = runtime.clock().now();
  // A write may be waiting for this sync, and continues after it.
  const std::optional<Instant> write = writing_since;
  if (!write) writing_since = start;
  must(tail->sync(), "cannot sync");
  writing_since = write;
  sync_seconds.Observe(to_seconds(runtime.clock().now() - start));
  synced = durable;
  unsynced_since = kNever;
  progress.notify_all();
}

// REQUIRES: `lsn` counts.
Status Wal::State::wait_synced(Lsn lsn) {
  must_sync = std::max(must_sync, lsn);
  while (synced < lsn) {
    if (done || abandoned) return {Code::kCancelled, "the log is closed"};
    work.notify_all();
    progress.wait();
  }
  return {};
}

// The records of as many whole calls as fit one batch. They stay in the queue until they are
// written.
std::vector<const Record*> Wal::State::take() {
  size_t records = 0;
  size_t total = 0;
  const size_t most =
      runtime.buggify("wal.small_batches", options.max_batch_bytes, size_t{1}, size_t{4096});
  for (const Call& call : calls) {
    if (records != 0 && total + call.bytes > most) break;
    records += call.records;
    total += call.bytes;
  }
  std::vector<const Record*> taken;
  taken.reserve(records);
  for (size_t i = 0; i < records; ++i)
    taken.push_back(&queue[i]);
  return taken;
}

// Writes and syncs one batch of the queue's first records, or a marker. References into the deque
// stay good while others append.
void Wal::State::write(const std::vector<const Record*>& records) {
  const bool synced_at_once = records.empty() || options.sync == SyncPolicy::kAlways;
  const bool changes_members = std::ranges::count(records, kMembership, &Record::kind) > 0;
  const Instant start = runtime.clock().now();
  writing_since = start;
  const BatchPlan plan(records);
  DRUMLIN_CHECK_LE(plan.length, kMaxBatchBytes);
  DRUMLIN_CHECK_LE(plan.groups.size(), size_t{kMaxBatchGroups});
  if (records.empty()) {
    DRUMLIN_CHECK(queue.empty() && synced == durable);
    ++last;  // a marker takes an LSN of its own
  }
  const Lsn lsn = records.empty() ? last : last - queue.size() + 1;
  const Lsn end = records.empty() ? last : lsn + records.size() - 1;
  if (tail_bytes > kFileHeaderBytes &&
      (rotation_wanted || tail_bytes + plan.length > options.segment_bytes ||
       runtime.buggify("wal.early_rotation"))) {
    if (!rotate(lsn)) return;
    rotation_wanted = false;
  }
  const Status written = write_at_end(plan, lsn, synced_at_once);
  if (full) return;
  must(written, "cannot write and sync");
  put(plan, lsn);
  writing_since.reset();
  uncovered = !records.empty();
  durable = end;
  if (synced_at_once) {
    synced = end;
  } else if (unsynced_since == kNever) {
    unsynced_since = start;
  }
  if ((changes_members || lsn <= sync_before_counting) && !synced_at_once) sync();
  batches_total.Increment();
  records_total.Increment(static_cast<double>(records.size()));
  bytes_total.Increment(static_cast<double>(plan.length));
  retained.Set(static_cast<double>(files.bytes()));
  last_sync = synced_at_once ? runtime.clock().now() - start : Duration();
  if (synced_at_once) sync_seconds.Observe(to_seconds(last_sync));
  observer.trace("wal.durable", durable.value(), tail_bytes);
  if (on_durable) {
    const NoYield no_yield;
    on_durable(durable);
  }
  progress.notify_all();
}

// The batch is encoded on the disk's thread: checksums and copies of small records are the larger
// part of the log's work. Nothing that it reads changes until the write is done.
Status Wal::State::write_at_end(const BatchPlan& plan, Lsn lsn, bool then_sync) {
  const uint64_t end = tail_bytes + plan.length;
  grow(end);
  const uint64_t salt = files.last().header.salt;
  const LogState log{synced, base, options.epoch};
  const auto make = [&] {
    encoded = encode(plan, salt, lsn, log, std::move(encoded));
    // Where the log ends there must be nothing that looks like more of it.
    if (end < tail_old)
      encoded.bytes.own().append(std::min<uint64_t>(tail_old - end, kBatchFixedBytes), '\0');
    std::vector<std::string_view> pieces;
    encoded.bytes.add_pieces_to(pieces);
    return pieces;
  };
  using Then = File::Then;
  const bool direct = options.direct_io && is_mostly_large(plan);
  const Then then = !then_sync ? Then::kNothing : direct ? Then::kSyncUncached : Then::kSync;
  return until_it_fits([&] { return tail->write_made(tail_bytes, make, then); });
}

// Until the disk has room for it, or nobody wants it any more: then `full` is left set. Only a call whose
// kNoSpace means that it may be made again.
template <typename Attempt>
auto Wal::State::until_it_fits(const Attempt& attempt) -> decltype(attempt()) {
  for (;;) {
    // An attempt that began before close() may have missed the room that was made since.
    const bool is_last = closing;
    auto done_now = attempt();
    if (!done_now.is(Code::kNoSpace) || !running) {
      full = false;
      return done_now;
    }
    runtime.probe("wal.out_of_space");
    full = true;
    if (is_last || abandoned) return done_now;
    if (!closing) (void)room.wait(after(runtime.clock(), kFullPause));
  }
}

// The next batch ends at `end`. Zeros after it are synced with it. A disk without room for them has
// none for the log either, soon; who says so is the batch.
void Wal::State::grow(uint64_t end) {
  if (end <= tail_size) return;
  // Zeros before bodies that are written only once would double the bytes again.
  const bool large = end - tail_bytes >= kLargeBatch || lends();
  const uint64_t step =
      large || !grows ? 0 : std::min(std::max(tail_bytes, kFirstGrowth), options.grow_bytes);
  const uint64_t size = std::max(end, std::min(end + step, options.segment_bytes));
  tail_size = size;  // a disk that gets full on the way may have taken some of them
  if (size == end) return;
  const std::string block(kFirstGrowth, '\0');
  std::vector<std::string_view> zeros((size - end) / block.size(), block);
  zeros.emplace_back(block.data(), (size - end) % block.size());
  const Status grown = tail->write_made(
      end, [&] { return zeros; }, File::Then::kNothing);
  if (!grown.is(Code::kNoSpace)) must(grown, "cannot extend");
}

// The batch is durable.
void Wal::State::put(const BatchPlan& plan, Lsn lsn) {
  const std::vector<const Record*>& records = plan.records;
  const uint32_t number = index.add_batch(
      {lsn, files.newest(), static_cast<uint32_t>(tail_bytes), static_cast<uint32_t>(plan.length)});
  for (size_t i = 0; i < records.size(); ++i) {
    weigh(*records[i], plan.length);
    if (records[i]->index.value() == 0) continue;
    index.written(records[i]->group, records[i]->index, lsn + i, number, encoded.offsets[i],
                  static_cast<uint32_t>(record_bytes(*records[i])));
  }
  encoded.bytes.clear();
  if (encoded.bytes.own().capacity() > kKeptBuffer) encoded = {};
  tail_bytes += plan.length;
  files.set_last_bytes(tail_bytes - kFileHeaderBytes);
  written_bytes += plan.length;
  queue.erase(queue.begin(), queue.begin() + static_cast<std::ptrdiff_t>(records.size()));
  last_calls = 0;
  for (size_t left = records.size(); left > 0; calls.pop_front(), ++last_calls) {
    left -= calls.front().records;
    queued_of(calls.front().source) -= calls.front().bytes;
  }
}

void Wal::State::weigh(const Record& record, uint64_t batch_bytes) {
  recent_bytes += record_bytes(record);
  if (batch_bytes >= options.lend_bytes / kPartOfLentBatch &&
      is_worth_lending(record.data.size())) {
    recent_large += record_bytes(record);
  }
  if (recent_bytes <= options.segment_bytes / kRecentPart) return;
  recent_bytes /= 2;
  recent_large /= 2;
}

// A file that was lent has a second name. If an operator copies its former state back over that
// name, it loses all that was appended since. Only a full disk makes the log go on in such a file,
// because the node must write in order to free space.
Status Wal::State::leave_linked_tail() {
  DRUMLIN_ASSIGN(const FileIdentity identity, tail->identity());
  if (identity.names <= 1 || tail_bytes <= kFileHeaderBytes) return {};
  runtime.probe("wal.linked_tail_left");
  if (rotate(last + 1, /*only_with_room=*/true)) return {};
  // The file that was begun must not return after a crash, when the log has passed its number.
  return runtime.disk().sync_dir(files.directory());
}

// False if there is no room for another file, and nobody waits for it any more.
bool Wal::State::rotate(Lsn first, bool only_with_room) {
  DRUMLIN_CHECK_EQ(durable + 1, first);
  sync();  // a file that has a successor is on the disk
  if (tail_size > tail_bytes) {
    must(tail->truncate(tail_bytes), "cannot shorten");
    must(tail->sync(), "cannot sync");
  }
  Result<Files::Made> made = until_it_fits([&] { return files.create(first); });
  if (full || (only_with_room && made.is(Code::kNoSpace))) return false;
  if (!made.ok()) must(made.status(), "cannot make the file after");
  must(files.note_newest(), "cannot note the file after");
  tail = std::move(made->file);
  tail_bytes = kFileHeaderBytes;
  tail_size = made->size;
  tail_old = files.last().header.reused ? made->size : 0;
  runtime.probe("wal.rotated");
  observer.trace("wal.rotate", first.value(), files.newest());
  return true;
}

std::map<GroupId, LogIndex> Wal::older_than(uint64_t keep_bytes) const {
  return state_->index.before(state_->files.holding(keep_bytes));
}

void Wal::cut(GroupId group, LogIndex last) {
  const NoYield no_yield;
  state_->index.cut(group, last);
}

Status Wal::reclaim(std::vector<Record> marks, bool keep_spares) {
  const std::shared_ptr<State> s = state_;
  DRUMLIN_CHECK(!s->reclaiming);
  DRUMLIN_TRY(s->files.keep_spares(keep_spares));
  if (s->closing) return {Code::kCancelled, "the log is closed"};  // while that yielded
  uint32_t keep = s->files.oldest();
  while (keep < s->files.newest() && s->index.live(keep) == 0)
    ++keep;
  if (keep == s->files.oldest()) return {};
  s->reclaiming = true;
  s->base = s->files[keep].header.first;
  const Lsn said = append(std::move(marks));
  Status status = wait_durable(said, kNever);
  if (status.ok()) status = s->wait_synced(said);
  while (status.ok() && s->files.oldest() < keep) {
    s->index.drop_file(s->files.oldest());
    status =
        s->files
            .retire_oldest();  // one after the other: a crash must not bring back an older one alone
    s->runtime.probe("wal.file_reclaimed");
  }
  s->observer.trace("wal.reclaim", s->base.value(), keep);
  s->reclaiming = false;
  return status;
}

void Wal::rotate_if_large() {
  State& s = *state_;
  const uint64_t held = std::max(s.tail_bytes, s.tail_old);  // a reused file keeps its size
  if (held <= std::max(s.options.segment_bytes / kLargeFilePart, kSmallFile)) return;
  s.rotation_wanted = true;
  s.work.notify_one();
}

std::vector<Wal::FileStatus> Wal::files() const {
  const Files& files = state_->files;
  std::vector<FileStatus> out;
  for (uint32_t at = files.oldest(); at <= files.newest(); ++at) {
    out.push_back(
        {files[at].path, files[at].header.first, files[at].bytes, state_->index.live(at)});
  }
  return out;
}

Lsn Wal::last() const {
  return state_->last;
}

const observe::Histogram& Wal::sync_seconds() const {
  return state_->sync_seconds;
}

uint64_t Wal::retained_bytes() const {
  return state_->files.bytes() + queued_bytes();
}

std::optional<Location> Wal::locate(GroupId group, LogIndex index) const {
  const std::optional<Index::Entry> entry = state_->index.find(group, index);
  if (!entry || entry->queued) return std::nullopt;
  const Index::Batch batch = state_->index.batch(entry->batch).value();
  return Location{state_->files[batch.file].path, batch.offset, batch.length, batch.lsn};
}

std::optional<Wal::Loan> Wal::lend(GroupId group, LogIndex index, size_t bytes) {
  State& s = *state_;
  if (!s.is_worth_lending(bytes) || !s.lends()) return std::nullopt;
  const std::optional<Index::Entry> entry = s.index.find(group, index);
  if (!entry || entry->queued) return std::nullopt;
  const Index::Batch batch = s.index.batch(entry->batch).value();
  if (batch.file < s.first_own || batch.lsn > s.synced) return std::nullopt;
  DRUMLIN_CHECK_EQ(entry->length, kRecordFixedBytes + bytes);
  s.files.never_reuse(batch.file);
  return Loan{s.files[batch.file].path, uint64_t{batch.offset} + entry->offset + kRecordFixedBytes};
}

LogIndex Wal::last_index(GroupId group) const {
  return state_->index.last(group);
}

Result<std::vector<Record>> Wal::read(GroupId group, LogIndex first, LogIndex last,
                                      size_t max_bytes) {
  const std::shared_ptr<State> s = state_;
  for (;;) {
    // What is to be read is settled before the first yield: a suffix replaced meanwhile does not
    // mix in.
    const std::vector<State::Piece> pieces = s->plan(group, first, last, max_bytes);
    if (pieces.empty()) {
      return Status(Code::kNotFound,
                    "the log of group " + group.to_string() + " has no entry " + first.to_string());
    }
    std::vector<Record> records;
    const auto read_all = [&]() -> Result<bool> {
      for (const State::Piece& piece : pieces) {
        if (piece.queued) {
          records.push_back(*piece.queued);
          continue;
        }
        const Status done = s->read_piece(group, piece, records);
        // The file may have been deleted because its records were appended again.
        if (done.is(Code::kNotFound) && !s->index.batch(piece.batch)) return false;
        DRUMLIN_TRY(done);
      }
      return true;
    };
    DRUMLIN_ASSIGN(const bool complete, read_all());
    if (complete) return records;
  }
}

std::vector<Wal::State::Piece> Wal::State::plan(GroupId group, LogIndex first, LogIndex last_wanted,
                                                size_t max_bytes) const {
  std::vector<Piece> pieces;
  size_t total = 0;
  for (LogIndex at = first; at <= last_wanted; ++at) {
    const std::optional<Index::Entry> entry = index.find(group, at);
    if (!entry) break;
    const Record* queued =
        entry->queued ? &queue[entry->lsn.value() + queue.size() - last.value() - 1] : nullptr;
    const size_t size = queued != nullptr ? queued->data.size() : entry->length - kRecordFixedBytes;
    if (!pieces.empty() && total + size > max_bytes) break;
    total += size;
    if (queued != nullptr) {
      runtime.probe("wal.read_before_written");
      pieces.emplace_back().queued = *queued;
      continue;
    }
    Piece* run = pieces.empty() ? nullptr : &pieces.back();
    if (run == nullptr || run->batch != entry->batch ||
        run->offset + run->length != entry->offset) {
      run = &pieces.emplace_back();
      run->batch = entry->batch;
      run->offset = entry->offset;
      run->first = at;
    }
    run->length += entry->length;
    ++run->records;
  }
  return pieces;
}

Status Wal::State::read_piece(GroupId group, const Piece& piece, std::vector<Record>& into) {
  const std::optional<Index::Batch> found = index.batch(piece.batch);
  if (!found) return {Code::kNotFound, "the log was cut meanwhile"};
  const Index::Batch batch = *found;
  const Files::Entry file = files[batch.file];
  const uint64_t offset = uint64_t{batch.offset} + piece.offset;
  const auto bad = [&](uint64_t at, const std::string& why) {
    // Its file is a spare by now, and may be written over.
    if (!index.batch(piece.batch)) return Status(Code::kNotFound, "the log was cut meanwhile");
    return Status(Code::kCorrupt,
                  "wal corrupt: " + file.path + " at offset " + std::to_string(at) + ": " + why);
  };
  DRUMLIN_ASSIGN(const std::shared_ptr<File> reader, files.reader(batch.file));
  std::string bytes(piece.length, '\0');
  DRUMLIN_ASSIGN(const size_t got, reader->read_at(offset, bytes));
  if (got != bytes.size()) return bad(offset, "the file ends inside the record");
  size_t at = 0;
  for (size_t i = 0; i < piece.records; ++i) {
    Result<Record> record = decode_record(std::string_view(bytes).substr(at), file.header.salt,
                                          batch.lsn, piece.offset + at);
    if (!record.ok()) return bad(offset + at, record.status().message());
    if (record->group != group || record->index != piece.first + i) {
      return bad(offset + at, "another record lies here");
    }
    at += record_bytes(*record);
    into.push_back(std::move(*record));
  }
  return {};
}

}  // namespace drumlin::wal
