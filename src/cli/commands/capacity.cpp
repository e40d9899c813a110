// The flags of `drumlin admin drive` and `drumlin admin coding`.
#include "cli/admin/capacity.h"

#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

struct CapacityFlags {
  std::string drive;
  std::string scheme;
  bool force = false;
  bool adopt = false;
  bool dry_run = false;
  bool now = false;
  bool no_wait = false;
};

void add_drive(CLI::App& admin, Arguments& args, CapacityFlags& own) {
  CLI::App& group = *admin.add_subcommand("drive", "manage the data drives of the node");
  group.require_subcommand(1);
  CLI::App& list =
      add_client_command(group, "list", "list the drives with their states and files", args);
  set_action(list, args, [&](const Settings& s) { return run_admin_drive_list(s, args.json); });
  CLI::App& add = add_client_command(
      group, "add", "use an empty directory as a drive, or a failed drive again", args);
  add.add_option("PATH", own.drive, "its absolute path on the node")->required()->type_name("");
  add.add_flag("--adopt", own.adopt, "take over the files that a former node has left on it");
  set_action(add, args, [&](const Settings& s) {
    return run_admin_drive_add(s, own.drive, own.adopt, args.json);
  });
  CLI::App& remove = add_client_command(
      group, "remove", "move the files of a drive to the others, and stop using it", args);
  remove.add_option("DRIVE", own.drive, "its path or id")->required()->type_name("");
  remove.add_flag("--force", own.force,
                  "give its files up; bodies that no other node can restore are lost");
  remove.add_flag("--no-wait", own.no_wait, "return before the files have moved, as --json");
  remove.add_flag("--dry-run", own.dry_run, "only say which objects would be lost");
  set_action(remove, args, [&](const Settings& s) {
    return run_admin_drive_remove(s, own.drive, own.force, {args.json, own.no_wait, own.dry_run});
  });
  for (CLI::App* const command : {&list, &add, &remove})
    add_json(*command, args);
}

void add_coding(CLI::App& admin, Arguments& args, CapacityFlags& own) {
  CLI::App& coding =
      add_client_command(admin, "coding", "show or set the erasure coding of large bodies", args);
  CLI::Option* const scheme = coding.add_option("SCHEME", own.scheme, "4+2, 8+3 or off")
                                  ->check(CLI::IsMember({"4+2", "8+3", "off"}))
                                  ->type_name("");
  CLI::Option* const now = coding.add_flag(
      "--now", own.now, "convert the bodies whatever their age, and wait until none is left");
  coding.add_flag("--no-wait", own.no_wait, "return before the bodies are converted, as --json")
      ->needs(now);
  coding.add_flag("--dry-run", own.dry_run, "only say what the cluster would no longer survive")
      ->needs(scheme);
  add_json(coding, args);
  set_action(coding, args, [&](const Settings& s) {
    return run_admin_coding(s, own.scheme, own.now, {args.json, own.no_wait, own.dry_run});
  });
}

}  // namespace

void add_capacity_commands(CLI::App& admin, Arguments& args) {
  CapacityFlags& own = args.make<CapacityFlags>();
  add_drive(admin, args, own);
  add_coding(admin, args, own);
}

}  // namespace drumlin::cli
