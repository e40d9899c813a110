#include "cli/admin/buckets.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>

#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

namespace json = boost::json;

// Merges all pages into one response.
Result<json::object> all_buckets(Runtime& runtime, const Settings& settings,
                                 const std::string& prefix) {
  json::array buckets;
  bool counted = true;
  std::string after;
  for (bool more = true; more;) {
    const std::string target = "/v1/buckets?prefix=" + percent_encode(prefix, false) +
                               "&after=" + percent_encode(after, false);
    DRUMLIN_ASSIGN(const std::string answer, ask_api(runtime, settings, "GET", target));
    const json::object page = json::parse(answer).as_object();
    for (const json::value& bucket : page.at("buckets").as_array())
      buckets.push_back(bucket);
    counted = counted && page.at("counted").as_bool();
    more = page.at("truncated").as_bool();
    if (more) after = std::string(buckets.back().as_object().at("name").as_string());
  }
  return json::object{{"buckets", std::move(buckets)}, {"truncated", false}, {"counted", counted}};
}

void print(const json::object& all) {
  fmt::print("{:<40} {:>12} {:>12}  {:<20} {}\n", "bucket", "objects", "size", "owner", "created");
  uint64_t objects = 0;
  uint64_t bytes = 0;
  for (const json::value& item : all.at("buckets").as_array()) {
    const json::object& bucket = item.as_object();
    const auto text = [&](const char* name) {
      return std::string_view(bucket.at(name).as_string());
    };
    const auto count = bucket.at("objects").to_number<uint64_t>();
    const auto size = bucket.at("bytes").to_number<uint64_t>();
    fmt::print("{:<40} {:>12} {:>12}  {:<20} {}{}\n", text("name"), count, format_bytes(size),
               text("owner"), text("created"), public_mark(bucket));
    objects += count;
    bytes += size;
  }
  fmt::print("{} buckets, {} objects, {}\n", all.at("buckets").as_array().size(), objects,
             format_bytes(bytes));
  if (!all.at("counted").as_bool()) {
    fmt::print("objects of before the last upgrade are still being counted\n");
  }
}

}  // namespace

std::string_view public_mark(const json::object& bucket) {
  const json::value* const is_public = bucket.if_contains("public");
  return is_public != nullptr && is_public->as_bool() ? "  PUBLIC" : "";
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
