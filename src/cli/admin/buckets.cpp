#include "cli/admin/buckets.h"

#include <fmt/format.h>

#include <cstdio>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

// Merges all pages into one response.
Result<json::object> all_buckets(Runtime& runtime, const Settings& settings,
                                 const std::string& prefix) {
  json::array buckets;
  bool counted = true;
  std::string after;
  for (bool more = true; more;) {
    const std::string target = "/v1/buckets?prefix=" + percent_encode(prefix, false) +
                               "&after=" + percent_encode(after, false);
    DRUMLIN_ASSIGN(const json::object page, ask_json(runtime, settings, "GET", target));
    for (const json::value& bucket : page.at("buckets").as_array())
      buckets.push_back(bucket);
    counted = counted && page.at("counted").as_bool();
    more = page.at("truncated").as_bool();
    if (more) after = text_in(buckets.back(), "name");
  }
  return json::object{{"buckets", std::move(buckets)}, {"truncated", false}, {"counted", counted}};
}

void print(const json::object& all) {
  fmt::print("{:<40} {:>12} {:>12}  {:<20} {}\n", "bucket", "objects", "size", "owner", "created");
  uint64_t objects = 0;
  uint64_t bytes = 0;
  for (const json::value& item : all.at("buckets").as_array()) {
    const json::object& bucket = item.as_object();
    const auto count = count_in(bucket, "objects");
    const auto size = count_in(bucket, "bytes");
    fmt::print("{:<40} {:>12} {:>12}  {:<20} {}{}\n", text_in(bucket, "name"), count,
               format_bytes(size), text_in(bucket, "owner"), text_in(bucket, "created"),
               public_mark(bucket));
    objects += count;
    bytes += size;
  }
  fmt::print("{}, {}, {}\n", with_noun(all.at("buckets").as_array().size(), "bucket"),
             with_noun(objects, "object"), format_bytes(bytes));
  if (!all.at("counted").as_bool()) {
    fmt::print("objects of before the last upgrade are still being counted\n");
  }
}

}  // namespace

std::string_view public_mark(const json::object& bucket) {
  return optional_flag(bucket, "public") ? "  PUBLIC" : "";
}

int run_admin_buckets(const Settings& settings, const std::string& prefix, bool as_json) {
  return run_client([&](Runtime& runtime) {
    const auto all = all_buckets(runtime, settings, prefix);
    if (!all.ok()) return print_error(all.status());
    if (as_json) {
      fmt::print("{}\n", json::serialize(*all));
    } else {
      print(*all);
    }
    return 0;
  });
}

}  // namespace drumlin::cli
