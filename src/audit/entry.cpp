#include "audit/entry.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text/utc.h"
#include "observe/escape.h"
#include "observe/log.h"

namespace drumlin::audit {
namespace {

// A bucket and the longest key, percent-encoded. Strangers can send more.
constexpr size_t kMaxTextBytes = 3400;

bool needs_care(char c) {
  return c < ' ' || c > '~' || c == '"' || c == '\\';
}

void append_string(std::string& out, std::string_view text, size_t max = kMaxTextBytes) {
  text = text.substr(0, max);
  out += '"';
  if (std::none_of(text.begin(), text.end(), needs_care)) {
    out += text;
  } else {
    std::string escaped;
    for (const char c : observe::json_safe(text)) {
      if (c == '"' || c == '\\') escaped += '\\';
      if (static_cast<unsigned char>(c) < ' ') {
        escaped += fmt::format("\\u{:04x}", static_cast<int>(c));
      } else {
        escaped += c;
      }
    }
    out += observe::escape_controls(escaped);
  }
  out += '"';
}

// Nothing if all texts are empty.
void append_list(std::string& out, std::string_view name, std::span<const std::string> texts,
                 size_t max = kMaxTextBytes) {
  if (std::ranges::all_of(texts, &std::string::empty)) return;
  out.append(",\"").append(name).append("\":[");
  for (const std::string& text : texts) {
    append_string(out, text, max);
    out += ',';
  }
  out.back() = ']';
}

std::string_view name_of(Outcome outcome) {
  constexpr std::array<std::string_view, 4> kNames = {"success", "failed", "denied", "unknown"};
  return kNames.at(static_cast<size_t>(outcome));
}

Outcome worst_of(const Details& details) {
  return details.results.empty() ? Outcome::kSuccess : std::ranges::max(details.results);
}

std::string_view result_of(const Entry& entry) {
  if (entry.denied) return name_of(Outcome::kDenied);
  const Outcome whole = outcome_of(entry.status);
  if (whole != Outcome::kSuccess || entry.details == nullptr) return name_of(whole);
  const Outcome worst = worst_of(*entry.details);
  const bool any_done = std::ranges::count(entry.details->results, Outcome::kSuccess) > 0;
  return worst != Outcome::kSuccess && any_done ? "partial" : name_of(worst);
}

void append_details(std::string& out, const Details& details, Outcome whole) {
  const auto add = [&out](std::string_view name, std::string_view value) {
    if (value.empty()) return;
    out += name;
    append_string(out, value);
  };
  if (worst_of(details) != Outcome::kSuccess) {
    std::vector<std::string> names;
    for (const Outcome each : details.results)
      names.emplace_back(name_of(each));
    append_list(out, "results", names);
  }
  append_list(out, "sources", details.sources);
  append_list(out, "versions", details.versions);
  append_list(out, "reads", details.reads);
  add(",\"version\":", details.version);
  if (details.bypasses_governance) out += ",\"bypass_governance\":true";
  // Only callers who may write policies get that much text into the log.
  if (whole == Outcome::kSuccess || whole == Outcome::kUnknown)
    append_list(out, "policies", details.policies, SIZE_MAX);
  add(",\"issuer\":", details.token.issuer);
  add(",\"subject\":", details.token.subject);
  add(",\"created_user\":", details.token.created_user);
}

}  // namespace

Outcome outcome_of(int status) {
  if (status == 0 || status == 500) return Outcome::kUnknown;
  if (status < 400) return Outcome::kSuccess;
  return status == 401 || status == 403 || status == 429 ? Outcome::kDenied : Outcome::kFailed;
}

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
  append_list(out, "keys", entry.keys);
  if (entry.details != nullptr) append_details(out, *entry.details, outcome_of(entry.status));
  add(",\"result\":", result_of(entry));
  out.append(",\"status\":").append(std::to_string(entry.status));
  if (!entry.error.empty()) add(",\"error\":", entry.error);
  add(",\"request_id\":", entry.request_id);
  out.append(",\"node\":").append(std::to_string(node));
}

}  // namespace drumlin::audit
