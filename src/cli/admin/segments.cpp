#include "cli/admin/segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/admin/capacity.h"
#include "cli/api_call.h"

namespace drumlin::cli {
namespace {

constexpr Duration kLookAtSegments = 200ms;

// The bytes of a segment that came since the count are all taken for needed.
uint64_t live_bytes_of(const schema::Segment& segment) {
  return segment.live_bytes.value_or(segment.bytes);
}

Status failure_in(const schema::SegmentReport& report) {
  if (report.failed.empty()) return {};
  return {Code::kUnavailable, "the node has given up: " + report.failed};
}

Result<schema::SegmentReport> count(Runtime& runtime, const Settings& settings) {
  DRUMLIN_ASSIGN(schema::SegmentReport report, ask_node(runtime, settings, "GET", "/v1/segments"));
  const uint64_t before = report.counts;
  RestartDetector node;
  DRUMLIN_TRY(node.check(report.boot));
  DRUMLIN_ASSIGN(report, ask_node(runtime, settings, "POST", "/v1/segments/count"));
  while (report.counts == before) {
    DRUMLIN_TRY(failure_in(report));
    DRUMLIN_TRY(runtime.sleep_for(kLookAtSegments));
    DRUMLIN_ASSIGN(report, ask_node(runtime, settings, "GET", "/v1/segments"));
    DRUMLIN_TRY(node.check(report.boot));
  }
  return report;
}

void print(const std::vector<schema::Segment>& segments, uint64_t least_waste_percent) {
  uint64_t bytes = 0;
  uint64_t waste = 0;
  fmt::print("{:<24} {:>14} {:>14} {:>7}\n", "file", "bytes", "needed", "waste");
  for (const schema::Segment& segment : segments) {
    const uint64_t dead = segment.bytes - std::min(segment.bytes, live_bytes_of(segment));
    const uint64_t percent = segment.bytes == 0 ? 0 : dead * 100 / segment.bytes;
    if (percent < least_waste_percent) continue;
    fmt::print("{:<24} {:>14} {:>14} {:>6}%\n", segment.file, segment.bytes, live_bytes_of(segment),
               percent);
    bytes += segment.bytes;
    waste += dead;
  }
  fmt::print("{} bytes, {} of them are of objects that are gone or have moved into packs\n", bytes,
             waste);
}

Status compact(Runtime& runtime, const Settings& settings, uint32_t waste_percent) {
  DRUMLIN_ASSIGN(schema::SegmentReport report, ask_node(runtime, settings, "GET", "/v1/segments"));
  RestartDetector node;
  DRUMLIN_TRY(node.check(report.boot));
  const uint64_t moved_before = report.moved_bytes;
  uint64_t before = 0;
  for (const schema::Segment& segment : report.segments)
    before += segment.bytes;
  const auto target = fmt::format("/v1/segments/compact?waste={}", waste_percent);
  DRUMLIN_ASSIGN(report, ask_node(runtime, settings, "POST", target));
  uint64_t moved = 0;
  while (report.compacting) {
    moved = report.moved_bytes - moved_before;
    fmt::print(stderr, "\r{} segments, {} MiB moved", report.segments.size(), moved >> 20);
    std::fflush(stderr);
    DRUMLIN_TRY(runtime.sleep_for(kLookAtSegments));
    DRUMLIN_ASSIGN(report, ask_node(runtime, settings, "GET", "/v1/segments"));
    DRUMLIN_TRY(node.check(report.boot));
  }
  fmt::print(stderr, "\n");
  DRUMLIN_TRY(failure_in(report));
  uint64_t after = 0;
  for (const schema::Segment& segment : report.segments)
    after += segment.bytes;
  fmt::print("{} bytes in segments before, {} after; {} were moved\n", before, after,
             report.moved_bytes - moved_before);
  const uint64_t stay = report.passed_over;
  if (stay == 0) return {};
  return {Code::kUnavailable,
          fmt::format("{} of them hold damaged values and stay as they are: see `drumlin admin "
                      "verify --deep`",
                      stay)};
}

Status await_rewritten_packs(Runtime& runtime, const Settings& settings) {
  DRUMLIN_ASSIGN(const schema::NodeStatus status, ask_node(runtime, settings, "GET", "/v1/status"));
  if (!status.packing) return {};
  fmt::print("The packs of the whole cluster are compacted too.\n");
  return await_packs(runtime, settings);
}

}  // namespace

int run_admin_segments(const Settings& settings, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const schema::SegmentReport report, count(runtime, settings));
    if (as_json) {
      fmt::print("{}", schema::text_of(report));
    } else {
      print(report.segments, 0);
    }
    return {};
  });
}

int run_admin_compact(const Settings& settings, uint32_t waste_percent, bool dry_run) {
  return run_steps([&](Runtime& runtime) -> Status {
    if (!dry_run) {
      DRUMLIN_TRY(compact(runtime, settings, waste_percent));
      return await_rewritten_packs(runtime, settings);
    }
    DRUMLIN_ASSIGN(const schema::SegmentReport report, count(runtime, settings));
    print(report.segments, waste_percent);
    DRUMLIN_ASSIGN(const schema::NodeStatus status,
                   ask_node(runtime, settings, "GET", "/v1/status"));
    if (status.packing) {
      fmt::print(
          "The packs of the whole cluster would be compacted too: `drumlin admin packing` "
          "shows their waste.\n");
    }
    return {};
  });
}

}  // namespace drumlin::cli
