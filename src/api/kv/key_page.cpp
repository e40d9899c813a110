#include "api/kv/key_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <boost/json/serialize.hpp>
#include <cstring>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "base/text/utf8.h"
#include "store/ranges.h"

namespace drumlin::api {
namespace {

// Whether the text is ASCII without control characters, quotes and backslashes.
bool needs_no_escapes(std::string_view text) {
  // Signed, so that bytes above 127 are less than a space.
  using Bytes = signed char __attribute__((vector_size(16)));
  const auto special = [](auto bytes) { return (bytes < ' ') | (bytes == '"') | (bytes == '\\'); };
  Bytes found = {};
  for (Bytes bytes; text.size() >= sizeof(bytes); text.remove_prefix(sizeof(bytes))) {
    std::memcpy(&bytes, text.data(), sizeof(bytes));
    found |= special(bytes);
  }
  const auto halves = std::bit_cast<std::array<uint64_t, 2>>(found);
  return (halves[0] | halves[1]) == 0 && std::ranges::none_of(text, [&](char rest) {
           return special(static_cast<signed char>(rest)) != 0;
         });
}

// `before`: the JSON up to the string.
void append_string(std::string_view before, std::string_view text, std::string& out) {
  out += before;
  if (needs_no_escapes(text)) {
    out.append(1, '"').append(text).append(1, '"');
  } else {
    out += boost::json::serialize(boost::json::string_view(text));
  }
}

void append_number(std::string_view before, uint64_t number, std::string& out) {
  const fmt::format_int digits(number);
  out.append(before).append(digits.data(), digits.size());
}

}  // namespace

void append_entry(const shard::ListedKey& item, bool with_value, std::string& out) {
  append_string(item.common_prefix ? R"({"prefix":)" : R"({"key":)", item.key, out);
  if (!item.common_prefix) {
    append_number(R"(,"version":)", item.version, out);
    append_number(R"(,"created":)", shard::created_of(item), out);
    append_number(R"(,"size":)", item.size, out);
    append_string(R"(,"modified":)", rfc3339(item.modified), out);
    if (with_value && needs_no_escapes(item.value)) {
      out.append(R"(,"value":")").append(item.value).append(1, '"');
    } else if (with_value && valid_utf8(item.value)) {
      append_string(R"(,"value":)", item.value, out);
    } else if (with_value) {
      append_string(R"(,"value_base64":)", base64_encode(item.value), out);
    }
  }
  out += '}';
}

std::string page_json(const store::ListObjects& list, const store::Listing& page,
                      std::string_view cursor) {
  constexpr size_t kEntryBytes = 128;  // besides key and value
  size_t bytes = 4 * kEntryBytes + cursor.size();
  for (const shard::ListedKey& item : page.items)
    bytes += kEntryBytes + item.key.size() + item.value.size();
  std::string out;
  out.reserve(bytes);
  out += R"({"keys":[)";
  std::string prefixes;
  for (const shard::ListedKey& item : page.items) {
    if (item.common_prefix) {
      append_string(prefixes.empty() ? "" : ",", item.key, prefixes);
    } else {
      if (out.back() != '[') out += ',';
      append_entry(item, list.value_bytes != 0, out);
    }
  }
  if (!list.delimiter.empty()) out.append(R"(],"prefixes":[)").append(prefixes);
  out += page.truncated ? R"(],"truncated":true)" : R"(],"truncated":false)";
  if (page.truncated) append_string(R"(,"next":)", page.items.back().key, out);
  append_string(R"(,"digest":)", store::digest_of(page), out);
  if (!cursor.empty()) append_string(R"(,"cursor":)", cursor, out);
  out += '}';
  return out;
}

}  // namespace drumlin::api
