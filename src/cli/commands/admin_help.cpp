// The help of `drumlin admin`: its commands by task, and examples of each. The tests require an
// example of every command, and run the examples through the parser.
#include <fmt/format.h>

#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

struct AdminTask {
  std::string_view title;
  // The words after `drumlin admin`. The overview shows the first example of each command.
  std::vector<std::string> examples;
};

std::vector<AdminTask> admin_tasks() {
  return {
      {"Check health",
       {"status", "status --config /etc/drumlin/drumlin.toml", "doctor",
        "doctor --bundle report.json", "ready"}},
      {"Manage users and access",
       {"users create alice",
        "users list",
        "users disable alice",
        "users enable alice",
        "users delete alice",
        "keys create alice --name laptop --expires 90d",
        "keys list alice",
        "keys update ACCESS_KEY --expires never",
        "keys disable ACCESS_KEY",
        "keys enable ACCESS_KEY",
        "keys delete ACCESS_KEY",
        "groups create editors",
        "groups add editors alice",
        "groups list",
        "groups disable editors",
        "groups enable editors",
        "groups remove editors alice",
        "groups delete editors",
        "policy put reader reader.json",
        "policy attach reader --user alice",
        "policy list",
        "policy show reader",
        "policy detach reader --user alice",
        "policy delete reader",
        "policy simulate policy.json --action s3:GetObject --resource photos/cat.jpg",
        "tenants create acme",
        "tenants list",
        "tenants delete acme",
        "apply setup.toml --dry-run",
        "access photos",
        "access settings --kv",
        "audit verify",
        "audit verify audit.log.1 audit.log"}},
      {"See and limit what is stored",
       {"buckets", "buckets logs-", "usage", "quota set --bucket photos --bytes 10GiB",
        "quota set --user alice --requests-per-s 100", "quota list",
        "quota remove --bucket photos"}},
      {"Add and remove nodes",
       {"cluster", "token --lifetime 10m", "drain 3", "drain 3 --dry-run", "resume 3", "remove 3"}},
      {"Restart and upgrade nodes", {"can-stop 2 --wait", "migrations"}},
      {"Choose how data is protected and placed",
       {"replicas 3", "coding 4+2 --dry-run", "coding --now", "packing on --now",
        "balance --dry-run", "balance off", "move 7 1 4"}},
      {"Manage drives and disk space",
       {"drive list", "drive add /mnt/drumlin/2", "drive remove /mnt/drumlin/2 --dry-run",
        "segments", "compact --waste 20"}},
      {"Keep a standby at a second site",
       {"site status", "site follow https://primary.example.com:9001",
        "site follow https://standby.example.com:9001 --discard-lost", "site switch",
        "site promote", "site lost", "site verify", "site detach"}},
      {"Send events and copies to other servers",
       {"remote add events kafka://kafka.example.com --topic s3",
        "remote add offsite https://s3.example.com/copies", "remote list",
        "remote set offsite --bytes-per-s 50MiB", "remote check offsite", "remote pause offsite",
        "remote resume offsite", "remote remove offsite"}},
      {"Move cold objects to another S3 server",
       {"tier add COLD https://s3.example.com/cold", "tier list", "tier set COLD --tenant default",
        "tier check COLD", "tier pause COLD", "tier resume COLD", "tier unused COLD",
        "tier remove COLD"}},
      {"Follow the delivery of changes",
       {"consumers", "undelivered photos", "undelivered photos --resend"}},
      {"Find out why requests are slow", {"transactions", "wal status"}},
      {"Repair damage and recover from losses",
       {"verify", "verify --deep", "repair", "replace 3 --dry-run", "recover --shard 7",
        "recover --shard 7,9 --accept-loss",
        "salvage --config node-1.toml --from /mnt/node-2 --from /mnt/node-3"}}};
}

// Appends to the help of each command that the example names, such as `keys` and `keys list`.
void add_example(CLI::App& admin, const std::string& example) {
  CLI::App* command = &admin;
  for (const std::string& word : CLI::detail::split(example, ' ')) {
    if (command->get_require_subcommand_min() == 0) break;
    command = command->get_subcommand(word);
    std::string footer = command->get_footer();
    if (footer.find("Examples:") == std::string::npos) footer += "Examples:\n";
    command->footer(fmt::format("{}  drumlin admin {}\n", footer, example));
  }
}

}  // namespace

void add_admin_help(CLI::App& admin) {
  std::string overview;
  for (const AdminTask& task : admin_tasks()) {
    overview += fmt::format("{}:\n", task.title);
    for (const std::string& example : task.examples) {
      add_example(admin, example);
      CLI::App& command = *admin.get_subcommand(example.substr(0, example.find(' ')));
      if (command.get_group().empty()) continue;
      // Removes it from CLI11's own list, which can show neither examples nor this order.
      command.group("");
      overview += fmt::format("  {:<14}{}\n{:18}drumlin admin {}\n", command.get_name(),
                              command.get_description(), "", example);
    }
    overview += "\n";
  }
  admin.footer(overview +
               "To name the node, put --config FILE or --data DIR after the command.\n"
               "`drumlin admin COMMAND --help` shows its flags and more examples.");
}

}  // namespace drumlin::cli
