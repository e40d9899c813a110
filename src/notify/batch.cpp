#include "notify/batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hash/digest.h"

namespace drumlin::notify {
namespace {

constexpr size_t kMaxRemembered = 32'768;

// With the content, because a cluster that starts from an older state can repeat an id.
std::string fingerprint_of(const Message& message) {
  return fmt::format("{}-{:x}", message.id, xxh3(message.body));
}

}  // namespace

Batch::Batch(std::span<const Message> messages, Memory& memory)
    : messages_(messages), memory_(memory), accepted_(messages.size()) {
  for (size_t i = 0; i < messages.size() && !memory.empty(); ++i)
    accepted_[i] = memory.erase(fingerprint_of(messages[i])) > 0;
}

std::vector<const Message*> Batch::waiting(size_t limit) const {
  std::vector<const Message*> out;
  for (size_t i = 0; i < std::min(limit, messages_.size()); ++i) {
    if (!accepted_[i]) out.push_back(&messages_[i]);
  }
  return out;
}

void Batch::accept(const Message* message) {
  accepted_.at(static_cast<size_t>(message - messages_.data())) = true;
}

size_t Batch::count() const {
  return static_cast<size_t>(std::ranges::find(accepted_, false) - accepted_.begin());
}

Published Batch::finish(Status failure) {
  // Those of partitions that another node leads by now never come again.
  if (memory_.size() >= kMaxRemembered) memory_.clear();
  const size_t first = count();
  for (size_t i = first; i < messages_.size(); ++i) {
    if (accepted_[i]) memory_.insert(fingerprint_of(messages_[i]));
  }
  return {first, first == messages_.size() ? Status() : std::move(failure)};
}

}  // namespace drumlin::notify
