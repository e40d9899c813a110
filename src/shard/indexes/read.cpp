// Searches in the indexes of a partition.
#include <algorithm>
#include "shard/codec.h"
#include "shard/indexes/rows.h"
#include "shard/objects/listing.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

constexpr size_t kSkippedPerItem = 100;
constexpr size_t kMaxSearched = 2000;  // entries for one answer

const Index* ready_index(const IndexList& list, const IndexSpec& spec) {
  for (const Index& index : list.each) {
    if (index.spec == spec && index.ready) return &index;
  }
  return nullptr;
}

// nullopt: the object does not meet the other conditions.
Result<std::optional<ListedKey>> match(const Source& from, const ListPartition& request,
                                       std::string_view entry, Arena& texts) {
  const auto parts = split_entry(request.search.front().index, entry);
  if (!parts) return Status(Code::kCorrupt, "malformed entry of an index");
  if (!parts->key.starts_with(request.prefix)) return std::optional<ListedKey>();
  DRUMLIN_ASSIGN(auto object, read_value<ObjectRecord>(
                                  from.view, from.keys.object(request.incarnation, parts->key),
                                  "object record"));
  if (!object) return Status(Code::kCorrupt, "an index has an entry of no object");
  const bool meets = std::all_of(request.search.begin() + 1, request.search.end(),
                                 [&](const IndexRange& range) { return range.contains(*object); });
  return meets ? std::optional(listed(entry, *object, texts)) : std::nullopt;
}

}  // namespace

Result<std::string> answer(const Source& from, const GetIndexes& get) {
  DRUMLIN_ASSIGN(const IndexList list, read_indexes(from.view, from.keys, get.incarnation));
  return encode_value(list);
}

Status search(const Source& from, const ListPartition& request, ListPartitionReply& out) {
  DRUMLIN_ASSIGN(const IndexList list, read_indexes(from.view, from.keys, request.incarnation));
  for (const IndexRange& range : request.search) {
    if (ready_index(list, range.index) == nullptr) out.code = Code::kFailedPrecondition;
  }
  const IndexRange& range = request.search.front();
  const std::string first = std::max(range.first, request.after + '\0');
  if (out.code != Code::kOk || first >= range.end) return {};
  const std::string rows =
      from.keys.index_entries(request.incarnation, ready_index(list, range.index)->id);
  const auto cursor = from.view.cursor(rows + first, rows + range.end);
  size_t bytes = 0;
  size_t skipped = 0;
  for (; cursor->valid() && out.items.size() < request.limit; cursor->next()) {
    if (out.items.size() == kMaxListedKeys || bytes >= from.max_listed_bytes ||
        skipped >= kMaxSearched) {
      out.detail = Detail::kCut;
      break;
    }
    const std::string_view entry = cursor->key().substr(rows.size());
    DRUMLIN_ASSIGN(auto item, match(from, request, entry, out.texts));
    if (!item) {
      if (++skipped % kSkippedPerItem != 0) continue;
      item = listed_prefix(entry, out.texts);
    }
    bytes += bytes_of(*item);
    out.items.push_back(*item);
  }
  return cursor->status();
}

}  // namespace drumlin::shard
