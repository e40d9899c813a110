#include "s3/body/md5_queue.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <vector>

#include "base/hash/md5_lanes.h"

namespace drumlin::s3 {
namespace {

// Per message and job. The job's other messages wait that long: about 2 ms.
constexpr size_t kMd5TurnBytes = 1 << 20;
// Messages per job. It does not depend on the CPU, because a seed must give the same run on all
// machines.
constexpr size_t kMd5Lanes = 16;
// A job waits for other messages about as long as it would take to hash a turn alone.
constexpr Duration kMd5Gather = std::chrono::milliseconds(1);
constexpr Duration kMd5Idle = std::chrono::milliseconds(100);  // after it no others are expected
constexpr size_t kMinGatheredBytes = kMd5TurnBytes / 2;

template <typename Task>
void run_or_post(Runtime& here, Runtime& there, Task task) {
  if (&here == &there) return task();
  there.post(std::move(task));
}

}  // namespace

struct Md5Queue::Message {
  explicit Message(Runtime& own) : runtime(own), hashed(own.scheduler(), own.clock()) {}
  Runtime& runtime;
  Md5Lane lane;  // belongs to the jobs while there are unhashed pieces

  // Only for the reactor of its stream.
  size_t unhashed = 0;  // pieces
  WaitQueue hashed;

  // Only for the reactor of the queue.
  std::deque<Blob> pieces;  // a message with pieces is in `ready`, or in a job
  size_t done = 0;          // bytes of the first piece
  bool dropped = false;
};

struct Md5Queue::Shared : std::enable_shared_from_this<Shared> {
  using Messages = std::vector<std::shared_ptr<Message>>;

  explicit Shared(Runtime& home) : runtime(home), arrived(home.scheduler(), home.clock()) {}

  void add(const std::shared_ptr<Message>& message, Blob piece) {
    message->pieces.push_back(std::move(piece));
    if (message->pieces.size() > 1) return;
    ready.push_back(message);
    arrived.notify_all();
    // Another thread is used only when the lanes of the running ones are full.
    if (++active <= workers * kMd5Lanes) return;
    ++workers;
    runtime.spawn("md5", [shared = shared_from_this()] { shared->work(); });
  }

  // On a fiber, until no message is ready.
  void work() {
    while (!ready.empty()) {
      gather();
      if (ready.empty()) break;  // another worker took them
      const auto end =
          ready.begin() + static_cast<std::ptrdiff_t>(std::min(kMd5Lanes, ready.size()));
      const Messages now(ready.begin(), end);
      ready.erase(ready.begin(), end);
      hash(now);
    }
    --workers;
  }

  // Waits for as many messages as were active at the end of one of the last two jobs: the last job
  // of a burst is often small. For a small piece the wait would take longer than the job.
  void gather() {
    const bool always = runtime.buggify("s3.gather_all_md5");
    const auto large = [always](const auto& message) {
      return always || message->pieces.front().size() >= kMinGatheredBytes;
    };
    if (runtime.clock().now() - last_job > kMd5Idle) were_active = {};
    const size_t expected = always ? kMd5Lanes : std::min(std::ranges::max(were_active), kMd5Lanes);
    const Instant end = after(runtime.clock(), kMd5Gather);
    while (active < expected && std::ranges::all_of(ready, large)) {
      runtime.probe("s3.md5_waits_for_others");
      if (arrived.wait(end) != Wake::kNotified) return;
    }
  }

  void hash(const Messages& now) {
    if (now.size() > 1) runtime.probe("s3.md5_shared");
    const size_t max =
        runtime.buggify("s3.short_md5_turn", kMd5TurnBytes, size_t{50}, size_t{5000});
    std::vector<Md5Lane::Piece> pieces;
    for (const auto& message : now)
      pieces.push_back({&message->lane, message->pieces.front().view().substr(message->done, max)});
    runtime.offload([now, pieces] { Md5Lane::update(pieces); });
    were_active = {were_active.back(), active};
    last_job = runtime.clock().now();
    for (size_t i = 0; i < now.size(); ++i) {
      Message& message = *now[i];
      message.done += pieces[i].bytes.size();
      if (message.done == message.pieces.front().size()) {
        message.pieces.pop_front();
        message.done = 0;
        run_or_post(runtime, message.runtime, [hashed = now[i]] {
          --hashed->unhashed;
          hashed->hashed.notify_all();
        });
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
  WaitQueue arrived;
  size_t active = 0;                    // messages that are ready, or in a job
  std::array<size_t, 2> were_active{};  // see gather()
  Instant last_job{};
  size_t workers = 0;
};

Md5Queue::Md5Queue(Runtime& home) : shared_(std::make_shared<Shared>(home)) {}

Md5Queue::Stream::Stream(const Md5Queue& queue, Runtime& runtime)
    : shared_(queue.shared_), message_(std::make_shared<Message>(runtime)) {}

Md5Queue::Stream::~Stream() {
  if (message_->unhashed == 0) return;
  run_or_post(message_->runtime, shared_->runtime,
              [message = message_] { message->dropped = true; });
}

void Md5Queue::Stream::add(Blob piece) {
  if (piece.empty()) return;
  ++message_->unhashed;
  run_or_post(message_->runtime, shared_->runtime,
              [shared = shared_, message = message_, piece = std::move(piece)] {
                shared->add(message, piece);
              });
  while (message_->unhashed > 1)
    (void)message_->hashed.wait(kNever);
}

Md5Digest Md5Queue::Stream::finish() {
  while (message_->unhashed > 0)
    (void)message_->hashed.wait(kNever);
  return message_->lane.finish();
}

}  // namespace drumlin::s3
