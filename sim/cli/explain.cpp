#include "sim/cli/explain.h"

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>

#include "sim/cli/failed_schedule.h"
#include "sim/cli/summary.h"
#include "sim/explain/page.h"

namespace drumlin::sim {

int explain(const Plan& plan, const std::string& replay, const std::string& out,
            const Limits& limits, bool prints_json) {
  // Empty until the run has ended, so that an existing page is either complete or from an earlier
  // run.
  const std::string unfinished = out + ".part";
  std::ofstream file(unfinished, std::ios::binary);
  if (!file) {
    std::fprintf(stderr, "drumlin-sim: cannot write %s\n", unfinished.c_str());
    return kExitUsage;
  }
  Children children(limits);
  children.start(plan.seed, replay, [&] {
    std::optional<Recorder> recorder;
    Plan shown = plan;
    const auto record = [&](uint32_t site) {
      return run(shown, recorder.emplace(shown, site).options());
    };
    Report report = record(0);
    if (!report.schedule.empty() && report.schedule != plan.schedule) {
      shown = plan_of_schedule(plan.seed, report.rig, report.schedule);
      report = record(0);
    }
    // A page shows one cluster: the one that the violation names.
    if (!shown.standby.empty() && shown.script.empty() &&
        report.detail.find("site 1") < report.detail.find("site 0"))
      record(1);
    file << page_of(*recorder, report, replay);
    std::error_code ignored;
    if (!file.flush()) std::filesystem::resize_file(unfinished, 0, ignored);
    return report;
  });
  const ChildResult result = children.wait();
  std::fputs(result.errors.c_str(), stderr);
  std::error_code error;
  const bool has_page = std::filesystem::file_size(unfinished, error) > 0 && !error;
  if (has_page) std::filesystem::rename(unfinished, out, error);
  std::vector<std::string> next;
  if (has_page && !error)
    next.push_back(suggestion("xdg-open " + shell_quoted(out), "shows the page in a browser"));
  std::fputs((prints_json ? result.line + "\n" : summary_of(plan, result, next)).c_str(), stdout);
  if (!next.empty()) return result.exit_code;
  std::filesystem::remove(unfinished, error);
  std::fprintf(stderr, "drumlin-sim: no page: %s could not be written, or the run gave no report\n",
               out.c_str());
  return result.exit_code == kExitHeld ? kExitUsage : result.exit_code;
}

}  // namespace drumlin::sim
