#include "replica/repair/scrub.h"

#include <algorithm>
#include <set>

#include "base/codec.h"
#include "drives/body_files.h"
#include "replica/repair/file_scrub.h"

namespace drumlin::replica {
namespace {

constexpr uint64_t kScrubPiece = 4 << 20;
constexpr Duration kScrubRepairTimeout = 8s;  // for repairs after a scrub
constexpr Duration kResumeAfter = 60s;        // a start, which has other work first
constexpr Duration kNoteRowPosition = 10s;

// Returns how many of the damaged fragments were rebuilt in time.
uint64_t await_rebuilt(Services& services, const std::set<drives::FileId>& fragments,
                       Cancellation& stop) {
  const auto is_sound = [&](const drives::FileId& id) {
    return !services.files->damaged().contains(id);
  };
  const Instant deadline = after(services.runtime.clock(), kScrubRepairTimeout);
  while (!std::ranges::all_of(fragments, is_sound) && services.runtime.clock().now() < deadline &&
         services.runtime.sleep_for(200ms, &stop).ok()) {
  }
  return static_cast<uint64_t>(std::ranges::count_if(fragments, is_sound));
}
constexpr std::string_view kAfterAllRows = "\xff\xff\xff";  // no shard has such a number
constexpr unsigned kMaxSkipPower = 120;                     // see beyond()

// Where to continue after damage of the kv itself, whose end is not known: 2^power positions later,
// as keys begin with numbers (shard/keys.h). The skipped range is at most twice as large as the
// damaged one. Empty: beyond the last key.
std::string beyond(std::string from, unsigned power) {
  constexpr size_t kIndexEnd = bodies::PieceKey::kIndexEnd;
  from.resize(kIndexEnd);
  unsigned more = 1U << (power % 8);
  for (size_t i = kIndexEnd - power / 8; i-- > 0 && more > 0; more >>= 8U) {
    more += static_cast<unsigned char>(from[i]);
    from[i] = static_cast<char>(more & 0xffU);
  }
  return more > 0 ? std::string() : from;
}

}  // namespace

Scrub::Scrub(Services& services, const Groups& groups, Repair& repair)
    : services_(services),
      groups_(groups),
      repair_(repair),
      wanted_(services.runtime.scheduler(), services.runtime.clock()) {}

// Nodes without an earlier scrub begin at different times. The clock may have been wrong.
Instant Scrub::first_due() {
  Runtime& runtime = services_.runtime;
  const Duration each = services_.options.scrub;
  if (each == Duration(0)) return kNever;
  if (services_.files != nullptr) {
    runtime.offload([&] {
      position_ = drives::ScrubPosition::read(runtime.disk().blocking(), drives::kScrubOfRows);
    });
  }
  const Duration soon = std::min(each, kResumeAfter);
  if (!position_.next.empty()) return after(runtime.clock(), soon);
  if (position_.finished == WallTime()) {
    const Duration drawn(
        runtime.random().stream("scrub").below(static_cast<uint64_t>(each.count())));
    position_.finished = runtime.clock().wall() + drawn - each;
    note_position();
    return after(runtime.clock(), drawn);
  }
  return after(runtime.clock(),
               std::clamp(position_.finished + each - runtime.clock().wall(), soon, each));
}

void Scrub::note_position() {
  if (services_.files == nullptr) return;
  Runtime& runtime = services_.runtime;
  // If it fails, the next start reads more.
  runtime.offload(
      [&] { position_.write(runtime.disk().blocking(), drives::kScrubOfRows).ignore(); });
}

void Scrub::run(Cancellation& stop) {
  const Duration each = services_.options.scrub;
  Instant next = first_due();
  while (!stop.cancelled()) {
    if (!asked_ && wanted_.wait(next, &stop) == Wake::kCancelled) return;
    do {
      if (std::exchange(asked_, false)) position_.next.clear();
      scrub(stop);
    } while (asked_ && !stop.cancelled());
    if (each > Duration(0)) next = after(services_.runtime.clock(), each);
  }
}

uint64_t Scrub::begin() {
  asked_ = true;
  wanted_.notify_one();
  return report_.number + 1;
}

void Scrub::scrub(Cancellation& stop) {
  report_ = {report_.number + 1, true, 0, 0, 0, 0, 0};
  repair_.restore_absent().status().ignore();  // damaged rows are reported when they are read below
  const Repair::Tally before = repair_.tally();
  if (!position_.next.empty()) services_.runtime.probe("scrub.resumed");
  std::set<drives::FileId> fragments;  // damaged ones, which their leaders rebuild
  const FileScrub files{position_.next == kAfterAllRows, [&] { return stop.cancelled() || asked_; },
                        [this](uint64_t bytes) { report_.bytes += bytes; },
                        [&](const drives::FileId& id, const Status& read) {
                          const bool damaged = read.is(Code::kCorrupt);
                          ++(read.ok() || damaged ? report_.rows : report_.unread);
                          if (damaged && !id.is_copy()) fragments.insert(id);
                          if (!damaged || !id.is_copy()) return;
                          ++report_.damaged;
                          // A drive reports a file only once. If its repair was given up, a good
                          // copy may have returned since.
                          if (services_.files->damaged().contains(id))
                            repair_.copy_damaged(id.shard, id.body);
                        }};
  const auto shards = static_cast<uint32_t>(groups_.size());
  const bool all =
      read_rows(stop) && (services_.files == nullptr || files.run(services_, shards, stop));
  if (stop.cancelled()) return;
  (void)repair_.restore_damaged(after(services_.runtime.clock(), kScrubRepairTimeout));
  if (!all) return;
  const uint64_t rebuilt = await_rebuilt(services_, fragments, stop);
  position_ = {services_.runtime.clock().wall(), {}};
  note_position();
  // The tally includes damage that readers found, and damage of the kv itself has no keys.
  const Repair::Tally now = repair_.tally();
  const uint64_t open = std::min(report_.damaged, now.given_up - before.given_up + now.waiting);
  report_.repaired = std::min(now.restored - before.restored, report_.damaged - open);
  report_.damaged += fragments.size();
  report_.repaired += rebuilt;
  report_.running = false;
  last_ = report_;
  services_.observer.log.info(
      "replica", "scrub finished",
      {{"rows", report_.rows}, {"bytes", report_.bytes}, {"damaged", report_.damaged}});
}

// False: the node stops, or a new scrub was requested.
bool Scrub::read_rows(Cancellation& stop) {
  Instant noted = services_.runtime.clock().now();
  std::string& from = position_.next;
  while (from != kAfterAllRows) {
    if (stop.cancelled() || asked_) return false;
    const uint64_t before = report_.bytes;
    // A new view each time, because an old one would keep files that are no longer needed.
    if (!read_some(*services_.kv.snapshot(kv::Access::kBlocking), from)) from = kAfterAllRows;
    report_.shards = std::min<size_t>(Reader(from).u16_be(), groups_.size());
    if (from == kAfterAllRows || services_.runtime.clock().now() - noted >= kNoteRowPosition) {
      note_position();
      noted = services_.runtime.clock().now();
    }
    const uint64_t rate = services_.options.scrub_bytes_per_s;
    if (!reading_.pass(services_.runtime, report_.bytes - before, rate, &stop).ok()) return false;
  }
  return true;
}

// Returns false at the end. The kv records each unreadable value for Repair.
bool Scrub::read_some(const kv::View& view, std::string& from) {
  Report found;
  Status status;
  bool more = false;
  services_.runtime.offload([&] {
    auto cursor = view.cursor(from, {});
    while (cursor->valid() && found.bytes < kScrubPiece) {
      from = std::string(cursor->key()) + '\0';
      found.bytes += cursor->key().size() + cursor->value().size();
      ++found.rows;
      if (cursor->valid()) {
        cursor->next();
        continue;
      }
      status = cursor->status();
      if (!status.is(Code::kCorrupt)) return;
      ++found.damaged;
      cursor->seek(from);
    }
    status = cursor->status();
    more = cursor->valid();
  });
  if (!status.ok()) {
    if (!status.is(Code::kCorrupt) || !has_last_copy(services_)) kv_is_broken(services_, status);
    if (found.rows > 0) skipping_ = 0;
    if (skipping_ == 0) ++found.damaged;
    from = skipping_ < kMaxSkipPower ? beyond(from, skipping_++) : std::string();
    more = !from.empty();
  } else {
    skipping_ = 0;
  }
  report_.rows += found.rows;
  report_.bytes += found.bytes;
  report_.damaged += found.damaged;
  return more;
}

}  // namespace drumlin::replica
