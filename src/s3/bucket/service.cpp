// Operations of the service: ListBuckets.
#include <algorithm>
#include <array>

#include "identity/authenticator.h"
#include "s3/protocol/list_token.h"
#include "s3/protocol/operations.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxBuckets = 10000;
constexpr std::string_view kTokenScope;  // no bucket: never the scope of a token for objects

Outcome<store::ListBuckets> wanted(const Query& query, const identity::RootKeys& root) {
  store::ListBuckets out;
  // Unlike max-keys, a larger number is refused, not reduced.
  const std::string_view given = query.get("max-buckets");
  DRUMLIN_S3_ASSIGN(out.limit,
                    parse_limit(query, "max-buckets", kMaxBuckets + (given.empty() ? 0 : 1)));
  if (out.limit == 0 || out.limit > kMaxBuckets) {
    return invalid_argument("Argument max-buckets must be an integer between 1 and 10000",
                            "max-buckets", given);
  }
  out.prefix = query.get("prefix");
  if (const std::string_view token = query.get("continuation-token"); !token.empty()) {
    const auto position = read_list_token(token, kTokenScope, root);
    if (!position.has_value()) {
      return invalid_argument("The continuation token provided is incorrect", "continuation-token",
                              token);
    }
    out.after = position->key;
  }
  return out;
}

// Of the parameters that ListBuckets has. Where a bucket is, is told to who sends one of them.
bool asks_for_page(const Query& query) {
  static constexpr std::array<std::string_view, 4> kParameters = {
      "bucket-region", "prefix", "max-buckets", "continuation-token"};
  return std::any_of(kParameters.begin(), kParameters.end(),
                     [&](std::string_view name) { return !query.get(name).empty(); });
}

}  // namespace

Outcome<Response> list_buckets(Context& context, const Request& request) {
  const Query& query = request.target.query;
  DRUMLIN_S3_ASSIGN(const auto asked, wanted(query, context.authenticator.root()));
  // All buckets are in the region of the cluster.
  const std::string_view region = query.get("bucket-region");
  const bool elsewhere = !region.empty() && region != context.settings.region;
  const auto page = elsewhere ? store::BucketListing() : context.ask(asked);
  if (!page.ok()) return from_store(page.status());
  XmlDocument document("ListAllMyBucketsResult", kNamespace);
  const XmlNode root = document.root();
  const XmlNode owner = root.child("Owner");
  owner.text("ID", auth::canonical_user_id(context.caller.user(), context.settings.access_key));
  owner.text("DisplayName", context.caller.name());
  const bool with_region = asks_for_page(query);
  const XmlNode list = root.child("Buckets");
  for (const shard::BucketRecord& bucket : page->buckets) {
    const XmlNode item = list.child("Bucket");
    item.text("Name", bucket.name);
    listed_time(item, "CreationDate", bucket.created, context.settings.listed_milliseconds);
    if (with_region) item.text("BucketRegion", context.settings.region);
  }
  if (page->truncated && !page->buckets.empty()) {
    root.text("ContinuationToken", make_list_token({page->buckets.back().name, false}, kTokenScope,
                                                   context.authenticator.root().issuing_secret()));
  }
  if (!query.get("prefix").empty()) root.text("Prefix", query.get("prefix"));
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.text = document.to_string();
  return response;
}

}  // namespace drumlin::s3
