// Trace: a recorded request that has ended, and its forms for others. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/time.h"
#include "runtime/spans.h"

namespace drumlin::tracing {

// Where a request belongs in a trace that spans several services.
struct TraceParent {
  uint64_t trace_high = 0;
  uint64_t trace_low = 0;
  uint64_t span = 0;  // of the caller; 0: the trace begins here
  bool sampled = false;
  bool operator==(const TraceParent&) const = default;
};
// The header of https://www.w3.org/TR/trace-context/. Nothing: it is malformed, and is ignored as
// that specification demands.
std::optional<TraceParent> parse_traceparent(std::string_view text);

struct Trace {
  TraceParent parent;
  uint64_t first_span = 0;  // the ids of the spans count up from it
  WallTime began{};
  std::string method;
  int status = 0;  // 0: no answer was begun
  SpanLog::Content content;

  Duration took() const { return content.spans.front().end - content.spans.front().begin; }
};
using TracePtr = std::shared_ptr<const Trace>;

// Who has recorded the traces.
struct Resource {
  uint64_t node = 0;
  std::string version;
};
// An ExportTraceServiceRequest in the JSON encoding of OTLP.
std::string encode_otlp(const Resource& resource, std::span<const TracePtr> traces);
// An item of GET /v1/slow-requests.
std::string encode_steps(uint64_t node, const Trace& trace);

}  // namespace drumlin::tracing
