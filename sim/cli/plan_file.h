// Reads the plans and scenarios that people write.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// As UTF-8 with line feeds, whatever an editor has made of it. kInvalidArgument.
Result<std::string> read_file(const std::string& path);

// As Plan::decode(), and it also checks the lines that only the run itself would read.
Result<Plan> parse_plan(std::string_view text);

}  // namespace drumlin::sim
