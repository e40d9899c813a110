#include "tracing/tracer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/text/ascii.h"
#include "base/text/text.h"
#include "http/retry_after.h"
#include "tls/stream.h"

namespace drumlin::tracing {
namespace {

constexpr Duration kExportEvery = 1s;
constexpr Duration kLongestExportPause = 30s;
constexpr Duration kLongestAskedPause = 15min;
constexpr Duration kExportTimeout = 10s;  // the default of OpenTelemetry's exporters
constexpr Duration kExportAtStop = 3s;    // a stop of the node waits for it
constexpr Duration kMaxIdleTime = 20s;    // a firewall may drop an idle connection silently
constexpr Duration kWarnEvery = 1min;
// A collector that is only slow stores each attempt.
constexpr int kUnansweredAttempts = 2;
constexpr size_t kMaxKeptText = 512;
constexpr size_t kSpansPerBatch = 2048;
constexpr size_t kMaxCollectorAnswer = 64 << 10;

// The statuses after which OTLP lets a client send the batch again.
bool is_retryable(int status) {
  return status == 429 || (status >= 502 && status <= 504);
}

}  // namespace

Result<Collector> Collector::parse(std::string_view url, const std::vector<std::string>& headers) {
  auto parsed = http::Url::parse(url);
  if (!parsed.ok()) return parsed.status().with_context("tracing.url");
  Collector out{std::move(*parsed), {}};
  if (out.url.path == "/") out.url.path = "/v1/traces";
  for (const std::string& line : headers) {
    const size_t colon = line.find(':');
    const std::string_view name = std::string_view(line).substr(0, colon);
    const auto in_name = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_'; };
    const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
    if (colon == std::string::npos || name.empty() || !std::ranges::all_of(name, in_name) ||
        !std::ranges::all_of(line, is_printable)) {
      return Status(Code::kInvalidArgument,
                    R"(tracing.headers: write each as "Name: value", in printable ASCII)");
    }
    out.headers.append(name, trim(std::string_view(line).substr(colon + 1)));
  }
  return out;
}

Tracer::Tracer(Runtime& runtime, observe::Observer observer, Settings settings, Resource resource)
    : runtime_(runtime),
      observer_(observer),
      settings_(std::move(settings)),
      resource_(std::move(resource)),
      sent_(observer.metrics.counter("drumlin_traces_sent_total",
                                     "Traces that the collector has accepted")),
      dropped_(observer.metrics.counter(
          "drumlin_traces_dropped_total",
          "Sampled traces that the collector has refused, or that did not fit the queue")),
      rejected_(observer.metrics.counter(
          "drumlin_trace_spans_rejected_total",
          "Spans that the collector has rejected, in batches that it has accepted")) {}

void Tracer::add(const TracePtr& trace) {
  if (trace->took() >= settings_.slow) {
    slow_.with([&](std::deque<TracePtr>& slow) {
      slow.push_back(trace);
      if (slow.size() > kSlowRequests) slow.pop_front();
    });
  }
  if (!trace->parent.sampled) return;
  const bool queued = queue_.with([&](Queue& queue) {
    if (queue.spans >= kQueuedSpans) return false;
    queue.spans += trace->content.spans.size();
    queue.traces.push_back(trace);
    return true;
  });
  if (!queued) dropped_.Increment();
}

std::vector<TracePtr> Tracer::slow_requests() const {
  return slow_.with([](const auto& slow) { return std::vector(slow.begin(), slow.end()); });
}

void Tracer::note_warning(const CollectorAnswer& answer) {
  rejected_.Increment(static_cast<double>(answer.rejected_spans));
  if (answer.rejected_spans == 0 && answer.message.empty()) return;
  if (runtime_.clock().now() < next_warning_) return;
  next_warning_ = after(runtime_.clock(), kWarnEvery);
  observer_.log.warn(
      "tracing",
      answer.rejected_spans > 0 ? "the collector rejects some spans" : "the collector warns",
      {{"spans", answer.rejected_spans}, {"why", observe::json_safe(answer.message)}});
}

// kUnavailable: the batch may be sent again.
Status Tracer::post(Link& link, std::span<const TracePtr> batch) {
  const Collector& collector = *settings_.collector;
  const std::string body = runtime_.offload([&] { return encode_otlp(resource_, batch); });
  http::RequestHead head;
  head.method = "POST";
  head.target = collector.url.path;
  head.headers = collector.headers;
  head.headers.set("Host", collector.url.host);
  head.headers.set("Content-Type", "application/json");
  if (link.abandoned) return {Code::kUnavailable, "the node stops"};
  http::Client& client = link.client;
  if (runtime_.clock().now() >= link.fresh_until) client.close();
  const bool reused = client.connected();
  const Instant deadline = after(runtime_.clock(), kExportTimeout);
  auto response = client.request(head, body, deadline, kMaxCollectorAnswer);
  // The collector may have closed the idle connection.
  if (!response.ok() && reused && runtime_.clock().now() < deadline && !link.abandoned)
    response = client.request(head, body, deadline, kMaxCollectorAnswer);
  link.fresh_until = after(runtime_.clock(), kMaxIdleTime);
  if (response.is(Code::kOutcomeUnknown) && runtime_.clock().now() >= deadline) {
    return {++unanswered_ < kUnansweredAttempts ? Code::kUnavailable : Code::kTimeout,
            "it has not answered within 10 s"};
  }
  if (!response.ok()) return {Code::kUnavailable, response.status().message()};
  const int status = response->head.status;
  const CollectorAnswer answer = parse_collector_answer(response->body);
  if (status / 100 == 2) {
    note_warning(answer);
    return {};
  }
  if (is_retryable(status)) {
    link.paused_until = after(
        runtime_.clock(),
        http::retry_after(response->head.headers, runtime_.clock().wall(), kLongestAskedPause));
  }
  return {is_retryable(status) ? Code::kUnavailable : Code::kRefused,
          fmt::format("it has answered {}{}{}", status, answer.message.empty() ? "" : ": ",
                      observe::json_safe(answer.message))};
}

// Sends what waits now, or after `stop` one batch. False: the collector is down or busy.
bool Tracer::send_queued(Link& link, const Cancellation& stop) {
  for (size_t left = queue_.with([](Queue& queue) { return queue.traces.size(); }); left > 0;) {
    std::vector<TracePtr> batch;
    size_t spans = 0;
    queue_.with([&](Queue& queue) {
      while (batch.size() < left && spans < kSpansPerBatch)
        spans += batch.emplace_back(queue.traces[batch.size()])->content.spans.size();
    });
    const Status posted = post(link, batch);
    if (std::exchange(failing_, !posted.ok()) != !posted.ok()) {
      observer_.log.write(failing_ ? observe::Level::kWarn : observe::Level::kInfo, "tracing",
                          failing_ ? "the collector takes no traces: check tracing.url"
                                   : "the collector takes traces again",
                          {{"why", posted.message()}});
    }
    if (posted.is(Code::kUnavailable)) return false;
    unanswered_ = 0;
    (posted.ok() ? sent_ : dropped_).Increment(static_cast<double>(batch.size()));
    left = stop.cancelled() ? 0 : left - batch.size();
    queue_.with([&](Queue& queue) {
      queue.traces.erase(queue.traces.begin(), queue.traces.begin() + std::ssize(batch));
      queue.spans -= spans;
    });
  }
  return true;
}

void Tracer::run(Cancellation& stop) {
  if (!settings_.collector) return;
  const Collector& collector = *settings_.collector;
  const auto connect = [&](const Endpoint& to,
                           Instant deadline) -> Result<std::unique_ptr<Stream>> {
    DRUMLIN_ASSIGN(auto stream, runtime_.network().connect(to, deadline));
    if (!collector.url.https) return stream;
    return tls::client_stream(runtime_, collector.tls, to.host, std::move(stream),
                              {deadline, {}, {}});
  };
  http::ClientLimits limits;
  limits.head_is_enough = true;
  limits.connect_timeout = kExportAtStop;
  // NOLINTNEXTLINE(modernize-make-shared): an aggregate that cannot be moved
  const std::shared_ptr<Link> link(new Link{{runtime_, collector.url.endpoint, limits, connect}});
  runtime_.spawn("traces at stop", [&runtime = runtime_, &stop, link] {
    runtime.sleep_until(kNever, &stop).ignore();
    runtime.sleep_for(kExportAtStop, &link->ended).ignore();
    link->abandoned = true;
    link->client.close();
  });
  Rng rng(runtime_.secure_u64());
  Backoff backoff(kLongestExportPause, 2 * kExportEvery);
  Instant next = after(runtime_.clock(), kExportEvery);
  while (runtime_.sleep_until(next, &stop).ok()) {
    Duration pause = kExportEvery;
    if (send_queued(*link, stop)) {
      backoff.reset();
    } else {
      // Or else all nodes would return at the same moment.
      pause = backoff.next();
      pause = rng.duration_between(pause / 2, pause);
    }
    next = std::max(after(runtime_.clock(), pause), link->paused_until);
  }
  if (!failing_) send_queued(*link, stop);
  link->ended.cancel();
}

// A quiet node has all its requests recorded, also those of a short burst.
bool Recorder::has_budget(Instant now) {
  constexpr Duration kEach = Duration(1s) / kRecordedPerSecond;
  if (spent_until_ > now) return false;
  spent_until_ = std::max(spent_until_, now - Duration(1s)) + kEach;
  return true;
}

std::optional<TraceParent> Recorder::begin(const http::Exchange& exchange) {
  const Settings& settings = tracer_.settings();
  const bool in_budget = has_budget(exchange.started());
  if (!in_budget && !settings.collector) return std::nullopt;
  std::optional<TraceParent> parent = parse_traceparent(exchange.head().headers.get("traceparent"));
  if (!parent) {
    const bool drawn = settings.sample_one_in != 0 && rng_.below(settings.sample_one_in) == 0;
    parent = TraceParent{rng_.next(), rng_.next() | 1U, 0, drawn};
  }
  parent->sampled = parent->sampled && settings.collector.has_value();
  if (!in_budget && !parent->sampled) return std::nullopt;
  span_context(*runtime_.scheduler().current()) = {std::make_shared<SpanLog>(exchange.started())};
  return parent;
}

void Recorder::end(const http::Exchange& exchange, const TraceParent& parent) {
  const SpanContext context = std::exchange(span_context(*runtime_.scheduler().current()), {});
  const Instant now = runtime_.clock().now();
  const Duration took = now - exchange.started();
  SpanLog::Content content = context.log->close(now);
  content.summary.name = content.summary.name.substr(0, kMaxKeptText);
  if (content.summary.name.empty() || (!parent.sampled && took < tracer_.settings().slow)) return;
  // Any client can send a long path, and the queue counts only spans.
  for (auto& [name, text] : content.summary.texts) {
    text.resize(std::min(text.size(), kMaxKeptText));
    text.shrink_to_fit();
  }
  // No id may be 0, so they must not wrap around.
  const uint64_t first_span = (rng_.next() >> 1U) + 1;
  tracer_.add(std::make_shared<const Trace>(Trace{
      parent, first_span, runtime_.clock().wall() - took,
      exchange.head().method.substr(0, kMaxKeptText), exchange.status(), std::move(content)}));
}

}  // namespace drumlin::tracing
