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
};

class ClusterCommands {
 public:
  ClusterCommands(CLI::App& admin, Arguments& args)
      : admin_(admin), args_(args), own_(args.make<ClusterFlags>()) {}

  void add_nodes() {
    Arguments& args = args_;
    ClusterFlags& own = own_;
    add("cluster", "list the nodes with their replicas, and the moves that are left",
        [&](const Settings& s) { return run_admin_cluster(s, args.json); });
    add("token", "print a token with which one new node can join",
        [&](const Settings& s) { return run_admin_token(s, own.lifetime_s, args.json); })
        .add_option("--lifetime", own.lifetime_s, "seconds until it expires")
        ->capture_default_str();
    CLI::App& drain = add_waiting("drain", "move all data off a node", [&](const Settings& s) {
      return run_admin_drain(s, own.node, {args.json, own.no_wait, own.dry_run});
    });
    add_estimate(drain);
    CLI::App& resume =
        add("resume", "let a drained node get replicas again",
            [&](const Settings& s) { return run_admin_resume(s, own.node, args.json); });
    CLI::App& remove =
        add("remove", "take a drained node out of the cluster for good",
            [&](const Settings& s) { return run_admin_remove(s, own.node, args.json); });
    for (CLI::App* const command : {&drain, &resume, &remove})
      require(*command, "NODE", own.node, "the node's id");
  }

  void add_replicas() {
    Arguments& args = args_;
    ClusterFlags& own = own_;
    CLI::App& replicas =
        add_waiting("replicas", "set the number of copies of each shard", [&](const Settings& s) {
          return run_admin_replicas(s, own.number, {args.json, own.no_wait, own.dry_run});
        });
    add_estimate(replicas);
    require(replicas, "COUNT", own.number, "1, 3 or 5");
    CLI::App& move =
        add_waiting("move", "move one replica to another node", [&](const Settings& s) {
          return run_admin_move(s, own.number, own.node, own.to, {args.json, own.no_wait});
        });
    require(move, "SHARD", own.number, "the shard's number");
    require(move, "FROM", own.node, "the node that has the replica");
    require(move, "TO", own.to, "the node that gets it");
    CLI::App& balance =
        add_waiting("balance", "spread the replicas evenly over the nodes", [&](const Settings& s) {
          if (own.dry_run && own.mode == "off") {
            std::fputs("drumlin: --dry-run does not go with off, which moves nothing\n", stderr);
            return kUsage;
          }
          return run_admin_balance(s, own.dry_run ? "dry-run" : own.mode, {args.json, own.no_wait});
        });
    balance.add_option("MODE", own.mode, "on (the default), or off")
        ->check(CLI::IsMember({"on", "off"}))
        ->type_name("");
    balance.add_flag("--dry-run", own.dry_run, "only print the moves");
  }

 private:
  CLI::App& add(const char* name, const char* help, CommandAction action) {
    CLI::App& command = add_client_command(admin_, name, help, args_);
    add_json(command, args_);
    set_action(command, args_, std::move(action));
    return command;
  }

  CLI::App& add_waiting(const char* name, const char* help, CommandAction action) {
    CLI::App& command = add(name, help, std::move(action));
    command.add_flag("--no-wait", own_.no_wait, "return before the replicas have moved, as --json");
    return command;
  }

  void add_estimate(CLI::App& command) {
    command.add_flag("--dry-run", own_.dry_run,
                     "only say what the cluster would no longer survive");
  }

  static void require(CLI::App& command, const char* name, uint64_t& value, const char* help) {
    command.add_option(name, value, help)->required()->type_name("");
  }

  CLI::App& admin_;
  Arguments& args_;
  ClusterFlags& own_;
};

}  // namespace

void add_cluster_commands(CLI::App& admin, Arguments& args) {
  ClusterCommands commands(admin, args);
  commands.add_nodes();
  commands.add_replicas();
}

}  // namespace drumlin::cli
