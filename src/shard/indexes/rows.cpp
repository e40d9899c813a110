#include "shard/indexes/rows.h"
#include <algorithm>
#include "shard/codec.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

Status check_index(const kv::View& view, const Keys& keys, uint64_t incarnation, const Index& index,
                   std::string& wrong) {
  const std::string rows = keys.index_entries(incarnation, index.id);
  uint64_t expected = 0;
  const auto find_entry = [&](Reader row, const ObjectRecord& object) -> Status {
    const std::string key(row.rest());
    const auto term = term_of(index.spec, object);
    if (!term) return {};
    DRUMLIN_ASSIGN(const auto entry, view.get(rows + *term + key));
    if (entry) ++expected;
    if (!entry && index.ready) wrong = "the index " + index.spec.name + " lacks " + key;
    return {};
  };
  DRUMLIN_TRY(each_row<ObjectRecord>(view, keys.objects(incarnation), find_entry));
  uint64_t found = 0;
  const auto cursor = view.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next())
    ++found;
  if (found != expected) wrong = "the index " + index.spec.name + " has an entry of no object";
  return cursor->status();
}

}  // namespace

Result<IndexList> read_indexes(const kv::View& view, const Keys& keys, uint64_t incarnation) {
  DRUMLIN_ASSIGN(auto list, read_value<IndexList>(view, keys.indexes(incarnation), "indexes"));
  return std::move(list).value_or(IndexList());
}

Result<std::vector<DropIndex>> indexes_to_drop(const kv::View& view, const Keys& keys) {
  std::vector<DropIndex> out;
  const std::string all = keys.all_index_entries();
  const auto cursor = view.cursor(all, Keys::after_prefix(all));
  while (cursor->valid()) {
    Reader row(cursor->key().substr(all.size()));
    const uint64_t incarnation = row.u64_be();
    const uint64_t id = row.u64_be();
    DRUMLIN_ASSIGN(const IndexList list, read_indexes(view, keys, incarnation));
    if (std::none_of(list.each.begin(), list.each.end(),
                     [&](const Index& each) { return each.id == id; })) {
      out.push_back({incarnation, id});
    }
    cursor->seek(Keys::after_prefix(keys.index_entries(incarnation, id)));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

Result<std::string> check_indexes(const kv::View& view, const Keys& keys) {
  std::string wrong;
  const auto check = [&](Reader row, const IndexList& list) -> Status {
    const uint64_t incarnation = row.u64_be();
    for (const Index& index : list.each)
      DRUMLIN_TRY(check_index(view, keys, incarnation, index, wrong));
    return {};
  };
  DRUMLIN_TRY(each_row<IndexList>(view, keys.all_indexes(), check));
  return wrong;
}

}  // namespace drumlin::shard
