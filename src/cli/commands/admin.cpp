// The flags of the `drumlin admin` commands that inspect and repair a running cluster.
#include "cli/admin/admin.h"
#include "cli/admin/access/reach.h"
#include "cli/admin/buckets.h"
#include "cli/admin/segments.h"
#include "cli/admin/transactions.h"
#include "cli/api_call.h"
#include "cli/commands/commands.h"
#include "cli/health/doctor.h"

namespace drumlin::cli {
namespace {

void add_status(CLI::App& admin, Arguments& args) {
  add_json_command(admin, "status", "show the state of the node, its peers and its shards", args,
                   run_admin_status);
  CLI::App& ready = add_client_command(
      admin, "ready", "exit with 0 if the node is ready; otherwise say why not", args);
  set_action(ready, args, [](const Settings& s) {
    return run_steps(
        [&s](Runtime& runtime) { return ask_api(runtime, s, "GET", "/health/ready").status(); });
  });
  add_json_command(admin, "migrations", "show the data migrations that an upgrade still needs",
                   args, run_admin_migrations);
  add_json_command(add_group(admin, "wal", "inspect the write-ahead log"), "status",
                   "show the log's files, its durable position and the duration of its syncs", args,
                   run_admin_wal_status);
  add_json_command(admin, "transactions",
                   "list open transactions and the requests that wait for them", args,
                   run_admin_transactions);
}

void add_doctor(CLI::App& admin, Arguments& args, std::string& bundle) {
  add_json_command(admin, "doctor", "check all nodes; exit with 0 if the cluster is healthy", args,
                   [&](const Settings& s, bool json) { return run_admin_doctor(s, bundle, json); })
      .add_option("--bundle", bundle,
                  "also write settings, versions and recent logs, without secrets, to this file")
      ->type_name("FILE");
}

void add_can_stop(CLI::App& admin, Arguments& args, CanStopFlags& own) {
  CLI::App& can_stop = add_json_command(
      admin, "can-stop", "exit with 0 if a node can stop without interrupting service", args,
      [&](const Settings& s, bool json) { return run_admin_can_stop(s, own, json); });
  can_stop.add_option("NODE", own.node, "the node's id; default: the node that is asked")
      ->check(CLI::Range(uint64_t{1}, uint64_t{UINT32_MAX}).description(""))
      ->type_name("");
  can_stop.add_flag("--wait", own.wait, "wait until the node can stop");
  can_stop
      .add_option("--delay", own.delay_s,
                  "time to wait first, so that load balancers stop using the node")
      ->type_name("DURATION")
      ->transform(duration_in_seconds(0, UINT32_MAX));
}

void add_buckets(CLI::App& admin, Arguments& args, std::string& prefix) {
  add_json_command(admin, "buckets", "list buckets with their owner, object count and size", args,
                   [&](const Settings& s, bool json) { return run_admin_buckets(s, prefix, json); })
      .add_option("PREFIX", prefix, "list only names with this prefix")
      ->type_name("");
}

void add_access(CLI::App& admin, Arguments& args, AccessCommand& own) {
  CLI::App& access = add_json_command(
      admin, "access", "show who can access a bucket, and which statement allows it", args,
      [&](const Settings& s, bool json) { return run_admin_access(s, own, json); });
  add_argument(access, "BUCKET", own.name, "the bucket's name");
  access.add_flag("--kv", own.of_namespace, "BUCKET names a key-value namespace");
}

void add_verify(CLI::App& admin, Arguments& args, bool& deep) {
  add_json_command(admin, "verify",
                   "check that the node has all its data; --deep also repairs damage", args,
                   [&](const Settings& s, bool json) {
                     return run_admin_verify(s, deep, /*repair=*/false, json);
                   })
      .add_flag("--deep", deep, "read all data, and replace damaged parts from other nodes");
  add_json_command(admin, "repair",
                   "check like `verify`, and fetch missing data from other nodes now", args,
                   [&](const Settings& s, bool json) {
                     return run_admin_verify(s, deep, /*repair=*/true, json);
                   })
      .add_flag("--deep", deep, "also read all data, to find damage");
}

struct CompactFlags {
  uint32_t waste_percent = 10;
  bool dry_run = false;
};

void add_segments(CLI::App& admin, Arguments& args, CompactFlags& own) {
  add_json_command(admin, "segments",
                   "list the segment files, and how much of each is still in use", args,
                   run_admin_segments);
  CLI::App& compact =
      add_client_command(admin, "compact", "free the space of deleted objects now", args);
  compact
      .add_option(
          "--waste", own.waste_percent,
          "compact files and packs with at least this percentage unused; from 50 it is automatic")
      ->check(CLI::Range(1, 50))
      ->capture_default_str();
  compact.add_flag("--dry-run", own.dry_run, "only list the files that would be compacted");
  set_action(compact, args, [&](const Settings& s) {
    return run_admin_compact(s, own.waste_percent, own.dry_run);
  });
}

struct RecoverFlags {
  std::vector<uint32_t> shards;
  bool accept_loss = false;
};

void add_recover(CLI::App& admin, Arguments& args, RecoverFlags& own) {
  CLI::App& recover = add_client_command(
      admin, "recover", "let a shard continue after it has permanently lost log entries", args);
  recover
      .add_option("--shard", own.shards,
                  "shard numbers, separated by commas; `admin status` lists the affected shards")
      ->delimiter(',')
      ->required();
  recover.add_flag("--accept-loss", own.accept_loss,
                   "proceed; without this flag, only report what would be lost");
  set_action(recover, args,
             [&](const Settings& s) { return run_admin_recover(s, own.shards, own.accept_loss); });
}

void add_replace(CLI::App& admin, Arguments& args, ReplaceFlags& own) {
  CLI::App& replace = add_client_command(
      admin, "replace", "replace nodes whose disks are lost; run it on a surviving node", args);
  replace.footer(
      "The cluster refuses the old disks from then on, and restarts the shards that have lost\n"
      "their majority.\n\n");
  add_argument(replace, "NODE", own.nodes,
               "the id of each node that lost its disk, or the path of each new, empty drive");
  replace.add_flag("--accept-loss", own.accept_loss,
                   "proceed even if data is lost; without this flag, report the loss and stop");
  replace.add_flag("--dry-run", own.dry_run, "only report what would be lost");
  set_action(replace, args, [&](const Settings& s) { return run_admin_replace(s, own); });
}

}  // namespace

void add_admin_commands(CLI::App& admin, Arguments& args) {
  add_status(admin, args);
  add_doctor(admin, args, args.make<std::string>());
  add_can_stop(admin, args, args.make<CanStopFlags>());
  add_verify(admin, args, args.make<bool>());
  add_buckets(admin, args, args.make<std::string>());
  add_access(admin, args, args.make<AccessCommand>());
  add_segments(admin, args, args.make<CompactFlags>());
  add_recover(admin, args, args.make<RecoverFlags>());
  add_replace(admin, args, args.make<ReplaceFlags>());
}

}  // namespace drumlin::cli
