// `drumlin admin drive`.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/uri.h"
#include "cli/admin/capacity.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

constexpr Duration kDrivePoll = 300ms;
constexpr Duration kFileCountInterval = 2s;
constexpr int kFileCountShare = 10;  // counting takes at most this fraction of the time
constexpr Duration kStuckDrive = 60s;

// The node may have to read all directories of a large hard disk before it answers.
Settings with_time_for_listing(Settings settings) {
  settings.config.limits.request_timeout = 1h;
  return settings;
}

std::string bytes_or_dash(std::optional<uint64_t> bytes) {
  return bytes ? format_bytes(*bytes) : "-";
}

void print_drives(const schema::DriveList& node) {
  constexpr std::string_view kRow = "{:<16}  {:<10} {:>9} {:>10} {:>10} {:>10}  {}\n";
  fmt::print(kRow, "drive", "state", "files", "in files", "free", "size", "path");
  for (const schema::Drive& drive : node.drives) {
    const std::string id = drive.system ? "system" : drive.id;
    fmt::print(kRow, id.empty() ? "-" : id, drive.state,
               drive.files ? std::to_string(*drive.files) : "-", bytes_or_dash(drive.file_bytes),
               bytes_or_dash(drive.free_bytes), bytes_or_dash(drive.total_bytes), drive.path);
  }
  if (node.moving_files)
    fmt::print("The node looks for files on the wrong drive, or moves them.\n");
  if (node.refilling)
    fmt::print(
        "The node looks for copies and fragments that it lacks, and gets them from other nodes.\n");
  if (const uint64_t bodies = node.bodies_in_segments; bodies > 0)
    fmt::print("{} large bodies are still to move from segments to files.\n", bodies);
  fmt::print("{}", warning_lines(node.warnings));
}

// Null: the node has no drive with this value in that field, and in that state if one is given.
const schema::Drive* find_drive(const schema::DriveList& node, std::string schema::Drive::*field,
                                std::string_view value, std::string_view state = {}) {
  for (const schema::Drive& drive : node.drives) {
    if (drive.*field == value && (state.empty() || drive.state == state)) return &drive;
  }
  return nullptr;
}

// Follows a drive until the node has emptied and forgotten it.
class DriveRemoval {
 public:
  DriveRemoval(Runtime& runtime, const Settings& settings, std::string id)
      : runtime_(runtime), settings_(settings), id_(std::move(id)), progress_(runtime) {}

  Result<bool> is_done(const schema::DriveList& node) {
    const schema::Drive* const drive = find_drive(node, &schema::Drive::id, id_);
    if (drive == nullptr) return true;
    const std::string state = drive->state;
    if (state == "active") return Status(Code::kAborted, "the drive was added again meanwhile");
    if (state == "failed" || state == "missing") {
      return Status(
          Code::kAborted,
          fmt::format("the drive is {} now, and was not empty: bring it back, or run this "
                      "command again to give up its files",
                      state));
    }
    if (state == "stalled") progress_.show("The drive does not respond.\n");
    if (state == "draining" && runtime_.clock().now() >= count_again_) show_files();
    return false;
  }

 private:
  void show_files() {
    const Instant began = runtime_.clock().now();
    const auto answer = ask_node(runtime_, settings_, "GET", "/v1/drives?count");
    const Instant now = runtime_.clock().now();
    count_again_ = now + std::max(kFileCountInterval, (now - began) * kFileCountShare);
    if (!answer.ok()) return;
    const schema::DriveList node = *answer;
    const schema::Drive* const drive = find_drive(node, &schema::Drive::id, id_);
    if (drive == nullptr || !drive->files) return;
    const uint64_t files = *drive->files;
    if (std::exchange(files_, files) != files) moved_at_ = now;
    progress_.show(
        fmt::format("{} {} to move, {}\n{}", files, files == 1 ? "file" : "files",
                    bytes_or_dash(drive->file_bytes),
                    now - moved_at_ < kStuckDrive
                        ? ""
                        : "None has moved for a minute: the other drives may be full, or a file "
                          "is damaged. See the node's log.\n"));
  }

  Runtime& runtime_;
  const Settings& settings_;
  const std::string id_;
  ProgressLines progress_;
  Instant count_again_{};
  uint64_t files_ = UINT64_MAX;
  Instant moved_at_{};
};

// `name`: a path or an id.
const schema::Drive* find_named_drive(const schema::DriveList& node, std::string_view name,
                                      std::string_view state) {
  while (name.size() > 1 && name.ends_with('/'))
    name.remove_suffix(1);
  return find_drive(node, name.starts_with('/') ? &schema::Drive::path : &schema::Drive::id, name,
                    state);
}

// Files that are given up are restored from copies that only the refill reads, and may be damaged.
std::string caveat_of_removal(const schema::DriveList& node, std::string_view name, bool force) {
  const bool gives_up = force || find_named_drive(node, name, "missing") != nullptr ||
                        find_named_drive(node, name, "failed") != nullptr;
  if (!gives_up) return {};
  return "No loss is known, but the other copies of the drive's files were not read. After its "
         "removal, keep the drive until `drumlin admin repair` succeeds on this node.";
}

Status finish_removal(Runtime& runtime, const Settings& settings, const schema::DriveList& node,
                      std::string_view name, bool no_wait) {
  const schema::Drive* const drive = find_named_drive(node, name, "draining");
  if (drive == nullptr) {
    fmt::print(
        "The drive is removed. Its files are rebuilt from other copies, which were not read yet. "
        "Keep it until\n`drumlin admin repair` succeeds on this node. If that names objects,\n"
        "`drumlin admin drive add --adopt PATH` takes the drive's files back.\n");
  } else {
    fmt::print("{0} is being emptied; `drumlin admin drive add {0}` undoes that.\n", drive->path);
    if (no_wait) return {};
    DriveRemoval removal(runtime, settings, drive->id);
    DRUMLIN_TRY(await_answer(runtime, settings, "/v1/drives", kDrivePoll,
                             [&](const schema::DriveList& now) { return removal.is_done(now); }));
    fmt::print("The drive is empty and removed.\n");
  }
  fmt::print(
      "If storage.drives lists its path, take it out, unless another drive takes its place.\n");
  return {};
}

}  // namespace

int run_admin_drive_list(const Settings& settings, bool json) {
  return ask_and_print(settings, {"GET", "/v1/drives?count"}, json, print_drives);
}

int run_admin_drive_add(const Settings& settings, const std::string& path, bool adopt, bool json) {
  const std::string target = "/v1/drives?path=" + percent_encode(path) + (adopt ? "&adopt" : "");
  return run_request(
      adopt ? with_time_for_listing(settings) : settings, "POST", target, json,
      [&](Runtime& /*runtime*/, const schema::DriveList& node) {
        fmt::print("Node {} uses {} from now on, also after restarts.\n{}{}", node.node, path,
                   adopt ? "Its files restore what the cluster lacks, and are deleted only when "
                           "their shards confirm that they are not needed.\n"
                         : "",
                   warning_lines(node.warnings));
        return Status();
      });
}

int run_admin_drive_remove(const Settings& settings, const std::string& drive, bool force,
                           ClusterOutput output) {
  const std::string target =
      fmt::format("/v1/drives?drive={}{}", percent_encode(drive), force ? "&force" : "");
  return run_costly_request(
      with_time_for_listing(settings), "DELETE", target, output,
      [&](Runtime& runtime, const schema::DriveList& node) {
        return finish_removal(runtime, settings, node, drive, output.no_wait);
      },
      [&](const schema::DriveList& node) { return caveat_of_removal(node, drive, force); });
}

}  // namespace drumlin::cli
