#include "s3/md5_queue.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <vector>

#include "base/md5_lanes.h"

namespace drumlin::s3 {
namespace {

// Of one message in one job. The others in that job wait as long: about 2 ms.
constexpr size_t kMd5TurnBytes = 1 << 20;
// Messages in one job. It does not depend on the processor, because a seed must give the same run on all.
constexpr size_t kMd5Lanes = 16;

}  // namespace

struct Md5Queue::Message {
  explicit Message(Runtime& runtime) : hashed(runtime.scheduler(), runtime.clock()) {}
  Md5Lane lane;
  std::deque<Blob> pieces;  // a message with pieces is in `ready`, or in a job
  size_t done = 0;          // bytes of the first piece
  bool dropped = false;
  WaitQueue hashed;
};

struct Md5Queue::Shared {
  using Messages = std::vector<std::shared_ptr<Message>>;

  explicit Shared(Runtime& of) : runtime(of) {}

  // On a fiber, until no message is ready.
  void work() {
    while (!ready.empty()) {
      runtime.buggify_delay("s3.slow_md5", std::chrono::milliseconds(20));  // pieces gather
      const auto end =
          ready.begin() + static_cast<std::ptrdiff_t>(std::min(kMd5Lanes, ready.size()));
      const Messages now(ready.begin(), end);
      ready.erase(ready.begin(), end);
      hash(now);
    }
    --workers;
  }

  void hash(const Messages& now) {
    if (now.size() > 1) runtime.probe("s3.md5_shared");
    const size_t most =
        runtime.buggify("s3.short_md5_turn", kMd5TurnBytes, size_t{50}, size_t{5000});
    std::vector<Md5Lane::Piece> pieces;
    for (const auto& message : now)
      pieces.push_back(
          {&message->lane, message->pieces.front().view().substr(message->done, most)});
    runtime.offload([now, pieces] { Md5Lane::update(pieces); });
    for (size_t i = 0; i < now.size(); ++i) {
      Message& message = *now[i];
      message.done += pieces[i].bytes.size();
      if (message.done == message.pieces.front().size()) {
        message.pieces.pop_front();
        message.done = 0;
        message.hashed.notify_all();
      }
      if (message.pieces.empty() || message.dropped) {
        --active;
      } else {
        ready.push_back(now[i]);
      }
    }
  }

  Runtime& runtime;
  std::deque<std::shared_ptr<Message>> ready;
  size_t active = 0;  // messages that are ready, or in a job
  size_t workers = 0;
};

Md5Queue::Md5Queue(Runtime& runtime) : shared_(std::make_shared<Shared>(runtime)) {}

Md5Queue::Stream::Stream(const Md5Queue& queue)
    : shared_(queue.shared_), message_(std::make_shared<Message>(shared_->runtime)) {}

Md5Queue::Stream::~Stream() {
  message_->dropped = true;
}

void Md5Queue::Stream::add(Blob piece) {
  if (piece.empty()) return;
  message_->pieces.push_back(std::move(piece));
  if (message_->pieces.size() == 1) {
    shared_->ready.push_back(message_);
    // Another thread is used only when the lanes of the present ones are full.
    if (++shared_->active > shared_->workers * kMd5Lanes) {
      ++shared_->workers;
      shared_->runtime.spawn("md5", [shared = shared_] { shared->work(); });
    }
  }
  while (message_->pieces.size() > 1)
    (void)message_->hashed.wait(kNever);
}

Md5Digest Md5Queue::Stream::finish() {
  while (!message_->pieces.empty())
    (void)message_->hashed.wait(kNever);
  return message_->lane.finish();
}

}  // namespace drumlin::s3
