// RowTable: rows in memory, in a hash table. Each row's key and value are adjacent in an arena, so
// a lookup touches few cache lines. The memory of replaced rows is freed only with the table.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/arena.h"

namespace drumlin::kv {

// Views into a RowTable, valid until the table changes.
struct RowView {
  std::string_view key;
  std::optional<std::string_view> value;  // nullopt: the row is known to be absent
};

class RowTable {
 public:
  RowTable() = default;
  RowTable(RowTable&&) = default;
  RowTable& operator=(RowTable&&) = default;

  std::optional<RowView> find(std::string_view key) const;
  // Copies the row, which must not be a view into this table.
  void set(const RowView& row);
  void erase(std::string_view key);
  // The rows with keys in [lower, upper), in ascending order. An empty `upper` is no bound.
  std::vector<RowView> sorted(std::string_view lower = {}, std::string_view upper = {}) const;

  bool empty() const { return slots_.empty(); }
  // The memory in use, including that of replaced rows.
  size_t bytes() const { return arena_bytes_ + slots_.bucket_count() * sizeof(Slot); }

 private:
  static constexpr uint32_t kAbsent = UINT32_MAX;
  struct Key {
    explicit Key(std::string_view key);
    std::string_view bytes;
    uint32_t hash;
  };
  struct Slot {
    RowView row() const;
    uint32_t hash = 0;  // so that growing the table does not read the keys
    uint32_t key_bytes = 0;
    mutable char* data = nullptr;
    mutable uint32_t value_bytes = 0;  // or kAbsent
    mutable uint32_t capacity = 0;     // for the value
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(const auto& slot_or_key) const { return slot_or_key.hash; }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Key& key, const Slot& slot) const { return key.bytes == slot.row().key; }
    bool operator()(const Slot& a, const Slot& b) const { return a.row().key == b.row().key; }
  };

  boost::unordered_flat_set<Slot, Hash, Equal> slots_;  // order: walked only by sorted()
  Arena arena_;
  size_t arena_bytes_ = 0;
};

}  // namespace drumlin::kv
