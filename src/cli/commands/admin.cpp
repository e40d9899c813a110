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
  CLI::App& status =
      add_client_command(admin, "status", "the node, its peers and its shards", args);
  add_json(status, args);
  set_action(status, args, [&](const Settings& s) { return run_admin_status(s, args.json); });
  set_action(
      add_client_command(admin, "ready", "exit with 0 if the node is ready, else say why", args),
      args, [](const Settings& settings) {
        return run_client([&settings](Runtime& runtime) {
          const auto ready = ask_api(runtime, settings, "GET", "/health/ready");
          return ready.ok() ? 0 : print_error(ready.status());
        });
      });
  CLI::App& migrations =
      add_client_command(admin, "migrations",
                         "show the data migrations that an upgrade has pending or would run", args);
  add_json(migrations, args);
  set_action(migrations, args,
             [&](const Settings& s) { return run_admin_migrations(s, args.json); });
  CLI::App* const wal = admin.add_subcommand("wal", "the write-ahead log");
  wal->require_subcommand(1);
  CLI::App& wal_status = add_client_command(
      *wal, "status", "its files, how far it is durable, how long its syncs take", args);
  add_json(wal_status, args);
  set_action(wal_status, args,
             [&](const Settings& s) { return run_admin_wal_status(s, args.json); });
}

void add_doctor(CLI::App& admin, Arguments& args, std::string& bundle) {
  CLI::App& doctor = add_client_command(
      admin, "doctor", "check all nodes; exit with 0 if the cluster is healthy", args);
  doctor
      .add_option("--bundle", bundle,
                  "also write settings, versions and recent logs, without secrets, to this file")
      ->type_name("FILE");
  add_json(doctor, args);
  set_action(doctor, args,
             [&](const Settings& s) { return run_admin_doctor(s, bundle, args.json); });
}

void add_can_stop(CLI::App& admin, Arguments& args, CanStopFlags& own) {
  CLI::App& can_stop = add_client_command(
      admin, "can-stop", "exit with 0 if the cluster serves everything without a node", args);
  can_stop.add_option("NODE", own.node, "its id; by default the node that is asked")
      ->check(CLI::Range(uint64_t{1}, uint64_t{UINT32_MAX}).description(""))
      ->type_name("");
  can_stop.add_flag("--wait", own.wait, "wait until it does");
  can_stop.add_option("--delay", own.delay_s,
                      "seconds to wait first, while load balancers turn away from the node");
  add_json(can_stop, args);
  set_action(can_stop, args,
             [&](const Settings& s) { return run_admin_can_stop(s, own, args.json); });
}

void add_transactions(CLI::App& admin, Arguments& args) {
  CLI::App& transactions =
      add_client_command(admin, "transactions",
                         "list open transactions and the requests that wait for their locks", args);
  add_json(transactions, args);
  set_action(transactions, args,
             [&](const Settings& s) { return run_admin_transactions(s, args.json); });
}

void add_buckets(CLI::App& admin, Arguments& args, std::string& prefix) {
  CLI::App& buckets = add_client_command(
      admin, "buckets", "list buckets with their owner, object count and size", args);
  buckets.add_option("PREFIX", prefix, "list only names with this prefix")->type_name("");
  add_json(buckets, args);
  set_action(buckets, args,
             [&](const Settings& s) { return run_admin_buckets(s, prefix, args.json); });
}

void add_access(CLI::App& admin, Arguments& args, AccessCommand& own) {
  CLI::App& access = add_client_command(
      admin, "access", "show who can reach a bucket, and which statement allows it", args);
  access.add_option("BUCKET", own.name, "the bucket's name")->required()->type_name("");
  access.add_flag("--kv", own.of_namespace, "it is a key-value namespace");
  add_json(access, args);
  set_action(access, args, [&](const Settings& s) { return run_admin_access(s, own, args.json); });
}

struct VerifyFlags {
  bool deep = false;
};

void add_verify(CLI::App& admin, Arguments& args, VerifyFlags& own) {
  CLI::App& verify = add_client_command(
      admin, "verify",
      "look whether the node has all bytes of its objects; changes nothing but with --deep", args);
  verify.add_flag("--deep", own.deep, "read all of them; what is damaged is got from other nodes");
  CLI::App& repair = add_client_command(
      admin, "repair", "the same, and get what is missing now; `verify` is its dry run", args);
  repair.add_flag("--deep", own.deep, "read all bytes, too");
  for (CLI::App* const command : {&verify, &repair}) {
    add_json(*command, args);
    set_action(*command, args, [&, is_repair = command == &repair](const Settings& s) {
      return run_admin_verify(s, own.deep, is_repair, args.json);
    });
  }
}

struct CompactFlags {
  uint32_t waste_percent = 10;
  bool dry_run = false;
};

void add_segments(CLI::App& admin, Arguments& args, CompactFlags& own) {
  CLI::App& segments = add_client_command(
      admin, "segments", "the files with bodies, and what of them is still needed", args);
  add_json(segments, args);
  set_action(segments, args, [&](const Settings& s) { return run_admin_segments(s, args.json); });
  CLI::App& compact = add_client_command(
      admin, "compact",
      "give back the space of objects that are gone now, not when half of a file is", args);
  compact
      .add_option(
          "--waste", own.waste_percent,
          "percent: files with less of it stay as they are; others go by themselves from 50 on")
      ->check(CLI::Range(1, 50))
      ->capture_default_str();
  compact.add_flag("--dry-run", own.dry_run, "only say which files these are");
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
      admin, "recover",
      "let a shard go on without entries that its disk has lost and no replica can give back",
      args);
  recover
      .add_option("--shard", own.shards,
                  "one, or several with commas; `admin status` names those with a loss")
      ->delimiter(',')
      ->required();
  recover.add_flag("--accept-loss", own.accept_loss,
                   "proceed; without this flag, only say what would be lost");
  set_action(recover, args,
             [&](const Settings& s) { return run_admin_recover(s, own.shards, own.accept_loss); });
}

void add_replace(CLI::App& admin, Arguments& args, ReplaceFlags& own) {
  CLI::App& replace = add_client_command(admin, "replace",
                                         "give up the disks of lost nodes, and restart shards that "
                                         "have lost their majority; send this to another node",
                                         args);
  replace.add_option("NODE", own.nodes, "the id of each node that lost its disk")
      ->required()
      ->type_name("");
  replace.add_flag("--accept-loss", own.accept_loss,
                   "proceed even if data is lost; without this flag the command says which");
  replace.add_flag("--dry-run", own.dry_run, "only say what it would cost");
  set_action(replace, args, [&](const Settings& s) { return run_admin_replace(s, own); });
}

}  // namespace

void add_admin_commands(CLI::App& admin, Arguments& args) {
  add_status(admin, args);
  add_doctor(admin, args, args.make<std::string>());
  add_can_stop(admin, args, args.make<CanStopFlags>());
  add_verify(admin, args, args.make<VerifyFlags>());
  add_buckets(admin, args, args.make<std::string>());
  add_access(admin, args, args.make<AccessCommand>());
  add_transactions(admin, args);
  add_segments(admin, args, args.make<CompactFlags>());
  add_recover(admin, args, args.make<RecoverFlags>());
  add_replace(admin, args, args.make<ReplaceFlags>());
}

}  // namespace drumlin::cli
