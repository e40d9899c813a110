#include "cli/admin/consumers.h"
#include <fmt/format.h>
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/api_call.h"
#include "observe/escape.h"
#include "transfer/text.h"

namespace drumlin::cli {

int run_admin_consumers(const Settings& settings, bool as_json) {
  return ask_and_print(
      settings, {"GET", "/v1/consumers"}, as_json, [](const schema::ConsumerList& all) {
        constexpr std::string_view kRow = "{:<28} {:<8} {:<20} {:>10} {:>10} {:>7}  {}\n";
        fmt::print(kRow, "bucket", "kind", "name", "lag", "oldest", "leased", "last error");
        for (const schema::Consumer& each : all.consumers) {
          fmt::print(
              kRow, each.bucket.empty() ? each.namespace_ + " (kv)" : each.bucket, each.kind,
              transfer::printable(each.name), each.lag, fmt::format("{} s", each.lag_ms / 1000),
              fmt::format("{}/{}", each.leased, each.partitions), transfer::printable(each.error));
        }
      });
}

int run_admin_undelivered(const Settings& settings, const UndeliveredCommand& command) {
  return run_steps([&](Runtime& runtime) -> Status {
    const char* const method = command.resend ? "POST" : command.discard ? "DELETE" : "GET";
    const std::string target =
        "/v1/undelivered?bucket=" + percent_encode(command.bucket) + "&after=";
    size_t all = 0;
    size_t delivered = 0;
    std::string next;
    do {
      DRUMLIN_ASSIGN(const schema::UndeliveredPage page,
                     ask_node(runtime, settings, method, target + percent_encode(next)));
      for (const schema::UndeliveredMessage& each : page.messages) {
        const bool done = each.delivered == true;
        ++all;
        if (done) ++delivered;
        const std::string line =
            fmt::format("{}  {}  {}/{}  {}", rfc3339(each.time),
                        each.group.empty() ? each.webhook : "group " + each.group, each.bucket,
                        each.key, done ? "delivered" : each.error);
        fmt::print("{}\n", command.json ? observe::escape_controls(json::serialize(to_json(each)))
                                        : transfer::printable(line));
      }
      next = page.next;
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
