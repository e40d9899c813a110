#include "rpc/frame.h"

#include "runtime/layered_stream.h"

#include <algorithm>
#include <cstring>

#include "base/codec.h"

namespace drumlin::rpc {
namespace {

constexpr uint32_t kMagic = 0x32467244;  // "DrF2"
constexpr uint16_t kFirstProtocolWithGmac = 4;

// All but the checksum of the payload. Returns that of the header.
uint32_t encode_header(const Frame& frame, char* out) {
  store_le(out, kMagic);
  store_le(out + 4, static_cast<uint32_t>(frame.payload.size()));
  out[8] = static_cast<char>(frame.type);
  out[9] = static_cast<char>(frame.kind);
  store_le(out + 10, static_cast<uint16_t>(frame.code));
  store_le(out + 12, frame.call);
  const uint32_t checksum = crc32c({out, 20});
  store_le(out + 20, checksum);
  return checksum;
}

}  // namespace

FrameStream::Guard::Guard(std::string_view key, uint16_t protocol) {
  if (key.empty()) return;
  if (protocol >= kFirstProtocolWithGmac) {
    gmac_.emplace(key);
  } else {
    hmac_.emplace(key);
  }
}

std::string FrameStream::Guard::next_mac(std::span<const std::string_view> pieces) {
  const uint64_t number = frames_++;
  if (gmac_) return gmac_->of(number, pieces);
  char bytes[sizeof(number)];
  store_le(bytes, number);
  std::vector<std::string_view> all{{bytes, sizeof(bytes)}};
  all.insert(all.end(), pieces.begin(), pieces.end());
  const Sha256Digest digest = hmac_->of(all);
  return std::string(as_view(digest).substr(0, kFrameMacBytes));
}

FrameStream::FrameStream(std::unique_ptr<Stream> stream, std::string_view send_key,
                         std::string_view receive_key, uint16_t protocol)
    : stream_(std::move(stream)), sending_(send_key, protocol), receiving_(receive_key, protocol) {}

Status FrameStream::write(std::span<const Frame> frames) {
  struct Extra {
    char header[kFrameHeaderBytes];
    std::string mac;
  };
  std::vector<Extra> extras(frames.size());
  std::vector<std::string_view> pieces;
  pieces.reserve(frames.size() * 3);
  for (size_t i = 0; i < frames.size(); ++i) {
    DRUMLIN_CHECK_LE(frames[i].payload.size(), size_t{kMaxFramePayloadBytes});
    uint32_t checksum = encode_header(frames[i], extras[i].header);
    if (sending_.checksums_payload()) checksum = frames[i].payload.crc32c(checksum);
    store_le(extras[i].header + 24, checksum);
    const size_t first = pieces.size();
    pieces.emplace_back(extras[i].header, kFrameHeaderBytes);
    frames[i].payload.add_pieces_to(pieces);
    if (sending_.has_mac()) {
      extras[i].mac = sending_.next_mac(std::span(pieces).subspan(first));
      pieces.push_back(extras[i].mac);
    }
  }
  return stream_->write_all(pieces);
}

Status FrameStream::attach(Runtime& runtime) {
  if (clock_ != nullptr) clock_ = &runtime.clock();
  return attach_stream(stream_, runtime);
}

Result<size_t> FrameStream::read_some(std::span<char> into) {
  if (clock_ != nullptr) stream_->set_read_deadline(after(*clock_, patience_));
  return stream_->read_some(into);
}

// Reads ahead for small frames, and reads large payloads directly into their destination.
Status FrameStream::read_exact(std::span<char> into) {
  constexpr size_t kReadAheadBytes = 32 * 1024;
  if (buffer_.empty()) buffer_.resize(kReadAheadBytes);
  while (!into.empty()) {
    if (begin_ == end_) {
      const bool large = into.size() >= buffer_.size();
      DRUMLIN_ASSIGN(const size_t n, read_some(large ? into : std::span<char>(buffer_)));
      if (n == 0) return {Code::kClosed, "the peer closed the connection"};
      if (large) {
        into = into.subspan(n);
        continue;
      }
      begin_ = 0;
      end_ = n;
    }
    const size_t n = std::min(into.size(), end_ - begin_);
    std::memcpy(into.data(), buffer_.data() + begin_, n);
    begin_ += n;
    into = into.subspan(n);
  }
  return {};
}

Result<ReceivedFrame> FrameStream::read(const BufferPool& buffers) {
  char header[kFrameHeaderBytes];
  DRUMLIN_TRY(read_exact(header));
  const auto size = load_le<uint32_t>(header + 4);
  if (load_le<uint32_t>(header) != kMagic || size > kMaxFramePayloadBytes) {
    return Status(Code::kCorrupt, "not a frame");
  }
  // Checked before the payload, because with a wrong length the read would never end.
  uint32_t checksum = crc32c({header, 20});
  if (checksum != load_le<uint32_t>(header + 20)) {
    return Status(Code::kCorrupt, "frame header checksum");
  }
  ReceivedFrame frame;
  frame.payload = is_body_ && is_body_(size) ? buffers.take_for_body(size) : buffers.take(size);
  DRUMLIN_TRY(read_exact(frame.payload.bytes()));
  if (receiving_.checksums_payload()) checksum = crc32c(frame.payload.view(), checksum);
  if (checksum != load_le<uint32_t>(header + 24)) return Status(Code::kCorrupt, "frame checksum");
  if (receiving_.has_mac()) {
    char tag[kFrameMacBytes];
    DRUMLIN_TRY(read_exact(tag));
    const std::string_view pieces[] = {{header, kFrameHeaderBytes}, frame.payload.view()};
    if (!constant_time_equal({tag, kFrameMacBytes}, receiving_.next_mac(pieces))) {
      return Status(Code::kCorrupt, "frame MAC");
    }
  }
  const auto type = static_cast<uint8_t>(header[8]);
  if (type < 1 || type > 3) return Status(Code::kCorrupt, "frame type");
  frame.type = static_cast<FrameType>(type);
  frame.kind = static_cast<uint8_t>(header[9]);
  const auto code = load_le<uint16_t>(header + 10);
  if (code > static_cast<uint16_t>(Code::kReadOnly)) return Status(Code::kCorrupt, "frame code");
  frame.code = static_cast<Code>(code);
  frame.call = load_le<uint64_t>(header + 12);
  ++frames_in_turn_;
  bytes_in_turn_ += size;
  return frame;
}

bool FrameStream::should_yield() {
  constexpr size_t kFramesPerTurn = 32;
  constexpr size_t kBytesPerTurn = 256 << 10;
  if (frames_in_turn_ < kFramesPerTurn && bytes_in_turn_ < kBytesPerTurn) return false;
  frames_in_turn_ = 0;
  bytes_in_turn_ = 0;
  return true;
}

}  // namespace drumlin::rpc
