// Log: the audit log of one node (decision 61). Frontends of all reactors add entries after they
// have answered. One fiber of the first reactor chains them, and passes them to the file and then
// to the webhook.
//
// Entries reach the file within kWriteEvery, and the disk within kSyncEvery. While the file cannot
// be written, up to kMaxQueuedBytes wait in memory. Further entries are dropped, and a later line
// has their number. The webhook has a queue of the same size, and never holds up a request.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "audit/entry.h"
#include "audit/file.h"
#include "base/concurrency/guarded.h"
#include "observe/observer.h"
#include "runtime/runtime.h"
#include "runtime/sync.h"

namespace drumlin::notify {
class Sender;
}

namespace drumlin::audit {

class Log {
 public:
  static constexpr Duration kWriteEvery = 20ms;
  static constexpr Duration kSyncEvery = 1s;
  static constexpr size_t kMaxQueuedBytes = 16U << 20U;
  static constexpr std::string_view kRefusal =
      "this node cannot write its audit log, so it refuses changes: see its log for the reason";

  struct Options {
    uint64_t node = 0;
    File::Open open;  // empty: there is no file
    bool reads = false;
    bool required = true;
    std::string path = {};  // that `open` opens
  };
  struct Verified {
    uint64_t first = 0;
    Position last;
  };

  // `webhook` may be null. References must outlive it.
  Log(Runtime& first, observe::Observer observer, Options options,
      std::unique_ptr<notify::Sender> webhook);
  ~Log();

  // Any reactor may call these four. They do not yield.
  bool wants(bool changes_or_refused, int status) const {
    return changes_or_refused || options_.reads || status == 401 || status == 403 || status == 429;
  }
  bool wants_reads() const { return options_.reads; }
  void add(const Entry& entry);
  // Whether changes must be refused, because the last write has failed, or because writes are so
  // slow that half of the queue is full.
  bool failing() const;

  // Why the last write of the file has failed. Empty: it has not. Only for the first reactor.
  const std::string& write_error() const { return write_error_; }

  // These run on the first reactor, and yield.
  Status start();
  // Writes and syncs what is left. REQUIRES: no more entries are added.
  void stop();
  // As verify_snapshot(). kFailedPrecondition: there is no file.
  Result<Verified> verify();

 private:
  struct Queue {
    std::string entries;
    uint64_t dropped = 0;
  };

  std::string own_fields(std::string_view action, std::string_view resource) const;
  void write_loop();
  Status write(bool sync);
  void note_outcome(const Status& written);
  void queue_for_webhook(std::string_view lines);
  void send_loop();

  Runtime& first_;
  observe::Observer observer_;
  const Options options_;
  File file_;
  Mutex file_in_use_;
  File::Extent written_;  // file_'s, which jobs change
  const std::unique_ptr<notify::Sender> webhook_;
  Guarded<Queue> queue_;
  std::string unwritten_;  // taken from the queue
  bool unsynced_ = false;
  Guarded<bool> write_failed_;
  std::string write_error_;
  std::deque<std::string> messages_;  // for the webhook
  size_t message_bytes_ = 0;
  Cancellation stop_writing_;
  Cancellation stop_sending_;
  WaitGroup writer_;
  observe::Counter& lines_;
  observe::Counter& dropped_;
  observe::Counter& unsent_;
  observe::Gauge& failing_gauge_;
};

}  // namespace drumlin::audit
