#include "rpc/remote_frames.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace drumlin::rpc {
namespace {

size_t queue_bytes(Runtime& runtime) {
  return runtime.buggify("rpc.small_reactor_queue", size_t{256} << 10, size_t{1}, size_t{4096});
}

}  // namespace

struct RemoteFrames::Batch {
  std::vector<Frame> frames;
  Duration timeout;  // not a deadline: the batch before may take just as long
};

// The connection on the other reactor.
class RemoteFrames::Carrier {
 public:
  explicit Carrier(std::unique_ptr<FrameStream> frames) : frames_(std::move(frames)) {}

  void send(Outgoing& queue, Returning& returning, const Clock& clock) {
    const Status end = send_until_closed(queue, clock);
    if (end.is(kStopped)) {
      frames_->stream().detach();
      returning.push(std::move(frames_), 0).ignore();  // fails if the owner has closed meanwhile
    }
    queue.close(end);
    returning.close(end);
    close();  // the owner may have nothing more to write, so its reader must notice a failure
  }
  Status receive(Incoming& queue) {
    for (;;) {
      DRUMLIN_ASSIGN(ReceivedFrame frame, frames_->read());
      const size_t bytes = frame.wire_bytes();
      DRUMLIN_TRY(queue.push(std::move(frame), bytes));
      // If both ends stopped reading while they wait to send, neither could go on.
      if (stops_ && !is_sending_) return Status(kStopped);
    }
  }
  void stop_reading() { stops_ = true; }
  void close() {
    if (frames_ != nullptr) frames_->close();
  }

 private:
  Status send_until_closed(Outgoing& queue, const Clock& clock) {
    for (std::vector<Batch> batches;;) {
      is_sending_ = false;
      DRUMLIN_TRY(queue.pop_all(batches));
      is_sending_ = true;
      std::vector<Frame>& all = batches.front().frames;
      for (Batch& later : std::span(batches).subspan(1))
        std::ranges::move(later.frames, std::back_inserter(all));
      DRUMLIN_TRY(frames_->write(all, after(clock, batches.back().timeout)));
    }
  }

  std::unique_ptr<FrameStream> frames_;  // null once it is returned
  bool stops_ = false;
  bool is_sending_ = false;
};

RemoteFrames::RemoteFrames(Runtime& here, Runtime& there, std::unique_ptr<FrameStream> frames)
    : here_(here),
      there_(there),
      outgoing_(std::make_shared<Outgoing>(here, there, queue_bytes(here))),
      incoming_(std::make_shared<Incoming>(there, here, queue_bytes(here))),
      returning_(std::make_shared<Returning>(there, here, SIZE_MAX)),
      carrier_(std::make_shared<std::weak_ptr<Carrier>>()) {
  frames->stream().detach();
  there.post([&there, slot = carrier_, outgoing = outgoing_, incoming = incoming_,
              returning = returning_,
              own = std::make_shared<std::unique_ptr<FrameStream>>(std::move(frames))] {
    if (const Status attached = (*own)->attach(there); !attached.ok()) {
      outgoing->close(attached);
      incoming->close(attached);
      return;
    }
    const auto carrier = std::make_shared<Carrier>(std::move(*own));
    *slot = carrier;
    there.spawn("rpc sender", [&there, carrier, outgoing, returning] {
      carrier->send(*outgoing, *returning, there.clock());
    });
    there.spawn("rpc receiver",
                [carrier, incoming] { incoming->close(carrier->receive(*incoming)); });
  });
}

Status RemoteFrames::write(std::span<Frame> frames, Instant deadline) {
  Batch batch{{}, deadline - here_.clock().now()};
  batch.frames.reserve(frames.size());
  size_t bytes = 0;
  for (Frame& frame : frames) {
    bytes += frame.wire_bytes();
    batch.frames.push_back(std::move(frame));
  }
  const Status pushed = outgoing_->push(std::move(batch), bytes);
  // take_back() has only ended the wait for room. The batch is in the queue.
  return pushed.is(kStopped) ? Status() : pushed;
}

Result<ReceivedFrame> RemoteFrames::read() {
  if (should_yield()) {
    next_ = 0;
    DRUMLIN_TRY(incoming_->pop_all(received_));
  }
  if (closed_) return Status(Code::kCancelled, "closed");
  return std::move(received_[next_++]);
}

void RemoteFrames::close() {
  if (std::exchange(closed_, true)) return;
  outgoing_->close({Code::kCancelled, "closed"});
  incoming_->close({Code::kCancelled, "closed"});
  returning_->close({Code::kCancelled, "closed"});
  // In a fiber, so that the sender first writes what the socket takes without a wait.
  there_.post([&there = there_, slot = carrier_] {
    if (const auto carrier = slot->lock())
      there.spawn("rpc close", [carrier] { carrier->close(); });
  });
}

void RemoteFrames::stop_reading() {
  there_.post([slot = carrier_] {
    if (const auto carrier = slot->lock()) carrier->stop_reading();
  });
}

Result<std::unique_ptr<FrameStream>> RemoteFrames::take_back() {
  outgoing_->close(Status(kStopped));
  std::vector<std::unique_ptr<FrameStream>> returned;
  DRUMLIN_TRY(returning_->pop_all(returned));
  if (closed_) return Status(Code::kCancelled, "closed");
  DRUMLIN_TRY(returned.front()->attach(here_));
  return std::move(returned.front());
}

}  // namespace drumlin::rpc
