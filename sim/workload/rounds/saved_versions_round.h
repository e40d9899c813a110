// SavedVersionsRound: a VersionsRound whose bucket is backed up between its steps. A restored cut
// or moment must equal the model of that time, except that it is private, and that its noncurrent
// versions age from the restore (docs/BACKUP.md).
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/workload/rounds/round_backup.h"
#include "sim/workload/rounds/versions_round.h"

namespace drumlin::sim {

class SavedVersionsRound final : public Round {
 public:
  SavedVersionsRound(const Plan& plan, uint32_t number, Rng& rng);

  bool step(RoundClient& client) override;
  bool compare_all(RoundClient& client) override;

 private:
  // What the bucket had between two steps.
  struct State {
    VersionsRound::Keys keys;
    WallTime from{};
    WallTime until{};
  };

  void save(RoundClient& client);
  void restore(RoundClient& client);

  VersionsRound round_;
  RoundBackup backup_;
  // Below feature level 17 a moment can lack a transaction, and below 32 imported versions keep
  // their age.
  const bool has_newest_level_;
  std::vector<State> states_;
  std::map<uint64_t, size_t> state_of_cut_;
  uint32_t copies_ = 0;
  bool has_ended_ = false;
};

}  // namespace drumlin::sim
