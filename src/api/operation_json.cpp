#include "api/operation_json.h"

#include <algorithm>
#include <utility>

#include "api/kv_call.h"
#include "base/digest.h"
#include "base/utf8.h"
#include "shard/namespaces.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

constexpr size_t kMaxMetadataBytes = 2048;  // as S3 clients may send

Status wrong(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

// Empty: the field is not there.
Result<std::string> text_in(const json::object& from, std::string_view name) {
  const json::value* const value = from.if_contains(name);
  if (value == nullptr) return std::string();
  if (!value->is_string()) return wrong(quoted(name) + " must be a string");
  return std::string(value->get_string());
}

Result<bool> flag_in(const json::object& from, std::string_view name) {
  const json::value* const value = from.if_contains(name);
  if (value == nullptr) return false;
  if (!value->is_bool()) return wrong(quoted(name) + " must be true or false");
  return value->get_bool();
}

Status parse_place(const json::object& from, std::string_view space, store::Operation& out) {
  DRUMLIN_ASSIGN(out.key, text_in(from, "key"));
  DRUMLIN_ASSIGN(std::string name, text_in(from, "namespace"));
  DRUMLIN_ASSIGN(out.bucket, text_in(from, "bucket"));
  if (out.key.empty() || out.key.size() > kMaxKeyBytes || out.key.find('\0') != std::string::npos) {
    return wrong("each operation needs a \"key\" of 1 to 1024 bytes without a zero byte");
  }
  if (!name.empty() && !out.bucket.empty()) {
    return wrong("key " + quoted(out.key) +
                 " is in a \"namespace\" or in a \"bucket\", not in both");
  }
  if (!out.bucket.empty()) {
    // It would name a namespace.
    if (shard::is_namespace(out.bucket))
      return wrong("no bucket has the name " + quoted(out.bucket));
    return {};
  }
  if (name.empty()) name = space;
  if (name.empty()) {
    return wrong("say where the key " + quoted(out.key) + " is: \"namespace\" or \"bucket\"");
  }
  // What the cluster keeps for itself.
  if (name.front() == '.') return wrong("no namespace has the name " + quoted(name));
  out.bucket = shard::bucket_of_namespace(name);
  return {};
}

Status parse_condition(const json::object& from, shard::Precondition& out) {
  DRUMLIN_ASSIGN(out.absent, flag_in(from, "absent"));
  DRUMLIN_ASSIGN(out.present, flag_in(from, "present"));
  if (const json::value* const version = from.if_contains("version")) {
    json::error_code error;
    const auto number = version->to_number<uint64_t>(error);
    if (error) return wrong("\"version\" must be a number, as an earlier answer has it");
    out.versions = {number};
  }
  if (out.absent && (out.present || !out.versions.empty())) {
    return wrong("\"absent\" contradicts \"present\" and \"version\"");
  }
  return {};
}

Status parse_value(const json::object& from, bool text, store::Operation& out) {
  DRUMLIN_ASSIGN(std::string value, text_in(from, text ? "value" : "value_base64"));
  if (!text) {
    std::string decoded;
    if (!base64_decode(value, decoded)) {
      return wrong("\"value_base64\" of key " + quoted(out.key) + " is no Base64");
    }
    value = std::move(decoded);
  }
  if (value.size() > kMaxValueBytes) {
    return wrong("the value of key " + quoted(out.key) + " has more than 1 MiB");
  }
  // As S3 clients expect it. Namespaces have versions instead.
  if (!shard::is_namespace(out.bucket)) out.attributes.etag = hex(as_view(md5(value)));
  out.body = Blob(std::move(value));
  return {};
}

Status parse_source(const json::object& from, std::string_view name, std::string_view space,
                    store::Operation& out) {
  const json::value& source = from.at(name);
  if (!source.is_object()) return wrong(quoted(name) + " must be an object with a \"key\"");
  for (const auto& field : source.get_object()) {
    const std::string_view key = field.key();
    if (key != "key" && key != "namespace" && key != "bucket" && key != "version") {
      return wrong(quoted(name) + " has no field " + quoted(key));
    }
  }
  store::Operation place;
  DRUMLIN_TRY(parse_place(source.get_object(), space, place));
  DRUMLIN_TRY(parse_condition(source.get_object(), place.when));
  if (place.when.versions == std::vector<uint64_t>{0}) {
    return wrong("no source has \"version\" 0: leave it out to take any version");
  }
  const uint64_t version = place.when.versions.empty() ? 0 : place.when.versions.front();
  out.from = {std::move(place.bucket), std::move(place.key), version, name == "move_from"};
  return {};
}

bool printable(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](char c) { return c < ' ' || c == '\x7f'; });
}

// What clients hear as the header x-amz-meta-NAME.
Status parse_metadata(const json::object& from, store::Operation& out) {
  const json::value* const metadata = from.if_contains("metadata");
  if (metadata == nullptr) return {};
  if (!metadata->is_object()) return wrong("\"metadata\" must be an object of strings");
  size_t bytes = 0;
  for (const auto& [field, value] : metadata->get_object()) {
    std::string name(field);
    const bool sound = !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             c == '-' || c == '_' || c == '.';
    });
    if (!sound) return wrong("the name " + quoted(name) + " in \"metadata\" cannot be a header");
    if (!value.is_string() || !printable(value.get_string())) {
      return wrong("\"metadata\": " + quoted(name) +
                   " must be a string without control characters");
    }
    std::transform(name.begin(), name.end(), name.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
    bytes += name.size() + value.get_string().size();
    out.attributes.user.emplace_back(std::move(name), value.get_string());
  }
  if (bytes > kMaxMetadataBytes) {
    return wrong("the metadata of key " + quoted(out.key) + " has more than 2048 bytes");
  }
  out.replaces_metadata = true;
  return {};
}

Status parse_write(const json::object& from, std::string_view space, store::Operation& out) {
  using Kind = store::Operation::Kind;
  static constexpr std::string_view kWays[] = {"value", "value_base64", "copy_from", "move_from"};
  DRUMLIN_ASSIGN(const bool deletes, flag_in(from, "delete"));
  std::string_view way;
  for (const std::string_view each : kWays) {
    if (!from.contains(each)) continue;
    if (!way.empty() || deletes) {
      return wrong("key " + quoted(out.key) +
                   " has several of \"value\", \"value_base64\", \"copy_from\", \"move_from\" and "
                   "\"delete\"");
    }
    way = each;
  }
  if (deletes) out.kind = Kind::kDelete;
  if (!way.empty()) out.kind = Kind::kPut;
  if (way.starts_with("value")) DRUMLIN_TRY(parse_value(from, way == "value", out));
  if (way.ends_with("_from")) DRUMLIN_TRY(parse_source(from, way, space, out));
  DRUMLIN_ASSIGN(std::string type, text_in(from, "content_type"));
  if (!printable(type)) {
    return wrong("\"content_type\" of key " + quoted(out.key) + " has control characters");
  }
  if (!type.empty()) out.attributes.headers.emplace_back("Content-Type", std::move(type));
  DRUMLIN_TRY(parse_metadata(from, out));
  if (out.replaces_metadata && shard::is_namespace(out.bucket)) {
    return wrong("the value of key " + quoted(out.key) + " has no metadata: only objects have");
  }
  if (const json::value* const ttl = from.if_contains("ttl")) {
    json::error_code error;
    out.attributes.ttl_ms = ttl->to_number<uint64_t>(error);
    if (error || out.attributes.ttl_ms < 1 || out.attributes.ttl_ms > kMostTtlMs ||
        out.kind != Kind::kPut || way == "move_from") {
      return wrong(
          "\"ttl\" is a number of milliseconds, from 1 to 3153600000000, of a value that is "
          "written or copied");
    }
  }
  const bool described = out.replaces_metadata || !out.attributes.headers.empty();
  if (out.kind == Kind::kCheck && described) out.kind = Kind::kDescribe;
  return {};
}

}  // namespace

Result<store::Operation> parse_operation(const json::object& where, std::string_view space) {
  static constexpr std::string_view kKnown[] = {
      "namespace",    "bucket", "key",          "absent",   "present",   "version",   "value",
      "value_base64", "delete", "content_type", "metadata", "copy_from", "move_from", "ttl"};
  for (const auto& field : where) {
    if (std::find(std::begin(kKnown), std::end(kKnown), std::string_view(field.key())) ==
        std::end(kKnown)) {
      return wrong("an operation has no field " + quoted(field.key()));
    }
  }
  store::Operation out;
  DRUMLIN_TRY(parse_place(where, space, out));
  DRUMLIN_TRY(parse_condition(where, out.when));
  DRUMLIN_TRY(parse_write(where, space, out));
  return out;
}

Result<json::object> parse_request(std::string_view body,
                                   std::initializer_list<std::string_view> known,
                                   json::storage_ptr memory) {
  json::error_code error;
  json::value value =
      json::parse(json::string_view(body.data(), body.size()), error, std::move(memory));
  if (error) return wrong("the body is no JSON: " + error.message());
  if (!value.is_object()) return wrong("the body must be a JSON object");
  for (const auto& field : value.get_object()) {
    if (std::find(known.begin(), known.end(), std::string_view(field.key())) != known.end()) {
      continue;
    }
    std::string names;
    for (const std::string_view name : known)
      names += (names.empty() ? "" : ", ") + quoted(name);
    return wrong("unknown field " + quoted(field.key()) + "; known: " + names);
  }
  return std::move(value.get_object());
}

Result<json::array> list_in(const json::object& request, std::string_view name) {
  const json::value* const found = request.if_contains(name);
  if (found == nullptr) return json::array();
  const bool sound =
      found->is_array() && std::all_of(found->get_array().begin(), found->get_array().end(),
                                       [](const json::value& each) { return each.is_object(); });
  if (!sound) return wrong(quoted(name) + " must be a list of objects");
  return json::array(found->get_array(), request.storage());
}

void put_value_into(std::string_view value, json::object& out) {
  if (valid_utf8(value)) {
    out["value"] = value;
  } else {
    out["value_base64"] = base64_encode(value);
  }
}

}  // namespace drumlin::api
