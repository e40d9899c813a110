#include "base/buffer.h"

#include <algorithm>

#include "base/internal/body_memory.h"

namespace drumlin {

Buffer::Buffer(std::string bytes) : size_(bytes.size()) {
  if (bytes.empty()) return;
  const auto owner = std::make_shared<std::string>(std::move(bytes));
  data_ = {owner, owner->data()};
}

Buffer Buffer::around(std::string_view head, const Blob& body, std::string_view tail) {
  const size_t size = head.size() + body.size() + tail.size();
  if (body.checksummed()) {
    BodyMemory& memory = *body.body_;
    const auto before = static_cast<size_t>(body.view().data() - memory.all.data());
    // A slice has no headroom: the bytes next to it belong to the body.
    const bool whole = lies_in(memory.marks->bytes(), body.view());
    if (whole && head.size() <= before && size <= memory.all.size() - (before - head.size()) &&
        !memory.room_taken.with([](bool& taken) { return std::exchange(taken, true); })) {
      char* const begin = memory.all.data() + before - head.size();
      std::ranges::copy(head, begin);
      std::ranges::copy(tail, begin + head.size() + body.size());
      return {{body.data_, begin}, size, &memory};
    }
  }
  std::string joined;
  joined.reserve(size);
  joined.append(head).append(body.view()).append(tail);
  return joined;
}

Buffer Buffer::narrowed(std::string_view part) && {
  if (part.empty() || !lies_in(part, view())) return std::string(part);
  char* const begin = data_.get() + (part.data() - data_.get());
  return {{std::move(data_), begin}, part.size(), body_};
}

Blob Buffer::into_blob(size_t count) && {
  Blob out;
  out.size_ = std::min(count, size());
  out.data_ = std::move(data_);
  if (out.empty()) return {};
  out.body_ = body_;
  if (body_ != nullptr && !body_->marks) body_->marks.emplace(out.view());
  return out;
}

}  // namespace drumlin
