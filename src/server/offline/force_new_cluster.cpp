#include "server/offline/force_new_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>

#include "cli/api_call.h"
#include "host/host.h"
#include "node/recovery/loss_report.h"
#include "node/recovery/new_cluster.h"

namespace drumlin::server {
namespace {

template <typename Ids>
std::string list(const Ids& ids) {
  return fmt::format("{}", fmt::join(ids, ", "));
}

void say_what_may_be_missing(const node::Survivor& found) {
  std::vector<uint64_t> others;
  for (const NodeId node : found.others)
    others.push_back(node.value());
  if (found.unfilled.empty()) {
    fmt::print("Node {} has copies of all {} shards.\n", found.node.value(), found.shards);
  } else {
    fmt::print(
        "Node {} has good copies of only {} of {} shards: its disk took the place of a lost one, "
        "and was not filled. If the disk of another node is left, use that one.\n",
        found.node.value(), found.shards - found.unfilled.size(), found.shards);
  }
  if (!found.objects.empty()) {
    fmt::print("Besides the end of its log, it has {}.\n", node::describe_objects(found.objects));
  }
  fmt::print("\nWhat may be MISSING:\n");
  if (!found.unfilled.empty()) {
    fmt::print("  - EVERYTHING of {} shards: {}\n", found.unfilled.size(), list(found.unfilled));
  }
  fmt::print(
      "  - large objects or parts that it had not fetched yet: {} of those in its store, and any "
      "at "
      "the end of its log. `drumlin admin verify` will name them\n",
      found.lacking_bodies);
  if (found.has_used_packing) {
    fmt::print("    Each of these may be a pack of up to {} small objects, also of old ones\n",
               shard::PackLimits().max_bodies);
  }
  if (!found.missing_drives.empty())
    fmt::print("  - what is on these data drives, which are not mounted: {}\n",
               list(found.missing_drives));
  fmt::print(
      "  - writes that the others (nodes {}) had acknowledged and that had not reached this node: "
      "those of the last moments before they were lost, or all since this node last ran with "
      "them\n",
      list(others));
  if (!found.damaged.empty()) {
    fmt::print("  - entries that this disk itself has lost, of {} shards: {}\n",
               found.damaged.size(), list(found.damaged));
  }
  if (found.rebuilding) {
    fmt::print(
        "  - ANY part of any shard: this node has set a damaged key-value store aside, and was not "
        "complete again. Run `drumlin admin salvage` first, and keep the other disks\n");
  }
  if (found.has_used_coding) {
    fmt::print(
        "  - ALL bodies that are erasure coded, at least {} erasure-coded objects or parts: one "
        "node has too few of their fragments. Keep the drives of the other nodes\n",
        found.unreadable_bodies);
  }
  if (found.has_used_coding && found.has_used_packing) {
    fmt::print(
        "  - ALL small objects in packs that are erasure coded: each pack counts as one of the "
        "above, and has up to {} objects\n",
        shard::PackLimits().max_bodies);
  }
  if (found.end_may_be_lost) {
    fmt::print(
        "  - what this node had acknowledged last: storage.sync was not \"always\", and it did not "
        "stop in order\n");
  }
  fmt::print(
      "  - changes of buckets, users and keys among these writes: revoked keys may be valid again, "
      "so check `drumlin admin keys list` afterwards\n"
      "Until other nodes have copies again, the loss of this disk loses everything.\n");
}

}  // namespace

int run_force_new_cluster(const Settings& settings, bool accept_loss) {
  host::Host::Options options;
  options.data_dir = settings.data_dir;
  auto created = host::Host::create(options);
  if (!created.ok()) return cli::print_error(created.status());
  return (*created)->run([&](Runtime& runtime, Cancellation& /*stop*/) {
    const node::Config& config = settings.config;
    const auto found = node::examine_survivor(runtime, config);
    if (!found.ok()) return cli::print_error(found.status());
    say_what_may_be_missing(*found);
    if (!accept_loss) {
      fmt::print(
          "\nNothing was changed. To go on without it: repeat the command with "
          "--accept-loss.\n");
      return 1;
    }
    observe::Log log(runtime.clock(), config.id, observe::Level::kWarn, host::stderr_log_sink());
    observe::Metrics metrics;
    const Status done = node::found_new_cluster(runtime, {log, metrics, nullptr}, config);
    if (!done.ok()) return cli::print_error(done);
    fmt::print(
        "\nThis is the whole of a new cluster now. The data directories of the old one are "
        "refused. Keep them and their drives until `drumlin admin verify` finds all objects.\n"
        "Start this node{}.\n",
        config.members.size() <= 1 ? "" : ", and the others with empty data directories");
    return 0;
  });
}

}  // namespace drumlin::server
