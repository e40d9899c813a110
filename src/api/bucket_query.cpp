#include "api/bucket_query.h"
#include <fmt/format.h>
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "base/text/text.h"

namespace drumlin::api {

Result<BucketQuery> BucketQuery::of(const KvCall& call) {
  BucketQuery out(call);
  out.parameters_ = parameters_of(call.exchange.head().target);
  size_t named = 0;
  for (const auto& [name, value] : out.parameters_) {
    if (name != "bucket" && name != "namespace") continue;
    if (!value.empty()) out.bucket_ = name == "bucket" ? value : shard::bucket_of_namespace(value);
    ++named;
  }
  if (named == 1 && !out.bucket_.empty() && !shard::is_internal(out.bucket_)) return out;
  return call.bad_request("wanted: one bucket=B or namespace=N");
}

std::string BucketQuery::text(std::string_view name) const {
  for (const auto& [each, value] : parameters_) {
    if (each == name) return value;
  }
  return {};
}

Result<uint32_t> BucketQuery::number(std::string_view name, uint32_t fallback, uint32_t min,
                                     uint32_t max) const {
  const std::string digits = text(name);
  if (digits.empty()) return fallback;
  const auto out = parse_unsigned(digits);
  if (out && *out >= min && *out <= max) return static_cast<uint32_t>(*out);
  return call_.bad_request(fmt::format("{} is a number from {} to {}", name, min, max));
}

Status translate_for_bucket(const KvCall& call, const std::string& bucket, const Status& why,
                            std::string_view verb) {
  if (why.ok()) return {};
  const bool is_namespace = shard::is_namespace(bucket);
  const std::string named = is_namespace
                                ? "namespace " + api::in_quotes(shard::namespace_of_bucket(bucket))
                                : "bucket " + api::in_quotes(bucket);
  if (why.is(Code::kNotFound)) {
    return call.refuse(404, is_namespace ? "NoSuchNamespace" : "NoSuchBucket",
                       "there is no " + named);
  }
  if (why.is(Code::kPermissionDenied))
    return call.refuse(403, "Forbidden", fmt::format("you may not {} the {}", verb, named));
  return translate_change_error(call, why, "Conflict");
}

Status check_name(const KvCall& call, std::string_view name) {
  constexpr size_t kMaxBytes = 64;
  if (!name.empty() && name.size() <= kMaxBytes && percent_encode(name, false) == name) return {};
  return call.refuse(400, "InvalidName",
                     "a name has 1 to 64 letters, digits, \"-\", \"_\" or \".\"");
}

}  // namespace drumlin::api
