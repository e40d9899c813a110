// KeyCopier: makes one key at the destination of bucket replication match its versions here.
// Internal to the room.
//
// It copies the oldest version first, and stores each receipt before it sends the next version. A
// lost answer can thus leave a second copy of a version, but not a wrong order.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "remote/delivery_loop.h"
#include "remote/destination.h"
#include "shard/replication/rules.h"
#include "shard/replication/types.h"

namespace drumlin::remote {

class KeyCopier {
 public:
  enum class Care : uint8_t {
    kNew,     // leaves failed versions alone
    kFailed,  // tries them again
    kTop,     // also asks the destination for the key's current version
    kAll,     // also asks the destination for each copy
  };
  struct Task {
    std::string key;
    Care care = Care::kNew;
    uint64_t from_rank = 0;
    uint64_t through_rank = UINT64_MAX;  // later versions have later events
    // Versions whose tags or lock have changed. If these have changed back, their receipts fit,
    // although the destination may have the state in between.
    std::vector<uint64_t> changed = {};
    std::vector<uint64_t> relocked = {};  // those of them whose lock has changed
    // Asks whether a late request has put an earlier change on top. Unlike Care::kTop, that leaves
    // the objects of other writers alone.
    bool rechecks = false;
    // Changes that may be on top there, even if their versions do not exist here.
    std::vector<std::shared_ptr<const shard::Event>> doubted = {};
    bool erased = false;  // one of them is a permanent delete that was repeated there
  };

  // It counts in `scan`. References must outlive it.
  KeyCopier(Work& work, const shard::Replication& rules, shard::Scan& scan);

  // OK also if versions were marked as failed. Several fibers may run it for different keys.
  // Yields.
  Status run(Task task);
  const shard::Replication& rules() const { return rules_; }
  uint32_t shard() const { return shard_; }

 private:
  Result<shard::KeyVersions> read(const std::string& key, uint64_t from_rank,
                                  bool since_copy) const;
  // Returns whether later versions must be copied again.
  Result<bool> visit(const Task& task, const shard::VersionRecord& version, bool is_covered_over,
                     bool is_latest);
  // The newest copy of an earlier version, if this one may have come from it by appends.
  Result<std::optional<Destination::EarlierCopy>> earlier_copy(
      const Destination::Version& version) const;
  Result<bool> copy(const Destination::Version& version, shard::CopyReceipt receipt);
  // Gives all copies but the newest the tags and the lock of the version. Returns as insist().
  Result<bool> update_earlier(const Destination::Version& version,
                              const shard::CopyReceipt& receipt, bool lock_changed);
  Result<bool> note(const Destination::Version& version, const shard::CopyReceipt& receipt,
                    bool on_top) const;
  Status repeat_removals(const std::string& key, const std::vector<shard::Removal>& removals);
  bool undoes_their_delete(const std::string& key, shard::Removal removal) const;
  Status uncover(const std::string& key);
  Status check_top(const Task& task, bool may_be_misordered);
  using Shown = std::optional<Destination::Current>;  // nothing: the key is deleted there
  Result<bool> is_earlier_change(const Task& task, const Shown& shown) const;
  // What may be done if the destination shows something else than it should.
  struct Remedies {
    // For a key of which no version has a copy.
    std::function<bool(const Destination::Current& shown, bool has_versions)> may_hide;
    // With the newest version that has one. `is_current`: the key has no later version.
    std::function<Result<bool>(const Shown& shown, bool is_current)> may_cover = nullptr;
  };
  Status restore_top(const std::string& key, const shard::ReplicationRule& rule,
                     const Remedies& remedies);
  // Returns whether the step was done. If it was refused again and again, it counts as failed.
  Result<bool> insist(const std::string& key, const std::function<Status()>& step);

  Work& work_;
  const shard::Replication& rules_;
  shard::Scan& scan_;
  const std::string& remote_;
  const uint32_t shard_;
  Destination destination_;
};

}  // namespace drumlin::remote
