#include "shard/indexes/apply.h"
#include <algorithm>
#include "shard/apply.h"
#include "shard/codec.h"
#include "shard/indexes/rows.h"
#include "shard/objects/apply.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxDroppedEntries = 500;  // entries

Status add_to_index(Context& c, uint64_t incarnation, const Index& index,
                    const BuildIndex::Object& seen) {
  const std::string row = c.keys.object(incarnation, seen.key);
  DRUMLIN_ASSIGN(auto object, c.read<ObjectRecord>(row, "object record"));
  if (!object) return {};
  Pairs& terms = object->attributes.terms;
  // A value that was written after the builder read it has come with its own terms.
  if (seen.field && object->body == seen.body) {
    std::erase_if(terms, [&](const auto& each) { return each.first == index.spec.field; });
    terms.emplace_back(index.spec.field, *seen.field);
    c.write(row, *object);
  }
  if (const auto term = term_of(index.spec, *object)) {
    c.rows.put(c.keys.index_entries(incarnation, index.id) + *term + seen.key, {});
  }
  return {};
}

}  // namespace

Status declare_indexes(Context& c, BucketRow& row, const std::vector<IndexSpec>& specs) {
  if (specs.empty() && !row.indexed) return {};
  DRUMLIN_ASSIGN(const IndexList before, read_indexes(c.rows, c.keys, row.incarnation));
  IndexList list;
  for (const IndexSpec& spec : specs) {
    const auto known = std::find_if(before.each.begin(), before.each.end(),
                                    [&](const Index& each) { return each.spec == spec; });
    const uint64_t id = c.index() << 8 | list.each.size();
    list.each.push_back(known != before.each.end() ? *known : Index{spec, id});
  }
  row.indexed = !specs.empty();
  const std::string key = c.keys.indexes(row.incarnation);
  specs.empty() ? c.rows.remove(key) : c.write(key, list);
  return {};
}

Status index_changes(Context& c) {
  IndexList list;
  uint64_t listed = 0;  // the incarnation that `list` is of
  for (const Change& change : c.applied.changes) {
    if (change.key.empty()) continue;
    DRUMLIN_ASSIGN(const auto row, c.bucket_row(change.bucket));
    if (!row || !row->indexed) continue;
    if (std::exchange(listed, change.incarnation) != change.incarnation) {
      DRUMLIN_ASSIGN(list, read_indexes(c.rows, c.keys, change.incarnation));
    }
    for (const Index& index : list.each) {
      const auto was = change.before ? term_of(index.spec, *change.before) : std::nullopt;
      const auto is = change.after ? term_of(index.spec, *change.after) : std::nullopt;
      if (was == is) continue;
      const std::string rows = c.keys.index_entries(change.incarnation, index.id);
      if (was) c.rows.remove(rows + *was + change.key);
      if (is) c.rows.put(rows + *is + change.key, {});
    }
  }
  return {};
}

Result<Reply> apply(Context& c, const BuildIndex& build) {
  DRUMLIN_ASSIGN(IndexList list, read_indexes(c.rows, c.keys, build.incarnation));
  const auto index = std::find_if(list.each.begin(), list.each.end(),
                                  [&](const Index& each) { return each.id == build.id; });
  if (index == list.each.end() || index->ready || index->built_to != build.after) {
    return reply_of(Code::kAborted, Detail::kNone, c.index());
  }
  for (const BuildIndex::Object& object : build.objects)
    DRUMLIN_TRY(add_to_index(c, build.incarnation, *index, object));
  index->ready = build.objects.empty();
  index->built_to = index->ready ? std::string() : build.objects.back().key;
  c.write(c.keys.indexes(build.incarnation), list);
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const DropIndex& drop) {
  const std::string rows = c.keys.index_entries(drop.incarnation, drop.id);
  std::vector<std::string> entries;
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid() && entries.size() < kMaxDroppedEntries; cursor->next())
    entries.emplace_back(cursor->key());
  DRUMLIN_TRY(cursor->status());
  const Detail more = cursor->valid() ? Detail::kCut : Detail::kNone;
  DRUMLIN_CHECK(more != Detail::kCut || !entries.empty());  // the leader would repeat it for ever
  for (const std::string& entry : entries)
    c.rows.remove(entry, {});
  return reply_of(Code::kOk, more, c.index());
}

}  // namespace drumlin::shard
