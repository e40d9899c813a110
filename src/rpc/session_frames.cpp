#include "rpc/session_frames.h"

#include <utility>
#include <vector>

#include "runtime/reactor_queue.h"
#include "runtime/reactors.h"

namespace drumlin::rpc {
namespace {

// What is needed to make frames of a stream, on any reactor.
struct FramesRecipe {
  Session session;
  Encrypt encrypt;
  FramesOptions options;
  std::unique_ptr<Stream> stream;

  std::unique_ptr<FrameStream> make(Runtime& runtime) {
    if (!session.tls_key.empty())
      stream = encrypt(runtime, std::move(stream), session.tls_key, options.accepting);
    auto frames = std::make_unique<FrameStream>(std::move(stream), session.send_key,
                                                session.receive_key, session.version);
    if (options.patience != Duration()) frames->set_patience(runtime.clock(), options.patience);
    frames->set_buffers(options.buffers, [&runtime, accepting = options.accepting](size_t bytes) {
      return accepting && bytes >= runtime.buggify("rpc.small_bodies", Rope::kMinSharedBytes,
                                                   size_t{1}, size_t{4096});
    });
    return frames;
  }
};

struct FrameBatch {
  std::vector<Frame> frames;
  Duration timeout;  // not a deadline: the batch before may take just as long
};
using Outgoing = ReactorQueue<FrameBatch>;
using Incoming = ReactorQueue<ReceivedFrame>;

void send_queued(Outgoing& queue, Frames& to, const Clock& clock) {
  std::vector<FrameBatch> batches;
  while (queue.pop_all(batches).ok()) {
    std::vector<Frame>& all = batches.front().frames;
    for (FrameBatch& later : std::span(batches).subspan(1))
      std::ranges::move(later.frames, std::back_inserter(all));
    if (Status sent = to.write(all, after(clock, batches.back().timeout)); !sent.ok()) {
      queue.close(std::move(sent));
      break;
    }
  }
  to.close();  // the owner may have nothing more to write, so its reader must notice a failure
}

Status receive_ahead(Frames& from, Incoming& queue) {
  for (;;) {
    DRUMLIN_ASSIGN(ReceivedFrame frame, from.read());
    const size_t bytes = frame.wire_bytes();
    DRUMLIN_TRY(queue.push(std::move(frame), bytes));
  }
}

// Two fibers of the reactor `there` send and receive. Only they own the connection, so it is
// destroyed there, also when the process ends. The queues act like larger buffers of the socket.
class RemoteFrames final : public Frames {
 public:
  RemoteFrames(Runtime& here, Runtime& there, FramesRecipe recipe)
      : clock_(here.clock()),
        there_(there),
        outgoing_(std::make_shared<Outgoing>(here, there, queue_bytes(here))),
        incoming_(std::make_shared<Incoming>(there, here, queue_bytes(here))) {
    recipe.stream->detach();
    there.post([&there, slot = slot_, outgoing = outgoing_, incoming = incoming_,
                own = std::make_shared<FramesRecipe>(std::move(recipe))] {
      auto adopted = there.network().adopt(std::move(own->stream));
      if (!adopted.ok()) {
        outgoing->close(adopted.status());
        return incoming->close(adopted.status());
      }
      own->stream = std::move(*adopted);
      const std::shared_ptr<Frames> frames = own->make(there);
      *slot = frames;
      there.spawn("rpc sender",
                  [&there, frames, outgoing] { send_queued(*outgoing, *frames, there.clock()); });
      there.spawn("rpc receiver",
                  [frames, incoming] { incoming->close(receive_ahead(*frames, *incoming)); });
    });
  }
  ~RemoteFrames() override { close(); }
  RemoteFrames(const RemoteFrames&) = delete;
  RemoteFrames& operator=(const RemoteFrames&) = delete;

  Status write(std::span<Frame> frames, Instant deadline) override {
    FrameBatch batch{{}, deadline - clock_.now()};
    batch.frames.reserve(frames.size());
    size_t bytes = 0;
    for (Frame& frame : frames) {
      bytes += frame.wire_bytes();
      batch.frames.push_back(std::move(frame));
    }
    return outgoing_->push(std::move(batch), bytes);
  }
  Result<ReceivedFrame> read() override {
    if (should_yield()) {
      next_ = 0;
      DRUMLIN_TRY(incoming_->pop_all(received_));
    }
    if (closed_) return Status(Code::kCancelled, "closed");
    return std::move(received_[next_++]);
  }
  bool should_yield() override { return next_ == received_.size(); }
  void close() override {
    if (std::exchange(closed_, true)) return;
    outgoing_->close({Code::kCancelled, "closed"});
    incoming_->close({Code::kCancelled, "closed"});
    // In a fiber, so that the sender first writes what the socket takes without a wait.
    there_.post([&there = there_, slot = slot_] {
      if (const auto frames = slot->lock()) there.spawn("rpc close", [frames] { frames->close(); });
    });
  }

 private:
  static size_t queue_bytes(Runtime& runtime) {
    return runtime.buggify("rpc.small_reactor_queue", size_t{256} << 10, size_t{1}, size_t{4096});
  }

  const Clock& clock_;
  Runtime& there_;
  const std::shared_ptr<Outgoing> outgoing_;
  const std::shared_ptr<Incoming> incoming_;
  // Its content is only for `there_`.
  const std::shared_ptr<std::weak_ptr<Frames>> slot_ = std::make_shared<std::weak_ptr<Frames>>();
  std::vector<ReceivedFrame> received_;
  size_t next_ = 0;  // in `received_`
  bool closed_ = false;
};

}  // namespace

std::unique_ptr<Frames> frames_for(Runtime& runtime, const Identity& self, const Session& session,
                                   std::unique_ptr<Stream> stream, FramesOptions options) {
  const size_t place = 2 * session.peer.node.value() + (options.accepting ? 1 : 0);
  FramesRecipe recipe{session, self.encrypt, std::move(options), std::move(stream)};
  const std::span<Runtime* const> others = runtime.other_reactors();
  const bool chunks = session.lane == static_cast<uint8_t>(Lane::kChunks);
  if (chunks ? others.empty() : !has_spare_cores(runtime)) return recipe.make(runtime);
  if (chunks) runtime.probe("rpc.chunk_lane_moved");
  if (!chunks) runtime.probe("rpc.raft_lane_moved");
  return std::make_unique<RemoteFrames>(runtime, *others[place % others.size()], std::move(recipe));
}

}  // namespace drumlin::rpc
