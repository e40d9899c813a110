#include "transfer/archive/entry.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>

#include "auth/canonical.h"
#include "base/hash/digest.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "transfer/archive/format.h"
#include "transfer/text.h"

namespace drumlin::transfer {
namespace {

namespace json = boost::json;

// In the order of Entry::Kind.
constexpr std::array<std::string_view, 6> kTypes = {"begin",     "end",    "bucket",
                                                    "namespace", "object", "value"};

Status bad_field(std::string_view name, std::string_view expected) {
  return {Code::kCorrupt, fmt::format("the field \"{}\" must be {}", printable(name), expected)};
}

Status read_attributes(const json::object& object, Entry& entry) {
  for (const bool encoded : {false, true}) {
    const char* const field = encoded ? "attributes_base64" : "attributes";
    const json::value* const value = object.if_contains(field);
    if (value == nullptr) continue;
    const json::object* const all = value->if_object();
    if (all == nullptr) return bad_field(field, "an object");
    for (const auto& item : *all) {
      const std::string name = lower(item.key());
      // Other headers would change the meaning of the request that writes the object.
      if (entry.has_content() && !is_attribute(name)) {
        return bad_field(name, "a header that is stored with objects, such as x-amz-meta-NAME");
      }
      DRUMLIN_ASSIGN(entry.info.attributes[name],
                     encoded ? base64_field(*all, item.key()) : text_field(*all, item.key()));
    }
  }
  return {};
}

Status add_attribute(const std::string& name, std::string value, Entry& entry) {
  if (entry.info.attributes.emplace(name, std::move(value)).second) return {};
  return bad_field(name, "given only once");
}

// The fields that a write has in the key-value API.
Status read_api_fields(const json::object& object, Entry& entry) {
  const json::value* const ttl = object.if_contains("ttl");
  if (ttl != nullptr && ttl->is_string()) {
    entry.ttl_ms = parse_duration_ms(ttl->get_string(), 1).value_or(0);
  } else if (const auto number = number_field(object, "ttl"); number.ok()) {
    entry.ttl_ms = number->value_or(0);
  }
  if (ttl != nullptr && (entry.ttl_ms == 0 || entry.ttl_ms > kMaxTtlMs)) {
    return bad_field(
        "ttl", fmt::format("a duration such as \"30s\", or a number of milliseconds, from 1 to {}",
                           kMaxTtlMs));
  }
  DRUMLIN_ASSIGN(std::string type, text_field(object, "content_type"));
  if (!type.empty()) DRUMLIN_TRY(add_attribute("content-type", std::move(type), entry));
  const json::value* const metadata = object.if_contains("metadata");
  if (metadata == nullptr) return {};
  if (!metadata->is_object()) return bad_field("metadata", "an object");
  for (const auto& item : metadata->get_object()) {
    DRUMLIN_ASSIGN(std::string text, text_field(metadata->get_object(), item.key()));
    DRUMLIN_TRY(add_attribute("x-amz-meta-" + lower(item.key()), std::move(text), entry));
  }
  return {};
}

}  // namespace

uint32_t description_checksum(const Entry& entry) {
  const ObjectInfo& info = entry.info;
  std::string text =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}\n", static_cast<int>(entry.kind), entry.container,
                  entry.key, info.size, info.etag, info.modified, info.part_bytes);
  for (const auto& [name, value] : info.attributes)
    text.append(name).append("\n").append(value).append("\n");
  return crc32c(text);
}

Result<std::string> text_field(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains(name);
  if (value == nullptr) return std::string();
  if (!value->is_string()) return bad_field(name, "a string");
  return std::string(value->get_string());
}

Result<std::optional<uint64_t>> number_field(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains(name);
  if (value == nullptr) return std::optional<uint64_t>();
  if (!value->is_int64() || value->get_int64() < 0) return bad_field(name, "a whole number");
  return std::optional(static_cast<uint64_t>(value->get_int64()));
}

Result<std::string> base64_field(const json::object& object, std::string_view name) {
  DRUMLIN_ASSIGN(const std::string text, text_field(object, name));
  std::string bytes;
  if (!base64_decode(text, bytes)) return bad_field(name, "padded base64");
  return bytes;
}

json::object entry_to_json(const Entry& entry) {
  json::object out;
  out["type"] = kTypes.at(static_cast<size_t>(entry.kind));
  if (!entry.container.empty())
    out[entry.in_namespace() ? "namespace" : "bucket"] = entry.container;
  if (entry.has_content()) {
    out["key"] = entry.key;
    out["size"] = entry.info.size;
    out["mtime"] = entry.info.modified;
    if (!entry.info.etag.empty()) out["etag"] = entry.info.etag;
    if (entry.info.part_bytes > 0) out["part_size"] = entry.info.part_bytes;
    if (entry.ttl_ms > 0) out["ttl"] = entry.ttl_ms;
  }
  for (const auto& [name, value] : entry.info.attributes) {
    const bool text = valid_utf8(value);
    json::value& group = out[text ? "attributes" : "attributes_base64"];
    if (group.is_null()) group.emplace_object();
    group.get_object()[name] = text ? value : base64_encode(value);
  }
  return out;
}

Result<Entry> entry_from_json(const json::object& object) {
  Entry entry;
  DRUMLIN_ASSIGN(std::string type, text_field(object, "type"));
  if (type.empty()) type = object.contains("namespace") ? "value" : "object";
  const auto* const known = std::find(kTypes.begin(), kTypes.end(), type);
  if (known == kTypes.end()) return bad_field("type", "object, value, bucket or namespace");
  entry.kind = static_cast<Entry::Kind>(known - kTypes.begin());
  DRUMLIN_ASSIGN(entry.container,
                 text_field(object, entry.in_namespace() ? "namespace" : "bucket"));
  DRUMLIN_TRY(read_attributes(object, entry));
  if (!entry.has_content()) return entry;
  DRUMLIN_ASSIGN(entry.key, text_field(object, "key"));
  if (entry.key.empty()) return bad_field("key", "present and not empty");
  DRUMLIN_ASSIGN(entry.info.etag, text_field(object, "etag"));
  for (const auto& [name, into] :
       {std::pair("size", &entry.info.size), std::pair("mtime", &entry.info.modified),
        std::pair("part_size", &entry.info.part_bytes)}) {
    DRUMLIN_ASSIGN(const auto number, number_field(object, name));
    *into = number.value_or(0);
  }
  DRUMLIN_TRY(read_api_fields(object, entry));
  return entry;
}

}  // namespace drumlin::transfer
