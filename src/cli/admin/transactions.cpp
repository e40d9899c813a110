#include "cli/admin/transactions.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <cstdio>

#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

namespace json = boost::json;

std::string_view words_of(const json::value& value) {
  return value.as_string();
}

void print_transactions(const json::array& all) {
  if (all.empty()) return fmt::print("no transaction is open\n");
  fmt::print("{:<24} {:>6}  {:<10} {:>11} {:>12} {:>8}\n", "transaction", "shard", "state",
             "coordinator", "locked keys", "age");
  for (const json::value& each : all) {
    const json::object& item = each.as_object();
    const json::value* const keys = item.if_contains("locked_keys");
    fmt::print("{:<24} {:>6}  {:<10} {:>11} {:>12} {:>6.2f} s\n", words_of(item.at("id")),
               item.at("shard").to_number<uint32_t>(), words_of(item.at("state")),
               item.at("coordinator").to_number<uint64_t>(),
               keys == nullptr ? 0 : keys->to_number<uint64_t>(),
               item.at("age_s").to_number<double>());
  }
}

// Describes the locked item, such as `accounts "alice"`.
std::string lock_of(const json::object& wait) {
  const json::value* const space = wait.if_contains("namespace");
  const json::value* const bucket = wait.if_contains("bucket");
  std::string out(space != nullptr ? words_of(*space) : bucket != nullptr ? words_of(*bucket) : "");
  if (const json::value* const key = wait.if_contains("key")) {
    return out + " " + quote_for_terminal(words_of(*key));
  }
  const json::value* const prefix = wait.if_contains("prefix");
  if (prefix == nullptr) return "the name of a transaction";
  return out + " " + quote_for_terminal(words_of(*prefix)) + "...";
}

void print_waits(const json::array& all) {
  if (all.empty()) return;
  fmt::print("\n{:>6} {:>8} {:>12}  {:<24} {}\n", "shard", "requests", "longest wait", "wait for",
             "which has locked");
  for (const json::value& each : all) {
    const json::object& wait = each.as_object();
    std::string holders;
    for (const json::value& id : wait.at("held_by").as_array())
      holders += (holders.empty() ? "" : ", ") + std::string(words_of(id));
    fmt::print("{:>6} {:>8} {:>10.2f} s  {:<24} {}\n", wait.at("shard").to_number<uint32_t>(),
               wait.at("requests").to_number<uint64_t>(), wait.at("longest_s").to_number<double>(),
               holders, lock_of(wait));
  }
}

void print_silent(const json::array& nodes) {
  for (const json::value& each : nodes) {
    fmt::print("\nnode {} did not answer, so the shards that it leads are missing here: {}\n",
               each.at("node").to_number<uint64_t>(), words_of(each.at("why")));
  }
}

}  // namespace

int run_admin_transactions(const Settings& settings, bool as_json) {
  return run_client([&](Runtime& runtime) {
    const auto answer = ask_api(runtime, settings, "GET", "/v1/transactions");
    if (!answer.ok()) return print_error(answer.status());
    if (as_json) {
      fmt::print("{}", *answer);
      return 0;
    }
    const json::object found = json::parse(*answer).as_object();
    print_transactions(found.at("transactions").as_array());
    print_waits(found.at("waits").as_array());
    print_silent(found.at("silent_nodes").as_array());
    return 0;
  });
}

}  // namespace drumlin::cli
