// DamageRecord: keeps in a small file which damage this node has found and not repaired, so that a
// restart does not make it look healthy (docs/formats/body-file.md).
//
// The record only says where to look. After a start these pieces and files are read again, and that
// reports what is still damaged. Damage that cannot be listed is found again by a whole scrub.
//
// All calls run on the reactor.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "drives/body_file.h"
#include "replica/repair/repair.h"
#include "replica/repair/scrub.h"
#include "replica/services.h"

namespace drumlin::replica {

class DamageRecord {
 public:
  static constexpr std::string_view kFile = "damage";

  // All arguments must outlive it.
  DamageRecord(Services& services, Repair& repair, Scrub& scrub)
      : services_(services), repair_(repair), scrub_(scrub) {}

  // These yield. REQUIRES: Services::files.

  // Reads the record, before the node reports its health. kPermissionDenied, kExhausted.
  Status load();
  // Checks what the record names, and then keeps it current until `stop`. In a fiber of its own.
  void run(Cancellation& stop);

  // Whether a scrub still looks for damage that was known before the start. Does not yield.
  bool awaits_scrub() const { return unchecked_.needs_scrub; }

 private:
  struct Entries {
    bool needs_scrub = false;      // the kv itself is damaged, or more than the lists take
    std::set<std::string> pieces;  // their keys in the kv
    std::set<drives::FileId> files;
    bool operator==(const Entries&) const = default;

    std::string encode() const;
    static std::optional<Entries> decode(std::string_view bytes);
  };
  void check_pieces();
  void check_files(Cancellation& stop);
  Entries current() const;
  void save();

  Services& services_;
  Repair& repair_;
  Scrub& scrub_;
  Entries unchecked_;  // of before the start
  Entries saved_;
};

}  // namespace drumlin::replica
