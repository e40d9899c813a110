// RemoteFrames: a connection that another reactor carries for the fibers of this one.
//
// Two fibers of that reactor send and receive. Only they own the connection, so it is destroyed
// there, also when the process ends. The queues act like larger buffers of the socket.
#pragma once

#include <memory>
#include <vector>

#include "rpc/frame.h"
#include "runtime/reactor_queue.h"

namespace drumlin::rpc {

class RemoteFrames final : public Frames {
 public:
  // If `there` cannot take the connection, all calls fail. Does not yield. REQUIRES: no call of
  // `frames` is under way.
  RemoteFrames(Runtime& here, Runtime& there, std::unique_ptr<FrameStream> frames);
  ~RemoteFrames() override { close(); }
  RemoteFrames(const RemoteFrames&) = delete;
  RemoteFrames& operator=(const RemoteFrames&) = delete;

  Status write(std::span<Frame> frames, Instant deadline) override;
  Result<ReceivedFrame> read() override;
  bool should_yield() override { return next_ == received_.size(); }
  void close() override;

  // The other reactor stops reading after some later frame. read() then fails with this code.
  static constexpr Code kStopped = Code::kAborted;
  void stop_reading();
  // Returns the connection, attached to this reactor, when all that was written has been sent.
  // Yields. REQUIRES: read() has failed with kStopped, and no further write() begins.
  Result<std::unique_ptr<FrameStream>> take_back();

 private:
  struct Batch;
  class Carrier;
  using Outgoing = ReactorQueue<Batch>;
  using Incoming = ReactorQueue<ReceivedFrame>;
  using Returning = ReactorQueue<std::unique_ptr<FrameStream>>;

  Runtime& here_;
  Runtime& there_;
  const std::shared_ptr<Outgoing> outgoing_;
  const std::shared_ptr<Incoming> incoming_;
  const std::shared_ptr<Returning> returning_;
  const std::shared_ptr<std::weak_ptr<Carrier>> carrier_;  // its content is only for `there_`
  std::vector<ReceivedFrame> received_;
  size_t next_ = 0;  // in `received_`
  bool closed_ = false;
};

}  // namespace drumlin::rpc
