#include "http/dispatcher.h"

#include <deque>
#include <string>
#include <utility>

#include "base/concurrency/guarded.h"

namespace drumlin::http {

struct Dispatcher::Inbox {
  Inbox(Runtime& own, Endpoint port, observe::Counter& counter)
      : runtime(own),
        local(std::move(port)),
        dispatched(counter),
        changed(own.scheduler(), own.clock()) {}
  void count_ended() {
    open.with([](size_t& n) { --n; });
  }

  Runtime& runtime;
  const Endpoint local;
  observe::Counter& dispatched;
  Guarded<size_t> open;  // connections from their dispatch to their end
  // Only for its own reactor.
  std::deque<std::unique_ptr<Stream>> arrived;
  WaitQueue changed;
  bool closed = false;
};

// Counts as an open connection of its reactor as long as it exists.
class Dispatcher::CountedStream final : public Stream {
 public:
  CountedStream(std::shared_ptr<Inbox> inbox, std::unique_ptr<Stream> below)
      : inbox_(std::move(inbox)), below_(std::move(below)) {}
  ~CountedStream() override { inbox_->count_ended(); }
  CountedStream(const CountedStream&) = delete;
  CountedStream& operator=(const CountedStream&) = delete;

  Result<size_t> read_some(std::span<char> into) override { return below_->read_some(into); }
  Result<size_t> write_some(std::span<const std::string_view> pieces) override {
    return below_->write_some(pieces);
  }
  Result<size_t> write_some_from_file(std::string_view head, FileCalls& file, uint64_t offset,
                                      size_t count) override {
    return below_->write_some_from_file(head, file, offset, count);
  }
  void set_read_deadline(Instant deadline) override { below_->set_read_deadline(deadline); }
  void set_write_deadline(Instant deadline) override { below_->set_write_deadline(deadline); }
  void shutdown_write() override { below_->shutdown_write(); }
  void close() override { below_->close(); }
  Endpoint peer() const override { return below_->peer(); }

 private:
  const std::shared_ptr<Inbox> inbox_;
  const std::unique_ptr<Stream> below_;
};

class Dispatcher::InboxListener final : public Listener {
 public:
  explicit InboxListener(std::shared_ptr<Inbox> inbox) : inbox_(std::move(inbox)) {}
  ~InboxListener() override { close(); }
  InboxListener(const InboxListener&) = delete;
  InboxListener& operator=(const InboxListener&) = delete;

  Result<std::unique_ptr<Stream>> accept() override {
    while (inbox_->arrived.empty() && !inbox_->closed)
      (void)inbox_->changed.wait();
    if (inbox_->closed) return Status(Code::kCancelled, "closed");
    auto stream = std::make_unique<CountedStream>(inbox_, std::move(inbox_->arrived.front()));
    inbox_->arrived.pop_front();
    return std::unique_ptr<Stream>(std::move(stream));
  }
  void close() override {
    inbox_->closed = true;
    inbox_->arrived.clear();
    inbox_->changed.notify_all();
  }
  Endpoint local() const override { return inbox_->local; }

 private:
  const std::shared_ptr<Inbox> inbox_;
};

Dispatcher::Dispatcher(Runtime& runtime, observe::Observer observer, std::unique_ptr<Listener> port,
                       const Occupancy& occupancy)
    : runtime_(runtime), observer_(observer), port_(std::move(port)), occupancy_(occupancy) {
  const auto add = [this](Runtime& reactor) {
    observe::Counter& dispatched = observer_.metrics.counter(
        "drumlin_http_dispatched_total", "Connections handed to a reactor.",
        {{"listener", port_->local().to_string()}, {"reactor", std::to_string(inboxes_.size())}});
    inboxes_.push_back(std::make_shared<Inbox>(reactor, port_->local(), dispatched));
  };
  add(runtime);
  for (Runtime* other : runtime.other_reactors())
    add(*other);
}

Dispatcher::~Dispatcher() = default;

std::unique_ptr<Listener> Dispatcher::listener(size_t reactor) const {
  return std::make_unique<InboxListener>(inboxes_.at(reactor));
}

void Dispatcher::start() {
  runtime_.spawn("http dispatch", [this] {
    for (;;) {
      while (occupancy_.should_pause_accepting(open_connections()) && !stopped_)
        (void)runtime_.sleep_for(1ms);
      auto stream = port_->accept();
      if (stream.is(Code::kCancelled)) return;
      if (stream.ok()) {
        dispatch(std::move(*stream));
        continue;
      }
      observer_.log.warn("http", "accept failed", {{"why", stream.status().to_string()}});
      (void)runtime_.sleep_for(100ms);
    }
  });
}

void Dispatcher::stop() {
  stopped_ = true;
  port_->close();
}

size_t Dispatcher::open_connections() const {
  size_t out = 0;
  for (const auto& inbox : inboxes_)
    out += inbox->open.get();
  return out;
}

void Dispatcher::dispatch(std::unique_ptr<Stream> stream) {
  const bool spares_first = inboxes_.size() >= 4 && open_connections() > 0;
  size_t min_load = SIZE_MAX;
  std::shared_ptr<Inbox> chosen;
  for (const auto& inbox : inboxes_) {
    const size_t open = inbox->open.get();
    const size_t load = &inbox->runtime == &runtime_ ? open * inboxes_.size() : open;
    if (&inbox->runtime == &runtime_ && spares_first) continue;
    if (load >= min_load) continue;
    min_load = load;
    chosen = inbox;
  }
  if (runtime_.buggify("http.last_reactor")) chosen = inboxes_.back();
  stream->detach();
  hand_over(std::move(stream), chosen, inboxes_.front());
}

// On any reactor. If `inbox` has no room for more fibers, the stream goes to `first`.
void Dispatcher::hand_over(std::unique_ptr<Stream> stream, const std::shared_ptr<Inbox>& inbox,
                           const std::shared_ptr<Inbox>& first) {
  inbox->open.with([](size_t& n) { ++n; });
  // A std::function is copyable, a stream is not.
  auto shared = std::make_shared<std::unique_ptr<Stream>>(std::move(stream));
  inbox->runtime.post([inbox, first, shared] {
    if (inbox != first && inbox->runtime.scheduler().crowded()) {
      inbox->count_ended();
      return hand_over(std::move(*shared), first, first);
    }
    auto adopted = inbox->runtime.network().adopt(std::move(*shared));
    if (!adopted.ok() || inbox->closed) return inbox->count_ended();
    inbox->dispatched.Increment();
    inbox->arrived.push_back(std::move(*adopted));
    inbox->changed.notify_all();
  });
}

}  // namespace drumlin::http
