// The canonical forms of AWS Signature Version 4, in the flavour of S3: path, names and values of the query are decoded
// once and encoded again, all but unreserved characters; the path is never normalised.
// https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html
//
// Not every client signs that form, and a proxy may write a target anew on its way. So there are several forms of each
// part, the prescribed one first and none twice. Each of them decodes to what the request means: whichever was signed,
// it was signed for this request. `most`: how many are wanted; nearly always the first is the one that was signed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/uri.h"
#include "base/time.h"

namespace drumlin::auth {

struct HeaderView {
  std::string_view name;
  std::string_view value;
};

// A request as its signature sees it. Only views: this room knows no HTTP library.
struct RequestView {
  std::string_view method;
  std::string_view target;  // raw: path, and "?query" if there is one
  std::span<const HeaderView> headers;
  // Of x-amz-date, or without that header of Date, if it holds a date as HTTP writes them.
  std::optional<WallTime> date{};
  std::string_view bucket = {};  // that the host names, and the path does not; Version 2 signs it
  // Hex, of the whole body if that is known. For requests that do not say it.
  std::string_view body_sha256 = {};
};

// All values of a header, trimmed. `name` is lower case.
std::vector<std::string_view> values_of(const RequestView& request, std::string_view name);

// Encoded as prescribed; as sent, if that is another text.
std::vector<std::string> path_forms(std::string_view path, size_t most);

// Sorted by encoded name and value, where "k" becomes "k="; the same with names and values as sent; all as sent.
// Parameters named `without` are left out (X-Amz-Signature of a presigned request).
std::vector<std::string> query_forms(std::string_view query, std::string_view without, size_t most);

// "name:value\n" per name of `signed_headers` (lower case, ascending): values trimmed, runs of spaces folded, those of one
// name joined by commas; the same with the inner spaces as sent; and with the host as clients and proxies write it: in lower
// case, without the port that goes without saying or with either of the two, and each of these for X-Forwarded-Host. That is
// no loss: Host chooses nothing here, so a sender may write what he likes into it. None if the request lacks a signed header.
std::vector<std::string> header_forms(std::span<const HeaderView> headers,
                                      std::span<const std::string_view> signed_headers,
                                      size_t most);

struct CanonicalRequest {
  std::string_view method;
  std::string_view path;  // these three in one of the forms above
  std::string_view query;
  std::string_view headers;
  std::string_view signed_headers;  // "host;x-amz-date"
  std::string_view payload;         // hex SHA-256, or one of the constants that stand for it
};
std::string canonical_request(const CanonicalRequest& request);

// "20130524T000000Z", and back; nothing if it is not a real time in just that form.
std::string format_amz_date(WallTime time);
std::optional<WallTime> parse_amz_date(std::string_view text);

}  // namespace drumlin::auth
