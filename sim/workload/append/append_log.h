// AppendLog: what clients have tried to append to one object, and what its content may be.
//
// A record begins with its number, and its other bytes follow from that. Each is tried at only one
// offset. So any content shows which appends it has, and whether they are in their places.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace drumlin::sim {

class AppendLog {
 public:
  static constexpr size_t kMinBytes = 8;

  struct Record {
    enum class State : uint8_t { kUnknown, kAcknowledged, kRefused };
    uint64_t offset = 0;
    std::string bytes;
    State state = State::kUnknown;
    std::string version_id;  // if it has made a version that nothing has deleted or can replace

    uint64_t end() const { return offset + bytes.size(); }
  };

  // The reference stays valid. REQUIRES: size >= kMinBytes.
  Record& add(uint64_t offset, size_t size);
  std::deque<Record>& records() { return records_; }
  // The size that the object has at least.
  uint64_t acknowledged() const;
  // Why this cannot be the content, or empty. `min_size`: acknowledged() when the read began.
  std::string judge(std::string_view content, uint64_t min_size) const;

 private:
  std::deque<Record> records_;
};

}  // namespace drumlin::sim
