// Workload: where the requests of a load come from. Each worker has one under way at a time.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "bench/client/answer.h"
#include "bench/client/request.h"

namespace drumlin::bench {

class Workload {
 public:
  Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;
  virtual ~Workload() = default;

  // Nothing: this worker is done. If accept() was not called for its last request, that has failed,
  // and may or may not have had its effect.
  virtual std::optional<Prepared> next(size_t worker) = 0;
  // Instead of next(), when the time is over.
  virtual std::optional<Prepared> clean_up(size_t /*worker*/) { return std::nullopt; }
  // Takes an answer that is as its request wants it. Returns what else is wrong with it, or "".
  virtual std::string accept(size_t /*worker*/, const AnswerReader& /*answer*/) { return {}; }
};

// The numbers from `begin` to before `end`.
struct Share {
  size_t begin = 0;
  size_t end = 0;
  size_t size() const { return end - begin; }
};

// A worker's part of `count` things. It may be empty if there are more workers than things.
inline Share share_of(size_t worker, size_t workers, size_t count) {
  return {worker * count / workers, (worker + 1) * count / workers};
}

}  // namespace drumlin::bench
