#include "router/admission/write_window.h"

#include <algorithm>

namespace drumlin::router {

WriteWindow::WriteWindow(Runtime& runtime, Limits limits)
    : clock_(runtime.clock()),
      limits_(limits),
      size_(std::min(4 * limits.min_bytes, limits.max_bytes)),
      line_(runtime.scheduler(), runtime.clock(), 1),
      room_(runtime.scheduler(), runtime.clock()) {}

WriteWindow::Permit::Permit(WriteWindow& window, size_t bytes) : window_(window), bytes_(bytes) {}

WriteWindow::Permit::~Permit() {
  if (is_first_) window_.line_.release(1);
  if (!admitted_) return;
  window_.in_use_ -= bytes_;
  window_.room_.notify_one();
}

bool WriteWindow::Permit::wait(Instant deadline, Cancellation& stop) {
  if (!window_.line_.acquire(1, deadline, &stop).ok()) return false;
  is_first_ = true;
  while (window_.in_use_ >= window_.size_) {
    if (window_.room_.wait(deadline, &stop) != Wake::kNotified) return false;
  }
  window_.in_use_ += bytes_;
  admitted_ = window_.clock_.now();
  is_first_ = false;
  window_.line_.release(1);
  return true;
}

void WriteWindow::Permit::ended(bool answered) {
  WriteWindow& w = window_;
  const Duration took = w.clock_.now() - admitted_.value();
  // The smallest window makes no queue. So it shows if the leader has become slower for good.
  if (answered) w.unqueued_ = w.size_ == w.limits_.min_bytes ? took : std::min(w.unqueued_, took);
  if (!answered || took > (2 * w.unqueued_) + w.limits_.queueing) {
    w.size_ = std::max(w.limits_.min_bytes, w.size_ - std::min(w.size_, bytes_ / 2));
  } else if (w.in_use_ >= w.size_) {
    w.size_ = std::min(w.limits_.max_bytes, w.size_ + (bytes_ / 2));
  }
}

}  // namespace drumlin::router
