// Adds the headers of a bucket's CORS rules to responses, so that browsers let scripts of other
// sites read them. Internal to the room.
// https://docs.aws.amazon.com/AmazonS3/latest/API/RESTOPTIONSobject.html
#pragma once

#include <memory>
#include <string_view>

#include "s3/config/cors_rules.h"
#include "s3/config/parsed_documents.h"
#include "s3/protocol/request.h"

namespace drumlin::s3 {

// The name of the subresource, and of the item in shard::BucketRecord.
inline constexpr std::string_view kCorsItem = "cors";

class Cors {
 public:
  // `store` must outlive this object. `default_origins` are allowed where there are no rules.
  Cors(store::Store& store, const std::vector<std::string>& default_origins)
      : store_(store),
        defaults_(std::make_shared<CorsRules>(CorsRules::open_to(default_origins))) {}

  // Answers a preflight request. It reveals nothing about the object, and needs no credentials.
  // kBadRequest; kAccessForbidden. Yields.
  Outcome<Response> preflight(const http::RequestHead& head, const Target& target,
                              Instant deadline);

  // Adds the CORS headers for an ordinary request; `bucket` may be empty.
  // Yields if the bucket is not cached.
  void add_headers(const http::RequestHead& head, std::string_view bucket, Instant deadline,
                   http::Headers& answer);

 private:
  // The bucket's rules, or else the defaults, which may have none. kNotFound only without defaults.
  Result<std::shared_ptr<const CorsRules>> rules_of(std::string_view bucket, bool now,
                                                    Instant deadline);

  store::Store& store_;
  const std::shared_ptr<const CorsRules> defaults_;
  ParsedDocuments<CorsRules> rules_;
};

}  // namespace drumlin::s3
