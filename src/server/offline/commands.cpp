#include "server/offline/commands.h"

#include <memory>

#include "server/offline/force_new_cluster.h"
#include "server/offline/inspect.h"
#include "server/offline/salvage.h"

namespace drumlin::server {
namespace {

cli::CommandAction declare_force_new_cluster(CLI::App& command) {
  const auto accept_loss = std::make_shared<bool>(false);
  command.add_flag("--accept-loss", *accept_loss,
                   "proceed; without this flag, only report what may be lost");
  return [accept_loss](const Settings& s) { return run_force_new_cluster(s, *accept_loss); };
}

cli::CommandAction declare_salvage(CLI::App& command) {
  const auto own = std::make_shared<SalvageCommand>();
  CLI::Option* const others[] = {
      command
          .add_option("--from", own->from,
                      "the data directory of another stopped node, or a copy; can be repeated")
          ->type_name("DIR"),
      command.add_flag("--dry-run", own->dry_run, "only report what would be restored"),
      command.add_flag(
          "--accept-loss", own->accept_loss,
          "also restore shards for which a node not given in --from may have more data"),
      command.add_flag("--json", own->json, "print the report as JSON")};
  CLI::Option* const discard = command.add_flag(
      "--discard", own->discard, "restore nothing, and delete the stores that were set aside");
  for (CLI::Option* other : others)
    discard->excludes(other);
  command.footer(
      "Stop all nodes, and run this on each of them. It deletes nothing. Exit code 0: everything\n"
      "was restored.\n\n");
  return [own](const Settings& s) { return run_admin_salvage(s, *own); };
}

struct InspectFlags {
  std::vector<std::string> files;
  bool no_records = false;
};

void add_inspect(CLI::App& app, cli::Arguments& args, InspectFlags& own) {
  CLI::App* const inspect =
      app.add_subcommand("inspect", "print the contents of log, hardstate and superblock files");
  cli::add_argument(*inspect, "FILE", own.files,
                    "a file from the data directory of a stopped node, or a copy");
  inspect->add_flag("--no-records", own.no_records,
                    "show only the batches of a log file, not their records");
  inspect->callback([&] { args.run = [&] { return run_inspect(own.files, !own.no_records); }; });
}

}  // namespace

void add_offline_commands(CLI::App& app, CLI::App& admin, cli::Arguments& args) {
  const auto add = [&](CLI::App& group, const char* name, const char* help, auto declare) {
    CLI::App& command = *group.add_subcommand(name, help);
    cli::add_sources(command, args.sources);
    const auto on_one_node = [action = declare(command)](const Settings& s) {
      if (s.directories.empty()) return action(s);
      return cli::report_settings_error(
          bad_input("this command works on one drive: name its directory with --data"));
    };
    cli::set_action(command, args, on_one_node, Role::kNode);
  };
  add(app, "force-new-cluster",
      "form a new cluster from this stopped node after most disks are permanently lost",
      declare_force_new_cluster);
  add(admin, "salvage", "rebuild a stopped node's metadata if it is damaged on all nodes",
      declare_salvage);
  add_inspect(app, args, args.make<InspectFlags>());
}

}  // namespace drumlin::server
