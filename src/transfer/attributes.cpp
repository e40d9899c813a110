#include "transfer/attributes.h"

#include <algorithm>

#include "auth/canonical.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "transfer/text.h"
#include "xml/element.h"

namespace drumlin::transfer {

bool is_attribute(std::string_view name) {
  static constexpr std::string_view kNames[] = {"cache-control",
                                                "content-disposition",
                                                "content-encoding",
                                                "content-language",
                                                "content-type",
                                                "expires",
                                                "x-amz-storage-class",
                                                "x-amz-website-redirect-location",
                                                kKmsKeyId,
                                                kEncryption,
                                                kTags,
                                                kLegalHold,
                                                kLockMode,
                                                kLockDate,
                                                kExpiry};
  return name.starts_with("x-amz-meta-") ||
         std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
}

std::string value_of(const Attributes& attributes, const std::string& name) {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string() : found->second;
}

Attributes attributes_of(const http::Headers& headers, WallTime now) {
  Attributes out;
  for (const http::Header header : headers) {
    const std::string name = lower(header.name);
    if (!is_attribute(name) || name == kTags) continue;
    if (name == kLegalHold && header.value != "ON") continue;
    // The name of a tier means nothing to another server.
    if (name == "x-amz-storage-class" &&
        (header.value == "STANDARD" || headers.has("x-drumlin-tier")))
      continue;
    const auto [at, added] = out.emplace(name, header.value);
    if (!added) at->second.append(",").append(header.value);
  }
  if (const auto until = parse_time(value_of(out, kLockDate)); until && *until <= now) {
    out.erase(kLockMode);
    out.erase(kLockDate);
  }
  return out;
}

Attributes without_lock(Attributes attributes) {
  for (const char* name : {kLegalHold, kLockMode, kLockDate})
    attributes.erase(name);
  return attributes;
}

std::string metadata_fingerprint(const Attributes& attributes) {
  std::string out = fingerprint({});
  for (const auto& [name, value] : attributes) {
    if (name.starts_with(kEncryption) || name == kLockMode || name == kLockDate) continue;
    if (name == kExpiry || (value.empty() && !name.starts_with("x-amz-meta-"))) continue;
    // Servers differ in the type that they give to an object without one.
    if (name == "content-type" && value.ends_with("/octet-stream")) continue;
    // Some servers store this encoding of the request; Drumlin does not.
    if (name == "content-encoding" && value == "aws-chunked") continue;
    out = fingerprint({out, name, value});
  }
  return out;
}

bool is_kept_alike(const Attributes& original, const Attributes& copy) {
  // The target's clock starts a copy's time to live, and may be as far off as signatures allow.
  constexpr Duration kClockTolerance = 15min;
  const auto wanted = parse_time(value_of(original, kExpiry));
  const auto stored = parse_time(value_of(copy, kExpiry));
  if (wanted && stored && *stored < *wanted - kClockTolerance) return false;
  return (copy.contains(kEncryption) || !original.contains(kEncryption)) &&
         copy.contains(kExpiry) == original.contains(kExpiry);
}

Result<std::string> parse_tagging(std::string_view document) {
  DRUMLIN_ASSIGN(const XmlElement tagging, parse_xml(document, "Tagging"));
  std::map<std::string, std::string> sorted;
  for (const XmlElement& tag : tagging.items("TagSet"))
    sorted[tag.get("Key")] = tag.get("Value");
  std::string out;
  for (const auto& [name, value] : sorted) {
    if (!out.empty()) out += '&';
    out += percent_encode(name, false) + "=" + percent_encode(value, false);
  }
  return out;
}

std::string tagging_document(std::string_view tags) {
  std::string set;
  for (const auto& [name, value] : parse_query(tags).value_or(Parameters()))
    set += xml_element("Tag", xml_text("Key", name) + xml_text("Value", value));
  return xml_element("Tagging", xml_element("TagSet", set));
}

std::string bare_etag(std::string_view etag) {
  if (etag.starts_with('"')) etag.remove_prefix(1);
  if (etag.ends_with('"')) etag.remove_suffix(1);
  return std::string(etag);
}

}  // namespace drumlin::transfer
