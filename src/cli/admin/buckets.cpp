#include "cli/admin/buckets.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

// Merges all pages into one.
Result<schema::BucketPage> all_buckets(Runtime& runtime, const Settings& settings,
                                       const std::string& prefix) {
  schema::BucketPage all{{}, /*truncated=*/true, /*counted=*/true};
  while (all.truncated) {
    const std::string target =
        "/v1/buckets?prefix=" + percent_encode(prefix, false) +
        "&after=" + percent_encode(all.buckets.empty() ? "" : all.buckets.back().name, false);
    DRUMLIN_ASSIGN(const schema::BucketPage page, ask_node(runtime, settings, "GET", target));
    all.buckets.insert(all.buckets.end(), page.buckets.begin(), page.buckets.end());
    all.counted = all.counted && page.counted;
    all.truncated = page.truncated;
  }
  return all;
}

void print(const schema::BucketPage& all) {
  fmt::print("{:<40} {:>12} {:>12}  {:<20} {}\n", "bucket", "objects", "size", "owner", "created");
  uint64_t objects = 0;
  uint64_t bytes = 0;
  for (const schema::Bucket& bucket : all.buckets) {
    fmt::print("{:<40} {:>12} {:>12}  {:<20} {}{}\n", bucket.name, bucket.objects,
               format_bytes(bucket.bytes), bucket.owner, rfc3339(bucket.created),
               public_mark(bucket.public_));
    objects += bucket.objects;
    bytes += bucket.bytes;
  }
  fmt::print("{}, {}, {}\n", with_noun(all.buckets.size(), "bucket"), with_noun(objects, "object"),
             format_bytes(bytes));
  if (!all.counted) fmt::print("objects of before the last upgrade are still being counted\n");
}

}  // namespace

std::string_view public_mark(std::optional<bool> is_public) {
  return is_public == true ? "  PUBLIC" : "";
}

int run_admin_buckets(const Settings& settings, const std::string& prefix, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const schema::BucketPage all, all_buckets(runtime, settings, prefix));
    as_json ? fmt::print("{}", schema::text_of(all)) : print(all);
    return {};
  });
}

}  // namespace drumlin::cli
