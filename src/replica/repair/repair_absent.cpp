// The part of Repair for inline bodies that have an owner, but no pieces, as after a salvage that
// did not find their bytes. Each is queued under the key of its first piece.
#include <algorithm>
#include <ranges>
#include <utility>

#include "replica/repair/check_interval.h"
#include "replica/repair/repair.h"
#include "shard/packs/inline_owners.h"
#include "shard/packs/rows.h"

namespace drumlin::replica {
namespace {

constexpr size_t kMaxAbsentInShard = 1024;  // later searches find the others
constexpr Duration kAbsentRoundTimeout = 8s;

using InlineSizes = std::map<shard::InlineId, uint64_t>;

bodies::BodyKey key_of_inline(const shard::Keys& keys, const shard::InlineId& id) {
  return {keys.shard(), keys.generation(), id.index, id.ordinal};
}

// Also removes the bodies that need their pieces from `unneeded`.
Result<InlineSizes> list_absent_bodies(const kv::View& view, const shard::Keys& keys,
                                       const bodies::BodyStore& store, InlineSizes& unneeded) {
  InlineSizes out;
  DRUMLIN_TRY(shard::each_inline_body(view, keys, [&](const shard::OwnedInline& body) -> Status {
    DRUMLIN_ASSIGN(const auto member, shard::read_member(view, keys, body.id));
    if (member) return {};
    unneeded.erase(body.id);
    DRUMLIN_ASSIGN(const bool stored, store.has(key_of_inline(keys, body.id), view));
    if (!stored && out.size() < kMaxAbsentInShard) out.emplace(body.id, body.size);
    return {};
  }));
  return out;
}

// A body may be deleted or packed while it is fetched, and then no entry removes its new pieces.
// The flush is for an operator who now gives up another copy. Blocks.
Status settle_fetched_bodies(Services& services, const shard::Keys& keys, LogIndex applied,
                             const InlineSizes& unneeded, bool may_flush) {
  kv::Batch rows;
  for (const auto& [id, size] : unneeded) {
    if (LogIndex(id.index) <= applied)
      DRUMLIN_TRY(services.bodies.drop(key_of_inline(keys, id), size, rows));
  }
  if (!rows.empty()) DRUMLIN_TRY(services.kv.write(rows, kv::Access::kBlocking));
  return may_flush ? services.kv.flush() : Status();
}

}  // namespace

void Repair::look_for_absent(uint32_t shard, Duration delay) {
  if (!services_.kv.durable()) return;
  Instant& due = absent_due_.try_emplace(shard, kNever).first->second;
  due = std::min(due, after(services_.runtime.clock(), delay));
  absent_wanted_.notify_one();
}

void Repair::watch_absent(Cancellation& stop) {
  for (const auto& [id, group] : groups_) {
    if (services_.former_body) look_for_absent(static_cast<uint32_t>(id.value()));
  }
  while (!stop.cancelled()) {
    const auto next =
        std::ranges::min_element(absent_due_, {}, [](const auto& each) { return each.second; });
    const Instant due = next == absent_due_.end() ? kNever : next->second;
    if (due <= services_.runtime.clock().now()) {
      find_absent(next->first).ignore();  // the next reader of these rows reports the error
    } else if (absent_wanted_.wait(due, &stop) == Wake::kCancelled) {
      return;
    }
  }
}

Status Repair::find_absent(uint32_t shard) {
  const Mutex::Guard guard(finding_absent_);
  const Instant began = services_.runtime.clock().now();
  Group& group = *groups_.at(GroupId(shard));
  const shard::Keys keys = group.applier().keys();
  const LogIndex applied = group.applied();
  InlineSizes unneeded = std::move(absent_fetched_[shard]);
  const bool has_fetched = !unneeded.empty();
  absent_fetched_.erase(shard);
  absent_due_.erase(shard);
  Result<InlineSizes> found = InlineSizes();
  if (!group.life().vacant() && !group.life().set_aside() && !group.core().state_lost()) {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    services_.runtime.offload(
        [&] { found = list_absent_bodies(*view, keys, services_.bodies, unneeded); });
    if (found.ok() && has_fetched) {
      const Status settled = services_.runtime.offload([&, may_flush = space_.holds_flush()] {
        return settle_fetched_bodies(services_, keys, applied, unneeded, may_flush);
      });
      if (!settled.ok() && !settled.is(Code::kNoSpace) && !can_go_on(services_, settled))
        kv_is_broken(services_, settled);
    }
  }
  if (!found.ok()) return found.status();
  std::map<std::string, uint64_t> sizes;
  for (const auto& [id, size] : *found)
    sizes.emplace(bodies::PieceKey{key_of_inline(keys, id), 0}.encode(), size);
  queue_absent(shard, std::move(sizes));
  // Their objects may be written again, and a replica that was being filled may get their bytes.
  if (!found->empty()) {
    look_for_absent(
        shard, check_interval(services_.options.fragment_check,
                              services_.runtime.clock().now() - began, absent_due_.size() + 1));
  }
  return {};
}

void Repair::queue_absent(uint32_t shard, std::map<std::string, uint64_t> sizes) {
  const auto is_outdated = [&](const auto& known) {
    const auto piece = bodies::PieceKey::decode(known.first);
    return piece && piece->body.shard == shard && !sizes.contains(known.first);
  };
  for (const auto& known : absent_) {
    if (is_outdated(known)) unrepairable_.erase(known.first);
  }
  std::erase_if(absent_, is_outdated);
  for (const auto& [key, size] : sizes) {
    if (absent_.emplace(key, size).second) count_damaged();
    damaged_pieces_.keys.insert(key);
  }
}

// No row has a checksum of the body, but that of each piece covers its name.
Repair::Found Repair::fetch_absent(const std::string& key, const bodies::BodyKey& body,
                                   Instant deadline) {
  const uint64_t size = absent_.at(key);
  const auto fits = [size](const Result<Blob>& each) { return each.ok() && each->size() == size; };
  Result<Blob> bytes = Status(Code::kNotFound);
  if (const auto read = services_.former_body)  // a copy, as it may be cleared meanwhile
    bytes = services_.runtime.offload([&] { return read(body); });
  Found asked = Found::kNowhere;
  const auto ask_replicas = [&](const bodies::PieceKey& piece,
                                const bodies::BodyStore::Accept& accept) {
    asked = ask_for_piece(piece, deadline, [&](const Blob& value) {
      return accept(value.view()) ? Found::kFetched : Found::kNowhere;
    });
    return asked == Found::kFetched;
  };
  if (!fits(bytes)) bytes = services_.bodies.collect(body, ask_replicas);
  if (asked == Found::kNotYet) return asked;
  if (!fits(bytes)) {
    if (auto theirs = ask_other_site(body, deadline)) bytes = std::move(*theirs);
  }
  if (!fits(bytes)) return Found::kNowhere;
  if (!space_.admits_entries(size)) return Found::kNoRoom;
  const Status stored = services_.runtime.offload([&]() -> Status {
    kv::Batch rows;
    DRUMLIN_TRY(services_.bodies.put(body, *bytes, rows));
    return services_.kv.write(rows, kv::Access::kBlocking);
  });
  if (stored.is(Code::kNoSpace)) return Found::kNoRoom;
  if (!stored.ok()) kv_is_broken(services_, stored);
  repaired_.Increment();
  absent_.erase(key);
  unrepairable_.erase(key);
  absent_fetched_[body.shard].emplace(shard::InlineId{body.index, body.n}, size);
  look_for_absent(body.shard, kAbsentRoundTimeout);
  return Found::kFetched;
}

Result<size_t> Repair::restore_absent() {
  const auto count_open = [this] {
    return static_cast<size_t>(std::ranges::count_if(
        absent_, [this](const auto& each) { return !unrepairable_.contains(each.first); }));
  };
  std::vector<uint32_t> shards;
  for (const auto& [id, group] : groups_) {
    if (services_.kv.durable()) shards.push_back(static_cast<uint32_t>(id.value()));
  }
  Status failure;
  for (bool progresses = true; progresses;) {
    for (const uint32_t shard : shards) {
      if (stops()) return Status(Code::kUnavailable, "this node stops");
      if (Status found = find_absent(shard); !found.ok()) failure = std::move(found);
    }
    const size_t open = count_open();
    if (!absent_.empty())
      (void)restore_damaged(after(services_.runtime.clock(), kAbsentRoundTimeout));
    progresses = !absent_fetched_.empty() || count_open() < open;
    shards = absent_due_ | std::views::keys | std::ranges::to<std::vector>();
  }
  DRUMLIN_TRY(failure);
  return count_open();
}

}  // namespace drumlin::replica
