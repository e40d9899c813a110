// The answers of the admin API. Each is declared once, by rows in this folder's .inc files. Its
// struct, its JSON, its OpenAPI schema and the console's type follow from them.
//
//   ANSWER(Name, description, members)
//   MEMBER(type, name [, description])   always present
//   ADDED(...)      always written. Earlier releases may lack it; it is then read as zero or empty
//   OPTIONAL(...)   left out while it is zero, false or empty. std::optional tells zero from absent
//
// Any other std::optional is null in JSON. A name that is a keyword of C++ ends with an underscore.
// size_t is for numbers that fit 32 bits. Texts that are not UTF-8 are written as by json_safe().
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "base/time.h"

namespace drumlin::schema {

using Strings = std::vector<std::string>;
using NodeIds = std::set<NodeId>;
using CountsByName = std::map<std::string, uint64_t>;
using Unsigned64 = uint64_t;  // may exceed a signed integer
using NumberOrText = boost::json::value;
// api/openapi describes these four.
using EventMessage = boost::json::value;
using RequestAttributes = boost::json::value;
using NodeDetails = boost::json::value;
using RemoteSettings = boost::json::value;

// from_json() ignores members of later releases. kCorrupt: one is missing or has another type.
// NOLINTBEGIN(bugprone-macro-parentheses)
#define ANSWER(Name, description, ...)            \
  struct Name {                                   \
    __VA_ARGS__                                   \
    bool operator==(const Name&) const = default; \
  };                                              \
  boost::json::value to_json(const Name& answer); \
  Status from_json(const boost::json::value& value, Name& answer);
#define MEMBER(type, name, ...) type name = {};
#define ADDED MEMBER
#define OPTIONAL MEMBER
// NOLINTEND(bugprone-macro-parentheses)
#include "schema/all.inc"

template <typename Item>
boost::json::value to_json(const std::vector<Item>& list) {
  boost::json::array out;
  for (const Item& item : list)
    out.push_back(to_json(item));
  return out;
}
template <typename Item>
Status from_json(const boost::json::value& value, std::vector<Item>& list) {
  if (!value.is_array()) return {Code::kCorrupt, "not a list"};
  for (const boost::json::value& item : value.get_array())
    DRUMLIN_TRY(from_json(item, list.emplace_back()));
  return {};
}

Strings strings_of(const auto& texts) {
  return {texts.begin(), texts.end()};
}

// One line.
std::string text_of(const boost::json::value& value);
template <typename Answer>
std::string text_of(const Answer& answer) {
  return text_of(to_json(answer));
}

// Null if the text is no JSON.
boost::json::value parse_or_null(std::string_view text);
template <typename Answer>
Result<Answer> parse(std::string_view text) {
  Answer out;
  DRUMLIN_TRY(from_json(parse_or_null(text), out));
  return out;
}

constexpr std::string_view json_name(std::string_view member) {
  return member.substr(0, member.size() - (member.ends_with('_') ? 1 : 0));
}

// By name, as in the components of an OpenAPI document.
boost::json::object openapi_schemas();

}  // namespace drumlin::schema
