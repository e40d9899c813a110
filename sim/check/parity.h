// Checks the fragments of a body against the definition of the code (coding/reed_solomon.h), with
// arithmetic of its own. Every square part of a Cauchy matrix can be inverted, so if the parity
// follows that definition, any `data` of the fragments give the body.
#pragma once

#include <string>
#include <vector>

#include "coding/scheme.h"
#include "shard/large/types.h"

namespace drumlin::sim {

// `columns`: all fragments, of equal length, data first. Empty: they are right.
std::string why_not_coded(const shard::LargeBody& body, coding::Scheme scheme,
                          const std::vector<std::string>& columns);

}  // namespace drumlin::sim
