// The queries of bucket replication (types.h).
#include "shard/read.h"

#include <algorithm>
#include <set>

#include "base/text/uri.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"
#include "shard/replication/rules.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr uint32_t kMaxReadVersions = 100;
constexpr uint32_t kMaxScannedKeys = 1000;
constexpr uint32_t kMaxReadDoubts = 200;
// Bounds the work for a key with a long history that no rule covers.
constexpr size_t kMaxSearchedVersions = 1000;

bool has_copy_at(const ObjectRecord& version, std::string_view remote) {
  const CopyReceipt* const receipt = receipt_for(version, remote);
  return receipt != nullptr && !receipt->ids.empty() && !receipt->buried;
}

// The rank of the newest kept version that the remote has, or of the oldest that was searched.
Result<uint64_t> rank_of_newest_copy(const Source& from, const ReadVersions& read) {
  const std::string rows = from.keys.versions_of(read.incarnation, read.key);
  const auto cursor = from.view.cursor(rows, Keys::after_prefix(rows));
  for (size_t n = 1; cursor->valid(); cursor->next(), ++n) {
    DRUMLIN_ASSIGN(const KeptVersion kept, decode_value<KeptVersion>(cursor->value(), "version"));
    if (n == kMaxSearchedVersions || has_copy_at(kept.object, read.remote))
      return rank_of(kept.object);
  }
  DRUMLIN_TRY(cursor->status());
  return uint64_t{0};
}

Status add_removals(const Source& from, const ReadVersions& read, size_t limit, KeyVersions& out) {
  const std::string rows = from.keys.removals_of(read.incarnation, read.remote, read.key);
  const auto cursor = from.view.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid() && out.removals.size() < limit; cursor->next()) {
    DRUMLIN_ASSIGN(out.removals.emplace_back(), decode_value<Removal>(cursor->value(), "removal"));
  }
  return cursor->status();
}

}  // namespace

Result<std::string> answer(const Source& from, const ReadVersions& read) {
  const size_t limit = std::clamp(read.limit, 1U, kMaxReadVersions);
  DRUMLIN_ASSIGN(auto present,
                 read_value<ObjectRecord>(from.view, from.keys.object(read.incarnation, read.key),
                                          "object record"));
  uint64_t first = read.from_rank;
  if (read.since_copy && present && has_copy_at(*present, read.remote)) {
    first = std::min(first, rank_of(*present));
  } else if (read.since_copy) {
    DRUMLIN_ASSIGN(const uint64_t rank, rank_of_newest_copy(from, read));
    first = std::min(first, rank);
  }
  KeyVersions out;
  const std::string end = from.keys.version(read.incarnation, read.key, first) + '\0';
  const auto cursor = from.view.cursor(from.keys.versions_of(read.incarnation, read.key), end);
  for (cursor->seek_before(end); cursor->valid() && out.versions.size() < limit;
       cursor->seek_before(cursor->key())) {
    DRUMLIN_ASSIGN(KeptVersion kept, decode_value<KeptVersion>(cursor->value(), "version"));
    out.versions.push_back({std::move(kept.object), kept.marker});
  }
  DRUMLIN_TRY(cursor->status());
  out.more = cursor->valid();
  if (out.more) return encode_value(out);
  if (present && rank_of(*present) >= first) out.versions.push_back({std::move(*present)});
  if (!read.remote.empty()) DRUMLIN_TRY(add_removals(from, read, limit, out));
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const ScanKeys& scan) {
  const size_t limit = std::clamp(scan.limit, 1U, kMaxScannedKeys);
  std::set<std::string> keys;
  for (const std::string& rows :
       {from.keys.objects(scan.incarnation), from.keys.versions(scan.incarnation),
        from.keys.removals(scan.incarnation, scan.remote)}) {
    // All rows of a key end with it, or go on with a zero, which no key has.
    const auto cursor = from.view.cursor(rows + scan.after + '\1', Keys::after_prefix(rows));
    for (size_t n = 0; cursor->valid() && n < limit; ++n) {
      const std::string key(cut(cursor->key().substr(rows.size()), '\0').first);
      keys.insert(key);
      cursor->seek(rows + key + '\1');
    }
    DRUMLIN_TRY(cursor->status());
  }
  ScannedKeys out{{keys.begin(), keys.end()}};
  out.keys.resize(std::min(out.keys.size(), limit));
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const ReadDoubts& read) {
  const size_t limit = std::clamp(read.limit, 1U, kMaxReadDoubts);
  const std::string rows = from.keys.doubts(read.incarnation, read.remote);
  const auto cursor = from.view.cursor(rows, Keys::after_prefix(rows));
  Doubts out;
  for (; cursor->valid() && out.each.size() < limit; cursor->next()) {
    DRUMLIN_ASSIGN(out.each.emplace_back(), decode_value<Doubt>(cursor->value(), "doubt"));
  }
  DRUMLIN_TRY(cursor->status());
  return encode_value(out);
}

}  // namespace drumlin::shard
