#include "sim/workload/own_keys/session_token.h"

#include <fmt/format.h>

#include "auth/canonical.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "http/client.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {
namespace {

// auth::sign() signs only for the service "s3".
http::RequestHead signed_for_sts(const std::string& host, std::string_view query,
                                 const auth::Credentials& key, WallTime now) {
  constexpr std::string_view kSigned = "host;x-amz-date";
  const std::string date = auth::format_amz_date(now);
  const std::string scope = date.substr(0, 8) + "/us-east-1/sts/aws4_request";
  const std::string canonical = auth::canonical_request(
      {"GET", "/", query, fmt::format("host:{}\nx-amz-date:{}\n", host, date), kSigned,
       hex(as_view(sha256({})))});
  std::string secret = "AWS4" + key.secret_key;
  for (const std::string_view part : split(scope, '/'))
    secret = std::string(as_view(hmac_sha256(secret, part)));
  const std::string text =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, hex(as_view(sha256(canonical))));
  http::RequestHead head;
  head.method = "GET";
  head.target = fmt::format("/?{}", query);
  head.headers.append("Host", host);
  head.headers.append("x-amz-date", date);
  head.headers.append(
      "Authorization",
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                  key.access_key, scope, kSigned, hex(as_view(hmac_sha256(secret, text)))));
  return head;
}

}  // namespace

std::optional<SessionToken> get_session_token(Runtime& runtime, const Endpoint& node,
                                              const auth::Credentials& key,
                                              std::string_view policy) {
  http::ClientLimits limits;
  limits.connect_timeout = 1s;
  http::Client client(runtime, node, limits);
  const std::string query = fmt::format(
      "Action=GetSessionToken&{}Version=2011-06-15",
      policy.empty() ? "" : "Policy=" + percent_encode(policy, /*keep_slash=*/false) + "&");
  const http::RequestHead head =
      signed_for_sts(node.to_string(), query, key, runtime.clock().wall());
  const auto response =
      client.request(head, {}, after(runtime.clock(), S3Client::kPatience), 1 << 20);
  if (!response.ok() || response->head.status != 200) return std::nullopt;
  const auto field = [&](std::string_view name) {
    return xml_elements(response->body, name).at(0);
  };
  return SessionToken{{field("AccessKeyId"), field("SecretAccessKey")},
                      field("SessionToken"),
                      parse_rfc3339(field("Expiration")).value()};
}

}  // namespace drumlin::sim
