#include "sim/workload/drills/raw_connection.h"

#include <array>
#include <charconv>

namespace drumlin::sim {
namespace {

// The number that follows `label` in `text`, or 0.
size_t number_behind(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  size_t number = 0;
  if (at != std::string_view::npos)
    (void)std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  return number;
}

}  // namespace

RawConnection::RawConnection(Runtime& runtime, const Endpoint& server)
    : runtime_(runtime), began_(runtime.clock().now()) {
  auto connected = runtime.network().connect(server, began_ + 1s);
  if (connected.ok()) stream_ = std::move(*connected);
  ended_ = stream_ == nullptr;
}

bool RawConnection::send(std::string_view bytes) {
  if (stream_ == nullptr) return false;
  stream_->set_write_deadline(after(runtime_.clock(), 5s));
  return stream_->write_all(bytes).ok();
}

bool RawConnection::receive(Instant deadline) {
  if (ended_) return false;
  std::array<char, 4096> buffer{};
  stream_->set_read_deadline(deadline);
  const Result<size_t> count = stream_->read_some(buffer);
  if (count.is(Code::kTimeout)) return false;
  ended_ = !count.ok() || *count == 0;
  if (!ended_) received_.append(buffer.data(), *count);
  return !ended_;
}

int RawConnection::read_response(Duration timeout) {
  constexpr std::string_view kEndOfHead = "\r\n\r\n";
  const Instant deadline = after(runtime_.clock(), timeout);
  while (received_.find(kEndOfHead) == std::string::npos) {
    if (!receive(deadline)) return 0;
  }
  const std::string head = received_.substr(0, received_.find(kEndOfHead) + kEndOfHead.size());
  const size_t length = head.size() + number_behind(head, "\r\nContent-Length: ");
  while (received_.size() < length) {
    if (!receive(deadline)) return 0;
  }
  received_.erase(0, length);
  return static_cast<int>(number_behind(head, "HTTP/1.1 "));
}

bool RawConnection::ends_within(Duration timeout) {
  const Instant deadline = after(runtime_.clock(), timeout);
  while (receive(deadline))
    received_.clear();
  return ended_;
}

}  // namespace drumlin::sim
