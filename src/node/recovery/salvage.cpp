#include "node/recovery/salvage.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "membership/enrollment.h"
#include "node/identity.h"
#include "node/recovery/offline_drives.h"
#include "node/secrets/record.h"
#include "node/storage.h"
#include "runtime/read_file.h"
#include "salvage/access.h"
#include "salvage/restorer.h"

namespace drumlin::node {
namespace {

class Salvage {
 public:
  Salvage(Runtime& runtime, observe::Observer observer, const Config& config,
          const SalvageOptions& options, Cancellation& stop)
      : runtime_(runtime), observer_(observer), config_(config), options_(options), stop_(stop) {}

  Result<Salvaged> run(const Hooks& hooks) {
    DRUMLIN_ASSIGN(const InitialDisk found, inspect_disk(runtime_, config_));
    if (found.fresh) {
      return Status(Code::kNotFound, "there is no node's data in " + runtime_.disk().root());
    }
    if (config_.kv_engine == "memory") {
      return Status(Code::kFailedPrecondition,
                    "storage.kv is \"memory\": each start rebuilds the store from the log");
    }
    // The other directories come first, so that a wrong one changes nothing.
    std::vector<salvage::DataDirectory> directories;
    DRUMLIN_ASSIGN(cluster_ids_, cluster_ids_of_disks(runtime_, config_));
    cluster_ids_.push_back(found.block.cluster_id);
    for (const SalvageOptions::Other& other : options_.others) {
      report("reading the metadata in " + other.name);
      auto opened = runtime_.offload([&] { return open_directory(*other.disk, found.block); });
      if (!opened.ok()) return opened.status().with_context(other.name);
      directories.push_back(std::move(*opened));
    }
    DRUMLIN_ASSIGN(drives_, OfflineDrives::open(runtime_, config_));
    report("checking that all files can be opened");
    DRUMLIN_TRY(check_skipped_drives());
    DRUMLIN_TRY(runtime_.offload([&] { return check_access(); }));
    report("reading the metadata of this node");
    DRUMLIN_ASSIGN(salvage::DataDirectory own, open_own(found.block, hooks));
    own.drives = drives_.disks;
    directories.insert(directories.begin(), std::move(own));
    if (!options_.dry_run) DRUMLIN_TRY(runtime_.offload([&] { return inherit_losses(); }));
    report("reading the logs");
    const salvage::Restorer::Options how = restorer_options();
    DRUMLIN_ASSIGN(const auto restorer, runtime_.offload([&] {
      return salvage::Restorer::open(std::move(directories), storage_.kv.get(), how);
    }));
    std::vector<uint32_t> shards;
    for (uint32_t shard = 0; shard < how.replicas.size(); ++shard) {
      if (std::ranges::count(how.replicas[shard], config_.id) != 0) shards.push_back(shard);
    }
    DRUMLIN_ASSIGN(shards, restore(*restorer, shards));
    if (!shards.empty()) {
      report("searching all files for bodies whose rows are lost");
      DRUMLIN_TRY(runtime_.offload([&] { return restorer->search_files(); }));
      DRUMLIN_TRY(restore(*restorer, shards).status());
    }
    std::ranges::sort(reports_, {}, &salvage::ShardReport::shard);
    if (options_.dry_run) return Salvaged{std::move(reports_), {}, drives_.missing};
    DRUMLIN_TRY(finish(*restorer, how.votes_alone));
    return Salvaged{std::move(reports_), storage_.quarantine->losses_file(), drives_.missing};
  }

 private:
  void report(const std::string& step) const {
    if (options_.progress) options_.progress(step);
  }

  // A replica that does not vote may be the only intact one, so it counts like any other.
  salvage::Restorer::Options restorer_options() {
    salvage::Restorer::Options out;
    std::vector<std::vector<NodeId>> voters;
    if (config_.enrolled) {
      const placement::Registry registry =
          membership::Enrollment::decode(config_.enrolled->enrollment)->registry;
      voters = registry.voters().replicas;
      for (const placement::ShardRecord& shard : registry.shards)
        out.replicas.emplace_back(shard.holders.begin(), shard.holders.end());
    } else {
      out.replicas = voters = membership::planned_table(config_).replicas;
    }
    for (uint32_t shard = 0; shard < voters.size(); ++shard) {
      if (voters[shard] == std::vector{config_.id}) out.votes_alone.insert(shard);
    }
    out.level = config_.feature_level;
    out.accept_loss = options_.accept_loss;
    out.record_losses = [this](const salvage::ShardReport& shard) {
      if (options_.on_loss) options_.on_loss(shard);
      return storage_.quarantine->add_losses(shard.describe_losses());
    };
    return out;
  }

  // OfflineDrives skips a drive that it cannot open, whatever the cause.
  Status check_skipped_drives() {
    std::set<std::string> paths(drives_.missing.begin(), drives_.missing.end());
    // If the table of drives is lost, none counts as missing.
    if (drives_.opened.size() < config_.drives.size()) paths.insert_range(config_.drives);
    for (const std::string& path : paths) {
      DRUMLIN_ASSIGN(const std::shared_ptr<Drive> drive, runtime_.disk().drive(path));
      Status mounted;
      drive->run([&] { mounted = drive->mount().status(); });
      DRUMLIN_TRY(salvage::obstacle_in(mounted));
    }
    return {};
  }

  // Blocks.
  Status check_access() {
    Disk& own = runtime_.disk();
    DRUMLIN_TRY(salvage::check_access(own.blocking()).with_context(own.root()));
    for (BlockingDisk* const drive : drives_.disks)
      DRUMLIN_TRY(salvage::check_access(*drive).with_context("a data drive"));
    for (const SalvageOptions::Other& other : options_.others)
      DRUMLIN_TRY(salvage::check_access(*other.disk).with_context(other.name));
    return {};
  }

  // Opens a data directory read-only, including its current store. Blocks.
  Result<salvage::DataDirectory> open_directory(BlockingDisk& disk, const wal::Superblock& own) {
    const auto file = read_damaged_file(disk, wal::SuperblockStore::kPath);
    if (file.is(Code::kNotFound)) return Status(Code::kNotFound, "there is no node's data in it");
    DRUMLIN_TRY(file.status());
    DRUMLIN_ASSIGN(const wal::Superblock block, wal::SuperblockStore::decode(*file));
    if (std::ranges::count(cluster_ids_, block.cluster_id) == 0 ||
        block.shard_table != own.shard_table) {
      return Status(Code::kFailedPrecondition, "it belongs to another cluster");
    }
    DRUMLIN_ASSIGN(std::vector<std::string> stores,
                   salvage::set_aside_stores(disk.list(salvage::kStoreDirectory)));
    if (disk.list(salvage::kStoreDirectory).ok()) stores.emplace_back(salvage::kStoreDirectory);
    Config theirs = config_;
    theirs.kv_engine = block.kv_engine;
    Storage storage;
    const Status has_bodies = open_values(runtime_, disk, unused_metrics_, theirs, storage);
    if (!has_bodies.is(Code::kNotFound)) DRUMLIN_TRY(has_bodies);
    DRUMLIN_ASSIGN(auto opened, salvage::OldStores::open(disk, stores, storage.values));
    return salvage::DataDirectory{block.node, &disk, std::move(opened)};
  }

  Result<salvage::DataDirectory> open_own(const wal::Superblock& block, const Hooks& hooks) {
    BlockingDisk& disk = runtime_.disk().blocking();
    if (options_.dry_run) return runtime_.offload([&] { return open_directory(disk, block); });
    DRUMLIN_ASSIGN(storage_, open_storage(runtime_, observer_.metrics, config_, hooks,
                                          /*set_aside=*/true, block.boot_counter + 1));
    DRUMLIN_ASSIGN(superblock_, wal::SuperblockStore::open(runtime_, observer_));
    DRUMLIN_TRY(superblock_->change(
        [](wal::Superblock& next) { next.kv_damaged = next.all_applied = false; }));
    return salvage::DataDirectory{config_.id, &disk, storage_.quarantine->stores()};
  }

  // A state that another node has salvaged with losses looks exact from here. With its list, this
  // node reports them too, and keeps the bodies and fragments whose rows are lost. Blocks.
  Status inherit_losses() {
    for (const SalvageOptions::Other& other : options_.others) {
      DRUMLIN_ASSIGN(const std::string theirs, salvage::recorded_losses(*other.disk));
      if (theirs.empty()) continue;
      DRUMLIN_ASSIGN(const std::string ours, salvage::recorded_losses(runtime_.disk().blocking()));
      if (!ours.contains(theirs)) DRUMLIN_TRY(storage_.quarantine->add_losses(theirs));
    }
    return {};
  }

  // Returns the shards that need a search of all files.
  Result<std::vector<uint32_t>> restore(salvage::Restorer& restorer,
                                        const std::vector<uint32_t>& shards) {
    std::vector<uint32_t> again;
    for (const uint32_t shard : shards) {
      if (stop_.cancelled()) return Status(Code::kCancelled, "interrupted: run it again");
      report(fmt::format("restoring shard {}", shard));
      auto done = runtime_.offload([&] { return restorer.restore(shard); });
      if (!done.ok()) return done.status().with_context(fmt::format("shard {}", shard));
      *done ? reports_.push_back(std::move(**done)) : again.push_back(shard);
    }
    return again;
  }

  // The only voter of a shard has now applied all remaining entries, including those after a hole.
  // Its record of lost entries stays while another replica may have them.
  Status finish(const salvage::Restorer& restorer, const std::set<uint32_t>& votes_alone) {
    DRUMLIN_TRY(runtime_.offload([&] { return storage_.kv->flush(); }));
    return superblock_->change([&](wal::Superblock& block) {
      std::erase_if(block.losses, [&](const auto& loss) {
        const auto shard = static_cast<uint32_t>(loss.first.value());
        return votes_alone.contains(shard) && restorer.may_lose(shard);
      });
    });
  }

  Runtime& runtime_;
  observe::Observer observer_;
  const Config& config_;
  const SalvageOptions& options_;
  std::vector<rpc::ClusterId> cluster_ids_;
  Cancellation& stop_;
  observe::Metrics unused_metrics_;
  OfflineDrives drives_;
  Storage storage_;  // empty in a dry run
  std::unique_ptr<wal::SuperblockStore> superblock_;
  std::vector<salvage::ShardReport> reports_;
};

}  // namespace

Result<Salvaged> salvage_node(Runtime& runtime, observe::Observer observer, const Config& config,
                              const Hooks& hooks, const SalvageOptions& options,
                              Cancellation& stop) {
  DRUMLIN_ASSIGN(const Config effective, config_from_disk(runtime, config));
  return Salvage(runtime, observer, effective, options, stop).run(hooks);
}

Result<bool> discard_quarantine(Runtime& runtime) {
  return runtime.offload([&]() -> Result<bool> {
    DRUMLIN_ASSIGN(const auto quarantine,
                   salvage::Quarantine::open(runtime.disk().blocking(), false, nullptr));
    if (quarantine->stores() == nullptr) return false;
    DRUMLIN_TRY(quarantine->discard());
    return true;
  });
}

}  // namespace drumlin::node
