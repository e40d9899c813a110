#include "server/offline/salvage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdio>

#include "cli/api_call.h"
#include "host/files/other_data_dir.h"
#include "host/host.h"
#include "host/operator.h"
#include "node/recovery/salvage.h"
#include "observe/escape.h"
#include "server/config/drive_label.h"

namespace drumlin::server {
namespace {

void print_json(const node::Salvaged& salvaged) {
  boost::json::array shards;
  for (const salvage::ShardReport& report : salvaged.shards) {
    const salvage::Losses& lost = report.losses;
    boost::json::array ranges;
    for (const salvage::LostRange& range : lost.ranges) {
      ranges.push_back(boost::json::object{
          {"bucket", range.bucket},
          {"after", range.after},
          {"before", range.before},
          {"missing", range.missing ? boost::json::value(*range.missing) : nullptr}});
    }
    boost::json::array versions;
    for (const salvage::LostVersions& range : lost.versions) {
      versions.push_back(boost::json::object{
          {"bucket", range.bucket}, {"first", range.first}, {"last", range.last}});
    }
    shards.push_back(boost::json::object{
        {"shard", report.shard},
        {"applied", report.applied.value()},
        {"exact", report.exact},
        {"written", report.written},
        {"objects", report.objects},
        {"lost_objects", boost::json::array(lost.objects.begin(), lost.objects.end())},
        {"lost_ranges", std::move(ranges)},
        {"lost_versions", std::move(versions)},
        {"lost_entries", lost.entries},
        {"notes", boost::json::array(lost.notes.begin(), lost.notes.end())}});
  }
  boost::json::object all{{"shards", std::move(shards)}};
  if (!salvaged.losses_file.empty()) all["losses_file"] = salvaged.losses_file;
  const std::vector<std::string>& drives = salvaged.missing_drives;
  all["missing_drives"] = boost::json::array(drives.begin(), drives.end());
  fmt::print("{}\n", boost::json::serialize(all));
}

void print_reports(const node::Salvaged& salvaged, const SalvageCommand& command) {
  const std::vector<salvage::ShardReport>& reports = salvaged.shards;
  uint64_t objects = 0;
  size_t complete = 0;
  std::vector<uint32_t> left_out;
  for (const salvage::ShardReport& report : reports) {
    if (report.written) objects += report.objects;
    if (report.complete()) ++complete;
    if (!report.written) left_out.push_back(report.shard);
  }
  fmt::print("{} {} objects. {} of {} shards are exactly as they were.\n",
             command.dry_run ? "Salvage would restore" : "Restored", objects, complete,
             reports.size());
  for (const salvage::ShardReport& report : reports) {
    if (!report.complete()) fmt::print("\n{}", observe::escape_controls(report.describe_losses()));
  }
  if (!salvaged.missing_drives.empty()) {
    fmt::print(
        "\nThese data drives are missing: {}\n"
        "Objects that are not restored may be on them: mount them, and run this again.\n",
        fmt::join(salvaged.missing_drives, ", "));
  }
  if (!salvaged.losses_file.empty()) {
    fmt::print("\nThe losses of this and of earlier runs are listed in {}.\n",
               salvaged.losses_file);
  }
  if (!left_out.empty()) {
    fmt::print(
        "\nThese shards are NOT restored, because other nodes may have what is missing here: {}\n"
        "Run it again with --from DIR for the data directory of each other node. If those are "
        "gone for good, add --accept-loss, on one node only.\n",
        fmt::join(left_out, ", "));
  } else if (!command.dry_run && complete < reports.size() && !command.from.empty() &&
             !command.accept_loss) {
    fmt::print(
        "\nNothing was deleted. If bodies are erasure-coded, run this on the other nodes too, so "
        "that they keep the fragments of lost objects. Then start all nodes.\n");
  } else if (!command.dry_run) {
    fmt::print("\nNothing was deleted. Start all nodes.\n");
  }
  if (command.dry_run) fmt::print("\nNothing was changed.\n");
}

int discard(Runtime& runtime) {
  const Result<bool> found = node::discard_quarantine(runtime);
  if (!found.ok()) return cli::print_error(found.status());
  fmt::print("{}\n", *found ? "Deleted the damaged stores. Once the node is complete, it frees the "
                              "space of bodies that no object owns."
                            : "This node has set no store aside.");
  return 0;
}

}  // namespace

int run_admin_salvage(const Settings& settings, const SalvageCommand& command) {
  if (!host::is_file(settings.data_dir + "/superblock")) {
    return cli::print_error({Code::kNotFound, "there is no node's data in " + settings.data_dir});
  }
  node::SalvageOptions options{{}, command.dry_run, command.accept_loss, {}, {}};
  std::vector<std::unique_ptr<BlockingDisk>> disks;
  for (const std::string& from : command.from) {
    const std::string path = has_drive_label(from) ? drive_data_dir(from) : from;
    // Operators may list all data directories, including the node's own.
    if (host::absolute_path(path) == host::absolute_path(settings.data_dir)) continue;
    auto disk = host::open_other_data_dir(path);
    if (!disk.ok()) return cli::print_error(disk.status());
    options.others.push_back({path, disks.emplace_back(std::move(*disk)).get()});
  }
  if (host::stderr_is_terminal()) {
    options.progress = [](const std::string& step) { fmt::print(stderr, "\r{}\x1b[K", step); };
  }
  host::Host::Options host_options;
  host_options.data_dir = settings.data_dir;
  auto created = host::Host::create(host_options);
  if (!created.ok()) return cli::print_error(created.status());
  return (*created)->run([&](Runtime& runtime, Cancellation& stop) {
    if (command.discard) return discard(runtime);
    const node::Config& config = settings.config;
    observe::Log log(runtime.clock(), config.id, observe::Level::kWarn, host::stderr_log_sink());
    observe::Metrics metrics;
    auto reports = node::salvage_node(runtime, {log, metrics, nullptr}, config, {}, options, stop);
    if (options.progress) options.progress("");
    if (!reports.ok()) return cli::print_error(reports.status());
    if (!reports->losses_file.empty()) reports->losses_file.insert(0, settings.data_dir + "/");
    command.json ? print_json(*reports) : print_reports(*reports, command);
    const bool complete = std::ranges::all_of(reports->shards, &salvage::ShardReport::complete);
    return complete && reports->losses_file.empty() ? 0 : 1;
  });
}

}  // namespace drumlin::server
