// Lists of a namespace's keys: with values, and at one moment (decision 66).
//
// A page is consistent if it is a single answer that met no unfinished transaction, or if each
// partition was read at the entry that this node had applied before the list began. Otherwise it is
// collected twice. If both are equal and no key was deleted meanwhile, all of it existed at any
// moment between the two. If writers keep interfering, a transaction locks the range and reads it.
#include <algorithm>
#include <utility>

#include "router/feature_levels.h"
#include "router/objects/listing.h"
#include "shard/placement.h"
#include "store/ranges.h"

namespace drumlin::router {
namespace {

constexpr int kRoundsWithoutLocks = 2;

// Ends the page after the value that exceeds `bytes`.
void cut_page(store::Listing& page, uint64_t bytes) {
  uint64_t sum = 0;
  const auto end = std::ranges::find_if(page.items, [&](const shard::ListedKey& item) {
    return std::exchange(sum, sum + item.size) > bytes;
  });
  page.truncated = page.truncated || end != page.items.end();
  page.items.erase(end, page.items.end());
}

}  // namespace

// Checks the access to each value, and reads those that their partitions have left out.
Status ListRequests::complete_values(const shard::BucketRecord& bucket,
                                     const store::ListObjects& request, const store::Call& call,
                                     Collected& out) {
  std::vector<shard::ListedKey>& items = out.page.items;
  const store::Call reading{call.deadline, store::reading(bucket.name, call.access)};
  store::GetObjects get{{}, true, request.locked};
  for (const shard::ListedKey& item : items) {
    if (item.common_prefix) continue;
    const Status may = access_.may_use_now(bucket, item.key, reading);
    // The cached record may be from before access was given.
    if (!may.ok()) DRUMLIN_TRY(access_.check_unchanged(bucket, call.deadline));
    DRUMLIN_TRY(may);
    if (!item.has_value()) get.names.push_back({bucket.name, std::string(item.key)});
  }
  if (get.names.empty()) return {};
  runtime_.probe("router.values_after_keys");
  DRUMLIN_ASSIGN(const store::GotObjects got, store_.ask(std::move(get), reading));
  auto next = got.objects.begin();
  for (shard::ListedKey& item : items) {
    if (item.has_value()) continue;
    const store::GotObject& now = *next++;
    out.replaced = out.replaced || !now.found || now.version != item.version;
    item.value = out.page.texts.copy(now.body.view());
    item.size = item.value.size();
    item.version = now.found ? now.version : 0;
    item.created = now.object.created;
    item.modified = now.object.modified;
  }
  return {};
}

// A page of which no key has been deleted between the list and the read of its value.
Result<ListRequests::Collected> ListRequests::collect(const shard::BucketRecord& bucket,
                                                      const store::ListObjects& request,
                                                      const store::Call& call) {
  const auto is_deleted = [](const auto& item) { return !item.common_prefix && item.version == 0; };
  for (;;) {
    DRUMLIN_ASSIGN(Collected out, list_all(bucket, request, call.deadline));
    out.page.owner = bucket.owner;
    out.page.incarnation = bucket.incarnation;
    if (request.value_bytes == 0) return out;
    cut_page(out.page, request.value_bytes);
    DRUMLIN_TRY(complete_values(bucket, request, call, out));
    std::erase_if(out.page.items, is_deleted);
    // The next page begins after the last item, so a truncated page needs one.
    if (!out.page.items.empty() || !out.page.truncated) return out;
  }
}

// By partition; 0 where this node has no replica.
std::vector<uint64_t> ListRequests::applied_here(const shard::BucketRecord& bucket) const {
  std::vector<uint64_t> out(bucket.partitions);
  for (uint32_t i = 0; i < bucket.partitions; ++i) {
    const uint32_t shard = shard::shard_of_partition(bucket.name, i, shards_.shards());
    out[i] = shards_.applied_here(shard).value();
  }
  return out;
}

// `committed`: for each partition, an entry that was committed before `first` was begun.
Result<bool> ListRequests::is_unchanged(const shard::BucketRecord& bucket,
                                        store::ListObjects request,
                                        const std::vector<uint64_t>& committed,
                                        const Collected& first, Instant deadline) {
  if (first.replaced) return false;
  // A transaction is acknowledged before its shards have written. If it was prepared while the read
  // waited, the answer may lack it, and yet show a later write. The other proofs below rest on a
  // read that began after the entries in question, and so has waited for their transactions.
  if (first.answers == 1 && !first.unfinished) return true;
  if (std::ranges::equal(committed, first.latest, {}, {}, &shard::ListedState::applied))
    return true;
  request.value_bytes = 0;
  request.limit = std::max<size_t>(1, first.page.items.size());
  // Shards that have applied no entry need not list their keys again.
  DRUMLIN_ASSIGN(const auto states, states_of(bucket, request, deadline));
  if (states == first.page.states) return true;
  DRUMLIN_ASSIGN(const Collected second, list_all(bucket, request, deadline));
  // A key that was created and deleted in between would be in neither page.
  return store::digest_of(second.page) == store::digest_of(first.page) &&
         std::ranges::equal(second.latest, first.page.states, {}, &shard::ListedState::last_delete,
                            &shard::ListedState::last_delete);
}

Result<store::Listing> ListRequests::list_keys(const shard::BucketRecord& bucket,
                                               const store::ListObjects& request,
                                               const store::Call& call) {
  if (request.consistent || request.descending) DRUMLIN_TRY(levels_.require(shard::kKeyPrimitives));
  if (!request.consistent || request.locked) {
    DRUMLIN_ASSIGN(Collected out, collect(bucket, request, call));
    return std::move(out.page);
  }
  const int rounds = runtime_.buggify("router.list_with_locks") ? 0 : kRoundsWithoutLocks;
  for (int round = 0; round < rounds; ++round) {
    const std::vector<uint64_t> committed = applied_here(bucket);
    DRUMLIN_ASSIGN(Collected first, collect(bucket, request, call));
    // A node of an earlier release tells no states, and its level may be unknown.
    if (std::ranges::count(first.page.states, shard::ListedState()) > 0) break;
    DRUMLIN_ASSIGN(const bool unchanged,
                   is_unchanged(bucket, request, committed, first, call.deadline));
    if (!unchanged) continue;
    // A partition's last answer may show changes since its first, which a cursor must not repeat.
    first.page.states = std::move(first.latest);
    return std::move(first.page);
  }
  runtime_.probe("router.list_locked");
  store::Transact locked;
  locked.ranges.push_back({store::RangeOperation::Kind::kRead, request});
  DRUMLIN_ASSIGN(store::Transacted done, store_.ask(std::move(locked), call));
  return std::move(done.ranges.at(0).page);
}

}  // namespace drumlin::router
