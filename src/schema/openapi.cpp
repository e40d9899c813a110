// Describes the answers, by the spelling of their members' types.
#include <boost/json.hpp>

#include "schema/schema.h"

namespace drumlin::schema {
namespace {

namespace json = boost::json;

constexpr std::string_view kPlainTypes = R"({
  "bool": {"type": "boolean"},
  "size_t": {"type": "integer"},
  "int64_t": {"type": "integer", "format": "int64"},
  "uint64_t": {"type": "integer", "format": "int64"},
  "Unsigned64": {"type": "number"},
  "double": {"type": "number", "format": "double"},
  "std::string": {"type": "string"},
  "WallTime": {"type": "string", "format": "date-time"},
  "NumberOrText": {"type": ["number", "string"]},
  "Strings": {"type": "array", "items": {"type": "string"}},
  "NodeIds": {"type": "array", "items": {"type": "integer", "format": "int64"}},
  "CountsByName": {"type": "object", "additionalProperties": {"type": "integer"}}})";

struct Row {
  enum class Kind : uint8_t { kAnswer, kMember, kAdded, kOptional };
  Kind kind;
  std::string_view type;
  std::string_view name;
  std::string_view description = {};
};
#define ANSWER(Name, description, ...) {Row::Kind::kAnswer, {}, #Name, description}, __VA_ARGS__
#define MEMBER(type, name, ...) {Row::Kind::kMember, #type, #name, __VA_ARGS__},
#define ADDED(type, name, ...) {Row::Kind::kAdded, #type, #name, __VA_ARGS__},
#define OPTIONAL(type, name, ...) {Row::Kind::kOptional, #type, #name, __VA_ARGS__},
constexpr Row kRows[] = {
#include "schema/all.inc"
};

// Leaves the argument if `type` is an instance of the template.
bool unwrap(std::string_view& type, std::string_view opening) {
  if (!type.starts_with(opening)) return false;
  type = type.substr(opening.size(), type.size() - opening.size() - 1);
  return true;
}

json::object schema_of(std::string_view type, const json::object& plain) {
  if (plain.contains(type)) return plain.at(type).as_object();
  if (unwrap(type, "std::vector<")) return {{"type", "array"}, {"items", schema_of(type, plain)}};
  if (!unwrap(type, "std::optional<"))
    return {{"$ref", "#/components/schemas/" + std::string(type)}};
  json::object out = schema_of(type, plain);
  out["type"] = json::array{out.at("type"), "null"};
  return out;
}

}  // namespace

json::object openapi_schemas() {
  const json::object plain = json::parse(kPlainTypes).as_object();
  json::object out;
  std::string_view answer;
  for (auto [kind, type, name, description] : kRows) {
    if (kind == Row::Kind::kOptional) unwrap(type, "std::optional<");
    json::object schema =
        kind == Row::Kind::kAnswer ? json::object{{"type", "object"}} : schema_of(type, plain);
    if (!description.empty()) schema["description"] = description;
    if (kind == Row::Kind::kAnswer) {
      answer = name;
      out[answer] = std::move(schema);
      continue;
    }
    json::object& parent = out[answer].as_object();
    parent.emplace("properties", json::object()).first->value().as_object()[json_name(name)] =
        std::move(schema);
    if (kind == Row::Kind::kMember)
      parent.emplace("required", json::array())
          .first->value()
          .as_array()
          .emplace_back(json_name(name));
  }
  return out;
}

}  // namespace drumlin::schema
