#include "bodies/log/write_buffer.h"

#include "base/check.h"

namespace drumlin::bodies {

void WriteBuffer::append(uint64_t offset, std::span<const std::string_view> pieces) {
  const FlagLock lock(changing_);
  if (empty()) start_ = offset;
  DRUMLIN_CHECK_EQ(offset, start_ + writing_.size() + waiting_.size());
  for (const std::string_view piece : pieces)
    waiting_ += piece;
}

bool WriteBuffer::read(uint64_t offset, std::span<char> into) const {
  if (offset < start_) return false;
  const FlagLock lock(changing_);
  if (offset < start_) return false;
  const uint64_t at = offset - start_;
  const bool waits = at >= writing_.size();
  const std::string& bytes = waits ? waiting_ : writing_;
  const uint64_t first = waits ? at - writing_.size() : at;
  // A damaged row may point anywhere. The file then reports that it is too short.
  if (first > bytes.size() || into.size() > bytes.size() - first) return false;
  bytes.copy(into.data(), into.size(), first);
  return true;
}

Status WriteBuffer::write_to(BlockingFile& file, std::atomic<uint64_t>& total) {
  const FlagLock one(one_writer_);
  // The first round may only repeat a write that has failed.
  for (int rounds = writing_.empty() ? 1 : 2; rounds > 0 && !empty(); --rounds) {
    if (writing_.empty()) {
      const FlagLock lock(changing_);
      writing_.swap(waiting_);
    }
    DRUMLIN_TRY(file.write_at(start_, writing_));
    const FlagLock lock(changing_);
    start_ = waiting_.empty() ? kEmpty : start_ + writing_.size();
    total -= writing_.size();
    writing_.clear();
  }
  return {};
}

void WriteBuffer::shrink() {
  const FlagLock one(one_writer_);
  const FlagLock lock(changing_);
  writing_.shrink_to_fit();
  waiting_.shrink_to_fit();
}

}  // namespace drumlin::bodies
