// The flags of `drumlin admin drive`, `coding` and `packing`.
#include "cli/admin/capacity.h"

#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

struct CapacityFlags {
  std::string drive;
  std::string scheme;
  std::string mode;
  bool force = false;
  bool adopt = false;
  bool dry_run = false;
  bool now = false;
  bool no_wait = false;
};

void add_drive(CLI::App& admin, Arguments& args, CapacityFlags& own) {
  CLI::App& group = add_group(admin, "drive", "list, add and remove the node's data drives");
  add_json_command(group, "list", "list the drives with their states and files", args,
                   run_admin_drive_list);
  CLI::App& add = add_json_command(group, "add",
                                   "add an empty directory as a drive, or use a failed drive again",
                                   args, [&](const Settings& s, bool json) {
                                     return run_admin_drive_add(s, own.drive, own.adopt, json);
                                   });
  add_argument(add, "PATH", own.drive, "the drive's absolute path on the node");
  add.add_flag("--adopt", own.adopt, "take over the files that a former node has left on it");
  CLI::App& remove = add_json_command(
      group, "remove", "move a drive's files to the other drives, and stop using it", args,
      [&](const Settings& s, bool json) {
        return run_admin_drive_remove(s, own.drive, own.force, {json, own.no_wait, own.dry_run});
      });
  add_argument(remove, "DRIVE", own.drive, "the drive's path or id");
  remove.add_flag("--force", own.force,
                  "abandon its files; data that no other node can restore is lost");
  remove.add_flag("--no-wait", own.no_wait,
                  "do not wait for the files to move; --json implies this");
  remove.add_flag("--dry-run", own.dry_run, "only report which objects would be lost");
}

void add_coding(CLI::App& admin, Arguments& args, CapacityFlags& own) {
  CLI::App& coding = add_json_command(
      admin, "coding", "show or set the erasure coding of large objects", args,
      [&](const Settings& s, bool json) {
        return run_admin_coding(s, own.scheme, own.now, {json, own.no_wait, own.dry_run});
      });
  CLI::Option* const scheme = coding.add_option("SCHEME", own.scheme, "2+2, 4+2, 8+3 or off")
                                  ->check(CLI::IsMember({"2+2", "4+2", "8+3", "off"}))
                                  ->type_name("");
  CLI::Option* const now = coding.add_flag(
      "--now", own.now, "convert objects of any age now, and wait until all are converted");
  coding.add_flag("--no-wait", own.no_wait, "do not wait for the conversion; --json implies this")
      ->needs(now);
  coding
      .add_flag("--dry-run", own.dry_run,
                "only report which failures the cluster would no longer survive")
      ->needs(scheme);
}

void add_packing(CLI::App& admin, Arguments& args, CapacityFlags& own) {
  CLI::App& packing = add_json_command(
      admin, "packing", "show or set whether small objects move to the data drives, in packs", args,
      [&](const Settings& s, bool json) {
        return run_admin_packing(s, own.mode, own.now, {json, own.no_wait});
      });
  packing.add_option("MODE", own.mode, "on or off")
      ->check(CLI::IsMember({"on", "off"}))
      ->type_name("");
  CLI::Option* const now = packing.add_flag(
      "--now", own.now, "pack objects of any age now, rewrite wasteful packs, and wait for both");
  packing.add_flag("--no-wait", own.no_wait, "do not wait for that; --json implies this")
      ->needs(now);
}

}  // namespace

void add_capacity_commands(CLI::App& admin, Arguments& args) {
  CapacityFlags& own = args.make<CapacityFlags>();
  add_drive(admin, args, own);
  add_coding(admin, args, own);
  add_packing(admin, args, own);
}

}  // namespace drumlin::cli
