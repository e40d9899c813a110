#include "shard/deduplication/outcomes.h"

#include <algorithm>

#include "base/codec.h"
#include "base/format/archive.h"

namespace drumlin::shard {
namespace {

constexpr uint64_t kEntriesPerPurge = 16;
// More than those entries can add, but an idle hour must not make a batch of thousands.
constexpr size_t kMaxExpiredPerPurge = 4 * kEntriesPerPurge;
constexpr uint64_t kBytesBesidesReply = 128;

struct OutcomeReply {
  uint64_t index = 0;
  WallTime time{};
  std::string reply;
  void fields(auto& a) { a(index, time, reply); }
};
struct OutcomeAge {
  RequestDigest request;
  WallTime time{};
  uint64_t bytes = 0;
  void fields(auto& a) { a(request.high, request.low, time, bytes); }
};
struct OutcomeTotals {
  uint64_t bytes = 0;
  uint64_t purged_below = 0;  // an index; a purge then need not step over the deleted rows
  void fields(auto& a) { a(bytes, purged_below); }
};

template <typename Row>
Result<Row> read_outcome_row(const kv::View& view, const std::string& key) {
  DRUMLIN_ASSIGN(const auto value, view.get(key));
  return value ? decode_value<Row>(*value, "outcome") : Row();
}

}  // namespace

Result<std::optional<std::string>> find_outcome(const kv::View& view, const Keys& keys,
                                                RequestDigest request, WallTime now) {
  DRUMLIN_ASSIGN(auto known, read_outcome_row<OutcomeReply>(view, keys.outcome_reply(request)));
  if (known.index == 0 || now - known.time > kOutcomeLifetime) return std::optional<std::string>();
  return std::optional(std::move(known.reply));
}

Status record_outcome(Overlay& rows, const Keys& keys, RequestDigest request, uint64_t index,
                      WallTime now, std::string reply) {
  DRUMLIN_ASSIGN(auto totals, read_outcome_row<OutcomeTotals>(rows, keys.outcome_totals()));
  const OutcomeAge age{request, now, reply.size() + kBytesBesidesReply};
  totals.bytes += age.bytes;
  rows.put(keys.outcome_totals(), encode_value(totals));
  rows.insert(keys.outcome_age(index), encode_value(age));
  rows.put(keys.outcome_reply(request), encode_value(OutcomeReply{index, now, std::move(reply)}));
  return {};
}

Status purge_outcomes(Overlay& rows, const Keys& keys, uint64_t index, WallTime now,
                      uint64_t max_bytes) {
  if (index % kEntriesPerPurge != 0) return {};
  DRUMLIN_ASSIGN(auto totals, read_outcome_row<OutcomeTotals>(rows, keys.outcome_totals()));
  if (totals.bytes == 0) return {};
  const auto cursor =
      rows.below().cursor(keys.outcome_age(totals.purged_below), keys.outcome_age(index));
  size_t removed = 0;
  for (; cursor->valid(); cursor->next(), ++removed) {
    DRUMLIN_ASSIGN(const auto age, decode_value<OutcomeAge>(cursor->value(), "outcome"));
    const bool expires = now - age.time > kOutcomeLifetime && removed < kMaxExpiredPerPurge;
    if (!expires && totals.bytes <= max_bytes) break;
    const uint64_t recorded = Reader(cursor->key().substr(cursor->key().size() - 8)).u64_be();
    // The id may have been used again since its outcome expired.
    const std::string key = keys.outcome_reply(age.request);
    DRUMLIN_ASSIGN(const auto known, read_outcome_row<OutcomeReply>(rows, key));
    if (known.index == recorded) rows.remove(key);
    rows.remove(cursor->key(), cursor->value());
    totals = {totals.bytes - std::min(totals.bytes, age.bytes), recorded + 1};
  }
  DRUMLIN_TRY(cursor->status());
  if (removed > 0) rows.put(keys.outcome_totals(), encode_value(totals));
  return {};
}

}  // namespace drumlin::shard
