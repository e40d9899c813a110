#include "cli/admin/segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/api_call.h"

namespace drumlin::cli {
namespace {

constexpr Duration kLookAtSegments = 200ms;

// As it is counted now. The bytes of a segment that came since then are all taken for needed.
struct Segment {
  std::string file;
  uint64_t bytes = 0;
  uint64_t live = 0;
  uint64_t waste() const { return bytes - std::min(bytes, live); }
  uint64_t waste_percent() const { return bytes == 0 ? 0 : waste() * 100 / bytes; }
};
std::vector<Segment> segments_in(const json::object& report) {
  std::vector<Segment> out;
  for (const json::value& item : report.at("segments").as_array()) {
    const json::object& segment = item.as_object();
    const uint64_t bytes = count_in(segment, "bytes");
    const json::value& live = segment.at("live_bytes");
    out.push_back(
        {text_in(segment, "file"), bytes, live.is_null() ? bytes : live.to_number<uint64_t>()});
  }
  return out;
}

Status failure_in(const json::object& report) {
  const json::string& failed = report.at("failed").as_string();
  if (failed.empty()) return {};
  return {Code::kUnavailable, "the node has given up: " + std::string(failed)};
}

Result<json::object> count(Runtime& runtime, const Settings& settings) {
  DRUMLIN_ASSIGN(json::object report, ask_json(runtime, settings, "GET", "/v1/segments"));
  const uint64_t before = count_in(report, "counts");
  RestartDetector node;
  DRUMLIN_TRY(node.check(count_in(report, "boot")));
  DRUMLIN_ASSIGN(report, ask_json(runtime, settings, "POST", "/v1/segments/count"));
  while (count_in(report, "counts") == before) {
    DRUMLIN_TRY(failure_in(report));
    DRUMLIN_TRY(runtime.sleep_for(kLookAtSegments));
    DRUMLIN_ASSIGN(report, ask_json(runtime, settings, "GET", "/v1/segments"));
    DRUMLIN_TRY(node.check(count_in(report, "boot")));
  }
  return report;
}

void print(const std::vector<Segment>& segments, uint64_t least_waste_percent) {
  uint64_t bytes = 0;
  uint64_t waste = 0;
  fmt::print("{:<24} {:>14} {:>14} {:>7}\n", "file", "bytes", "needed", "waste");
  for (const Segment& segment : segments) {
    if (segment.waste_percent() < least_waste_percent) continue;
    fmt::print("{:<24} {:>14} {:>14} {:>6}%\n", segment.file, segment.bytes, segment.live,
               segment.waste_percent());
    bytes += segment.bytes;
    waste += segment.waste();
  }
  fmt::print("{} bytes, {} of them are of objects that are gone\n", bytes, waste);
}

Status compact(Runtime& runtime, const Settings& settings, uint32_t waste_percent) {
  DRUMLIN_ASSIGN(json::object report, ask_json(runtime, settings, "GET", "/v1/segments"));
  RestartDetector node;
  DRUMLIN_TRY(node.check(count_in(report, "boot")));
  const uint64_t moved_before = count_in(report, "moved_bytes");
  uint64_t before = 0;
  for (const Segment& segment : segments_in(report))
    before += segment.bytes;
  const auto target = fmt::format("/v1/segments/compact?waste={}", waste_percent);
  DRUMLIN_ASSIGN(report, ask_json(runtime, settings, "POST", target));
  uint64_t moved = 0;
  while (report.at("compacting").as_bool()) {
    moved = count_in(report, "moved_bytes") - moved_before;
    fmt::print(stderr, "\r{} segments, {} MiB moved", report.at("segments").as_array().size(),
               moved >> 20);
    std::fflush(stderr);
    DRUMLIN_TRY(runtime.sleep_for(kLookAtSegments));
    DRUMLIN_ASSIGN(report, ask_json(runtime, settings, "GET", "/v1/segments"));
    DRUMLIN_TRY(node.check(count_in(report, "boot")));
  }
  fmt::print(stderr, "\n");
  DRUMLIN_TRY(failure_in(report));
  uint64_t after = 0;
  for (const Segment& segment : segments_in(report))
    after += segment.bytes;
  fmt::print("{} bytes in segments before, {} after; {} were moved\n", before, after,
             count_in(report, "moved_bytes") - moved_before);
  const uint64_t stay = count_in(report, "passed_over");
  if (stay == 0) return {};
  return {Code::kUnavailable,
          fmt::format("{} of them hold damaged values and stay as they are: see `drumlin admin "
                      "verify --deep`",
                      stay)};
}

}  // namespace

int run_admin_segments(const Settings& settings, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const json::object report, count(runtime, settings));
    if (as_json) {
      fmt::print("{}\n", json::serialize(report));
    } else {
      print(segments_in(report), 0);
    }
    return {};
  });
}

int run_admin_compact(const Settings& settings, uint32_t waste_percent, bool dry_run) {
  return run_steps([&](Runtime& runtime) -> Status {
    if (!dry_run) return compact(runtime, settings, waste_percent);
    DRUMLIN_ASSIGN(const json::object report, count(runtime, settings));
    print(segments_in(report), waste_percent);
    return {};
  });
}

}  // namespace drumlin::cli
