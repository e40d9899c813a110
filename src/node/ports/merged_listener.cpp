#include "node/ports/merged_listener.h"

#include <array>
#include <utility>

namespace drumlin::node {

struct MergedListener::State {
  struct Accepted {
    Result<std::unique_ptr<Stream>> stream;
  };
  State(Runtime& runtime, std::unique_ptr<Listener> first, std::unique_ptr<Listener> second)
      : listeners{std::move(first), std::move(second)},
        accepted(runtime.scheduler(), runtime.clock(), 1) {}

  // Errors are passed on too, so the server's pause after one also holds back this loop.
  void forward(Listener& listener) {
    for (;;) {
      Accepted next{listener.accept()};
      if (next.stream.is(Code::kCancelled) || !accepted.send(std::move(next)).ok()) return;
    }
  }
  void close() {
    accepted.close();
    for (const auto& listener : listeners)
      listener->close();
  }

  const std::array<std::unique_ptr<Listener>, 2> listeners;
  Channel<Accepted> accepted;
};

MergedListener::MergedListener(Runtime& runtime, std::unique_ptr<Listener> first,
                               std::unique_ptr<Listener> second)
    : runtime_(runtime),
      state_(std::make_shared<State>(runtime, std::move(first), std::move(second))) {}

MergedListener::~MergedListener() {
  state_->close();
}

Result<std::unique_ptr<Stream>> MergedListener::accept() {
  if (!std::exchange(started_, true)) {
    for (const auto& listener : state_->listeners)
      runtime_.spawn("accept", [state = state_, own = listener.get()] { state->forward(*own); });
  }
  Result<State::Accepted> next = state_->accepted.receive();
  if (!next.ok()) return Status(Code::kCancelled, "closed");
  return std::move(next->stream);
}

void MergedListener::close() {
  state_->close();
}

Endpoint MergedListener::local() const {
  return state_->listeners.front()->local();
}

}  // namespace drumlin::node
