// The sequential model of keys, ranges and counters (docs/KEY_VALUE.md): what one request may
// answer in a given state, and the state that it leaves. It shares no code with the product.
//
// The model has one ordered map. Callers put the name of the namespace in front of each key.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace drumlin::sim::serial {

// A key as an answer shows it. 0 and nullopt: the answer does not have this field.
struct Item {
  std::string key = {};
  uint64_t version = 0;
  uint64_t created = 0;
  std::optional<std::string> value = {};

  bool operator==(const Item&) const = default;
};

// The result of a read. That of a single key has one item, or none.
struct Page {
  std::vector<Item> items = {};
  std::vector<std::string> prefixes = {};
  bool truncated = false;

  bool operator==(const Page&) const = default;
};

// One key, or a range of keys.
struct Selection {
  std::string key = {};  // of a range: the prefix
  bool range = false;
  std::string after = {};  // exclusive bounds, in the order of the list; empty: none
  std::string before = {};
  size_t limit = 0;  // of keys and common prefixes together; 0: none
  bool descending = false;
  std::string delimiter = {};

  bool covers(std::string_view name) const { return range ? name.starts_with(key) : name == key; }
  bool overlaps(const Selection& other) const { return covers(other.key) || other.covers(key); }
};

struct Condition {
  enum class Kind : uint8_t { kNone, kAbsent, kPresent, kVersion, kCreated, kDigest };
  Kind kind = Kind::kNone;
  uint64_t number = 0;  // of kVersion and kCreated
  Page page = {};       // of kDigest: the page that had the digest
};

struct Operation {
  enum class Kind : uint8_t {
    kRead,
    kCount,
    kCheck,
    kPut,
    kDelete,
    kAdd,
    kRenew,  // PATCH: only the version changes; the key must exist
  };
  Kind kind = Kind::kRead;
  Selection what = {};
  Condition when = {};
  std::string value = {};  // to put, or the number to add

  // The answer.
  Page page = {};                      // of kRead
  Item written = {};                   // of kPut, kAdd and kRenew; without the key
  std::optional<uint64_t> count = {};  // keys counted or deleted

  bool writes() const { return kind >= Kind::kPut; }
};

// Operations that take effect at one moment. Reads and conditions see the state before the writes.
struct Call {
  enum class Outcome : uint8_t {
    kDone,
    kRefused,     // nothing was written, because a condition does not hold
    kNotANumber,  // nothing was written, because a value to add to is no number
    kUnknown,     // it takes effect at any time after it began, or never
  };
  uint32_t client = 0;  // this and `at` are only for reports
  Instant at{};
  // Positions in the sequence of all requests and answers. kUnknown ignores `ended`.
  uint64_t begun = 0;
  uint64_t ended = 0;
  std::vector<Operation> operations = {};
  Outcome outcome = Outcome::kDone;
  bool shares_version = false;  // with other writes of its batch to the same key

  bool changes_state() const;
};

// A write without an answer leaves its version open (0), until an answer shows it.
struct Entry {
  bool exists = false;
  std::string value = {};
  uint64_t version = 0;
  uint64_t created = 0;
  bool overwritten = false;    // else `created` equals `version`
  uint64_t last_version = 0;   // the highest known; it outlasts a deletion
  uint64_t created_after = 0;  // `last_version` just before the key was created

  bool operator==(const Entry&) const = default;
};
using State = std::map<std::string, Entry, std::less<>>;

// The state after the call, or nullopt if it cannot have this answer in `state`.
std::optional<State> step(const State& state, const Call& call);

// The shortest text of a number with at most two decimal places: "1.50" gives "1.5". Other texts
// stay as they are.
std::string normalized(std::string_view value);

}  // namespace drumlin::sim::serial
