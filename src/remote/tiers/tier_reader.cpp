#include "remote/tiers/tier_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"

namespace drumlin::remote {
namespace {

constexpr uint64_t kReadAheadBytes = 8U << 20U;  // of one request
constexpr size_t kMaxAheadBytes = 64U << 20U;    // both of those that come, and of those that wait
constexpr Duration kSilentAfter = 1s;
constexpr size_t kMaxWaitingIfSilent = 8;
constexpr uint32_t kMaxRetryFactor = 16;  // of Settings::first_retry

}  // namespace

Result<std::vector<Blob>> fetch_chunks(S3Server& server, const std::string& name,
                                       const shard::LargeBody& body, uint32_t first, uint32_t end,
                                       Instant deadline) {
  const uint64_t begin = uint64_t{first} * body.chunk_bytes;
  const uint64_t last = std::min(uint64_t{end} * body.chunk_bytes, body.size) - 1;
  transfer::Request get = server.request("GET", name);
  get.headers.set("Range", fmt::format("bytes={}-{}", begin, last));
  get.deadline = deadline;
  std::string code;
  auto answer = server.client().send(get, &code);
  const auto lost = [&](std::string_view how) {
    return Status(Code::kCorrupt, fmt::format("the object {} of the tier {}", name, how));
  };
  if (!answer.ok() && code == "NoSuchKey") return lost("is missing");
  if (!answer.ok() && code == "InvalidRange") return lost("is too short");
  if (!answer.ok()) return Status(Code::kUnavailable, answer.status().message());
  const Blob bytes(std::move(answer->body));
  std::vector<Blob> out;
  for (std::string_view rest = bytes.view(); first < end; ++first) {
    out.push_back(bytes.share(rest.substr(0, body.chunk_bytes)));
    rest.remove_prefix(out.back().size());
    if (out.back().crc32c() != body.crcs.at(first)) return lost("has other bytes");
  }
  return out;
}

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
    c_.write(read.shard, shard::NoteTierError{{}, tier, error, row.body.number, {}, true})
        .status()
        .ignore();
  }
  return Status(Code::kCorrupt, fmt::format("the tier {} has lost the object's bytes", tier));
}

Result<Blob> TierReader::take_or_fetch(const shard::Relocation& row,
                                       const router::RemoteService::ChunkRead& read) {
  const Chunk chunk(row.stored->name, read.number);
  while (coming_.contains(chunk)) {
    if (fetched_.wait(read.deadline, &c_.stopping) != Wake::kNotified)
      return Status(Code::kUnavailable, "no answer in time");
  }
  if (auto ready = ahead_.extract(chunk)) return std::move(ready.mapped());
  return fetch(row, read);
}

Result<Blob> TierReader::fetch(const shard::Relocation& row,
                               const router::RemoteService::ChunkRead& read) {
  const std::string& name = row.stored->name;
  const shard::LargeBody& body = row.body;
  const uint64_t wanted =
      coming_bytes_ < kMaxAheadBytes ? std::min(read.ahead, kReadAheadBytes) : 0;
  uint32_t end = read.number + 1;
  while (end < body.crcs.size() && uint64_t{end - read.number} * body.chunk_bytes < wanted &&
         !coming_.contains({name, end}) && !ahead_.contains({name, end})) {
    ++end;
  }
  const size_t bytes = size_t{end - read.number} * body.chunk_bytes;
  for (uint32_t number = read.number; number < end; ++number)
    coming_.emplace(name, number);
  coming_bytes_ += bytes;
  Result<std::vector<Blob>> chunks = Status(
      Code::kUnavailable, "the tier has no record: add it again, with its name, bucket and prefix");
  if (!c_.directory.tier_of(*row.stored)) c_.directory.refresh().ignore();
  // A change of the record closes its connections.
  for (EntryPtr tier; (tier = c_.directory.tier_of(*row.stored)) && !c_.stopping.cancelled();) {
    chunks = fetch_chunks(*tier->server, name, body, read.number, end, read.deadline);
    if (chunks.ok() || !tier->replaced.cancelled()) break;
  }
  coming_bytes_ -= bytes;
  for (uint32_t number = read.number; number < end; ++number) {
    coming_.erase({name, number});
    if (chunks.ok() && number != read.number) keep({name, number}, (*chunks)[number - read.number]);
  }
  fetched_.notify_all();
  DRUMLIN_TRY(chunks.status());
  return std::move(chunks->front());
}

void TierReader::keep(Chunk chunk, Blob bytes) {
  ahead_bytes_ += bytes.size();
  ahead_order_.emplace_back(chunk, bytes.size());
  ahead_.insert_or_assign(std::move(chunk), std::move(bytes));
  for (; ahead_bytes_ > kMaxAheadBytes; ahead_order_.pop_front()) {
    ahead_.erase(ahead_order_.front().first);
    ahead_bytes_ -= ahead_order_.front().second;
  }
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
