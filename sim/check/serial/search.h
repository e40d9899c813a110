// Decides whether a history is strictly serializable: whether one serial order of its calls
// explains all answers, and puts each call before those that began after its answer. It uses only
// the requests and their answers.
//
// The search extends orders call by call, longest first, and never visits a configuration twice
// (Wing and Gong, 1993; Lowe, 2017). Its cost can double with each call of unknown outcome, so
// histories should have few of them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sim/check/serial/model.h"

namespace drumlin::sim::serial {

struct Ruling {
  enum class Kind : uint8_t {
    kLegal,
    kIllegal,
    kGaveUp,  // neither was shown within the limit
  };
  Kind kind = Kind::kLegal;
  uint64_t steps = 0;  // of the model
  // Of kIllegal, as indexes of calls: the first answer that no order explains, and an order that
  // explains all earlier answers.
  size_t wrong = 0;
  std::vector<size_t> order = {};
};

// No key exists at first. `limit`: the maximum number of steps of the model.
Ruling search(std::span<const Call> calls, uint64_t limit);

// The wrong answer, the calls around it that use the same keys, and the state before them.
// REQUIRES: search() has given this ruling, and it is kIllegal.
std::string explain(std::span<const Call> calls, const Ruling& ruling);

}  // namespace drumlin::sim::serial
