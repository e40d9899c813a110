// Quarantine: the key-value stores of this node that were set aside because they are damaged. Each
// is a directory `kv/damaged-<n>`. The files of bodies stay where they are, and a new store adopts
// their contents. node/recovery/completeness.h decides when the quarantine may be discarded.
//
// Calls block unless they say otherwise.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/concurrency/guarded.h"
#include "runtime/disk.h"
#include "salvage/old_stores.h"

namespace drumlin::salvage {

// Relative to the data directory.
inline constexpr const char* kStoreDirectory = "kv";

// The directories of the stores that were set aside on this disk.
// `entries`: the listing of kStoreDirectory.
Result<std::vector<std::string>> set_aside_stores(const Result<std::vector<DirEntry>>& entries);

// What the files of losses on this disk say, as far as they are not damaged. Empty if there are
// none. Fails on an obstacle (access.h).
Result<std::string> recorded_losses(BlockingDisk& disk);

class Quarantine {
 public:
  // Completes a move that a crash has interrupted. `set_aside`: first moves the current store,
  // which must be closed, into the quarantine. `values`: see OldStores. `disk` must outlive the
  // result.
  static Result<std::shared_ptr<Quarantine>> open(BlockingDisk& disk, bool set_aside,
                                                  std::shared_ptr<const bodies::Values> values);

  // Null if the quarantine is empty. Thread-safe; does not block.
  std::shared_ptr<const OldStores> stores() const { return stores_.get(); }
  // The file that lists what salvage could not restore; empty if there is none. Only an operator
  // may discard a quarantine that has one. Does not block.
  std::string losses_file() const { return losses_file_.get(); }
  // Appends to losses_file(), durably. REQUIRES: the quarantine is not empty.
  Status add_losses(std::string_view text);
  // Deletes the stores.
  Status discard();

 private:
  explicit Quarantine(BlockingDisk& disk) : disk_(disk) {}

  BlockingDisk& disk_;
  Guarded<std::shared_ptr<const OldStores>> stores_;
  Guarded<std::string> losses_file_;
};

}  // namespace drumlin::salvage
