// Writes and reads the answers.
#include "schema/schema.h"

#include <boost/json.hpp>
#include <concepts>

#include "base/text/utc.h"
#include "observe/log.h"

namespace drumlin::schema {
namespace {

namespace json = boost::json;

template <typename T>
constexpr bool kIsOptional = false;
template <typename T>
constexpr bool kIsOptional<std::optional<T>> = true;

template <typename T>
json::value write_value(const T& in) {
  if constexpr (std::is_arithmetic_v<T> || std::same_as<T, json::value>) {
    return json::value(in);
  } else if constexpr (std::same_as<T, std::string>) {
    return json::value(observe::json_safe(in));
  } else if constexpr (std::same_as<T, WallTime>) {
    return json::value(rfc3339(in));
  } else if constexpr (std::same_as<T, NodeId>) {
    return json::value(in.value());
  } else if constexpr (std::same_as<T, CountsByName>) {
    return json::value_from(in);
  } else if constexpr (kIsOptional<T>) {
    return in ? write_value(*in) : json::value();
  } else if constexpr (std::ranges::range<T>) {
    json::array out;
    for (const auto& item : in)
      out.push_back(write_value(item));
    return out;
  } else {
    return to_json(in);
  }
}

template <typename T>
Status read_value(const json::value& in, T& out) {
  json::error_code error;
  bool fits = true;
  if constexpr (std::same_as<T, json::value>) {
    out = in;
  } else if constexpr (std::same_as<T, bool>) {
    fits = in.is_bool();
    out = fits && in.get_bool();
  } else if constexpr (std::is_arithmetic_v<T>) {
    out = in.to_number<T>(error);
  } else if constexpr (std::same_as<T, NodeId>) {
    out = NodeId(in.to_number<uint64_t>(error));
  } else if constexpr (std::same_as<T, std::string>) {
    fits = in.is_string();
    if (fits) out = in.get_string();
  } else if constexpr (std::same_as<T, WallTime>) {
    const auto time = in.is_string() ? parse_rfc3339(in.get_string()) : std::nullopt;
    fits = time.has_value();
    out = time.value_or(WallTime());
  } else if constexpr (std::same_as<T, CountsByName>) {
    if (!in.is_object()) return {Code::kCorrupt, "not an object"};
    for (const auto& each : in.get_object())
      DRUMLIN_TRY(read_value(each.value(), out[each.key()]));
  } else if constexpr (kIsOptional<T>) {
    if (!in.is_null()) return read_value(in, out.emplace());
  } else if constexpr (std::ranges::range<T>) {
    if (!in.is_array()) return {Code::kCorrupt, "not a list"};
    for (const json::value& each : in.get_array()) {
      typename T::value_type item{};
      DRUMLIN_TRY(read_value(each, item));
      out.insert(out.end(), std::move(item));
    }
  } else {
    return from_json(in, out);
  }
  return fits && !error ? Status() : Status(Code::kCorrupt, "a value of another type");
}

// Not inlined, because there are hundreds of members.
template <typename T>
[[gnu::noinline]] void write_member(json::object& out, std::string_view name, const T& in) {
  out.emplace(json_name(name), write_value(in));
}

// `status` keeps the first error.
template <typename T>
[[gnu::noinline]] void read_member(const json::value& in, std::string_view name, bool required,
                                   T& out, Status& status) {
  if (!status.ok()) return;
  const json::value* const found = in.get_object().if_contains(json_name(name));
  if (found != nullptr) status = read_value(*found, out);
  if (found == nullptr && required) status = Status(Code::kCorrupt, "missing");
  if (!status.ok()) status = status.with_context(json_name(name));
}

}  // namespace

// NOLINTBEGIN(bugprone-macro-parentheses)
#define ANSWER(Name, description, ...)      \
  json::value to_json(const Name& answer) { \
    json::object out;                       \
    __VA_ARGS__                             \
    return out;                             \
  }
#define MEMBER(type, name, ...) write_member(out, #name, answer.name);
#define ADDED MEMBER
#define OPTIONAL(type, name, ...) \
  if (answer.name != type()) write_member(out, #name, answer.name);
#include "schema/all.inc"

#define ANSWER(Name, description, ...)                                                      \
  Status from_json(const json::value& value, Name& answer) {                                \
    Status status = value.is_object() ? Status() : Status(Code::kCorrupt, "not an object"); \
    __VA_ARGS__                                                                             \
    return status;                                                                          \
  }
#define MEMBER(type, name, ...) read_member(value, #name, true, answer.name, status);
#define ADDED(type, name, ...) read_member(value, #name, false, answer.name, status);
#define OPTIONAL ADDED
#include "schema/all.inc"
// NOLINTEND(bugprone-macro-parentheses)

std::string text_of(const json::value& value) {
  return json::serialize(value) + "\n";
}

json::value parse_or_null(std::string_view text) {
  json::error_code error;
  return json::parse(text, error);
}

}  // namespace drumlin::schema
