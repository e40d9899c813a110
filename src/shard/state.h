// State: the counters of a shard, stored in its meta record. Everything else is in rows (keys.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/strong_id.h"
#include "shard/packs/totals.h"
#include "shard/site/state.h"
#include "shard/time/eras.h"
#include "shard/time/log_time.h"

namespace drumlin::shard {

struct State {
  LogIndex applied;  // the last entry that was applied, and its term
  Term applied_term;
  LogTime time;
  uint64_t last_delete = 0;  // version of the last entry that deleted an object
  uint64_t rows = 0;         // the sum of all row_hash() (state_hash.h)
  uint32_t level = 0;        // see features.h
  Era era;
  Term dated;  // the last term in which a command has set the base of `era` by its time
  ShardSite site;
  PackTotals packs = {};
  bool operator==(const State&) const = default;

  uint64_t version() const { return applied.value() + era.base; }  // of the last entry
};
std::string encode(const State& state);
// kCorrupt, kUnsupported.
Result<State> decode_state(std::string_view bytes);

// The current generation of a shard's rows. Each installed snapshot fills the next generation.
// Without this record the generation is 1.
struct Installed {
  uint32_t generation = 1;
  LogIndex index;  // the last entry that was in the snapshot
  Term term;       // of that entry
};
std::string encode(const Installed& installed);
Result<Installed> decode_installed(std::string_view bytes);

}  // namespace drumlin::shard
