#include "replica/repair/scrub.h"

#include <algorithm>

#include "base/codec.h"

namespace drumlin::replica {
namespace {

constexpr uint64_t kScrubPiece = 4 << 20;
constexpr Duration kScrubRepairTimeout = 8s;  // for repairs after a scrub
constexpr unsigned kMaxSkipPower = 120;       // see beyond()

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

void Scrub::run(Cancellation& stop) {
  Rng rng = services_.runtime.random().stream("scrub");
  const Duration each = services_.options.scrub;
  Instant next = kNever;
  if (each > Duration(0)) {
    next =
        after(services_.runtime.clock(), Duration(rng.below(static_cast<uint64_t>(each.count()))));
  }
  while (!stop.cancelled()) {
    if (!asked_ && wanted_.wait(next, &stop) == Wake::kCancelled) return;
    do {
      asked_ = false;
      scrub(rng, stop);
    } while (asked_ && !stop.cancelled());
    if (each > Duration(0)) next = after(services_.runtime.clock(), each);
  }
}

uint64_t Scrub::begin() {
  asked_ = true;
  wanted_.notify_one();
  return report_.number + 1;
}

void Scrub::scrub(Rng& rng, Cancellation& stop) {
  report_ = {report_.number + 1, true, 0, 0, 0, 0, 0};
  const Repair::Tally before = repair_.tally();
  std::string middle;
  Writer(middle).u16_be(static_cast<uint16_t>(rng.below(groups_.empty() ? 1 : groups_.size())));
  middle_ = static_cast<size_t>(
      std::distance(groups_.begin(), groups_.lower_bound(GroupId(Reader(middle).u16_be()))));
  const bool all = read(middle, {}, stop) && read({}, middle, stop);
  if (stop.cancelled()) return;
  (void)repair_.restore_damaged(after(services_.runtime.clock(), kScrubRepairTimeout));
  if (!all) return;
  // The tally includes damage that readers found, and damage of the kv itself has no keys.
  const Repair::Tally now = repair_.tally();
  const uint64_t open = std::min(report_.damaged, now.given_up - before.given_up + now.waiting);
  report_.repaired = std::min(now.restored - before.restored, report_.damaged - open);
  report_.running = false;
  last_ = report_;
  services_.observer.log.info(
      "replica", "scrub finished",
      {{"rows", report_.rows}, {"bytes", report_.bytes}, {"damaged", report_.damaged}});
}

// How many shards have been read when reading continues at `from`.
// The first half of a scrub begins in the middle and has no `end`; the second half ends there.
size_t Scrub::shards_before(std::string_view from, std::string_view end) const {
  const auto before = [&](std::string_view key) {
    if (key.empty()) return size_t{0};
    const GroupId shard(Reader(key).u16_be());
    return static_cast<size_t>(std::distance(groups_.begin(), groups_.lower_bound(shard)));
  };
  return end.empty() ? before(from) - middle_ : groups_.size() - middle_ + before(from);
}

// Reads all rows in [from, end). False: the node stops, or a new scrub was requested.
bool Scrub::read(std::string from, const std::string& end, Cancellation& stop) {
  for (bool more = true; more;) {
    if (stop.cancelled() || asked_) return false;
    const uint64_t before = report_.bytes;
    // A new view each time, because an old one would keep files that are no longer needed.
    more = read_some(*services_.kv.snapshot(kv::Access::kBlocking), from, end);
    const uint64_t rate = services_.options.scrub_bytes_per_s;
    report_.shards = more ? shards_before(from, end) : groups_.size() - (end.empty() ? middle_ : 0);
    if (!reading_.pass(services_.runtime, report_.bytes - before, rate, &stop).ok()) return false;
  }
  return true;
}

// Returns false at the end. The kv records each unreadable value for Repair.
bool Scrub::read_some(const kv::View& view, std::string& from, const std::string& end) {
  Report found;
  Status status;
  bool more = false;
  services_.runtime.offload([&] {
    auto cursor = view.cursor(from, end);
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
    more = !from.empty() && (end.empty() || from < end);
  } else {
    skipping_ = 0;
  }
  report_.rows += found.rows;
  report_.bytes += found.bytes;
  report_.damaged += found.damaged;
  return more;
}

}  // namespace drumlin::replica
