// Spans: the steps of one request and their times, for tracing.
//
// A fiber that serves a recorded request carries its SpanLog, and passes it on to run_on() and to
// the fibers that it spawns. So any code can mark a step with a ScopedSpan, without a parameter. In
// other fibers a ScopedSpan only tests a pointer.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/concurrency/guarded.h"
#include "base/status.h"
#include "runtime/runtime.h"

namespace drumlin {

// Names are string literals.
struct SpanRecord {
  std::string_view name;
  uint32_t parent = 0;  // an index among the spans of the request
  Instant begin{};
  Instant end = kNever;  // kNever: it outlasts the request
  std::vector<std::pair<std::string_view, uint64_t>> numbers = {};
  std::string error = {};
};

// What the handler says about a request.
struct RequestSummary {
  std::string name;  // empty: the request is not worth a trace
  std::vector<std::pair<std::string_view, std::string>> texts = {};
};

// Any reactor of the node may use it.
class SpanLog {
 public:
  // A large transfer has a few spans for each chunk.
  static constexpr size_t kMaxSpans = 256;

  struct Content {
    RequestSummary summary;
    std::vector<SpanRecord> spans;  // the first is the request itself; parents precede children
    uint32_t dropped = 0;
  };

  explicit SpanLog(Instant begin);
  // Ends the request. Later spans are ignored.
  Content close(Instant end);

 private:
  friend class ScopedSpan;
  friend void describe_request(Runtime& runtime, RequestSummary summary);
  Guarded<Content> content_;  // without spans once it is closed
};

struct SpanContext {
  std::shared_ptr<SpanLog> log;  // null: nothing is recorded
  uint32_t parent = 0;
};
SpanContext& span_context(Fiber& fiber);

// Whether the calling fiber serves a recorded request.
bool is_recorded(Runtime& runtime);
// Does nothing otherwise.
void describe_request(Runtime& runtime, RequestSummary summary);

// A step that lasts as long as this object. Spans that the fiber begins meanwhile are its children.
// Nothing here yields.
class ScopedSpan {
 public:
  ScopedSpan(Runtime& runtime, std::string_view name);
  ~ScopedSpan() {
    if (log_ != nullptr) end();
  }
  ScopedSpan(const ScopedSpan&) = delete;
  ScopedSpan& operator=(const ScopedSpan&) = delete;

  bool recorded() const { return log_ != nullptr; }
  void set(std::string_view name, uint64_t number);
  // Marks it as failed, unless `status` is OK.
  void set_result(const Status& status);
  // A step that another node has measured.
  void add_child(std::string_view name, Instant begin, Instant end);

 private:
  template <typename Change>
  void change(const Change& apply);
  void end();

  Runtime& runtime_;
  SpanContext* context_ = nullptr;
  std::shared_ptr<SpanLog> log_;
  uint32_t index_ = 0;
  uint32_t parent_ = 0;
};

}  // namespace drumlin
