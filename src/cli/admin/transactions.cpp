#include "cli/admin/transactions.h"
#include "base/text/text.h"

#include <fmt/format.h>

#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

void print_transactions(const std::vector<schema::OpenTransaction>& all) {
  if (all.empty()) return fmt::print("no transaction is open\n");
  fmt::print("{:<24} {:>6}  {:<10} {:>11} {:>12} {:>8}\n", "transaction", "shard", "state",
             "coordinator", "locked keys", "age");
  for (const schema::OpenTransaction& item : all) {
    fmt::print("{:<24} {:>6}  {:<10} {:>11} {:>12} {:>6.2f} s\n", item.id, item.shard, item.state,
               item.coordinator, item.locked_keys.value_or(0), item.age_s);
  }
}

// Describes the locked item, such as `accounts "alice"`.
std::string lock_of(const schema::LockWait& wait) {
  const std::string place = wait.namespace_ + wait.bucket;
  if (wait.key) return place + " " + quote_for_terminal(*wait.key);
  if (!wait.prefix) return "the name of a transaction";
  return place + " " + quote_for_terminal(*wait.prefix) + "...";
}

void print_waits(const std::vector<schema::LockWait>& all) {
  if (all.empty()) return;
  fmt::print("\n{:>6} {:>8} {:>12}  {:<24} {}\n", "shard", "requests", "longest wait", "wait for",
             "which has locked");
  for (const schema::LockWait& wait : all) {
    fmt::print("{:>6} {:>8} {:>10.2f} s  {:<24} {}\n", wait.shard, wait.requests, wait.longest_s,
               join(wait.held_by, ", "), lock_of(wait));
  }
}

void print_silent(const std::vector<schema::SilentNode>& nodes) {
  for (const schema::SilentNode& each : nodes) {
    fmt::print("\nnode {} did not answer, so the shards that it leads are missing here: {}\n",
               each.node, each.why);
  }
}

}  // namespace

int run_admin_transactions(const Settings& settings, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/transactions"}, as_json,
                       [](const schema::OpenTransactions& all) {
                         print_transactions(all.transactions);
                         print_waits(all.waits);
                         print_silent(all.silent_nodes);
                       });
}

}  // namespace drumlin::cli
