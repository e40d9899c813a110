#include "cli/admin/tenants.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/admin/buckets.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"
#include "server/config/numbers.h"

namespace drumlin::cli {
namespace {

constexpr int kWrongFlags = 2;

void print_usage(const schema::UsageReport& all, bool only_quotas) {
  constexpr std::string_view kRow = "{:<10} {:<32} {:>11} {:>11} {:>11} {:>11} {:>11} {:>11}{}\n";
  fmt::print(kRow, "kind", "name", "size", "quota", "objects", "quota", "requests/s", "bytes/s",
             "");
  const auto bytes = [](std::optional<uint64_t> n) { return n ? format_bytes(*n) : "-"; };
  const auto count = [](std::optional<uint64_t> n) { return n ? std::to_string(*n) : "-"; };
  for (const auto& [kind, rows] : {std::pair("tenant", &all.tenants),
                                   {"user", &all.users},
                                   {"bucket", &all.buckets},
                                   {"namespace", &all.namespaces}}) {
    for (const schema::Usage& row : *rows) {
      const schema::Quota& quota = row.quota;
      if (only_quotas && quota == schema::Quota()) continue;
      fmt::print(kRow, kind, row.name, bytes(row.bytes), bytes(quota.bytes), row.objects,
                 count(quota.objects), count(quota.requests_per_s), bytes(quota.bytes_per_s),
                 public_mark(row.public_));
    }
  }
  for (const schema::KeptQuota& row : all.kept_quotas) {
    if (!only_quotas) break;
    fmt::print(kRow, row.kind, row.name + " (deleted; " + row.tenant + ")", "-",
               bytes(row.quota.bytes), "-", count(row.quota.objects), "-", "-", "");
  }
  if (!all.counted) fmt::print("data from before the last upgrade are still being counted\n");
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
  return ask_and_print(settings, {"GET", "/v1/tenants"}, as_json,
                       [](const schema::TenantList& all) {
                         fmt::print("{:<32} {}\n", "tenant", "created");
                         for (const schema::Tenant& each : all.tenants)
                           fmt::print("{:<32} {}\n", each.name, rfc3339(each.created));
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
                       [&](const schema::UsageReport& all) { print_usage(all, only_quotas); });
}

}  // namespace drumlin::cli
