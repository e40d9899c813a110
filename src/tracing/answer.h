// What an OpenTelemetry collector says in the body of its answer. Pure.
// https://opentelemetry.io/docs/specs/otlp/#otlphttp-response
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace drumlin::tracing {

struct CollectorAnswer {
  static constexpr size_t kMaxMessageBytes = 300;
  uint64_t rejected_spans = 0;
  std::string message = {};  // why, or a warning. It may be any bytes
};

// Reads an ExportTraceServiceResponse, or the Status of a failure, in JSON. Anything else says
// nothing.
CollectorAnswer parse_collector_answer(std::string_view body);

}  // namespace drumlin::tracing
