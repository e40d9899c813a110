#include "sim/workload/rounds/version_list.h"

#include <fmt/format.h>

#include "base/text/uri.h"

namespace drumlin::sim {
namespace {

constexpr size_t kMaxListedItems = 1000;  // a list with more repeats itself

// Versions and markers are in one sequence, so xml_elements() cannot keep their order.
void add_listed_versions(std::string_view page, std::vector<std::string>& lines) {
  for (size_t at = page.find("<Key>"); at != std::string_view::npos;
       at = page.find("<Key>", at + 1)) {
    const std::string_view before = page.substr(0, at);
    const size_t marker = before.rfind("<DeleteMarker>");
    const size_t version = before.rfind("<Version>");
    const bool is_marker =
        version == std::string_view::npos || (marker != std::string_view::npos && marker > version);
    const std::string_view item = page.substr(is_marker ? marker : version);
    lines.push_back(version_line(first_xml_element(item, "Key"),
                                 first_xml_element(item, "VersionId"), is_marker));
  }
}

}  // namespace

bool set_versioning(RoundClient& client, const std::string& bucket, bool enabled) {
  const std::string body =
      fmt::format("<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>",
                  enabled ? "Enabled" : "Suspended");
  return client.expect(200, {"PUT", bucket + "?versioning", body}).has_value();
}

bool enable_object_lock(RoundClient& client, const std::string& bucket, std::string_view rule) {
  const std::string body = fmt::format(
      "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>{}"
      "</ObjectLockConfiguration>",
      rule);
  return client.expect(200, {"PUT", bucket + "?object-lock", body}).has_value();
}

std::string version_line(std::string_view key, std::string_view id, bool marker) {
  return fmt::format("{} {}{}", key, id, marker ? " marker" : "");
}

std::optional<VersionList> list_all_versions(RoundClient& client, const std::string& bucket,
                                             uint64_t max_keys, bool with_delimiter) {
  const std::string target = fmt::format("{}?versions&max-keys={}{}", bucket, max_keys,
                                         with_delimiter ? "&delimiter=%2F" : "");
  VersionList out;
  for (std::string from; out.versions.size() + out.prefixes.size() < kMaxListedItems;) {
    const auto page = client.expect(200, {"GET", target + from});
    if (!page) return std::nullopt;
    add_listed_versions(page->body, out.versions);
    for (const std::string& each : xml_elements(page->body, "CommonPrefixes"))
      out.prefixes.push_back(first_xml_element(each, "Prefix"));
    if (first_xml_element(page->body, "IsTruncated") != "true") break;
    from = "&key-marker=" + percent_encode(first_xml_element(page->body, "NextKeyMarker"));
    const std::string id = first_xml_element(page->body, "NextVersionIdMarker");
    if (!id.empty()) from += "&version-id-marker=" + id;
  }
  return out;
}

}  // namespace drumlin::sim
