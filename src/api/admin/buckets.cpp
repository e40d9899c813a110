#include "api/admin/buckets.h"

#include <algorithm>
#include <optional>

#include "api/access/reach.h"
#include "api/answers.h"
#include "auth/principal.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

constexpr size_t kMaxBuckets = 1000;

}  // namespace

std::optional<store::ListBuckets> page_of_buckets(std::string_view target) {
  const auto query = parse_query(cut(target, '?').second);
  if (!query) return std::nullopt;
  store::ListBuckets out;
  for (const auto& [name, value] : *query) {
    if (name == "prefix") {
      out.prefix = value;
    } else if (name == "after") {
      out.after = value;
    } else if (name == "limit") {
      out.limit = parse_unsigned(value).value_or(0);
      if (out.limit < 1 || out.limit > kMaxBuckets) return std::nullopt;
    } else {
      return std::nullopt;
    }
  }
  return out;
}

std::string_view owner_name(const store::UserTable& users, uint64_t owner) {
  if (owner == shard::kRootUser) return "root";
  const shard::UserRecord* const user = users.user(owner);
  return user == nullptr ? std::string_view() : user->name;
}

Result<Response> list_buckets(const AdminCall& request) {
  const auto page = page_of_buckets(request.exchange.head().target);
  if (!page) return request.bad_request("known: prefix=P, after=NAME and limit=N, from 1 to 1000");
  const std::string& root_key = request.services.settings.root.access_key;
  const auto usage = request.ask(store::ListUsage{*page});
  const auto users = request.ask(store::GetUsers{});
  DRUMLIN_TRY(request.translate(usage.ok() ? users.status() : usage.status(),
                                {{Code::kUnsupported, 501, "NotSupportedYet"}},
                                {503, "Unavailable"}));
  std::vector<shard::BucketRecord> records;
  for (const store::BucketUsage& each : usage->buckets)
    records.push_back(each.bucket);
  const std::set<std::string> open = public_among(request.services.runtime, std::move(records));
  schema::BucketPage out{{}, usage->truncated, usage->counted};
  for (const store::BucketUsage& each : usage->buckets) {
    const shard::BucketRecord& bucket = each.bucket;
    out.buckets.push_back({bucket.name, std::string(owner_name(**users, bucket.owner)),
                           auth::canonical_user_id(bucket.owner, root_key), bucket.partitions,
                           open.contains(bucket.name), bucket.created, each.objects, each.bytes});
  }
  return respond_with(out);
}

}  // namespace drumlin::api
