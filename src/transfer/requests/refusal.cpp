#include "transfer/requests/refusal.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/text.h"
#include "client/documents.h"
#include "http/retry_after.h"
#include "transfer/text.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

constexpr Duration kMaxRetryAfter = 60s;

Code code_of(int status) {
  switch (status) {
    case 401:
    case 403:
      return Code::kPermissionDenied;
    case 404:
      return Code::kNotFound;
    case 405:
    case 501:
      return Code::kUnsupported;
    case 409:
      return Code::kAlreadyExists;
    case 412:
      return Code::kFailedPrecondition;
    case 413:
    case 416:
      return Code::kTooLarge;
    case 200:  // with an error document
    case 500:
      return Code::kIo;
    case 408:
    case 429:
    case 502:
    case 503:
    case 504:
      return Code::kUnavailable;
    case 507:
      return Code::kNoSpace;
    default:
      return Code::kInvalidArgument;
  }
}

// A 409 that only reports another request to the same key or bucket. CompleteMultipartUpload cannot
// be repeated after it.
bool is_transient_conflict(std::string_view method, const std::string& code) {
  return method != "POST" && (code == "ConditionalRequestConflict" || code == "OperationAborted");
}

// The token service wraps it in ErrorResponse.
XmlElement error_in(std::string_view body) {
  auto root = parse_xml(body);
  if (!root.ok()) return {};
  if (root->name == "ErrorResponse") return {"Error", {}, root->items("Error")};
  return root->name == "Error" ? std::move(*root) : XmlElement();
}

}  // namespace

Refusal Refusal::of(std::string_view url, std::string_view method,
                    const http::Client::Response& response, WallTime now) {
  const int status = response.head.status;
  const http::Headers& headers = response.head.headers;
  const XmlElement error = error_in(response.body);
  Refusal out;
  out.code = error.get("Code");
  // Amazon answers the latter for a bucket in a region that has to be enabled.
  out.is_redirect = status / 100 == 3 || out.code == "IllegalLocationConstraintException";
  if (status == 400) out.region = error.get("Region");
  if (out.region.empty() && (status == 400 || out.is_redirect))
    out.region = headers.get("x-amz-bucket-region");
  out.endpoint = headers.has("Location") ? headers.get("Location") : error.get("Endpoint");
  // The answer to HEAD has no code.
  out.is_throttled = status == 429 || out.code.starts_with("SlowDown") ||
                     out.code == "Throttling" || (status == 503 && method == "HEAD");
  out.retry_after = http::retry_after(headers, now, kMaxRetryAfter);

  std::string reason = response.body.substr(0, 300);
  if (reason.empty()) reason = http::reason_phrase(status);
  if (!error.name.empty()) {
    reason = fmt::format("{}: {}", out.code, error.get("Message"));
  } else if (const auto document = client::parse_error_document(response.body);
             document && !document->message.empty()) {
    reason = fmt::format("{}: {}", http::reason_phrase(status), document->message);
  }
  const bool passes =
      out.is_throttled || out.code == "RequestTimeout" || is_transient_conflict(method, out.code);
  // Servers answer a full quota with 400 or 403.
  out.failure = {passes ? Code::kUnavailable : code_of(status),
                 out.code.ends_with("QuotaExceeded") ? Reason::kOverQuota : Reason::kNone,
                 fmt::format("{} answers {} {}", url, status, printable(reason))};
  return out;
}

}  // namespace drumlin::transfer
