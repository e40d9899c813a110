// What a terminal gets in place of a line of JSON: what ran, what went wrong, and the next command.
#pragma once

#include <string>
#include <vector>

#include "sim/cli/children.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// The run of `plan` has given `result`. `next`: commands, each with a comment.
std::string summary_of(const Plan& plan, const ChildResult& result,
                       const std::vector<std::string>& next);

// `command`, and `comment` beside it.
std::string suggestion(const std::string& command, const std::string& comment);

}  // namespace drumlin::sim
