#include "rpc/session_frames.h"

#include <utility>

#include "runtime/reactors.h"
#include "runtime/sync.h"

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
    return frames;
  }
};

// Each call runs on the reactor `there`. Only fibers of that reactor own the connection, so it is
// destroyed there, also when the process ends.
class RemoteFrames final : public Frames {
 public:
  RemoteFrames(Runtime& here, Runtime& there, FramesRecipe recipe) : here_(here), there_(there) {
    recipe.stream->detach();
    there.post([&there, slot = slot_, own = std::make_shared<FramesRecipe>(std::move(recipe))] {
      auto adopted = there.network().adopt(std::move(own->stream));
      if (!adopted.ok()) return;
      own->stream = std::move(*adopted);
      const auto connection = std::make_shared<Connection>();
      connection->frames = own->make(there);
      *slot = connection;
      there.spawn("rpc chunk lane", [&there, connection] {
        while (there.sleep_for(1h, &connection->closed).ok()) {
        }
      });
    });
  }
  ~RemoteFrames() override { close(); }
  RemoteFrames(const RemoteFrames&) = delete;
  RemoteFrames& operator=(const RemoteFrames&) = delete;

  Status write(std::span<const Frame> frames, Instant deadline) override {
    return call([&](Frames& remote) { return remote.write(frames, deadline); });
  }
  Result<ReceivedFrame> read(const BufferPool& buffers, size_t least_body_bytes) override {
    return call([&](Frames& remote) { return remote.read(buffers, least_body_bytes); });
  }
  bool should_yield() override { return false; }  // each read yields
  void close() override {
    if (std::exchange(closed_, true)) return;
    there_.post([slot = slot_] {
      const std::shared_ptr<Connection> connection = slot->lock();
      if (connection == nullptr) return;
      connection->frames->close();
      connection->closed.cancel();
    });
  }

 private:
  struct Connection {
    std::unique_ptr<Frames> frames;
    Cancellation closed;
  };

  template <typename Call>
  std::invoke_result_t<Call, Frames&> call(const Call& on_frames) {
    std::invoke_result_t<Call, Frames&> result = Status(Code::kCancelled, "closed");
    if (closed_) return result;
    run_on(here_, there_, "rpc chunk frames", [&] {
      if (const auto connection = slot_->lock()) result = on_frames(*connection->frames);
    });
    return result;
  }

  Runtime& here_;
  Runtime& there_;
  // Its content is only for `there_`.
  const std::shared_ptr<std::weak_ptr<Connection>> slot_ =
      std::make_shared<std::weak_ptr<Connection>>();
  bool closed_ = false;
};

}  // namespace

std::unique_ptr<Frames> frames_for(Runtime& runtime, const Identity& self, const Session& session,
                                   std::unique_ptr<Stream> stream, FramesOptions options) {
  FramesRecipe recipe{session, self.encrypt, options, std::move(stream)};
  const std::span<Runtime* const> others = runtime.other_reactors();
  if (session.lane != static_cast<uint8_t>(Lane::kChunks) || others.empty())
    return recipe.make(runtime);
  runtime.probe("rpc.chunk_lane_moved");
  const size_t place = 2 * session.peer.node.value() + (options.accepting ? 1 : 0);
  return std::make_unique<RemoteFrames>(runtime, *others[place % others.size()], std::move(recipe));
}

}  // namespace drumlin::rpc
