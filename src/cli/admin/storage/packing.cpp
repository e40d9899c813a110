// `drumlin admin packing`, and what other commands say of packs.
#include <fmt/format.h>

#include "cli/admin/capacity.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

constexpr Duration kPackingPoll = 500ms;

std::string backlog_of(const schema::Packing& packing) {
  return fmt::format("{} bodies, {}", packing.backlog_bodies, format_bytes(packing.backlog_bytes));
}

std::string packs_of(const schema::Packing& packing) {
  return fmt::format("{} bodies, {}, in {} packs", packing.packed_bodies,
                     format_bytes(packing.packed_bytes), packing.packs);
}

std::string doubts_about(const schema::Packing& packing) {
  std::string out;
  if (packing.scanning_shards > 0)
    out += fmt::format("{} shards are still looking for older bodies.\n", packing.scanning_shards);
  if (const size_t shards = packing.uncounted_shards.value_or(0); shards > 0)
    out +=
        fmt::format("{} shards have not counted yet, so these numbers may be too low.\n", shards);
  if (!packing.problem.empty()) out += warning_lines({"packing is held up: " + packing.problem});
  return out;
}

void print_packing_state(const schema::Packing& packing) {
  fmt::print("packed:  {}\nwaste:   {}\nto pack: {}\n{}", packs_of(packing),
             format_bytes(packing.waste_bytes), backlog_of(packing), doubts_about(packing));
}

}  // namespace

Status await_packs(Runtime& runtime, const Settings& settings) {
  ProgressLines progress(runtime);
  const auto is_done = [&](const schema::Packing& packing) -> Result<bool> {
    if (packing.uncounted_shards.value() + packing.busy_shards.value() > 0) {
      progress.show(fmt::format("to pack: {}; waste: {}\n{}", backlog_of(packing),
                                format_bytes(packing.waste_bytes), doubts_about(packing)));
      return false;
    }
    print_packing_state(packing);
    if (packing.problem.empty()) return true;
    return Status(Code::kUnavailable, "some bodies may be left: " + packing.problem);
  };
  return await_answer(runtime, settings, "/v1/packing", kPackingPoll, is_done);
}

int run_admin_packing(const Settings& settings, const std::string& mode, bool now,
                      ClusterOutput output) {
  std::string query = now ? "?now" : "";
  if (!mode.empty()) query += (now ? "&mode=" : "?mode=") + mode;
  const auto report = [&](Runtime& runtime, const schema::Packing& packing) -> Status {
    fmt::print("Packing is {}.\n", packing.enabled ? "on" : "off");
    for (const std::string& note : packing.notes.value())
      fmt::print("{}\n", note);
    if (now && !output.no_wait) return await_packs(runtime, settings);
    if (query.empty()) {
      print_packing_state(packing);
      if (packing.enabled && packing.backlog_bodies > 0 && packing.problem.empty()) {
        fmt::print(
            "Bodies wait until their shard has enough for a pack, of the age "
            "timers.coding_age_ms. `--now` packs them at once.\n");
      }
    } else if (packing.enabled) {
      fmt::print("Bodies are packed in the background; `drumlin admin packing` shows how far.\n");
    }
    return {};
  };
  return run_request(settings, query.empty() ? "GET" : "POST", "/v1/packing" + query, output.json,
                     report);
}

std::string packing_in_status(const schema::Packing& packing) {
  return fmt::format("packing {}, in the shards led here: {}; waste: {}; to pack: {}\n{}",
                     packing.enabled ? "on" : "off", packs_of(packing),
                     format_bytes(packing.waste_bytes), backlog_of(packing), doubts_about(packing));
}

}  // namespace drumlin::cli
