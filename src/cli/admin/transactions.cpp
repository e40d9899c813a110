#include "cli/admin/transactions.h"

#include <fmt/format.h>

#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

void print_transactions(const json::array& all) {
  if (all.empty()) return fmt::print("no transaction is open\n");
  fmt::print("{:<24} {:>6}  {:<10} {:>11} {:>12} {:>8}\n", "transaction", "shard", "state",
             "coordinator", "locked keys", "age");
  for (const json::value& each : all) {
    const json::object& item = each.as_object();
    fmt::print("{:<24} {:>6}  {:<10} {:>11} {:>12} {:>6.2f} s\n", text_in(item, "id"),
               count_in(item, "shard"), text_in(item, "state"), count_in(item, "coordinator"),
               optional_count(item, "locked_keys"), item.at("age_s").to_number<double>());
  }
}

// Describes the locked item, such as `accounts "alice"`.
std::string lock_of(const json::object& wait) {
  const std::string place(optional_text(wait, wait.contains("namespace") ? "namespace" : "bucket"));
  if (wait.contains("key")) return place + " " + quote_for_terminal(text_in(wait, "key"));
  if (!wait.contains("prefix")) return "the name of a transaction";
  return place + " " + quote_for_terminal(text_in(wait, "prefix")) + "...";
}

void print_waits(const json::array& all) {
  if (all.empty()) return;
  fmt::print("\n{:>6} {:>8} {:>12}  {:<24} {}\n", "shard", "requests", "longest wait", "wait for",
             "which has locked");
  for (const json::value& each : all) {
    const json::object& wait = each.as_object();
    std::string holders;
    for (const json::value& id : wait.at("held_by").as_array())
      holders += (holders.empty() ? "" : ", ") + std::string(id.as_string());
    fmt::print("{:>6} {:>8} {:>10.2f} s  {:<24} {}\n", count_in(wait, "shard"),
               count_in(wait, "requests"), wait.at("longest_s").to_number<double>(), holders,
               lock_of(wait));
  }
}

void print_silent(const json::array& nodes) {
  for (const json::value& each : nodes) {
    fmt::print("\nnode {} did not answer, so the shards that it leads are missing here: {}\n",
               count_in(each, "node"), text_in(each, "why"));
  }
}

}  // namespace

int run_admin_transactions(const Settings& settings, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/transactions"}, as_json, [](const json::object& all) {
    print_transactions(all.at("transactions").as_array());
    print_waits(all.at("waits").as_array());
    print_silent(all.at("silent_nodes").as_array());
  });
}

}  // namespace drumlin::cli
