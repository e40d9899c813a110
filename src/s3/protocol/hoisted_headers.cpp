#include "s3/protocol/hoisted_headers.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "s3/body/checksum.h"
#include "s3/protocol/attributes.h"

namespace drumlin::s3 {
namespace {

// JavaScript's presigner, which knows no body, adds the checksum of an empty one. It says nothing
// of what is then sent, and S3 passes over it.
bool is_checksum_of_nothing(std::string_view name, std::string_view value) {
  if (http::iequals(name, "x-amz-sdk-checksum-algorithm")) return true;
  constexpr std::string_view kPrefix = "x-amz-checksum-";
  const auto kind = checksum_kind(name.substr(std::min(kPrefix.size(), name.size())));
  return kind.has_value() && http::iequals(name, checksum_header(*kind)) &&
         value == compute_checksum(*kind, "");
}

}  // namespace

Outcome<std::optional<http::RequestHead>> with_hoisted_headers(const http::RequestHead& head,
                                                               const Target& target) {
  static constexpr std::array<std::string_view, 7> kOfTheSignature = {
      "X-Amz-Algorithm",     "X-Amz-Credential", "X-Amz-Date",          "X-Amz-Expires",
      "X-Amz-SignedHeaders", "X-Amz-Signature",  "X-Amz-Content-Sha256"};
  const bool version_2 = target.query.has("AWSAccessKeyId");
  const auto is_header = [&](std::string_view name, std::string_view value) {
    if (!http::iequals(name.substr(0, 6), "x-amz-")) {
      return version_2 && !head.headers.has(name) &&
             (http::iequals(name, "content-type") || http::iequals(name, "content-md5"));
    }
    return head.headers.find(name) != value && !is_checksum_of_nothing(name, value) &&
           std::none_of(kOfTheSignature.begin(), kOfTheSignature.end(),
                        [&](std::string_view each) { return http::iequals(name, each); });
  };
  std::optional<http::RequestHead> out;
  for (const auto& [name, sent] : target.query.items()) {
    // Version 2 signs "name:value" without the blanks around the value. So these must not count,
    // and a name must not take over a part of its value.
    const std::string_view value = trim(sent);
    if (!is_header(name, value)) continue;
    if (!can_be_header(name, value)) {
      return invalid_argument("A parameter holds characters that a header cannot hold.",
                              percent_encode(name), percent_encode(value));
    }
    if (!out.has_value()) out = head;
    out->headers.append(name, value);
  }
  return out;
}

}  // namespace drumlin::s3
