#include "cli/data/backup_restore.h"
#include <fmt/format.h>
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <set>
#include "auth/policy/values.h"
#include "backup/encryption.h"
#include "backup/header.h"
#include "backup/prune.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/data/backup_media.h"
#include "cli/data/local_files.h"
#include "cli/data/long_command.h"
#include "cli/shell/units.h"
#include "observe/log.h"
#include "s3/protocol/uri.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::cli {
namespace {

constexpr Duration kBackupRetryTime = 120s;
// With --every. A backup may have a million manifests, which are too many to list for each cut.
constexpr uint64_t kCutsPerListing = 60;

// `lost`: the versions that the command has named as missing.
int backup_exit_code(int code, uint64_t lost) {
  constexpr int kExitIncomplete = 3;
  return code == 0 && lost > 0 ? kExitIncomplete : code;
}

Result<backup::Node> backup_node(Runtime& runtime, const Settings& settings) {
  DRUMLIN_ASSIGN(const transfer::Remote node,
                 own_remote(runtime, settings, transfer::Remote::Api::kKeyValue));
  return backup::Node(runtime, transfer::connector(runtime, node), node.basic_credentials(),
                      kBackupRetryTime);
}

// The progress line keeps its last value while `bytes` is 0.
std::function<std::string()> progress_of(const uint64_t& bytes) {
  return [&bytes, shown = std::string()]() mutable {
    if (bytes > 0) shown = format_bytes(bytes) + " copied";
    return shown;
  };
}

void print_cut(const backup::Manifest& cut) {
  size_t buckets = 0;
  size_t full = 0;
  for (const backup::SavedBucket& bucket : cut.buckets) {
    if (shard::is_internal(bucket.record.name)) continue;
    ++buckets;
    if (bucket.full) ++full;
  }
  fmt::print("cut {}  {}  {}, {} copied in full  {} versions and changes  {}{}\n", cut.number,
             rfc3339(cut.date()), with_noun(buckets, "bucket"), full, cut.records,
             format_bytes(cut.bytes),
             cut.lost == 0 ? "" : fmt::format("  LACKS {} versions", cut.lost));
  std::fflush(stdout);
}

// Empty without a file. The file may be a pipe.
Result<std::string> read_backup_key(Runtime& runtime, const std::string& path) {
  if (path.empty()) return std::string();
  const auto read = [&]() -> Result<std::string> {
    DRUMLIN_ASSIGN(const auto file, open_local_file(runtime, path, FileMode::kRead));
    SourceReader reader(*file);
    DRUMLIN_ASSIGN(const std::string_view text, reader.take(4096));
    return backup::parse_key(text);
  };
  auto key = read();
  if (!key.ok()) return key.status().with_context("--key-file");
  return key;
}

Status list_cuts(Runtime& runtime, backup::Medium& medium, const std::string& key, bool verify,
                 uint64_t& lost) {
  DRUMLIN_ASSIGN(const auto opened, backup::OpenBackup::open(runtime, medium, key));
  std::vector<std::string> lacking;  // at the latest cut
  DRUMLIN_TRY(backup::visit_cuts(opened.files(), verify, [&](const backup::Manifest& cut) {
    print_cut(cut);
    lacking.clear();
    for (const backup::SavedBucket& bucket : cut.buckets) {
      for (const backup::SavedPartition& partition : bucket.partitions) {
        for (const backup::LostVersion& each : partition.lost)
          lacking.push_back(backup::describe_lost(bucket.record.name, each.version));
      }
    }
  }));
  if (!verify) return {};
  fmt::print("all checksums match\n");
  for (const std::string& what : lacking)
    print_notice("the latest cut lacks " + what);
  lost = lacking.size();
  return {};
}

Status prune_cuts(Runtime& runtime, backup::Medium& medium, const std::string& key,
                  const BackupCommand& command, uint64_t& bytes) {
  if (command.keep_last == 0 && command.keep_within.empty())
    return {Code::kInvalidArgument, "--prune needs --keep-last, --keep-within or both"};
  backup::PruneOptions options{command.keep_last, {}, command.dry_run, key};
  options.copied_bytes = &bytes;
  if (!command.keep_within.empty()) {
    const auto period = backup::parse_period(command.keep_within);
    DRUMLIN_TRY(period.status().with_context("--keep-within"));
    options.keep_within = *period;
  }
  DRUMLIN_ASSIGN(const backup::Pruned done, backup::prune(runtime, medium, options));
  bytes = 0;
  const bool dry = command.dry_run;
  if (done.removed_cuts > 0) {
    fmt::print("{} cuts {} to {}\n", dry ? "would remove" : "removed",
               done.first - done.removed_cuts, done.first - 1);
  }
  fmt::print("{} cuts {} to {}, from {} on\n", dry ? "would keep" : "kept", done.first, done.last,
             rfc3339(done.first_time));
  fmt::print("{} {}, {} {} in {} files\n", dry ? "would write about" : "wrote",
             format_bytes(done.written_bytes), dry ? "and delete" : "deleted",
             format_bytes(done.deleted_bytes), done.deleted_files);
  return {};
}

// Needs no key, so that a backup whose key is lost can be stopped.
Status stop_backup(backup::Node& node, backup::Medium& medium, const std::string& key,
                   const std::string& place) {
  if (!key.empty()) DRUMLIN_TRY(backup::OpenBackup::open(node.runtime(), medium, key).status());
  const auto name = backup::read_name(medium);
  if (!name.is(Code::kNotFound)) DRUMLIN_TRY(name.status());
  DRUMLIN_ASSIGN(const size_t buckets, backup::withdraw(node, name.ok() ? *name : place));
  if (buckets == 0) DRUMLIN_TRY(name.status());
  fmt::print("{} {} stopped keeping changes for this backup\n", with_noun(buckets, "bucket"),
             buckets == 1 ? "has" : "have");
  return {};
}

Status save_cuts(backup::Node& node, backup::Medium& medium, const std::string& key,
                 const BackupCommand& command, uint64_t& bytes, uint64_t& lost) {
  backup::SaveOptions options{command.buckets, command.parallel, print_notice, &bytes, key};
  options.place = bucket_place(command.place);
  for (const std::string& name : command.namespaces)
    options.only.push_back(shard::bucket_of_namespace(name));
  for (bool first = true;; first = false) {
    const Instant next = after(node.runtime().clock(), std::chrono::seconds(command.every_seconds));
    const auto cut = backup::save(node, medium, options);
    if (!cut.ok() && first) return cut.status();
    cut.ok() ? print_cut(*cut)
             : print_notice("this cut has failed, the next one will include its changes: " +
                            cut.status().message());
    bytes = 0;
    if (cut.ok()) lost = cut->lost;
    if (command.every_seconds == 0) return {};
    options.previous_cut = cut.ok() && cut->number % kCutsPerListing != 0 ? cut->number : 0;
    options.only.clear();  // the manifest has them now, and a bucket may be deleted
    DRUMLIN_TRY(node.runtime().sleep_until(next));
  }
}

// The end of the millisecond, so that a time which was printed for a change includes that change.
Result<WallTime> moment_in(std::string text) {
  std::replace(text.begin(), text.end(), ' ', 'T');
  std::replace(text.begin(), text.end(), ',', '.');  // as `date -Ins` writes it
  const auto seconds = auth::policy_date(text);
  if (!seconds || *seconds < 0 || *seconds > 9e9) {
    return Status(
        Code::kInvalidArgument,
        "--at needs a time with its zone, such as 2026-12-24T18:30:00Z or 2026-12-24T19:30+01:00");
  }
  const std::chrono::microseconds exact(std::llround(*seconds * 1e6));
  return WallTime(std::chrono::floor<std::chrono::milliseconds>(exact) + 1ms - Duration(1));
}

Result<backup::RestoreOptions> restore_options(const RestoreCommand& command) {
  backup::RestoreOptions out{command.cut, {}, {}, command.parallel, print_notice};
  out.partitions = command.partitions;
  if (!command.at.empty()) {
    DRUMLIN_ASSIGN(out.at, moment_in(command.at));
  }
  std::set<std::string> targets;
  for (const bool of_values : {false, true}) {
    const std::string mark(of_values ? shard::kNamespaceMark : "");
    for (const std::string& text : of_values ? command.namespaces : command.buckets) {
      const std::string from(cut(text, '=').first);
      const std::string to(from == text ? from : cut(text, '=').second);
      if (!(of_values ? shard::valid_namespace(to) : s3::valid_bucket_name(to))) {
        return Status(
            Code::kInvalidArgument,
            "\"" + to + "\" is no valid name: use 3 to 62 lower-case letters, digits and \"-\"");
      }
      if (!out.only.emplace(mark + from, mark + to).second || !targets.insert(mark + to).second) {
        return Status(Code::kInvalidArgument, "\"" + text + "\" repeats a name: give each once");
      }
    }
  }
  return out;
}

}  // namespace

int run_backup(const Settings& settings, const BackupCommand& command) {
  uint64_t bytes = 0;
  uint64_t lost = 0;
  const auto run = [&](Runtime& runtime, Cancellation& /*signalled*/) -> Status {
    DRUMLIN_ASSIGN(const auto medium, open_medium(runtime, command.place, command.remote));
    DRUMLIN_ASSIGN(const std::string key, read_backup_key(runtime, command.key_file));
    if (command.list || command.verify)
      return list_cuts(runtime, *medium, key, command.verify, lost);
    if (command.prune) return prune_cuts(runtime, *medium, key, command, bytes);
    DRUMLIN_ASSIGN(backup::Node node, backup_node(runtime, settings));
    return command.stop ? stop_backup(node, *medium, key, command.place)
                        : save_cuts(node, *medium, key, command, bytes, lost);
  };
  const int code =
      run_long_command({run, progress_of(bytes),
                        command.prune ? "The backup is valid, and the same command ends the prune."
                                      : "The cuts that were printed are complete."});
  return backup_exit_code(code, lost);
}

int run_restore(const Settings& settings, const RestoreCommand& command) {
  uint64_t bytes = 0;
  uint64_t lost = 0;
  const auto run = [&](Runtime& runtime, Cancellation& /*signalled*/) -> Status {
    DRUMLIN_ASSIGN(backup::RestoreOptions options, restore_options(command));
    options.copied_bytes = &bytes;
    DRUMLIN_ASSIGN(options.key, read_backup_key(runtime, command.key_file));
    DRUMLIN_ASSIGN(const auto medium, open_medium(runtime, command.place, command.remote));
    DRUMLIN_ASSIGN(backup::Node node, backup_node(runtime, settings));
    DRUMLIN_ASSIGN(const backup::Restored done, backup::restore(node, *medium, options));
    bytes = 0;
    fmt::print("restored as of {} ({}cut {}): {}, {}, {}\n", rfc3339(done.time),
               options.at ? "after " : "", done.cut, with_noun(done.buckets, "bucket"),
               with_noun(done.versions, "version"), format_bytes(done.bytes));
    lost = done.lost;
    if (lost > 0)
      print_notice(
          fmt::format("{} versions are missing; an earlier or later cut may have them", lost));
    return {};
  };
  const int code = run_long_command(
      {run, progress_of(bytes),
       "The same command continues the restore; add --cut if the backup has grown."});
  return backup_exit_code(code, lost);
}

}  // namespace drumlin::cli
