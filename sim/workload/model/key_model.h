// KeyModel: what docs/KEY_VALUE.md promises, for one client that sends one request at a time. It
// shares no code with the product.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace drumlin::sim {

class KeyModel {
 public:
  // kUploads is a bucket that is only a source of copies.
  enum Store : uint8_t { kNamespace, kPlain, kVersioned, kUploads };
  static constexpr uint8_t kWritableStores = 3;

  struct Place {
    Store store = kNamespace;
    std::string key = {};
    auto operator<=>(const Place&) const = default;
  };
  struct Value {
    std::string bytes = {};
    // The fields "n" and "s", if the bytes are JSON.
    std::optional<int64_t> n = {};
    std::optional<std::string> s = {};
    std::optional<std::string> colour = {};  // metadata
    uint64_t version = 0;
    uint64_t created = 0;  // the version of the write that found the key absent
  };
  struct Operation {
    enum class Kind : uint8_t { kCheck, kPut, kDelete, kCopy, kMove, kDescribe };
    Kind kind = Kind::kCheck;
    Place place = {};
    // The condition: at most one of these.
    bool absent = false;
    bool present = false;
    uint64_t version = 0;

    Value value = {};  // of a put; a copy, move or description takes its colour, if it has one
    Place source = {};
    uint64_t source_version = 0;  // 0: any
  };
  struct Change {
    std::string_view kind;  // as in docs/CHANGES.md
    uint64_t version = 0;   // 0: of a deletion
    uint64_t before = 0;    // 0: the key was absent
    uint64_t created = 0;
    std::string bytes = {};
  };

  // An index's field: a number or a string.
  struct Term {
    int64_t number = 0;
    std::string text = {};
    auto operator<=>(const Term&) const = default;
  };
  struct Index {
    std::string_view name;
    std::string_view field;
    bool numeric = false;
    bool descending = false;
    // Empty: the index omits the value.
    std::optional<Term> term_of(const Value& value) const;
  };
  struct Filter {
    Index index;
    std::string_view relation;
    Term term;
    bool admits(const Value& value) const;
  };

  // Null if the key is absent.
  const Value* find(const Place& place) const;
  const std::map<std::string, Value>& keys(Store store) const { return stores_.at(store); }
  // Whether its condition holds, and what it copies or describes exists.
  bool allows(const Operation& op) const;
  // Applies operations at one moment. `versions`: one for each; only those of new values are used.
  // REQUIRES: all are allowed, and no two write the same key.
  void apply(std::span<const Operation> operations, std::span<const uint64_t> versions);
  // The keys that a search finds, in its order.
  std::vector<std::string> search(Store store, const Index& order, std::span<const Filter> filters,
                                  std::string_view prefix) const;
  // The changes that no follower has seen yet, by key. A follower removes them.
  std::map<std::string, std::deque<Change>>& changes(Store store) { return changes_.at(store); }

 private:
  Value value_after(const Operation& op) const;
  void remove(const Place& place);

  std::array<std::map<std::string, Value>, 4> stores_;
  std::array<std::map<std::string, std::deque<Change>>, 4> changes_;
};

}  // namespace drumlin::sim
