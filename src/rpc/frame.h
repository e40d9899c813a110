// Frames between two nodes, after the handshake:
//
//   offset size
//   0      4   magic "DrF2"
//   4      4   payload length
//   8      1   type: 1 message, 2 request, 3 reply
//   9      1   kind: meaning of the payload; numbered by the payload's owner
//   10     2   code of a reply (drumlin::Code), else 0
//   12     8   call id of a request and of its reply, else 0
//   20     4   CRC-32C of bytes 0..19
//   24     4   CRC-32C of bytes 0..19 and the payload; with GMAC of bytes 0..19 alone
//   28     n   payload
//   28+n   16  MAC (only with a secret) over bytes 0..27 and the payload, with the key of the
//              direction and the number of the frame, which makes replay and reordering fail.
//              Protocol 3: HMAC-SHA256 over number and bytes, cut to 16 bytes.
//              From protocol 4 on: GMAC, with the number as its nonce.
//
// The checksum detects damage, the MAC also forged frames; either failure ends the connection.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer_pool.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/rope.h"
#include "base/status.h"
#include "runtime/clock.h"
#include "runtime/network.h"

namespace drumlin {
class Runtime;
}

namespace drumlin::rpc {

inline constexpr size_t kFrameHeaderBytes = 28;
inline constexpr size_t kFrameMacBytes = 16;
inline constexpr uint32_t kMaxFramePayloadBytes = 64u << 20;

// The other side's rpc::Server answers a request of this kind itself: the connection is alive, and
// its wall clock shows this many nanoseconds since 1970, i64.
inline constexpr uint8_t kPing = 0;

// A message of this kind, on the control lane, is for the other side's rpc::Server too: the present
// position of the sender's disk, as u64 lsn and u64 votes of DiskPosition.
inline constexpr uint8_t kPosition = 255;

// Ends the reply to a request that a busy Server has not accepted. Its code is kUnavailable, which
// handlers use too.
inline constexpr std::string_view kBusyReply = " as it takes at once";

enum class FrameType : uint8_t { kMessage = 1, kRequest = 2, kReply = 3 };

template <typename Payload>
struct FrameOf {
  FrameType type = FrameType::kMessage;
  uint8_t kind = 0;
  Code code = Code::kOk;
  uint64_t call = 0;
  Payload payload;

  size_t wire_bytes() const { return kFrameHeaderBytes + kFrameMacBytes + payload.size(); }
};
using Frame = FrameOf<Rope>;  // to be sent
using ReceivedFrame = FrameOf<Buffer>;

// One connection, as frames. One fiber may write while another reads.
class Frames {
 public:
  virtual ~Frames() = default;
  // Sends all frames in one gather write, and may take their payloads. A failure may show only in a
  // later call. Yields.
  virtual Status write(std::span<Frame> frames, Instant deadline) = 0;
  // kCorrupt if checksum, MAC or length are wrong; kTimeout if the peer was silent for too long.
  // Then close the connection. Yields.
  virtual Result<ReceivedFrame> read() = 0;
  // Frames that were read ahead come without waiting, so the reader must let other fibers run. It
  // yields when this returns true, and not after each frame: requests that arrive together then
  // share a turn of the replicas, a sync, and the write of their replies.
  virtual bool should_yield() = 0;
  // Calls under way fail. Idempotent. Does not yield.
  virtual void close() = 0;
};

// The frame layer of a stream: numbers, checksums, MACs.
class FrameStream final : public Frames {
 public:
  // Without MACs if the keys are empty. Else they have 32 bytes, and serve no other connection.
  FrameStream(std::unique_ptr<Stream> stream, std::string_view send_key,
              std::string_view receive_key, uint16_t protocol);

  Status write(std::span<const Frame> frames);
  Status write(std::span<Frame> frames, Instant deadline) override {
    stream_->set_write_deadline(deadline);
    return write(frames);
  }
  Result<ReceivedFrame> read() override { return read(buffers_); }
  Result<ReceivedFrame> read(const BufferPool& buffers);
  // `is_body`: whether a payload of that size is taken for a body that will be stored
  // (BufferPool::take_for_body()).
  void set_buffers(BufferPool buffers, std::function<bool(size_t)> is_body) {
    buffers_ = std::move(buffers);
    is_body_ = std::move(is_body);
  }
  // From now on a read that gets no byte for this long fails with kTimeout; then close the
  // connection.
  void set_patience(const Clock& clock, Duration patience) {
    clock_ = &clock;
    patience_ = patience;
  }
  bool should_yield() override;
  void close() override { stream_->close(); }
  Stream& stream() { return *stream_; }
  // As attach_stream() (runtime/layered_stream.h). The patience is then measured by that reactor.
  Status attach(Runtime& runtime);

 private:
  // What protects the frames of one direction.
  class Guard {
   public:
    Guard(std::string_view key, uint16_t protocol);
    bool checksums_payload() const { return !gmac_; }
    bool has_mac() const { return hmac_ || gmac_; }
    // Once for each frame, in their order. `pieces`: header and payload.
    std::string next_mac(std::span<const std::string_view> pieces);

   private:
    std::optional<HmacSha256> hmac_;
    std::optional<Gmac> gmac_;
    uint64_t frames_ = 0;
  };

  Status read_exact(std::span<char> into);
  Result<size_t> read_some(std::span<char> into);
  std::unique_ptr<Stream> stream_;
  BufferPool buffers_;
  std::function<bool(size_t)> is_body_;
  const Clock* clock_ = nullptr;
  Duration patience_{};
  std::vector<char> buffer_;  // bytes read ahead: [begin_, end_)
  size_t begin_ = 0;
  size_t end_ = 0;
  size_t frames_in_turn_ = 0;  // since should_yield() returned true
  size_t bytes_in_turn_ = 0;
  Guard sending_;
  Guard receiving_;
};

}  // namespace drumlin::rpc
