// The names of the files of a backup (docs/formats/backup.md). Without I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace drumlin::backup {

struct FileName {
  enum class Kind : uint8_t {
    kCut,          // number: the cut
    kPack,         // number: counts the packs of the run
    kBase,         // number: the generation of the prune that wrote it
    kRunMarker,    // number: the cut that the run tries to add
    kPruneMarker,  // number: the generation
    kHold,         // number: when a restore wrote it, in seconds since 1970
  };
  Kind kind = Kind::kCut;
  uint64_t number = 0;
  uint64_t run = 0;        // of all but kCut
  uint64_t first_cut = 0;  // of kBase

  bool operator==(const FileName&) const = default;
  std::string text() const;
};

// What all names of the kind begin with.
std::string_view name_prefix(FileName::Kind kind);

// Nothing unless FileName::text() gives exactly `text`, so other files are never taken for ours.
std::optional<FileName> parse_file_name(std::string_view text);

// Prunes, and so their markers and bases, are ordered by generation and then by run.
inline bool precedes(const FileName& a, const FileName& b) {
  return a.number != b.number ? a.number < b.number : a.run < b.run;
}

}  // namespace drumlin::backup
