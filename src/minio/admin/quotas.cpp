// `mc quota`: the limit on the bytes of a bucket. Its limit on objects is neither shown nor
// changed.
#include <algorithm>
#include <boost/json.hpp>

#include "minio/admin/requests.h"
#include "minio/admin/routes.h"
#include "shard/buckets/namespaces.h"
#include "store/repeat.h"

namespace drumlin::minio {
namespace {

// As in the API: sums of limits must not overflow.
constexpr uint64_t kMaxQuotaBytes = uint64_t{1} << 62U;

Result<shard::BucketRecord> find_bucket(AdminCall& call) {
  const std::string name = call.parameter("bucket");
  if (name.empty() || shard::is_namespace(name))
    return call.refuse({400, "InvalidBucketName"}, "name a bucket, as in ALIAS/BUCKET");
  Result<shard::BucketRecord> found = call.ask(store::GetBucket{name});
  if (!found.is(Code::kNotFound)) return found;
  return call.refuse({404, "NoSuchBucket"},
                     "bucket \"" + percent_encode(name) + "\" does not exist: create it first");
}

Status limit_bytes(AdminCall& call, uint64_t bytes) {
  DRUMLIN_ASSIGN(const shard::BucketRecord bucket, find_bucket(call));
  shard::Quota quota = shard::quota_of(bucket);
  quota.bytes = bytes == 0 ? shard::Quota::kNone : bytes;
  const store::Configure change{bucket.name, std::string(shard::kQuotaItem),
                                shard::quota_item(quota),
                                std::pair(bucket.incarnation, bucket.epoch)};
  return call.ask(change).status();
}

}  // namespace

Result<std::string> set_bucket_quota(AdminCall& call) {
  DRUMLIN_ASSIGN(const uint64_t bytes, parse_quota_request(call.body));
  if (bytes > kMaxQuotaBytes)
    return Status(Code::kInvalidArgument, "a quota is at most 4 EiB: clear it instead");
  call.subjects.push_back(bytes == 0 ? "no limit" : std::to_string(bytes) + " bytes");
  const auto change = [&] { return limit_bytes(call, bytes); };
  DRUMLIN_TRY(store::repeat_while_aborted(call.runtime.clock(), call.deadline(), change));
  return std::string();
}

Result<std::string> show_bucket_quota(AdminCall& call) {
  DRUMLIN_ASSIGN(const shard::BucketRecord bucket, find_bucket(call));
  const uint64_t limit = shard::quota_of(bucket).bytes;
  const bool limited = limit != shard::Quota::kNone;
  // To MinIO's clients 0 means no limit, so a limit of 0 is shown as 1.
  const uint64_t bytes = limited ? std::max<uint64_t>(limit, 1) : 0;
  boost::json::object out{{"quota", bytes}, {"size", bytes}, {"rate", 0}, {"requests", 0}};
  if (limited) out["quotatype"] = "hard";
  return boost::json::serialize(out);
}

}  // namespace drumlin::minio
