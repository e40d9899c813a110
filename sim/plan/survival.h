// Whether a cluster can survive what a plan destroys. Drawn plans keep to the damage budget, but a
// written one may ask for the impossible, and its failure would then say nothing about the product.
#pragma once

#include <cstdint>
#include <string>

#include "sim/plan/plan.h"

namespace drumlin::sim {

// Whether a fault destroys synced data, or makes a replica's state wrong.
bool loses_data(const Plan& plan);

struct Destruction {
  enum class Extent : uint8_t {
    kSurvivable,
    kMajority,   // a shard may stop until an operator accepts a loss
    kEveryCopy,  // a shard may begin anew, as no node remembers it
  };
  Extent extent = Extent::kSurvivable;
  std::string words;

  // Without a majority a cluster may stop, but it must still give no wrong answer.
  bool excuses(bool is_liveness_violation) const {
    return extent >= (is_liveness_violation ? Extent::kMajority : Extent::kEveryCopy);
  }
};

// An oracle limits the damage by itself, and a plan without a budget requires no progress. So
// those count as survivable.
Destruction destruction_of(const Plan& plan);

}  // namespace drumlin::sim
