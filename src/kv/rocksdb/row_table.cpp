#include "kv/rocksdb/row_table.h"

#include <algorithm>

#include "base/hash/digest.h"

namespace drumlin::kv {
namespace {

constexpr size_t kSpareBytes = 24;  // so that a value that grows by a field can stay in its place

}  // namespace

RowTable::Key::Key(std::string_view key) : bytes(key), hash(static_cast<uint32_t>(xxh3(key))) {}

RowView RowTable::Slot::row() const {
  RowView out{{data, key_bytes}, {}};
  if (value_bytes != kAbsent) out.value.emplace(data + key_bytes, value_bytes);
  return out;
}

std::optional<RowView> RowTable::find(std::string_view key) const {
  if (empty()) return std::nullopt;
  const auto slot = slots_.find(Key(key));
  return slot == slots_.end() ? std::nullopt : std::optional(slot->row());
}

void RowTable::set(const RowView& row) {
  const Key key(row.key);
  const std::string_view value = row.value.value_or(std::string_view());
  auto slot = slots_.find(key);
  if (slot == slots_.end() || slot->capacity < value.size()) {
    const size_t capacity = value.size() + kSpareBytes;
    char* const data = arena_.allocate(row.key.size() + capacity).data();
    arena_bytes_ += row.key.copy(data, row.key.size()) + capacity;
    if (slot == slots_.end())
      slot = slots_.insert(Slot{key.hash, static_cast<uint32_t>(row.key.size()), data}).first;
    slot->data = data;
    slot->capacity = static_cast<uint32_t>(capacity);
  }
  value.copy(slot->data + slot->key_bytes, value.size());
  slot->value_bytes = row.value ? static_cast<uint32_t>(value.size()) : kAbsent;
}

void RowTable::erase(std::string_view key) {
  if (!empty()) slots_.erase(Key(key));
}

std::vector<RowView> RowTable::sorted(std::string_view lower, std::string_view upper) const {
  std::vector<RowView> out;
  for (const Slot& slot : slots_) {  // order: sorted below
    const RowView row = slot.row();
    if (row.key >= lower && (upper.empty() || row.key < upper)) out.push_back(row);
  }
  std::ranges::sort(out, {}, &RowView::key);
  return out;
}

}  // namespace drumlin::kv
