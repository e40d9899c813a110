#include "s3/config/cors.h"

#include <utility>

namespace drumlin::s3 {
namespace {

Error preflight_refused(std::string_view why, std::string_view method, const Target& target) {
  return Error(ErrorCode::kAccessForbidden, "CORSResponse: " + std::string(why))
      .with("Method", std::string(method))
      .with("ResourceType", target.key.empty() ? "BUCKET" : "OBJECT");
}

}  // namespace

Result<std::shared_ptr<const CorsRules>> Cors::rules_of(std::string_view bucket, bool now,
                                                        Instant deadline) {
  Result<store::BucketItem> item = Status(Code::kNotFound);
  if (!bucket.empty()) {
    item = store_.ask(store::GetBucketItem{std::string(bucket), std::string(kCorsItem), now},
                      store::for_front(deadline));
  }
  if (item.is(Code::kNotFound) && !defaults_->rules().empty()) return defaults_;
  DRUMLIN_TRY(item.status());
  return item->value.empty() ? defaults_ : rules_.get(item->value);
}

Outcome<Response> Cors::preflight(const http::RequestHead& head, const Target& target,
                                  Instant deadline) {
  const std::string_view origin = head.headers.get("Origin");
  if (origin.empty()) {
    return Error(ErrorCode::kBadRequest, "Insufficient information. Origin request header needed.");
  }
  const auto method = head.headers.find("Access-Control-Request-Method");
  if (!method || !is_cors_method(*method)) {
    return Error(ErrorCode::kBadRequest,
                 "Invalid Access-Control-Request-Method: " + std::string(method.value_or("null")));
  }
  const auto rules = rules_of(target.bucket, /*now=*/true, deadline);
  if (rules.is(Code::kNotFound)) return preflight_refused("Bucket not found", *method, target);
  if (!rules.ok()) return from_store(rules.status());
  if ((*rules)->rules().empty()) {
    return preflight_refused("CORS is not enabled for this bucket.", *method, target);
  }
  auto headers = (*rules)->allow_preflight(origin, *method,
                                           head.headers.get("Access-Control-Request-Headers"));
  if (!headers) {
    return preflight_refused(
        "This CORS request is not allowed. This is usually because the evalution of Origin, "
        "request method / Access-Control-Request-Method or Access-Control-Request-Headers are not "
        "whitelisted by the resource's CORS spec.",
        *method, target);
  }
  Response response;
  response.headers = std::move(*headers);
  return response;
}

void Cors::add_headers(const http::RequestHead& head, std::string_view bucket, Instant deadline,
                       http::Headers& answer) {
  const auto rules = rules_of(bucket, /*now=*/false, deadline);
  if (!rules.ok() || (*rules)->rules().empty()) return;
  const auto origin = head.headers.find("Origin");
  const auto allowed = origin ? (*rules)->allow(*origin, head.method) : std::nullopt;
  if (!allowed) {
    add_cors_vary(answer);
    return;
  }
  for (const http::Header& header : *allowed)
    answer.append(header.name, header.value);
}

}  // namespace drumlin::s3
