#include "shard/tiers/rows.h"

#include <algorithm>
#include <set>

#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/large/rows.h"
#include "shard/read_value.h"

namespace drumlin::shard {

MoveStep Relocation::step_at(WallTime now) const {
  const bool wants_local = wanted.tier.empty() || wanted.restored_until > now;
  if (wants_local && local == 0) return MoveStep::kFetch;
  if (wanted.tier.empty()) return MoveStep::kNone;
  if (!stored || stored->tier != wanted.tier) return MoveStep::kUpload;
  return local != 0 && !wants_local ? MoveStep::kReleaseLocal : MoveStep::kNone;
}

Result<std::optional<Relocation>> read_relocation(const kv::View& view, const Keys& keys,
                                                  uint64_t body) {
  return read_value<Relocation>(view, keys.relocation(body), "relocation");
}

Result<std::optional<LargeBody>> describe_body(const kv::View& view, const Keys& keys,
                                               uint64_t number) {
  DRUMLIN_ASSIGN(auto body, read_large_body(view, keys, number));
  if (body) return body;
  DRUMLIN_ASSIGN(auto moved, read_relocation(view, keys, number));
  if (moved) body = std::move(moved->body);
  return body;
}

Result<bool> is_local(const kv::View& view, const Keys& keys, const BodyId& body) {
  DRUMLIN_ASSIGN(const auto parts, parts_of(view, keys, body, false));
  // The last parts are fetched last, so during a restore this ends early.
  for (auto part = parts.rbegin(); part != parts.rend(); ++part) {
    DRUMLIN_ASSIGN(const auto row, read_relocation(view, keys, part->body));
    if (row && row->local == 0) return false;
  }
  return true;
}

Result<TierUsages> read_tier_usages(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(auto usages, read_value<TierUsages>(view, keys.remote(Keys::RemoteRow::kTierUsage),
                                                     "usage of tiers"));
  return std::move(usages).value_or(TierUsages());
}

TierUsage& usage_of(TierUsages& usages, const std::string& tier) {
  const auto at = std::ranges::lower_bound(usages.each, tier, {}, &TierUsage::name);
  return at != usages.each.end() && at->name == tier ? *at : *usages.each.insert(at, {tier});
}

void count_relocation(TierUsages& usages, const Relocation& row, int64_t sign) {
  const auto one = static_cast<uint64_t>(sign);
  if (row.stored) {
    TierUsage& usage = usage_of(usages, row.stored->tier);
    usage.bodies += one;
    usage.bytes += one * row.body.size;
  }
  if (row.failures > 0) usage_of(usages, row.queue()).failing += one;
  if (row.step == MoveStep::kNone || row.step == MoveStep::kReleaseLocal) return;
  TierUsage& usage = usage_of(usages, row.queue());
  usage.waiting += one;
  usage.waiting_bytes += one * row.body.size;
}

std::string key_of(const Keys& keys, const RetiredObject& retired) {
  return keys.of_tier(Keys::RemoteRow::kRetired, retired.object.tier, retired.since) +
         retired.object.name;
}

Result<std::map<std::string, std::string>> derive_tier_rows(const kv::View& view,
                                                            const Keys& keys) {
  using Row = Keys::RemoteRow;
  std::map<std::string, std::string> out;
  TierUsages usages;
  DRUMLIN_TRY(
      each_row<Relocation>(view, keys.remote(Row::kRelocation), [&](Reader, const Relocation& row) {
        count_relocation(usages, row, 1);
        if (row.step != MoveStep::kNone) out[keys.due_move(row.queue(), row.due, row.body.number)];
        return Status();
      }));
  DRUMLIN_TRY(each_row<RetiredObject>(view, keys.remote(Row::kRetired),
                                      [&](Reader, const RetiredObject& row) {
                                        ++usage_of(usages, row.object.tier).retired;
                                        return Status();
                                      }));
  std::erase_if(usages.each, [](const TierUsage& each) { return each.is_empty(); });
  if (!usages.each.empty()) out[keys.remote(Row::kTierUsage)] = encode_value(usages);
  return out;
}

Result<std::string> check_tiers(const kv::View& view, const Keys& keys) {
  using Row = Keys::RemoteRow;
  std::map<std::string, std::string> found;
  const std::string queues = keys.remote(Row::kDueMove);
  const auto cursor = view.cursor(queues, Keys::after_prefix(queues));
  for (; cursor->valid(); cursor->next())
    found.emplace(cursor->key(), cursor->value());
  DRUMLIN_TRY(cursor->status());
  DRUMLIN_ASSIGN(TierUsages usages, read_tier_usages(view, keys));
  for (TierUsage& usage : usages.each)
    usage.error.clear();
  if (!usages.each.empty()) found[keys.remote(Row::kTierUsage)] = encode_value(usages);
  DRUMLIN_ASSIGN(const auto derived, derive_tier_rows(view, keys));
  if (found != derived) return std::string("the queues or the usage of tiers are wrong");

  std::set<std::string> live;
  std::string wrong;
  DRUMLIN_TRY(
      each_row<Relocation>(view, keys.remote(Row::kRelocation), [&](Reader, const Relocation& row) {
        if (row.stored) live.insert(row.stored->name);
        if (row.attempt) live.insert(row.attempt->name);
        return Status();
      }));
  DRUMLIN_TRY(each_row<RetiredObject>(view, keys.remote(Row::kRetired),
                                      [&](Reader, const RetiredObject& row) {
                                        if (live.contains(row.object.name))
                                          wrong = "in use, but retired: " + row.object.name;
                                        return Status();
                                      }));
  return wrong;
}

}  // namespace drumlin::shard
