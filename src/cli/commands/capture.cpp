// The flags of the commands for backups and consumers.
#include <memory>
#include "cli/admin/consumers.h"
#include "cli/commands/commands.h"
#include "cli/data/backup_restore.h"

namespace drumlin::cli {
namespace {

constexpr const char* kBackupExamples =
    "Examples:\n"
    "  drumlin backup /mnt/backup              full at first, then incremental\n"
    "  drumlin backup /mnt/backup --every 1m\n"
    "  drumlin backup /mnt/backup --prune --keep-within 30d --keep-last 10\n"
    "  drumlin backup /mnt/encrypted --key-file backup.key\n"
    "  AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... \\\n"
    "    drumlin backup s3://backups/drumlin --s3 https://s3.example.com\n";

constexpr const char* kRestoreExamples =
    "Examples:\n"
    "  drumlin restore /mnt/backup             the latest cut, into a new cluster\n"
    "  drumlin restore /mnt/backup --at 2026-12-24T18:30Z --bucket photos=photos-before\n";

void add_place_flags(CLI::App& command, BackupPlace& own, const char* names) {
  add_argument(command, "PLACE", own.place, "a directory, or s3://BUCKET/PREFIX");
  add_remote_flags(command, "--s3", "the S3 server that has the backup", own.remote);
  command.add_option("--bucket", own.buckets, "include only this bucket; can be repeated")
      ->type_name(names)
      ->allow_extra_args(false);
  command
      .add_option("--kv", own.namespaces, "include only this key-value namespace; can be repeated")
      ->type_name(names)
      ->allow_extra_args(false);
  command.add_option("--parallel", own.parallel, "partitions copied concurrently; default: 4")
      ->type_name("N")
      ->check(CLI::Range(1, 16).description(""));
  command
      .add_option("--key-file", own.key_file,
                  "the key of an encrypted backup, as from `openssl rand -hex 32`")
      ->type_name("FILE")
      ->check(refuse_empty_value);
}

void add_prune_flags(CLI::App& command, BackupCommand& own) {
  CLI::Option* const prune = command.add_flag(
      "--prune", own.prune, "remove old cuts (restore points) that no --keep flag covers");
  for (const char* const other :
       {"--every", "--stop", "--list", "--verify", "--bucket", "--kv", "--parallel"})
    prune->excludes(command.get_option(other));
  command.add_option("--keep-last", own.keep_last, "keep the latest N cuts")
      ->type_name("N")
      ->check(CLI::Range(1, 99999999).description(""))
      ->needs(prune);
  command
      .add_option("--keep-within", own.keep_within,
                  "keep every moment of this period before the latest cut, such as 36h or 30d")
      ->type_name("PERIOD")
      ->check(refuse_empty_value)
      ->needs(prune);
  command.add_flag("--dry-run", own.dry_run, "only print what --prune would do")->needs(prune);
}

CommandAction declare_backup(CLI::App& command) {
  const auto own = std::make_shared<BackupCommand>();
  command.footer(kBackupExamples);
  add_place_flags(command, *own, "NAME");
  CLI::Option* const every =
      command
          .add_option("--every", own->every_seconds,
                      "add a cut (a restore point) at this interval until SIGINT or SIGTERM")
          ->type_name("DURATION")
          ->transform(duration_in_seconds(1, 604800));
  CLI::Option* const stop =
      command.add_flag("--stop", own->stop, "stop retaining changes for this backup")
          ->excludes(every);
  command.add_flag("--list", own->list, "list the cuts (restore points)")->excludes(every, stop);
  command.add_flag("--verify", own->verify, "read all files and compare their checksums")
      ->excludes(every, stop);
  add_prune_flags(command, *own);
  return [own](const Settings& settings) { return run_backup(settings, *own); };
}

CommandAction declare_restore(CLI::App& command) {
  const auto own = std::make_shared<RestoreCommand>();
  command.footer(kRestoreExamples);
  add_place_flags(command, *own, "NAME[=NEW]");
  CLI::Option* const cut =
      command
          .add_option("--cut", own->cut,
                      "the cut to restore (see `drumlin backup --list`); default: the latest")
          ->type_name("N")
          ->check(CLI::Range(1, 99999999).description(""));
  command
      .add_option("--partitions", own->partitions,
                  "spread each bucket, and each namespace of --kv, over this many shards")
      ->type_name("N")
      ->check(CLI::Range(1, 256).description(""));
  command
      .add_option("--at", own->at, "restore a point in time between the first cut and the latest")
      ->type_name("TIME")
      ->check(refuse_empty_value)
      ->excludes(cut);
  return [own](const Settings& settings) { return run_restore(settings, *own); };
}

CommandAction declare_undelivered(CLI::App& command) {
  const auto own = std::make_shared<UndeliveredCommand>();
  command.add_option("BUCKET", own->bucket, "only this bucket; default: all")->type_name("");
  CLI::Option* const resend = command.add_flag("--resend", own->resend, "send the messages again");
  command.add_flag("--discard", own->discard, "delete the messages")->excludes(resend);
  command.add_flag("--json", own->json, "print the whole messages as JSON Lines");
  return [own](const Settings& settings) { return run_admin_undelivered(settings, *own); };
}

}  // namespace

void add_capture_commands(CLI::App& app, CLI::App& admin, Arguments& args) {
  const auto add = [&](CLI::App& group, const char* name, const char* help, auto declare) {
    CLI::App& command = add_client_command(group, name, help, args);
    set_action(command, args, declare(command));
  };
  CLI::App& backup =
      add_client_command(app, "backup", "make a consistent backup of the running cluster", args);
  backup.callback([&args, &backup, action = declare_backup(backup)] {
    // These need no node, and must work after the cluster and its keys are lost.
    const bool offline =
        backup.count("--list") + backup.count("--verify") + backup.count("--prune") > 0;
    args.run = [&args, action, offline] {
      return offline ? action(Settings()) : run_with_settings(args, action);
    };
  });
  add(app, "restore", "restore a backup, or any point in time that it covers", declare_restore);
  add_json_command(admin, "consumers", "show the lag of consumer groups, webhooks and backups",
                   args, run_admin_consumers);
  add(admin, "undelivered", "list, resend or discard messages that could not be delivered",
      declare_undelivered);
}

}  // namespace drumlin::cli
