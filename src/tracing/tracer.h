// Tracer: keeps a node's slow requests, and sends sampled ones to a collector by OTLP over HTTP.
// Recorder: decides on one reactor which requests are recorded, and gives them to the Tracer.
//
// A collector that is slow or down delays no request: the queue is bounded, and drops the rest.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/concurrency/guarded.h"
#include "http/client.h"
#include "http/exchange.h"
#include "http/url.h"
#include "observe/observer.h"
#include "tls/context.h"
#include "tracing/answer.h"
#include "tracing/trace.h"

namespace drumlin::tracing {

struct Collector {
  http::Url url;
  http::Headers headers;
  std::shared_ptr<const tls::Context> tls = nullptr;  // for https

  // `headers`: each "Name: value". kInvalidArgument; the message contains no secret.
  static Result<Collector> parse(std::string_view url, const std::vector<std::string>& headers);
};

struct Settings {
  std::optional<Collector> collector = {};
  uint32_t sample_one_in = 0;  // of the requests without a traceparent; 0: none
  Duration slow{};
};

class Tracer {
 public:
  static constexpr size_t kSlowRequests = 50;
  static constexpr size_t kQueuedSpans = 32 << 10;

  // `runtime`: the first reactor.
  Tracer(Runtime& runtime, observe::Observer observer, Settings settings, Resource resource);

  // Sends traces until `stop`, and then one last batch. Returns at once without a collector.
  void run(Cancellation& stop);

  // Any reactor may call these. They do not yield.
  const Settings& settings() const { return settings_; }
  void add(const TracePtr& trace);
  std::vector<TracePtr> slow_requests() const;  // the oldest first

 private:
  struct Queue {
    std::deque<TracePtr> traces;
    size_t spans = 0;
  };
  // Shared with the fiber that ends it some time after a stop.
  struct Link {
    http::Client client;
    Instant fresh_until{};
    Instant paused_until{};  // as the collector has asked
    bool abandoned = false;
    Cancellation ended = {};
  };
  bool send_queued(Link& link, const Cancellation& stop);
  Status post(Link& link, std::span<const TracePtr> batch);
  void note_warning(const CollectorAnswer& answer);

  Runtime& runtime_;
  const observe::Observer observer_;
  const Settings settings_;
  const Resource resource_;
  Guarded<std::deque<TracePtr>> slow_;
  Guarded<Queue> queue_;
  observe::Counter& sent_;
  observe::Counter& dropped_;
  observe::Counter& rejected_;
  bool failing_ = false;
  int unanswered_ = 0;  // attempts of the first batch that got no answer in time
  Instant next_warning_{};
};

class Recorder {
 public:
  // Besides the sampled requests, it records this many per second, in case they turn out slow.
  static constexpr int kRecordedPerSecond = 200;

  // Both must outlive it.
  Recorder(Runtime& runtime, Tracer& tracer)
      : runtime_(runtime), tracer_(tracer), rng_(runtime.secure_u64()) {}

  // `handle` may yield. A request is kept only if it has called describe_request().
  template <typename Handle>
  void serve(const http::Exchange& exchange, const Handle& handle) {
    const std::optional<TraceParent> parent = begin(exchange);
    handle();
    if (parent) end(exchange, *parent);
  }

 private:
  std::optional<TraceParent> begin(const http::Exchange& exchange);
  void end(const http::Exchange& exchange, const TraceParent& parent);
  bool has_budget(Instant now);

  Runtime& runtime_;
  Tracer& tracer_;
  Rng rng_;
  Instant spent_until_{};  // the budget is used up to this time
};

}  // namespace drumlin::tracing
