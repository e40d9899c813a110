// Holds: files by which a running restore tells prunes to wait. Internal to the room.
//
// A restore writes its hold before it looks for the newest base, and a prune looks for holds after
// it has written its base. So either the restore uses that base, or the prune deletes nothing.
// A hold expires, so that a killed restore does not stop prunes for ever.
#pragma once

#include <vector>
#include "backup/files.h"
#include "runtime/runtime.h"

namespace drumlin::backup {

bool has_expired(const FileName& hold, WallTime now);

// Passes all calls on to `files`. Reads write a hold first, and renew it. If that fails, as on a
// read-only medium, they report it and go on.
class HoldingMedium final : public Medium {
 public:
  HoldingMedium(Runtime& runtime, Medium& files, Report report)
      : runtime_(runtime), files_(files), report_(std::move(report)) {}

  // Removes the holds. Yields.
  void release();

  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    renew();
    return files_.read(name, offset, size);
  }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    renew();
    return files_.list(prefix);
  }
  Status create(const std::string& name, std::string_view bytes) override {
    return files_.create(name, bytes);
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    return files_.replace(name, bytes);
  }
  Status remove(const std::string& name) override { return files_.remove(name); }

 private:
  void renew();

  Runtime& runtime_;
  Medium& files_;
  Report report_;  // empty after its first use
  Instant next_renewal_{};
  std::vector<std::string> holds_;
};

}  // namespace drumlin::backup
