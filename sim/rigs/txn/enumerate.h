// Enumerates all schedules of a small case of the rig of transactions (rig.h), depth first, and
// visits each state once. Decision 50 says what the search covers, and why its pruning is sound.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sim/rigs/rig.h"

namespace drumlin::sim {

struct SmallCase {
  // How often each may occur in a schedule, at any point and for any node, shard or message.
  struct Faults {
    uint8_t crashes = 0;       // restart
    uint8_t resolvers = 0;     // resolver
    uint8_t timeouts = 0;      // despair
    uint8_t lost_replies = 0;  // deafen
  };
  static constexpr size_t kMaxClients = 4;

  std::string name;
  uint32_t shards = 0;
  uint32_t keys = 0;
  std::vector<Schedule> clients;  // each issues its commands in order, at any points
  Faults faults;
  bool quick = false;  // small enough for a unit test
};

std::span<const SmallCase> small_cases();

// Where a search is. Has no pointers, so that it can be in memory that outlives a crashing process.
struct SearchProgress {
  struct Move {
    enum class Kind : uint8_t { kClient, kDeliver, kDeafen, kDespair, kRestart, kResolver };
    Kind kind = Kind::kClient;
    uint32_t first = 0;  // the command's arguments; of kClient: the client, and its command
    uint32_t second = 0;
  };
  uint64_t states = 0;
  uint64_t transitions = 0;
  uint64_t ends = 0;          // states in which only a fault can happen: the final checks run there
  uint64_t shard_states = 0;  // different states of single shards
  uint32_t longest = 0;       // moves of the longest schedule
  uint32_t depth = 0;
  std::array<Move, 128> path{};  // the first `depth` lead to the present state
};

// The schedule that leads to the present state.
Schedule schedule_of(const SmallCase& small, const SearchProgress& progress);

// Without pruning a known state is searched again: only to test the pruning.
enum class Pruning : uint8_t { kOn, kOff };
// False if a schedule fails: then schedule_of() returns it.
bool enumerate(const SmallCase& small, SearchProgress& progress, Pruning pruning = Pruning::kOn);

}  // namespace drumlin::sim
