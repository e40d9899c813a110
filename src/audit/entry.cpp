#include "audit/entry.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/utc.h"
#include "observe/log.h"

namespace drumlin::audit {
namespace {

// A bucket and the longest key, percent-encoded. Strangers can send more.
constexpr size_t kMaxTextBytes = 3400;

bool needs_care(char c) {
  return c < ' ' || c > '~' || c == '"' || c == '\\';
}

void append_string(std::string& out, std::string_view text) {
  text = text.substr(0, kMaxTextBytes);
  out += '"';
  if (std::none_of(text.begin(), text.end(), needs_care)) {
    out += text;
  } else {
    for (const char c : observe::json_safe(text)) {
      if (c == '"' || c == '\\') out += '\\';
      if (static_cast<unsigned char>(c) < ' ') {
        out += fmt::format("\\u{:04x}", static_cast<int>(c));
      } else {
        out += c;
      }
    }
  }
  out += '"';
}

std::string_view result_of(int status) {
  if (status == 0 || status == 500) return "unknown";
  if (status < 400) return "success";
  return status == 401 || status == 403 || status == 429 ? "denied" : "failed";
}

}  // namespace

void append_fields(std::string& out, const Entry& entry, uint64_t node) {
  const auto add = [&out](std::string_view name, std::string_view value) {
    out += name;
    append_string(out, value);
  };
  add("{\"time\":", rfc3339(entry.time));
  add(",\"user\":", entry.root ? "root" : entry.user);
  if (entry.root) out += ",\"root\":true";
  add(",\"key\":", entry.access_key);
  add(",\"address\":", entry.address);
  add(",\"port\":", entry.port);
  add(",\"method\":", entry.method);
  add(",\"action\":", entry.action);
  add(",\"resource\":", entry.resource);
  if (!entry.source.empty()) add(",\"source\":", entry.source);
  for (const std::string& key : entry.keys)
    add(&key == entry.keys.data() ? ",\"keys\":[" : ",", key);
  if (!entry.keys.empty()) out += ']';
  add(",\"result\":", entry.denied ? "denied" : result_of(entry.status));
  out.append(",\"status\":").append(std::to_string(entry.status));
  if (!entry.error.empty()) add(",\"error\":", entry.error);
  add(",\"request_id\":", entry.request_id);
  out.append(",\"node\":").append(std::to_string(node));
}

}  // namespace drumlin::audit
