#include "shard/txn/locks.h"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "base/codec.h"
#include "base/rule.h"
#include "shard/command.h"
#include "shard/query.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

// Calls visit(holder) for each lock that the claim covers, until that returns true.
template <typename Held, typename Visit>
bool any_held(const Held& held, const Claim& claim, Visit&& visit) {
  for (auto it = held.lower_bound(claim.name); it != held.end() && claim.covers(it->first); ++it) {
    if (visit(it->second)) return true;
    if (!claim.all && claim.end.empty()) break;
  }
  return false;
}

}  // namespace

std::string encode(const NamedAnswer& answer) {
  return encode_value(answer);
}
Result<NamedAnswer> decode_named_answer(std::string_view bytes) {
  return decode_value<NamedAnswer>(bytes, "results of a transaction");
}

std::string lock_name(uint64_t incarnation, std::string_view key) {
  std::string out;
  Writer(out).u64_be(incarnation);
  return out.append(key);
}

// No bucket has incarnation 0.
std::string lock_name(const RequestDigest& request) {
  std::string out;
  Writer writer(out);
  writer.u64_be(0);
  writer.u64_be(request.high);
  writer.u64_be(request.low);
  return out;
}

std::pair<uint64_t, std::string_view> parts_of_lock_name(std::string_view name) {
  Reader in(name);
  const uint64_t incarnation = in.u64_be();
  if (incarnation == 0) return {};
  return {incarnation, in.rest()};
}

Status Locks::load(const kv::View& view, const Keys& keys) {
  *this = Locks();
  DRUMLIN_TRY(each_row<Prepared>(view, keys.all_prepared(),
                                 [&](const Reader& /*key*/, const Prepared& prepared) -> Status {
                                   lock(entry_of(prepared));
                                   return {};
                                 }));
  return each_row<Decided>(view, keys.all_decided(),
                           [&](const Reader& /*key*/, const Decided& decided) -> Status {
                             decided_[decided.id] = decided;
                             return {};
                           });
}

Locks::Entry Locks::entry_of(const Prepared& prepared) {
  Entry out{prepared.id,     prepared.index,   prepared.version(), prepared.others,
            prepared.staged, prepared.numbers, prepared.date};
  for (const Claim& claim : prepared.claims)
    (claim.end.empty() ? out.claims : out.ranges).push_back(claim);
  return out;
}

bool Locks::Entry::conflicts_with(const Claim& claim) const {
  for (auto held = std::ranges::lower_bound(claims, claim.name, {}, &Claim::name);
       held != claims.end() && claim.covers(held->name); ++held) {
    if (held->exclusive || claim.exclusive) return true;
  }
  return std::ranges::any_of(ranges, [&](const Claim& held) { return held.conflicts_with(claim); });
}

void Locks::prepare(const Prepared& prepared) {
  DRUMLIN_CHECK(!staged_prepare_ && !staged_finish_ && staged_forgets_.empty());
  Entry entry = entry_of(prepared);
  const std::vector<Claim>& claims = entry.claims;
  for (size_t i = 0; i < claims.size(); ++i) {
    DRUMLIN_CHECK(!claims[i].all, "held_ has single keys only");
    DRUMLIN_CHECK(i == 0 || claims[i - 1].name < claims[i].name, "claims are out of order");
  }
  DRUMLIN_CHECK(!refuse(prepared.claims), "a key is locked by another transaction");
  for (const PreparedWrite& write : prepared.writes) {
    const std::string_view key = write.range ? write.range->first : write.key;
    DRUMLIN_CHECK(entry.conflicts_with({lock_name(write.incarnation, key), false, false}),
                  "a write without an exclusive claim");
  }
  staged_prepare_ = std::move(entry);
}

void Locks::finish(const txn::TransactionId& id) {
  DRUMLIN_CHECK(!staged_prepare_ && !staged_finish_ && staged_forgets_.empty());
  staged_finish_ = id;
}

void Locks::decide(const Decided& decided) {
  DRUMLIN_CHECK(staged_finish_ == decided.id, "a shard decides and finishes in one entry");
  DRUMLIN_CHECK(!staged_decision_);
  DRUMLIN_CHECK(!decided.others.empty(), "no participant needs the decision");
  staged_decision_ = decided;
}

void Locks::forget(const txn::TransactionId& id) {
  DRUMLIN_CHECK(!staged_prepare_ && !staged_finish_);
  staged_forgets_.push_back(id);
}

void Locks::lock(Entry entry) {
  // A second Prepare with the same id replaces the row of the first, and so its locks.
  if (const auto earlier = prepared_.find(entry.id); earlier != prepared_.end()) {
    unlock(earlier->second);
  }
  for (const Claim& claim : entry.claims) {
    const uint64_t version = claim.exclusive ? entry.version : 0;
    const auto [held, fresh] = held_.try_emplace(claim.name, Holder{claim.exclusive, version, 1});
    if (!fresh) ++held->second.count;
  }
  const txn::TransactionId id = entry.id;
  if (!entry.ranges.empty()) with_ranges_.insert(id);
  prepared_.insert_or_assign(id, std::move(entry));
}

void Locks::unlock(const Entry& entry) {
  with_ranges_.erase(entry.id);
  for (const Claim& claim : entry.claims) {
    const auto held = held_.find(claim.name);
    DRUMLIN_CHECK(held != held_.end(), "a claim without its lock");
    DRUMLIN_CHECK_GT(held->second.count, 0u);
    if (--held->second.count == 0) held_.erase(held);
  }
}

bool Locks::refuse(const Claim& claim) const {
  const auto conflicts = [&](const Holder& holder) { return holder.exclusive || claim.exclusive; };
  return any_held(held_, claim, conflicts) ||
         std::ranges::any_of(with_ranges_, [&](const txn::TransactionId& id) {
           return prepared_.at(id).conflicts_with(claim);
         });
}

bool Locks::refuse(const std::vector<Claim>& claims) const {
  return DRUMLIN_RULE("prepared-locks") && !free() &&
         std::any_of(claims.begin(), claims.end(), [&](const Claim& c) { return refuse(c); });
}

std::vector<txn::TransactionId> Locks::writers_of(const std::vector<Claim>& claims) const {
  std::vector<txn::TransactionId> out;
  if (free() || claims.empty()) return out;
  std::vector<Claim> reads = claims;
  for (Claim& read : reads)
    read.exclusive = false;
  std::erase_if(reads, [this](const Claim& read) { return !refuse(read); });
  for (const auto& each : prepared_) {
    const auto writes = [&](const Claim& read) { return each.second.conflicts_with(read); };
    if (std::ranges::any_of(reads, writes)) out.push_back(each.first);
  }
  return out;
}

std::optional<uint64_t> Locks::staged_at(const txn::TransactionId& id) const {
  const auto entry = prepared_.find(id);
  if (entry == prepared_.end() || !entry->second.staged) return std::nullopt;
  return entry->second.index;
}

std::optional<uint64_t> Locks::first_writer(const Claim& claim) const {
  std::optional<uint64_t> out;
  for (const txn::TransactionId& id : writers_of({claim})) {
    const uint64_t index = prepared_.at(id).index;
    if (!out || index < *out) out = index;
  }
  return out;
}

uint64_t Locks::oldest() const {
  uint64_t out = 0;
  for (const auto& [id, entry] : prepared_) {
    if (out == 0 || entry.index < out) out = entry.index;
  }
  return out;
}

uint64_t Locks::settled(uint64_t version) const {
  for (const auto& [id, entry] : prepared_)
    version = std::min(version, entry.version - 1);
  return version;
}

std::vector<txn::TransactionId> Locks::holders_of(const Claim& claim) const {
  std::vector<txn::TransactionId> out;
  for (const auto& [id, entry] : prepared_) {
    if (entry.conflicts_with(claim)) out.push_back(id);
  }
  return out;
}

const Locks::Holder* Locks::writer_of(std::string_view name) const {
  if (free()) return nullptr;
  const auto held = held_.find(name);
  return held != held_.end() && held->second.exclusive ? &held->second : nullptr;
}

uint64_t Locks::Open::number_in(uint32_t shard) const {
  if (shard == id.anchor) return id.number;
  return numbers.at(static_cast<size_t>(std::ranges::find(others, shard) - others.begin()));
}

std::vector<Locks::Open> Locks::open() const {
  std::vector<Open> out;
  for (const auto& [id, entry] : prepared_) {
    const size_t claims = entry.claims.size() + entry.ranges.size();
    out.push_back({id,
                   false,
                   entry.others,
                   {},
                   entry.index,
                   claims,
                   entry.version,
                   entry.numbers,
                   entry.date});
  }
  for (const auto& [id, decided] : decided_)
    out.push_back({id, true, decided.others, decided.prepared, 0, 0, 0, {}, decided.date});
  return out;
}

bool Locks::commit() {
  const auto ended = staged_finish_ ? prepared_.find(*staged_finish_) : prepared_.end();
  const bool unlocked = ended != prepared_.end();
  if (unlocked) {
    unlock(ended->second);
    prepared_.erase(ended);
  }
  if (staged_prepare_) lock(std::move(*staged_prepare_));
  if (staged_decision_) decided_[staged_decision_->id] = *staged_decision_;
  for (const txn::TransactionId& id : staged_forgets_)
    decided_.erase(id);
  DRUMLIN_CHECK(!prepared_.empty() || held_.empty(), "a lock has outlived its transaction");
  discard();
  return unlocked;
}

void Locks::discard() {
  staged_prepare_.reset();
  staged_finish_.reset();
  staged_decision_.reset();
  staged_forgets_.clear();
}

namespace {

class LockClaims {
 public:
  template <typename T>
  void operator()(const T& command) {
    if constexpr (T::kTraits.locking == Locking::kOperations) {
      for (const Operation& op : command.operations) {
        const bool exclusive = op.kind != Operation::Kind::kCheck;
        op.range ? add(op.incarnation, *op.range, exclusive)
                 : add(op.incarnation, op.key, exclusive);
      }
      if constexpr (std::is_same_v<T, Prepare>) {
        if (command.request) by_name_[lock_name(command.request)] = true;
      }
    } else if constexpr (T::kTraits.locking == Locking::kKey) {
      add(command.incarnation, command.key, true);
    } else if constexpr (T::kTraits.locking == Locking::kBucket) {
      ranges_.push_back({lock_name(command.incarnation, {}), true, true});
    }
  }
  std::vector<Claim> take() {
    std::vector<Claim> out;
    for (const auto& [name, exclusive] : by_name_)
      out.push_back({name, exclusive, false});
    out.insert(out.end(), ranges_.begin(), ranges_.end());
    return out;
  }

 private:
  // A key may be both checked and written: the exclusive claim wins.
  void add(uint64_t incarnation, std::string_view key, bool exclusive) {
    bool& claimed = by_name_[lock_name(incarnation, key)];
    claimed = claimed || exclusive;
  }
  void add(uint64_t incarnation, const KeyRange& range, bool exclusive) {
    const uint64_t last = range.end.empty() ? incarnation + 1 : incarnation;
    ranges_.push_back(
        {lock_name(incarnation, range.first), exclusive, false, lock_name(last, range.end)});
  }
  std::map<std::string, bool> by_name_;
  std::vector<Claim> ranges_;
};

}  // namespace

std::vector<Claim> claims_of(const Payload& payload) {
  LockClaims claims;
  payload.visit(claims);
  return claims.take();
}

CommandClaims claims_of_command(std::string_view command) {
  const auto decoded = decode_command(command);
  if (!decoded.ok()) return {};
  const auto* const prepare = get_if<Prepare>(&decoded->payload);
  return {claims_of(decoded->payload), prepare == nullptr || prepare->waits};
}

std::vector<Claim> claims_of_query(std::string_view query) {
  const auto decoded = decode_query(query);
  if (!decoded.ok()) return {};
  if (const auto* get = get_if<GetObject>(&*decoded)) {
    return {{lock_name(get->incarnation, get->key), false, false}};
  }
  if (const auto* several = get_if<GetObjects>(&*decoded); several != nullptr && !several->locked) {
    std::vector<Claim> out;
    for (const std::string& key : several->keys)
      out.push_back({lock_name(several->incarnation, key), false, false});
    return out;
  }
  if (const auto* list = get_if<ListPartition>(&*decoded); list != nullptr && !list->locked) {
    return {{lock_name(list->incarnation, list->prefix), false, true}};
  }
  // A transaction is acknowledged before all shards have written, and a quota must count it. The
  // query has no incarnations, so it claims every key.
  if (get_if<GetUsage>(&*decoded) != nullptr) return {{"", false, true}};
  return {};
}

}  // namespace drumlin::shard
