// The flags of the `drumlin admin` commands that grow and shrink a cluster.
#include "cli/admin/cluster.h"

#include <cstdio>
#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

struct ClusterFlags {
  uint64_t node = 0;
  uint64_t number = 0;
  uint64_t to = 0;
  uint64_t lifetime_s = 3600;
  std::string mode = "on";
  bool dry_run = false;
  bool no_wait = false;

  ClusterOutput output(bool json) const { return {json, no_wait, dry_run}; }
};

void add_nodes(CLI::App& admin, Arguments& args, ClusterFlags& own) {
  add_json_command(admin, "cluster", "list the nodes, their replicas and the pending moves", args,
                   run_admin_cluster);
  add_json_command(
      admin, "token", "print a token that lets one new node join", args,
      [&](const Settings& s, bool json) { return run_admin_token(s, own.lifetime_s, json); })
      .add_option("--lifetime", own.lifetime_s, "time until the token expires; default: 1h")
      ->type_name("DURATION")
      ->transform(duration_in_seconds(1, 30 * 86400));
  CLI::App& drain = add_json_command(
      admin, "drain", "move all data off a node", args,
      [&](const Settings& s, bool json) { return run_admin_drain(s, own.node, own.output(json)); });
  CLI::App& resume = add_json_command(
      admin, "resume", "undo a drain, so that the node gets replicas again", args,
      [&](const Settings& s, bool json) { return run_admin_resume(s, own.node, json); });
  CLI::App& remove = add_json_command(
      admin, "remove", "remove a drained node from the cluster permanently", args,
      [&](const Settings& s, bool json) { return run_admin_remove(s, own.node, json); });
  for (CLI::App* const command : {&drain, &resume, &remove})
    add_argument(*command, "NODE", own.node, "the node's id");
}

void add_replicas(CLI::App& admin, Arguments& args, ClusterFlags& own) {
  CLI::App& replicas =
      add_json_command(admin, "replicas", "set the number of copies of each shard", args,
                       [&](const Settings& s, bool json) {
                         return run_admin_replicas(s, own.number, own.output(json));
                       });
  add_argument(replicas, "COUNT", own.number, "1, 3 or 5");
  CLI::App& move =
      add_json_command(admin, "move", "move one replica of a shard to another node", args,
                       [&](const Settings& s, bool json) {
                         return run_admin_move(s, own.number, own.node, own.to, own.output(json));
                       });
  add_argument(move, "SHARD", own.number, "the shard's number");
  add_argument(move, "FROM", own.node, "the node that has the replica");
  add_argument(move, "TO", own.to, "the node that gets it");
  CLI::App& balance = add_json_command(
      admin, "balance", "spread the replicas evenly over the nodes", args,
      [&](const Settings& s, bool json) {
        if (own.dry_run && own.mode == "off") {
          std::fputs("drumlin: --dry-run does not go with off, which moves nothing\n", stderr);
          return kUsage;
        }
        return run_admin_balance(s, own.dry_run ? "dry-run" : own.mode, {json, own.no_wait});
      });
  balance.add_option("MODE", own.mode, "on (the default), or off")
      ->check(CLI::IsMember({"on", "off"}))
      ->type_name("");
  balance.add_flag("--dry-run", own.dry_run, "only print the moves");
}

}  // namespace

void add_cluster_commands(CLI::App& admin, Arguments& args) {
  ClusterFlags& own = args.make<ClusterFlags>();
  add_nodes(admin, args, own);
  add_replicas(admin, args, own);
  for (const char* const name : {"drain", "replicas", "move", "balance"})
    admin.get_subcommand(name)->add_flag(
        "--no-wait", own.no_wait, "do not wait for the replicas to move; --json implies this");
  for (const char* const name : {"drain", "replicas"})
    admin.get_subcommand(name)->add_flag(
        "--dry-run", own.dry_run, "only report which failures the cluster would no longer survive");
}

}  // namespace drumlin::cli
