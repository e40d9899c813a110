// Indexes: the present objects of a partition, ordered by one of their fields.
//
// The bucket's configuration declares them. Apply changes the entries in the same batch as the
// object, so a search sees what a read sees. An entry is a row whose key is the field's value in an
// order-preserving encoding, its term, followed by the key of the object.
//
// A term is a function of the object's record alone. Apply never reads a body or parses JSON: the
// router copies indexed fields of a value into ObjectAttributes::terms.
//
// Writes maintain a new index at once. The leader adds the older objects in the order of their keys
// (BuildIndex), and then the index is ready.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "shard/features.h"
#include "shard/types.h"

namespace drumlin::shard {

inline constexpr std::string_view kIndexItem = "index:";  // followed by the name of the index
inline constexpr size_t kMaxIndexes = 20;                 // of a bucket
// Of a text in a condition. Terms keep one byte more, so comparisons with longer fields are exact.
inline constexpr size_t kMaxTermBytes = 1024;

struct IndexSpec {
  enum class Source : uint8_t { kMetadata = 0, kTag = 1, kJson = 2, kSize = 3 };
  std::string name;
  Source source = Source::kMetadata;
  std::string field;  // the name of the metadata or tag, or a JSON pointer
  bool numeric = false;
  bool descending = false;
  bool operator==(const IndexSpec&) const = default;
  void fields(auto& a) { a(name, source, field, numeric, descending); }
};
constexpr bool is_valid(IndexSpec::Source source) {
  return source <= IndexSpec::Source::kSize;
}
// The value of the item kIndexItem + spec.name.
std::string index_setting(const IndexSpec& spec);
std::vector<IndexSpec> indexes_of(const BucketRecord& bucket);

// nullopt: the object lacks the field, or a numeric index finds no number there.
std::optional<std::string> term_of(const IndexSpec& spec, const ObjectRecord& object);

struct IndexEntry {
  std::string text;   // of the field, if the index is not numeric
  double number = 0;  // else
  std::string key;
};
// nullopt: malformed.
std::optional<IndexEntry> split_entry(const IndexSpec& spec, std::string_view entry);

// The entries of an index in [first, end). All of them by default.
struct IndexRange {
  enum class Relation : uint8_t { kEqual, kLess, kAtMost, kGreater, kAtLeast, kBeginsWith };
  IndexSpec index;
  std::string first = {};
  std::string end = "\2";
  bool operator==(const IndexRange&) const = default;

  // Keeps the objects whose field has this relation to `value`. kInvalidArgument.
  Status narrow(Relation relation, std::string_view value);
  bool contains(const ObjectRecord& object) const;
  void fields(auto& a) { a(index, first, end); }
};

// Stored.
struct Index {
  IndexSpec spec;
  uint64_t id = 0;  // unique in the partition
  bool ready = false;
  std::string built_to = {};  // until then: objects up to this key are in the index
  uint64_t origin = 0;        // its id at the site that has declared it; 0: that is this one
  uint64_t first_id() const { return origin == 0 ? id : origin; }
  void fields(auto& a) {
    a(spec, id, ready, built_to);
    a.added(1, origin);
  }
};
struct IndexList {
  std::vector<Index> each;
  void fields(auto& a) { a(each); }
};

// Adds the next objects to an index that is not ready. kAborted: it is not built to `after`.
struct BuildIndex {
  static constexpr CommandTraits kTraits{"BuildIndex",     kCapture,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  struct Object {
    std::string key;
    BodyId body = {};                       // kJson: where `field` was read from
    std::optional<std::string> field = {};  // kJson: for ObjectAttributes::terms
    void fields(auto& a) { a(key, body, field); }
  };
  uint64_t incarnation = 0;
  uint64_t id = 0;
  std::string after;
  std::vector<Object> objects;  // ascending; none: the index is ready
  void fields(auto& a) { a(incarnation, id, after, objects); }
};

// Removes entries of an index that was deleted. kCut: there are more. From the leader.
struct DropIndex {
  static constexpr CommandTraits kTraits{"DropIndex",     kCapture,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t incarnation = 0;
  uint64_t id = 0;
  void fields(auto& a) { a(incarnation, id); }
};

// Query, answered with an IndexList.
struct GetIndexes {
  uint64_t incarnation = 0;
  void fields(auto& a) { a(incarnation); }
};
Result<IndexList> decode_index_list(std::string_view bytes);

}  // namespace drumlin::shard
