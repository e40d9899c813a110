// The query of a request that names its subject by bucket=B or namespace=N. Internal to the room.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include "api/kv/call.h"
#include "base/text/uri.h"

namespace drumlin::api {

class BucketQuery {
 public:
  // Refuses a query that does not name exactly one subject.
  static Result<BucketQuery> of(const KvCall& call);

  const std::string& bucket() const { return bucket_; }
  const Parameters& all() const { return parameters_; }
  std::string text(std::string_view name) const;  // empty if the parameter is absent
  // Returns `fallback` if the parameter is absent.
  Result<uint32_t> number(std::string_view name, uint32_t fallback, uint32_t min,
                          uint32_t max) const;

  store::Call store_call() const { return call_.on(bucket_); }

 private:
  explicit BucketQuery(const KvCall& call) : call_(call) {}
  const KvCall& call_;
  std::string bucket_;
  Parameters parameters_;
};

// As RouteCall::translate(). `verb` completes "you may not ... the bucket".
Status translate_for_bucket(const KvCall& call, const std::string& bucket, const Status& why,
                            std::string_view verb);

// Refuses an invalid name of a group or an index.
Status check_name(const KvCall& call, std::string_view name);

}  // namespace drumlin::api
