// The CORS rules of a bucket: which scripts of other sites may use it from a browser. Pure.
// Internal to the room.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/ManageCorsUsing.html
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message.h"
#include "s3/protocol/errors.h"

namespace drumlin::s3 {

struct CorsRule {
  std::string id;                    // empty: none
  std::vector<std::string> headers;  // allowed request headers; each may hold one "*"
  std::vector<std::string> methods;
  std::vector<std::string> origins;  // each may hold one "*"
  std::vector<std::string> exposed;  // response headers that scripts may read
  std::optional<uint32_t> max_age;   // seconds for which a browser may cache a preflight
};

class CorsRules {
 public:
  // From the document of PutBucketCors. kMalformedXml; kInvalidRequest says what is wrong.
  static Outcome<CorsRules> parse(std::string_view document);
  // Allows any request from these origins. Each may hold one "*".
  static CorsRules open_to(const std::vector<std::string>& origins);
  std::string to_document() const;

  const std::vector<CorsRule>& rules() const { return rules_; }

  // Returns the response headers of the first rule that allows the request, or nullopt.
  std::optional<http::Headers> allow(std::string_view origin, std::string_view method) const;
  // The same for a preflight request. `headers`: the names that the request will have, as the
  // browser lists them.
  std::optional<http::Headers> allow_preflight(std::string_view origin, std::string_view method,
                                               std::string_view headers) const;

 private:
  std::vector<CorsRule> rules_;
};

// Methods that a rule can allow.
bool is_cors_method(std::string_view method);

// Adds Vary to a response that depends on the origin, so that caches keep its variants apart.
void add_cors_vary(http::Headers& headers);

}  // namespace drumlin::s3
