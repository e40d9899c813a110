// JsonReader: reads the JSON object of a request piece by piece, and validates it against a schema
// as it arrives. The first unknown, repeated, mistyped or oversized field is an error, so the
// schema bounds the memory. Items of lists go to a callback one at a time, and are not kept.
// Internal to the room.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "base/status.h"

namespace drumlin::api {

struct JsonSchema;

struct JsonField {
  enum class Type : unsigned char {
    kString,      // of at most `max_bytes`
    kFlag,        // true or false
    kNumber,      // an unsigned integer: read it with to_number<uint64_t>()
    kNumeral,     // a number or a string, as its text of at most `max_bytes`
    kObject,      // with the fields of `schema`
    kStrings,     // a map of strings; names and values have at most `max_bytes` together
    kStringList,  // an array of strings, which have at most `max_bytes` together
    kList,        // of objects with the fields of `schema`
  };
  std::string_view name;
  Type type;
  size_t max_bytes = 0;
  const JsonSchema* schema = nullptr;
  // If set, more than `max_bytes` give Reason::kValueTooLarge with this message.
  std::string_view too_large = {};
};

struct JsonSchema {
  std::span<const JsonField> fields;
};

// Errors are kInvalidArgument or kTooLarge, with a message for the client that names line and
// column. The first error is final.
class JsonReader {
 public:
  using OnItem = std::function<Status(std::string_view list, const boost::json::object& item)>;

  // `schema` must outlive the reader. `on_item` is needed if the schema has lists.
  explicit JsonReader(const JsonSchema& schema, OnItem on_item = {});
  ~JsonReader();
  JsonReader(const JsonReader&) = delete;
  JsonReader& operator=(const JsonReader&) = delete;

  Status write(std::string_view piece);
  // Returns the object, with empty lists.
  Result<boost::json::object> finish();

 private:
  struct Parser;
  const std::unique_ptr<Parser> parser_;
};

Result<boost::json::object> read_json(std::string_view text, const JsonSchema& schema);

// Checks that a short text is JSON of any shape. Errors are those of JsonReader.
Status check_json_syntax(std::string_view text);

// The value of a kString or kNumeral field, or empty if the field is absent.
std::string_view string_in(const boost::json::object& from, std::string_view name);
// The value of a kFlag field, or false if the field is absent.
bool is_set(const boost::json::object& from, std::string_view name);

}  // namespace drumlin::api
