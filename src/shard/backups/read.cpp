// Log positions, and held bodies that can be released.
#include "shard/read.h"
#include <algorithm>
#include "shard/feed/rows.h"
#include "shard/read_value.h"
#include "shard/site/feed.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxReleasedBodies = 200;
// An entry removes the rows of all parts of its bodies, and must not take long.
constexpr uint64_t kMaxReleasedBytes = uint64_t{16} << 30U;
// The minimum size that a body counts as. Bounds the number of rows that the leader reads.
constexpr uint64_t kMinHeldBytes = 4096;

}  // namespace

Result<std::string> answer(const Source& from, const GetPosition& /*get*/) {
  LogPosition out;
  out.applied = from.state.applied.value();
  out.settled = from.locks.settled(from.state.version());
  for (const Locks::Open& open : from.locks.open()) {
    (open.decided ? out.decided : out.prepared).push_back(open.id);
    if (from.locks.staged_at(open.id)) out.decided.push_back(open.id);
  }
  return encode_value(out);
}

Result<LogPosition> decode_log_position(std::string_view bytes) {
  return decode_value<LogPosition>(bytes, "position of a log");
}

bool backup_needs(const ConsumerList& consumers, const ObjectRecord& object) {
  return std::ranges::any_of(consumers.each, [&](const Consumer& each) {
    return each.name.starts_with(kBackupConsumer) && each.saved < object.version;
  });
}

Result<std::vector<ReleaseHeld>> held_to_release(const kv::View& view, const Keys& keys,
                                                 const ShardSite& site, uint64_t max_bytes) {
  std::vector<ReleaseHeld> out;
  uint64_t incarnation = 0;
  ConsumerList consumers;
  uint64_t bytes = 0;
  uint64_t released = 0;  // by the last command
  const auto look_at = [&](Reader row, const ObjectRecord& held) -> Status {
    if (const uint64_t of = row.u64_be(); of != incarnation) {
      incarnation = of;
      bytes = 0;
      DRUMLIN_ASSIGN(consumers, read_consumers(view, keys, incarnation));
    }
    const bool needed = backup_needs(consumers, held) || standby_needs(site, held);
    if (needed) {
      // What a later version has too would stay anyway.
      DRUMLIN_ASSIGN(const auto shared, view.get(keys.shared(held.body)));
      bytes += std::max(shared ? 0 : held.size, kMinHeldBytes);
    }
    if (needed && bytes <= max_bytes) return {};
    if (out.empty() || out.back().incarnation != incarnation ||
        out.back().bodies.size() == kMaxReleasedBodies || released > kMaxReleasedBytes) {
      out.push_back({incarnation, {}});
      released = 0;
    }
    released += held.size;
    out.back().bodies.push_back(held.body);
    return {};
  };
  DRUMLIN_TRY(each_row<ObjectRecord>(view, keys.all_held(), look_at));
  return out;
}

}  // namespace drumlin::shard
