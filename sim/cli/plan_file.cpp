#include "sim/cli/plan_file.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/text/text.h"
#include "sim/oracle/history/steps.h"

namespace drumlin::sim {

Result<std::string> read_file(const std::string& path) {
  std::error_code ignored;
  std::ifstream file(path, std::ios::binary);
  if (!file || std::filesystem::is_directory(path, ignored))
    return Status(Code::kInvalidArgument, "cannot read " + path);
  return text_of(std::string(std::istreambuf_iterator<char>(file), {}));
}

Result<Plan> parse_plan(std::string_view text) {
  DRUMLIN_ASSIGN(Plan plan, Plan::decode(text));
  for (const std::string& line : plan.history) {
    if (HistoryStep::parse(line)) continue;
    return Status(Code::kInvalidArgument,
                  "\"history " + line + "\" is none of sim/oracle/history/steps.h");
  }
  return plan;
}

}  // namespace drumlin::sim
