#include "runtime/spans.h"

#include <algorithm>

namespace drumlin {
namespace {

SpanContext* recording_context(Runtime& runtime) {
  Fiber* const fiber = runtime.scheduler().current();
  if (fiber == nullptr) return nullptr;
  SpanContext& context = span_context(*fiber);
  return context.log != nullptr ? &context : nullptr;
}

// Returns its index, or 0 if the log is closed or full.
uint32_t add_span(SpanLog::Content& content, SpanRecord span) {
  if (content.spans.size() == SpanLog::kMaxSpans) ++content.dropped;
  if (content.spans.empty() || content.spans.size() == SpanLog::kMaxSpans) return 0;
  content.spans.push_back(std::move(span));
  return static_cast<uint32_t>(content.spans.size() - 1);
}

}  // namespace

SpanLog::SpanLog(Instant begin) : content_(Content{{}, {SpanRecord{{}, 0, begin}}}) {}

SpanLog::Content SpanLog::close(Instant end) {
  Content out = content_.with([](Content& content) { return std::exchange(content, {}); });
  for (SpanRecord& span : out.spans)
    span.end = std::min(span.end, std::max(span.begin, end));
  return out;
}

bool is_recorded(Runtime& runtime) {
  return recording_context(runtime) != nullptr;
}

void describe_request(Runtime& runtime, RequestSummary summary) {
  SpanContext* const context = recording_context(runtime);
  if (context == nullptr) return;
  context->log->content_.with(
      [&](SpanLog::Content& content) { std::swap(content.summary, summary); });
}

ScopedSpan::ScopedSpan(Runtime& runtime, std::string_view name)
    : runtime_(runtime), context_(recording_context(runtime)) {
  if (context_ == nullptr) return;
  parent_ = context_->parent;
  const Instant now = runtime.clock().now();
  index_ = context_->log->content_.with([&](SpanLog::Content& content) {
    return add_span(content, {name, parent_, now});
  });
  if (index_ == 0) return;
  log_ = context_->log;
  context_->parent = index_;
}

template <typename Change>
void ScopedSpan::change(const Change& apply) {
  if (log_ == nullptr) return;
  log_->content_.with([&](SpanLog::Content& content) {
    if (!content.spans.empty()) apply(content.spans[index_]);
  });
}

void ScopedSpan::end() {
  context_->parent = parent_;
  const Instant now = runtime_.clock().now();
  change([&](SpanRecord& span) { span.end = now; });
}

void ScopedSpan::set(std::string_view name, uint64_t number) {
  change([&](SpanRecord& span) { span.numbers.emplace_back(name, number); });
}

void ScopedSpan::set_result(const Status& status) {
  if (!status.ok()) change([&](SpanRecord& span) { span.error = status.to_string(); });
}

void ScopedSpan::add_child(std::string_view name, Instant begin, Instant end) {
  if (log_ == nullptr) return;
  log_->content_.with([&](SpanLog::Content& content) {
    add_span(content, {name, index_, begin, end});
  });
}

}  // namespace drumlin
