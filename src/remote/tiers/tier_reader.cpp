#include "remote/tiers/tier_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "remote/tiers/stored_chunks.h"

namespace drumlin::remote {
namespace {

constexpr uint64_t kReadAheadBytes = 8U << 20U;  // of one request
constexpr size_t kMaxAheadBytes = 64U << 20U;    // both of those that come, and of those that wait
constexpr Duration kKeptFor = 5min;
constexpr Duration kMinWait = 100ms;
constexpr Duration kSilentAfter = 1s;
constexpr size_t kMaxWaitingIfSilent = 24;  // two downloads by `aws s3 cp`, and some more
constexpr uint32_t kMaxRetryFactor = 16;    // of Settings::first_retry

}  // namespace

Result<Blob> TierReader::read(const shard::Relocation& row,
                              const router::RemoteService::ChunkRead& read) {
  const std::string& tier = row.stored->tier;
  Health& health = health_[tier];
  const Instant now = c_.runtime.clock().now();
  if (health.waiting == 0 && health.failure.ok()) health.silent_since = now;
  if (health.waiting >= kMaxWaitingIfSilent && now - health.silent_since > kSilentAfter)
    return Status(Code::kUnavailable, fmt::format("the tier {} does not answer", tier));
  ++health.waiting;
  Result<Blob> bytes = take_or_fetch(row, read);
  --health.waiting;
  note_outcome(*row.stored, bytes.status());
  if (bytes.ok()) return bytes;
  c_.count_error(tier);
  c_.observer.log.warn("tier", "a body cannot be read",
                       {{"tier", tier}, {"of", row.owner}, {"why", bytes.status().message()}});
  // Clients must not learn addresses and names of the operator's.
  if (!bytes.is(Code::kCorrupt))
    return Status(Code::kUnavailable, fmt::format("the tier {} cannot be read now", tier));
  if (row.failures == 0) {
    const std::string error = fmt::format("{}: {}", row.owner, bytes.status().message());
    c_.write(read.shard, shard::NoteTierError{tier, error, row.body.number, {}, true})
        .status()
        .ignore();
  }
  return Status(Code::kCorrupt, fmt::format("the tier {} has lost the object's bytes", tier));
}

// The fetch ends if the tier is silent for as long as its first reader was willing to wait.
Result<Blob> TierReader::take_or_fetch(const shard::Relocation& row,
                                       const router::RemoteService::ChunkRead& read) {
  const Chunk chunk(row.stored->name, read.number);
  while (!kept_.empty() && c_.runtime.clock().now() - kept_.front().since > kKeptFor)
    forget(kept_.front().chunk);
  std::optional<Blob> bytes;
  if (const auto found = kept_by_name_.find(chunk); found != kept_by_name_.end())
    bytes = found->second->bytes;
  while (!bytes) {
    if (!coming_.contains(chunk)) start_fetch(row, read);
    const std::shared_ptr<const Coming> coming = coming_.at(chunk);
    while (!coming->has_ended) {
      if (fetched_.wait(kNever, &c_.stopping) != Wake::kNotified)
        return Status(Code::kUnavailable, "the node stops");
    }
    DRUMLIN_TRY(coming->failure);
    bytes = coming->bytes;
  }
  if (!read.in_part) forget(chunk);
  return std::move(*bytes);
}

void TierReader::start_fetch(const shard::Relocation& row,
                             const router::RemoteService::ChunkRead& read) {
  const std::string& name = row.stored->name;
  const shard::LargeBody& body = row.body;
  const uint64_t wanted =
      coming_bytes_ < kMaxAheadBytes ? std::min(read.ahead, kReadAheadBytes) : 0;
  uint32_t end = read.number + 1;
  while (end < body.crcs.size() && uint64_t{end - read.number} * body.chunk_bytes < wanted &&
         !coming_.contains({name, end}) && !kept_by_name_.contains({name, end})) {
    ++end;
  }
  for (uint32_t number = read.number; number < end; ++number) {
    coming_[{name, number}] = std::make_shared<Coming>();
    coming_bytes_ += body.size_of_chunk(number);
  }
  const Duration patience = std::max(read.deadline - c_.runtime.clock().now(), kMinWait);
  c_.runtime.spawn("tier fetch", [this, row, first = read.number, end, patience] {
    fetch(row, first, end, patience);
  });
}

void TierReader::fetch(const shard::Relocation& row, uint32_t first, uint32_t end,
                       Duration patience) {
  const std::string& name = row.stored->name;
  ChunkRange range{first, end, patience};
  range.on_bytes = [&, &health = health_[row.stored->tier]] {
    health.silent_since = c_.runtime.clock().now();
  };
  range.on_chunk = [&](uint32_t number, Blob bytes) {
    const size_t size = bytes.size();
    keep({name, number}, bytes);
    end_wait({name, number}, size, {true, std::move(bytes), {}});
  };
  Status fetched(Code::kUnavailable,
                 "the tier has no record: add it again, with its name, bucket and prefix");
  if (!c_.directory.tier_of(*row.stored)) c_.directory.refresh().ignore();
  // A change of the record closes its connections.
  for (EntryPtr tier; (tier = c_.directory.tier_of(*row.stored)) && !c_.stopping.cancelled();) {
    fetched = fetch_chunks(*tier->server, name, row.body, range);
    if (fetched.ok() || !tier->replaced.cancelled()) break;
  }
  for (uint32_t number = range.next; number < end; ++number) {
    const bool may_be_intact = fetched.is(Code::kCorrupt) && number > range.next;
    end_wait({name, number}, row.body.size_of_chunk(number),
             {true, std::nullopt, may_be_intact ? Status() : fetched});
  }
}

void TierReader::end_wait(const Chunk& chunk, size_t size, Coming outcome) {
  *coming_.extract(chunk).mapped() = std::move(outcome);
  coming_bytes_ -= size;
  fetched_.notify_all();
}

void TierReader::keep(Chunk chunk, Blob bytes) {
  forget(chunk);
  kept_bytes_ += bytes.size();
  kept_.push_back({chunk, std::move(bytes), c_.runtime.clock().now()});
  kept_by_name_[std::move(chunk)] = std::prev(kept_.end());
  while (kept_bytes_ > kMaxAheadBytes)
    forget(kept_.front().chunk);
}

void TierReader::forget(const Chunk& chunk) {
  const auto found = kept_by_name_.extract(chunk);
  if (!found) return;
  kept_bytes_ -= found.mapped()->bytes.size();
  kept_.erase(found.mapped());
}

void TierReader::note_outcome(const shard::TierObject& object, const Status& outcome) {
  Health& health = health_[object.tier];
  if (outcome.ok() || outcome.is(Code::kCorrupt)) {
    health.failure = {};
    health.silent_since = c_.runtime.clock().now();
    return;
  }
  health.failure = outcome;
  health.failed_object = object;
  if (c_.stopping.cancelled() || std::exchange(health.is_retried, true)) return;
  c_.runtime.spawn("tier retry", [this, &health] {
    retry(health);
    health.is_retried = false;
  });
}

// It reads an object, because keys that may list the tier need not be allowed to read it.
void TierReader::retry(Health& health) {
  Backoff backoff(kMaxRetryFactor * c_.settings.first_retry, c_.settings.first_retry);
  while (c_.runtime.sleep_for(backoff.next(), &c_.stopping).ok() && !health.failure.ok()) {
    const shard::TierObject object = health.failed_object;
    const EntryPtr tier = c_.directory.tier_of(object);
    // The survey reports a tier that is in use and has no record.
    if (!tier || tier->record.removed) {
      health.failure = {};
      return;
    }
    transfer::Request get = tier->server->request("GET", object.name);
    get.headers.set("Range", "bytes=0-0");
    std::string code;
    const Status read = tier->server->client().send(get, &code).status();
    // The object may have been deleted since. The scrub finds those that are lost.
    note_outcome(object, code == "NoSuchKey" || code == "InvalidRange" ? Status() : read);
    if (health.failure.ok()) return;
  }
}

std::string TierReader::error_of(const std::string& tier) const {
  const auto found = health_.find(tier);
  return found == health_.end() ? std::string() : std::string(found->second.failure.message());
}

}  // namespace drumlin::remote
