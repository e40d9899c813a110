// Upkeep: what an engine wants done for it beside reads and writes. Whoever owns the map calls
// these now and then; an engine that looks after itself keeps the answers that are here.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace drumlin::kv {

class Upkeep {
 public:
  virtual ~Upkeep() = default;

  // --- Space

  // Does a part of what the next flush will have to wait for, so that the disk is not busy with all
  // of it at once. Blocks: only in an offload job.
  virtual Status flush_ahead() { return {}; }
  // Whether tidy() has something to do; `tight`: the disk is short of space. Cheap, and for any
  // thread.
  virtual bool untidy(bool /*tight*/) const { return false; }
  // Gives back space that nothing needs any more, or drops dead rows that slow cursors down; a piece
  // of work at a time. Blocks: only in an offload job, and by one at a time.
  virtual Status tidy() { return {}; }

  // --- Damage

  // The first error about damaged data that any call, view, cursor or job has met since the store
  // was opened. From then on only data that was not read yet can be relied on. OK: none so far.
  virtual Status damage() const { return {}; }
  // Keys whose values turned out to be damaged since the last call, without damage to anything
  // else: the value can be restored from another copy. For any thread.
  virtual std::vector<std::string> take_damaged() { return {}; }
  // kFailedPrecondition: this is not the value that was there, or the key was removed. Blocks: only
  // in an offload job.
  virtual Status restore(std::string_view /*key*/, const std::string& /*value*/) {
    return {Code::kUnsupported, "this engine knows nothing of single values"};
  }
};

}  // namespace drumlin::kv
