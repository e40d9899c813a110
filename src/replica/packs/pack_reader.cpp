#include "replica/packs/pack_reader.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "replica/packs/pack_transport.h"

namespace drumlin::replica {
namespace {

constexpr uint64_t kFetchedBytes = 32U << 20U;
// A fetch in progress also has a fiber and requests, whose number must be limited too.
constexpr uint64_t kMinBytesOfFetch = 128U << 10U;
// A fetch that takes longer probably waits for a node or a drive, and holds no bytes yet. Such
// fetches have a limit of their own, so that they do not delay the reads of other packs.
constexpr Duration kStalledAfter = 500ms;
constexpr uint64_t kStalledTimesLimit = 4;
constexpr Duration kFetchKeptFor = 5s;
// Long enough for the next attempt, and short enough that a repair is noticed.
constexpr Duration kFailureKeptFor = 500ms;

Result<Blob> join_ranges(uint32_t shard, const shard::PackMember& place,
                         const ReadRange& read_range) {
  std::string joined;
  while (joined.size() < place.size) {
    const uint64_t at = place.offset + joined.size();
    const uint64_t first = at % place.chunk_bytes;
    uint64_t count = std::min(place.size - joined.size(), place.chunk_bytes - first);
    // A drive takes reads of whole chunks for a download, and reads ahead into the next body.
    if (count == place.size && count == place.chunk_bytes) count -= count / 2;
    const ChunkId chunk{shard, place.pack, static_cast<uint32_t>(at / place.chunk_bytes)};
    DRUMLIN_ASSIGN(Blob range, read_range({chunk, first, count}));
    if (range.size() != count) return Status(Code::kCorrupt, "a chunk of a pack is too short");
    if (count == place.size) return range;
    joined.reserve(place.size);
    joined += range.view();
  }
  return Blob(std::move(joined));
}

}  // namespace

Result<Blob> read_packed_body(const Services& services, uint32_t shard,
                              const shard::PlacedBody& body, const ReadRange& read_range,
                              Instant deadline) {
  const auto is_intact = [&](const Result<Blob>& bytes) {
    return bytes.ok() && bytes->size() == body.place.size && bytes->crc32c() == body.place.crc;
  };
  Result<Blob> ours = join_ranges(shard, body.place, read_range);
  if (is_intact(ours)) return ours;
  if (ours.ok()) ours = Status(Code::kCorrupt, "a packed body does not match its checksum");
  if (!ours.is(Code::kCorrupt) || !services.from_other_site) return ours;
  // The other site has other packs, so it is asked for the body. Any generation of rows names it.
  Result<Blob> theirs =
      services.from_other_site({shard, /*generation=*/1, body.id.index, body.id.ordinal}, deadline);
  return is_intact(theirs) ? std::move(theirs) : std::move(ours);
}

struct PackReader::Fetch {
  Fetch(Runtime& runtime, Key of)
      : key(std::move(of)),
        stalled_from(after(runtime.clock(), kStalledAfter)),
        on_end(runtime.scheduler(), runtime.clock()) {}
  uint64_t bytes() const { return result ? key.second.size : bytes_in_progress(key.second); }
  static uint64_t bytes_in_progress(const shard::PackMember& place) {
    return std::max(place.size, kMinBytesOfFetch);
  }

  const Key key;
  const Instant stalled_from;
  std::optional<Result<Blob>> result;
  Instant kept_until = kNever;
  WaitQueue on_end;
};

PackReader::PackReader(const Services& services)
    : services_(services),
      on_room_(services.runtime.scheduler(), services.runtime.clock()),
      read_(services.observer.metrics.counter(
          "drumlin_packs_read_bytes_total",
          "Bytes of packed bodies that this node has fetched for its queries")) {}

void PackReader::forget(const Fetch& fetch) {
  const auto found = fetches_.find(fetch.key);
  if (found == fetches_.end() || found->second.get() != &fetch) return;
  bytes_ -= fetch.bytes();
  fetches_.erase(found);
}

void PackReader::forget_oldest() {
  if (const std::shared_ptr<Fetch> oldest = ended_.front().lock()) forget(*oldest);
  ended_.pop_front();
}

void PackReader::forget_old() {
  while (!ended_.empty()) {
    const std::shared_ptr<Fetch> oldest = ended_.front().lock();
    if (oldest != nullptr && services_.runtime.clock().now() < oldest->kept_until) return;
    forget_oldest();
  }
}

void PackReader::run(const std::shared_ptr<Fetch>& fetch, const shard::PlacedBody& body) {
  const Duration delay = services_.runtime.buggify("packs.late_fetch", Duration(0), 500ms, 2800ms);
  if (delay > 0ms) services_.runtime.sleep_for(delay).ignore();
  const Clock& clock = services_.runtime.clock();
  const Instant deadline = after(clock, services_.options.request_timeout);
  const auto read_range = [this, deadline](const ReadChunk& range) {
    return services_.pack_transport->read(range, deadline);
  };
  Result<Blob> bytes = read_packed_body(services_, fetch->key.first, body, read_range, deadline);
  if (bytes.ok()) {
    services_.runtime.probe("packs.read");
    read_.Increment(static_cast<double>(bytes->size()));
  } else if (!bytes.is(Code::kCorrupt)) {
    if (bytes.is(Code::kNotFound)) services_.runtime.probe("packs.gone_while_read");
    bytes = Status(Code::kUnavailable, bytes.status().message());
  }
  bytes_ -= fetch->bytes();
  fetch->kept_until = after(clock, bytes.ok() ? kFetchKeptFor : kFailureKeptFor);
  fetch->result = std::move(bytes);
  bytes_ += fetch->bytes();
  ended_.push_back(fetch);
  fetch->on_end.notify_all();
  on_room_.notify_one();
}

Result<std::shared_ptr<PackReader::Fetch>> PackReader::find_or_begin(uint32_t shard,
                                                                     const shard::PlacedBody& body,
                                                                     Instant deadline) {
  const Key key(shard, body.place);
  const uint64_t needed = Fetch::bytes_in_progress(body.place);
  const uint64_t limit = services_.runtime.buggify("packs.few_fetches", kFetchedBytes,
                                                   kMinBytesOfFetch, 4 * kMinBytesOfFetch);
  for (;;) {
    if (const auto found = fetches_.find(key); found != fetches_.end()) {
      const std::shared_ptr<Fetch> known = found->second;
      if (services_.runtime.clock().now() < known->kept_until) return known;
      forget(*known);
    }
    while (bytes_ + needed > limit && !ended_.empty())
      forget_oldest();
    if (bytes_ + needed <= limit || fetches_.empty()) break;
    const Instant now = services_.runtime.clock().now();
    uint64_t stalled = 0;
    for (const auto& [other, fetch] : fetches_)
      stalled += !fetch->result && now >= fetch->stalled_from ? fetch->bytes() : 0;
    if (bytes_ + needed <= limit + std::min(stalled, kStalledTimesLimit * limit)) break;
    if (now >= deadline ||
        on_room_.wait(std::min(deadline, now + kStalledAfter)) == Wake::kCancelled) {
      return Status(Code::kTimeout, "too many packed bodies are being read");
    }
  }
  auto fetch = std::make_shared<Fetch>(services_.runtime, key);
  fetches_.emplace(key, fetch);
  bytes_ += needed;
  services_.runtime.spawn("read packed", [this, fetch, body] { run(fetch, body); });
  return fetch;
}

Status PackReader::fetch(uint32_t shard, PackedReads& reads, Instant deadline) {
  std::vector<std::shared_ptr<Fetch>> begun;
  for (const shard::PlacedBody& body : reads.wanted) {
    DRUMLIN_ASSIGN(begun.emplace_back(), find_or_begin(shard, body, deadline));
  }
  // The end of one fetch may have left room for several.
  on_room_.notify_one();
  for (const std::shared_ptr<Fetch>& fetch : begun) {
    if (!fetch->result) (void)fetch->on_end.wait(deadline);
    if (!fetch->result) return {Code::kTimeout, "a packed body was not read in time"};
    reads.fetched.insert_or_assign(fetch->key.second, *fetch->result);
    if (!fetch->result->ok()) forget(*fetch);
  }
  return {};
}

}  // namespace drumlin::replica
