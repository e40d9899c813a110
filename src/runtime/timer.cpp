#include "runtime/timer.h"

namespace drumlin {

Timer::~Timer() {
  disarm();
}

void Timer::disarm() {
  if (heap_ != nullptr) heap_->disarm(*this);
}

TimerHeap::~TimerHeap() {
  for (const Node& node : heap_)
    node.timer->heap_ = nullptr;
}

void TimerHeap::arm(Timer& timer, Instant at) {
  timer.disarm();
  timer.heap_ = this;
  timer.at_ = at;
  heap_.push_back({at, next_sequence_++, &timer});
  up(heap_.size() - 1);
}

void TimerHeap::disarm(Timer& timer) {
  DRUMLIN_CHECK(timer.heap_ == this);
  const size_t hole = timer.position_;
  DRUMLIN_CHECK(heap_[hole].timer == &timer);
  timer.heap_ = nullptr;
  const Node last = heap_.back();
  heap_.pop_back();
  if (last.timer == &timer) return;
  heap_[hole] = last;
  hole > 0 && before(last, heap_[(hole - 1) / 2]) ? up(hole) : down(hole);
}

Timer& TimerHeap::pop() {
  Timer& timer = top();
  disarm(timer);
  return timer;
}

void TimerHeap::place(const Node& node, size_t position) {
  heap_[position] = node;
  node.timer->position_ = position;
}

void TimerHeap::up(size_t position) {
  const Node node = heap_[position];
  while (position > 0) {
    const size_t parent = (position - 1) / 2;
    if (!before(node, heap_[parent])) break;
    place(heap_[parent], position);
    position = parent;
  }
  place(node, position);
}

void TimerHeap::down(size_t position) {
  const Node node = heap_[position];
  for (;;) {
    size_t child = 2 * position + 1;
    if (child >= heap_.size()) break;
    if (child + 1 < heap_.size() && before(heap_[child + 1], heap_[child])) ++child;
    if (!before(heap_[child], node)) break;
    place(heap_[child], position);
    position = child;
  }
  place(node, position);
}

}  // namespace drumlin
