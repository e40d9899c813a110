#include "cli/admin/tenants.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "cli/admin/buckets.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"
#include "server/config/numbers.h"

namespace drumlin::cli {
namespace {

constexpr int kWrongFlags = 2;

void print_usage(const json::object& all, bool only_quotas) {
  constexpr std::string_view kRow = "{:<10} {:<32} {:>11} {:>11} {:>11} {:>11} {:>11} {:>11}{}\n";
  fmt::print(kRow, "kind", "name", "size", "quota", "objects", "quota", "requests/s", "bytes/s",
             "");
  const auto cell = [](const json::object& from, std::string_view name) -> std::string {
    if (!from.contains(name)) return "-";
    const auto number = count_in(from, name);
    return name.starts_with("bytes") ? format_bytes(number) : std::to_string(number);
  };
  for (const std::string kind : {"tenant", "user", "bucket", "namespace"}) {
    for (const json::value& row : all.at(kind + "s").as_array()) {
      const json::object& quota = row.at("quota").as_object();
      if (only_quotas && quota.empty()) continue;
      fmt::print(
          kRow, kind, std::string_view(row.at("name").as_string()), cell(row.as_object(), "bytes"),
          cell(quota, "bytes"), cell(row.as_object(), "objects"), cell(quota, "objects"),
          cell(quota, "requests_per_s"), cell(quota, "bytes_per_s"), public_mark(row.as_object()));
    }
  }
  if (const json::value* const kept = all.if_contains("kept_quotas"); kept && only_quotas) {
    for (const json::value& row : kept->as_array()) {
      const json::object& quota = row.at("quota").as_object();
      fmt::print(kRow, text_in(row, "kind"),
                 text_in(row, "name") + " (deleted; " + text_in(row, "tenant") + ")", "-",
                 cell(quota, "bytes"), "-", cell(quota, "objects"), "-", "-", "");
    }
  }
  if (!all.at("counted").as_bool())
    fmt::print("data from before the last upgrade are still being counted\n");
}

}  // namespace

int run_admin_tenants(const Settings& settings, const std::string& verb, const std::string& name,
                      bool as_json) {
  const std::string done = fmt::format("tenant {} {}d", name, verb);
  if (verb == "create")
    return ask_and_confirm(
        settings, {"POST", "/v1/tenants", json::serialize(json::object{{"name", name}})}, done);
  if (verb == "delete")
    return ask_and_confirm(settings, {"DELETE", "/v1/tenants/" + percent_encode(name, false)},
                           done);
  return ask_and_print(settings, {"GET", "/v1/tenants"}, as_json, [](const json::object& all) {
    fmt::print("{:<32} {}\n", "tenant", "created");
    for (const json::value& each : all.at("tenants").as_array())
      fmt::print("{:<32} {}\n", text_in(each, "name"), text_in(each, "created"));
  });
}

int run_admin_quota(const Settings& settings, const QuotaCommand& command, bool removes) {
  if (command.holder.size() != 1 || (!removes && command.limits.empty())) {
    fmt::print(stderr, "drumlin: give one of --bucket, --namespace, --user and --tenant{}\n",
               removes ? "" : ", and a limit such as --bytes 10GiB");
    return kWrongFlags;
  }
  const std::string kind = command.holder.begin()->first;
  const std::string name = command.holder.begin()->second;
  std::string target = "/v1/quotas?" + kind + "=" + percent_encode(name, false);
  for (const auto& [limit, text] : command.limits) {
    const bool of_bytes = limit.starts_with("bytes");
    const auto number = of_bytes ? server::parse_bytes(text) : parse_unsigned(text);
    if (!number && lower(text) != "none") {
      fmt::print(stderr, "drumlin: \"{}\" is no limit: give {}, or none\n", text,
                 of_bytes ? "a size such as 10GiB or 500MB" : "a whole number");
      return kWrongFlags;
    }
    target += "&" + limit + "=" + (number ? std::to_string(*number) : "none");
  }
  return ask_and_confirm(settings, {removes ? "DELETE" : "PUT", target},
                         fmt::format("quota of {} {} {}", kind, name, removes ? "removed" : "set"));
}

int run_admin_usage(const Settings& settings, bool only_quotas, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/usage"}, as_json,
                       [&](const json::object& all) { print_usage(all, only_quotas); });
}

}  // namespace drumlin::cli
