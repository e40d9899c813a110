#include "sim/workload/rounds/round_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "backup/header.h"
#include "backup/prune.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "sim/workload/ledger/memory_medium.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

constexpr uint64_t kLatestInterruption = 60;  // in accesses; few commands here need more
constexpr int kRestoreAttempts = 4;

bool is_hold(const std::pair<const std::string, std::string>& file) {
  const auto name = backup::parse_file_name(file.first);
  return name && name->kind == backup::FileName::Kind::kHold;
}

void require_no_lasting_failure(RoundClient& client, std::string_view command, const Status& done) {
  client.cluster.verdict().evaluated("backup");
  if (done.ok() || done.is(Code::kUnavailable) || done.is(Code::kNoSpace) ||
      done.is(Code::kAborted)) {
    return;
  }
  client.cluster.verdict().safety("backup", fmt::format("{} fails: {}", command, done.to_string()));
}

}  // namespace

// The files as one process sees them. At a drawn access it may be killed, after which none of its
// calls has an effect, or another process may run.
class RoundBackup::Files final : public backup::Medium {
 public:
  Files(RoundBackup& of, RoundClient& client) : stored_(of.files_, [] { return false; }) {
    const uint64_t roll = client.rng.below(4);
    if (roll < 2) accesses_left_ = client.rng.log_uniform(1, kLatestInterruption);
    if (roll == 0) interrupt_ = [this] { killed_ = true; };
    if (roll == 1) interrupt_ = [this, &of, &client] { of.prune(client, stored_); };
  }

  Status create(const std::string& name, std::string_view bytes) override {
    DRUMLIN_TRY(access());
    DRUMLIN_TRY(stored_.create(name, bytes));
    return access();
  }
  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    DRUMLIN_TRY(access());
    return stored_.read(name, offset, size);
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    DRUMLIN_TRY(access());
    return stored_.replace(name, bytes);
  }
  Status remove(const std::string& name) override {
    DRUMLIN_TRY(access());
    return stored_.remove(name);
  }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    DRUMLIN_TRY(access());
    return stored_.list(prefix);
  }

 private:
  Status access() {
    if (accesses_left_ > 0 && --accesses_left_ == 0) interrupt_();
    return killed_ ? Status(Code::kUnavailable, "the process was killed") : Status();
  }

  MemoryMedium stored_;
  uint64_t accesses_left_ = 0;
  std::function<void()> interrupt_;
  bool killed_ = false;
};

RoundBackup::RoundBackup(std::string bucket, uint32_t shards, Rng& rng)
    : bucket_(std::move(bucket)), shards_(shards) {
  if (rng.chance(1, 3)) key_.assign(32, 'k');
  pack_bytes_ = rng.log_uniform(16, 4096);
}

void RoundBackup::save(RoundClient& client) {
  backup::Node node = client.backup_node();
  Files files(*this, client);
  const backup::SaveOptions options{.only = {bucket_}, .key = key_, .pack_bytes = pack_bytes_};
  require_no_lasting_failure(client, "a backup", backup::save(node, files, options).status());
  read_cuts(client);
}

void RoundBackup::prune(RoundClient& client) {
  Files files(*this, client);
  prune(client, files);
  read_cuts(client);
}

void RoundBackup::prune(RoundClient& client, backup::Medium& medium) {
  read_cuts(client);  // the command that this one interrupts may have added a cut
  if (cuts_.empty()) return;
  Rng& rng = client.rng;
  backup::PruneOptions options{.keep_last = rng.between(1, 4),
                               .dry_run = rng.chance(1, 8),
                               .key = key_,
                               .pack_bytes = pack_bytes_,
                               .versions_at_once = rng.log_uniform(1, 16)};
  if (rng.chance(1, 3)) options.keep_within = rng.duration_between(1s, 10s);
  const auto [last, latest] = *cuts_.rbegin();
  for (const auto& [number, cut] : cuts_) {
    const bool is_old = !options.keep_within || cut.date <= latest.date - *options.keep_within;
    if (is_old && !options.dry_run && number + options.keep_last <= last + 1)
      must_keep_ = std::max(must_keep_, number);
  }
  const bool is_held = std::ranges::any_of(files_, is_hold);
  const Status done = backup::prune(client.runtime, medium, options).status();
  require_no_lasting_failure(client, "a prune", done);
  if (done.ok() && is_held)
    client.cluster.verdict().safety("backup", "a prune has run during a restore");
  if (done.ok()) client.reached("sim.backup_pruned");
  if (!done.ok()) client.reached("sim.prune_interrupted");
}

// As `drumlin backup --verify`.
void RoundBackup::read_cuts(RoundClient& client) {
  MemoryMedium medium(files_, [] { return false; });
  std::map<uint64_t, Cut> found;
  const auto add = [&](const backup::Manifest& cut) {
    const backup::SavedBucket* const saved = cut.find(bucket_);
    found[cut.number] = {cut.date(), saved != nullptr && !saved->full};
  };
  const auto opened = backup::OpenBackup::open(client.runtime, medium, key_);
  const Status read = opened.ok() ? backup::visit_cuts(opened->files(), /*verify_each=*/true, add)
                                  : opened.status();
  if (read.is(Code::kNotFound) && cuts_.empty()) return;
  require_no_lasting_failure(client, "the verification", read);
  const uint64_t last = cuts_.empty() ? 1 : cuts_.rbegin()->first;
  if (read.ok() && (!found.contains(must_keep_) || found.rbegin()->first < last)) {
    client.cluster.verdict().safety(
        "backup", fmt::format("it has the cuts {} to {}, but must have {} to {}",
                              found.begin()->first, found.rbegin()->first, must_keep_, last));
  }
  cuts_ = std::move(found);
}

bool RoundBackup::restore(RoundClient& client, const std::string& copy, uint64_t cut,
                          std::optional<WallTime> at) {
  Rng& rng = client.rng;
  backup::RestoreOptions options{.cut = cut, .at = at, .only = {{bucket_, copy}}, .key = key_};
  options.versions_at_once = rng.log_uniform(1, 16);
  if (rng.chance(1, 3)) options.partitions = static_cast<uint32_t>(rng.between(1, shards_));
  backup::Node node = client.backup_node();
  for (int attempt = 0; attempt < kRestoreAttempts; ++attempt) {
    Files files(*this, client);
    const Status done = backup::restore(node, files, options).status();
    std::erase_if(files_, is_hold);  // as a prune advises after an interruption
    read_cuts(client);
    if (done.ok()) return true;
    // A prune may have come before the restore had written its hold.
    if (!cuts_.contains(cut)) return false;
    if (at && done.is(Code::kInvalidArgument) && time_may_be_in_doubt(client.cluster)) return false;
    require_no_lasting_failure(client, "a restore", done);
  }
  return false;
}

}  // namespace drumlin::sim
