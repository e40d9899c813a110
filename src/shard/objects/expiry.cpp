#include "shard/objects/expiry.h"

#include <algorithm>
#include <string>
#include <vector>

#include "shard/apply.h"
#include "shard/objects/kept_versions.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxExpiredObjects = 500;

WallTime expiry_time(const ObjectRecord* object) {
  return object == nullptr ? WallTime() : object->expires;
}

WallTime begin_of_life(const Context& c) {
  if (!c.entry_time) return c.instant();
  // A transaction's changes are dated by its commit. One that seems older than this has rather seen
  // the date jump.
  constexpr Duration kMaxLate = 1h;
  return std::clamp(c.date() + c.ahead(), c.state.time.instant - kMaxLate, c.latest_instant());
}

// A lock comes before a time to live. A delete marker with an id of its own replaces nothing. A
// bucket without versions can have no marker, so there the time to live ends without effect.
Status expire_object(Context& c, const ObjectName& name, FoundObject object) {
  DRUMLIN_ASSIGN(NewVersion as, new_version(c, name.bucket));
  DRUMLIN_ASSIGN(const bool locked, replaces_locked(c, name, object, as.versioning));
  if (locked && as.versioning == Versioning::kNever) {
    ObjectRecord lasting = *object;
    lasting.attributes.ttl_ms = 0;
    lasting.expires = {};
    lasting.version = c.version();
    update_metadata(c, name, std::move(*object), std::move(lasting), {}, Change::Aspect::kAll);
    return {};
  }
  if (locked) as.versioning = Versioning::kEnabled;
  return remove_object(c, name, std::move(object), as);
}

}  // namespace

// A renamed object keeps its expiry time.
WallTime expiry_of(const Context& c, const ObjectAttributes& attributes,
                   std::optional<WallTime> written) {
  if (attributes.ttl_ms == 0) return {};
  // The clocks may have been corrected since the transaction was prepared.
  const WallTime begin = written ? *written + std::max(c.ahead(), c.was_ahead) : begin_of_life(c);
  return begin + std::chrono::milliseconds(attributes.ttl_ms);
}

void track_expiry(Context& c, const ObjectName& name, const ObjectRecord* before,
                  const ObjectRecord* after) {
  const WallTime was = expiry_time(before);
  const WallTime is = expiry_time(after);
  if (was == is) return;
  if (was != WallTime()) c.rows.remove(c.keys.expiry(was, name.incarnation, name.key));
  if (is == WallTime()) return;
  c.rows.put(c.keys.expiry(is, name.incarnation, name.key), name.bucket);
  c.applied.first_expiry = std::min(c.applied.first_expiry, is);
}

Result<Reply> apply(Context& c, const ExpireObjects& /*expire*/) {
  struct Due {
    std::string bucket;
    uint64_t incarnation = 0;
    std::string key;
    WallTime at{};
  };
  std::vector<Due> due;
  WallTime next = WallTime::max();
  const std::string rows = c.keys.expiries();
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next()) {
    Reader row(cursor->key().substr(rows.size()));
    const WallTime at(Duration(static_cast<int64_t>(row.u64_be())));
    if (at > c.state.time.instant || due.size() == kMaxExpiredObjects) {
      next = at;
      break;
    }
    const uint64_t incarnation = row.u64_be();
    due.push_back({std::string(cursor->value()), incarnation, std::string(row.rest()), at});
  }
  DRUMLIN_TRY(cursor->status());
  c.author = {{}, Author::Means::kExpiry};
  for (const Due& each : due) {
    const ObjectName name = ObjectName::of(each);
    if (c.locks.refuse(Claim{lock_name(each.incarnation, each.key), true, false})) {
      next = std::min(next, each.at);  // once its transaction has ended
      continue;
    }
    DRUMLIN_ASSIGN(FoundObject found, read_object(c, name));
    if (!found || found->expires != each.at) {
      c.rows.remove(c.keys.expiry(each.at, each.incarnation, each.key));
      continue;
    }
    DRUMLIN_TRY(expire_object(c, name, std::move(found)));
  }
  c.applied.remaining_expiry = next;
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

}  // namespace drumlin::shard
