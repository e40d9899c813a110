#include "cli/admin/consumers.h"
#include <fmt/format.h>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include "base/text/uri.h"
#include "cli/api_call.h"
#include "observe/escape.h"
#include "transfer/text.h"

namespace drumlin::cli {
namespace {

std::string shown_field(const boost::json::value& object, std::string_view name) {
  const auto* const value = object.as_object().if_contains(name);
  if (value == nullptr) return {};
  return value->is_string() ? transfer::printable(value->get_string())
                            : boost::json::serialize(*value);
}

int run_with_json(const std::function<Status(Runtime&)>& command) {
  return run_client([&](Runtime& runtime) {
    const Status done = command(runtime);
    return done.ok() ? 0 : print_error(done);
  });
}

}  // namespace

int run_admin_consumers(const Settings& settings, bool as_json) {
  return run_with_json([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const std::string answer, ask_api(runtime, settings, "GET", "/v1/consumers"));
    if (as_json) {
      fmt::print("{}", answer);
      return {};
    }
    constexpr std::string_view kRow = "{:<28} {:<8} {:<20} {:>10} {:>10} {:>7}  {}\n";
    fmt::print(kRow, "bucket", "kind", "name", "lag", "oldest", "leased", "last error");
    const boost::json::value all = boost::json::parse(answer);
    for (const boost::json::value& each : all.at("consumers").as_array()) {
      const std::string bucket = shown_field(each, "bucket");
      fmt::print(kRow, bucket.empty() ? shown_field(each, "namespace") + " (kv)" : bucket,
                 shown_field(each, "kind"), shown_field(each, "name"), shown_field(each, "lag"),
                 fmt::format("{} s", each.at("lag_ms").to_number<int64_t>() / 1000),
                 shown_field(each, "leased") + "/" + shown_field(each, "partitions"),
                 shown_field(each, "error"));
    }
    return {};
  });
}

int run_admin_undelivered(const Settings& settings, const UndeliveredCommand& command) {
  return run_with_json([&](Runtime& runtime) -> Status {
    const char* const method = command.resend ? "POST" : command.discard ? "DELETE" : "GET";
    const std::string target =
        "/v1/undelivered?bucket=" + percent_encode(command.bucket) + "&after=";
    size_t all = 0;
    size_t delivered = 0;
    std::string next;
    do {
      DRUMLIN_ASSIGN(const std::string answer,
                     ask_api(runtime, settings, method, target + percent_encode(next)));
      const boost::json::value page = boost::json::parse(answer);
      for (const boost::json::value& each : page.at("messages").as_array()) {
        const bool done = shown_field(each, "delivered") == "true";
        ++all;
        if (done) ++delivered;
        const std::string group = shown_field(each, "group");
        fmt::print("{}\n", command.json
                               ? observe::escape_controls(boost::json::serialize(each))
                               : fmt::format("{}  {}  {}/{}  {}", shown_field(each, "time"),
                                             group.empty() ? shown_field(each, "webhook")
                                                           : "group " + group,
                                             shown_field(each, "bucket"), shown_field(each, "key"),
                                             done ? "delivered" : shown_field(each, "error")));
      }
      next = shown_field(page, "next");
    } while (!next.empty());
    if (command.resend && delivered < all)
      return {Code::kRefused, fmt::format("{} of {} messages have failed again, and are kept",
                                          all - delivered, all)};
    if (!command.json)
      fmt::print("{} messages{}\n", all,
                 command.resend    ? " delivered"
                 : command.discard ? " discarded"
                                   : "");
    return {};
  });
}

}  // namespace drumlin::cli
