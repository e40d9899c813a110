#include "rpc/session_frames.h"

#include <utility>

#include "rpc/moving_frames.h"
#include "rpc/remote_frames.h"
#include "runtime/reactors.h"

namespace drumlin::rpc {
namespace {

// Tells whether the reactor is busy, by the share of a core that its thread has used lately.
class LoadMeter {
 public:
  LoadMeter(Runtime& runtime, uint32_t busy_percent)
      : runtime_(runtime),
        busy_percent_(busy_percent),
        began_(runtime.clock().now()),
        used_(runtime.cpu_time()) {}

  bool is_busy() {
    constexpr Duration kPeriod = 200ms;
    const Duration passed = runtime_.clock().now() - began_;
    if (passed < kPeriod) return is_busy_;
    const Duration used = runtime_.cpu_time() - used_;
    began_ += passed;
    used_ += used;
    const auto percent = runtime_.buggify("rpc.busy_reactor", used * 100 / passed, Duration::rep{0},
                                          Duration::rep{100});
    // Moving the connections lowers the load, which must not bring them back at once.
    is_busy_ = (is_busy_ ? 2 * percent : percent) >= busy_percent_;
    return is_busy_;
  }

 private:
  Runtime& runtime_;
  const uint32_t busy_percent_;
  Instant began_;
  Duration used_;
  bool is_busy_ = false;
};

std::unique_ptr<FrameStream> frame_stream(Runtime& runtime, const Identity& self,
                                          const Session& session, std::unique_ptr<Stream> stream,
                                          const FramesOptions& options) {
  if (!session.tls_key.empty())
    stream = self.encrypt(runtime, std::move(stream), session.tls_key, options.accepting);
  auto frames = std::make_unique<FrameStream>(std::move(stream), session.send_key,
                                              session.receive_key, session.version);
  if (options.patience != Duration()) frames->set_patience(runtime.clock(), options.patience);
  const size_t min_body_bytes =
      runtime.buggify("rpc.small_bodies", Rope::kMinSharedBytes, size_t{1}, size_t{4096});
  frames->set_buffers(options.buffers,
                      [accepting = options.accepting, min_body_bytes](size_t bytes) {
                        return accepting && bytes >= min_body_bytes;
                      });
  return frames;
}

}  // namespace

std::unique_ptr<Frames> frames_for(Runtime& runtime, const Identity& self, const Session& session,
                                   std::unique_ptr<Stream> stream, const FramesOptions& options) {
  auto frames = frame_stream(runtime, self, session, std::move(stream), options);
  const std::span<Runtime* const> others = runtime.other_reactors();
  const bool chunks = session.lane == static_cast<uint8_t>(Lane::kChunks);
  if (chunks ? others.empty() : !has_spare_cores(runtime)) return frames;
  const size_t place = (2 * session.peer.node.value()) + (options.accepting ? 1 : 0);
  Runtime& there = *others[place % others.size()];
  if (chunks) runtime.probe("rpc.chunk_lane_moved");
  if (chunks || options.busy_percent == 0 || runtime.buggify("rpc.lane_always_moved"))
    return std::make_unique<RemoteFrames>(runtime, there, std::move(frames));
  return std::make_unique<MovingFrames>(
      runtime, there, std::move(frames),
      [load = LoadMeter(runtime, options.busy_percent)]() mutable { return load.is_busy(); });
}

}  // namespace drumlin::rpc
