// S3Habits: the ways in which real S3 servers differ, and those of the links to them. Each run
// draws one set. They are no faults, so they also hold while the run is judged.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/rng.h"

namespace drumlin::sim {

enum class S3Versions : uint8_t {
  kNone,
  kKept,
  kIgnoredIds,  // answers have ids, but versionId has no effect
  kRefusedIds,  // the same, and versionId gets 501
};

struct S3Habits {
  S3Versions of_tier = S3Versions::kNone;
  S3Versions of_copies = S3Versions::kKept;
  bool verifies_md5 = false;
  bool hides_md5 = false;  // in the ETags of the tier, as under SSE-KMS
  size_t listed_keys = 1000;
  bool has_region = false;  // another than us-east-1
  bool throttles = false;
  bool drops_idle = false;  // connections, without a reset
  bool trickles = false;    // the bytes of an object

  static S3Habits draw(Rng rng) {
    S3Habits out;
    out.of_tier = static_cast<S3Versions>(rng.below(4));
    out.verifies_md5 = rng.chance(1, 3);
    out.hides_md5 = rng.chance(1, 3);
    if (rng.chance(1, 2)) out.listed_keys = 3;
    out.has_region = rng.chance(1, 4);
    out.throttles = rng.chance(1, 5);
    out.drops_idle = rng.chance(1, 4);
    out.trickles = rng.chance(1, 4);
    return out;
  }
};

}  // namespace drumlin::sim
