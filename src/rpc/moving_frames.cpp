#include "rpc/moving_frames.h"

#include <utility>

namespace drumlin::rpc {

MovingFrames::MovingFrames(Runtime& here, Runtime& there, std::unique_ptr<FrameStream> frames,
                           Policy policy)
    : here_(here),
      there_(there),
      policy_(std::move(policy)),
      local_(std::move(frames)),
      returned_(here.scheduler(), here.clock()) {}

Status MovingFrames::write(std::span<Frame> frames, Instant deadline) {
  while (is_returning_) {
    if (returned_.wait(deadline) != Wake::kNotified) return {Code::kTimeout, "deadline passed"};
  }
  DRUMLIN_TRY(end_);
  if (const std::shared_ptr<RemoteFrames> remote = remote_) return remote->write(frames, deadline);
  is_writing_locally_ = true;
  Status written = local_->write(frames, deadline);
  is_writing_locally_ = false;
  return written;
}

Result<ReceivedFrame> MovingFrames::read() {
  for (;;) {
    DRUMLIN_TRY(end_);
    follow_policy();
    if (local_ != nullptr) return local_->read();
    Result<ReceivedFrame> frame = remote_->read();
    if (!frame.is(RemoteFrames::kStopped)) return frame;
    take_back();
  }
}

bool MovingFrames::should_yield() {
  return local_ != nullptr ? local_->should_yield() : remote_->should_yield();
}

void MovingFrames::close() {
  if (end_.ok()) end_ = Status(Code::kCancelled, "closed");
  local_ != nullptr ? local_->close() : remote_->close();
}

void MovingFrames::follow_policy() {
  const bool belongs_there = policy_();
  if (belongs_there && local_ != nullptr && !is_writing_locally_) {
    here_.probe("rpc.raft_lane_moved");
    remote_ = std::make_shared<RemoteFrames>(here_, there_, std::move(local_));
  } else if (!belongs_there && remote_ != nullptr && !std::exchange(is_called_back_, true)) {
    remote_->stop_reading();
  }
}

void MovingFrames::take_back() {
  is_returning_ = true;
  Result<std::unique_ptr<FrameStream>> frames = remote_->take_back();
  is_returning_ = is_called_back_ = false;
  returned_.notify_all();
  if (!frames.ok()) {
    end_ = frames.status();
    return;
  }
  here_.probe("rpc.raft_lane_returned");
  local_ = std::move(*frames);
  remote_.reset();
}

}  // namespace drumlin::rpc
