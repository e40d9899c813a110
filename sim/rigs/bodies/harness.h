// BodyHarness: drives a BodyNode and injects its faults. Each call compares the store with the
// model, and throws InvariantViolation if they differ.
//
// There is one thread. To simulate concurrency, meanwhile() schedules a command to run while a job
// waits for the disk. A read can run at any disk call. A write runs at the first call during which
// no engine would block it. Tidying runs between a reader's lookup of a row and that of its value.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bodies/kv/kv_body_store.h"
#include "sim/rigs/bodies/model.h"
#include "sim/rigs/bodies/node.h"

namespace drumlin::sim {

// The store has failed to make progress.
struct NoProgress : InvariantViolation {
  using InvariantViolation::InvariantViolation;
};

class BodyHarness {
 public:
  enum class Calls : uint8_t { kRead, kWrite, kSync };
  // The kind of a command that runs during another one.
  enum class Meanwhile : uint8_t { kRead, kWrite, kFlush, kTidy };

  BodyHarness(World& world, const BodyOptions& options, std::function<void(std::string_view)> tell);
  ~BodyHarness();

  // -- A replica's calls
  void write(Change change);
  void sync_log();
  void read(const bodies::BodyKey& body, uint64_t first, uint64_t count);
  void flush();
  void flush_ahead();
  void tidy(uint32_t steps);
  void compact(std::optional<uint32_t> percent);
  // Restores the values found damaged since the last call, as if from another replica.
  void repair();
  void scrub();  // reads everything

  // -- Long-lived readers, identified by `slot`
  void open_view(uint32_t slot);
  void open_cursor(uint32_t slot);
  void read_in(uint32_t slot, const bodies::BodyKey& body);
  void walk(uint32_t slot, uint32_t rows);
  void close(uint32_t slot);

  // -- Faults
  void restart(bool power);
  void upgrade();  // a restart after which no segment has a summary
  void crash_at(uint64_t call, bool power);
  void fail(Calls which, uint64_t call, uint32_t times);
  void fill_disk(std::optional<uint64_t> free_bytes);
  void flip_bit(uint64_t where, unsigned bit);
  void refuse(uint32_t calls);
  void meanwhile(uint64_t call, Meanwhile what, std::function<void()> command);
  void at_next_read(std::function<void()> command);  // a write, when a job reads a file
  // Call after each command. Restarts the node if it has died.
  void settle();

  // Ends all faults, and checks that the store works and has reclaimed its space.
  void recover();

  const Contents& contents() { return *model_.now().contents; }
  uint64_t checks() const { return checks_; }

 private:
  struct Reader {
    std::unique_ptr<kv::View> view;  // null: only a cursor, which may not block
    std::unique_ptr<kv::Cursor> cursor;
    std::string at;  // the cursor is at the first key from here on
    ExpectedView expected_view;
  };
  struct Armed {
    static constexpr uint64_t kAtRead = UINT64_MAX;
    uint64_t in = 0;  // calls from now, or kAtRead
    Meanwhile what = Meanwhile::kRead;
    std::function<void()> command;
  };
  struct Failing {
    uint64_t in = 0;
    uint32_t times = 0;
  };

  // -- While a job runs (interleaving.cpp)
  Status disk_call(const IoCall& call);
  bool injected(Calls which);
  void run_concurrent_commands(bool may_write, bool may_flush);
  void jobs_go_on();
  template <typename May>
  void run_armed(const May& may);
  bool writers_wait();
  // Runs a call of the store as one of the node's background jobs.
  template <typename Call>
  Status job(const Call& call) {
    const bool before = std::exchange(in_job_, true);
    Status done = call();
    in_job_ = before;
    return done;
  }
  // Runs a call that may not wait for the disk.
  template <typename Call>
  auto at_once(const Call& call) {
    const bool before = std::exchange(at_once_, true);
    auto done = call();
    at_once_ = before;
    return done;
  }

  bool write_back();  // false: values are still buffered
  void check_failed();
  void start();
  bool verify();
  void check_summaries();
  // `what` returns the message of the violation.
  template <typename What>
  void check(bool holds, const What& what) {
    ++checks_;
    if (!holds) throw InvariantViolation(what());
  }
  // Whether the call succeeded. A failure must be due to an injected fault, and halts the node.
  bool succeeded(const Status& status, const char* what);

  // -- What readers see (reading.cpp)
  void damaged(ExpectedView& expected_view, std::string_view key, const Status& why);
  // False: the value is damaged.
  bool read_row(const kv::View& view, ExpectedView& expected_view, const std::string& key);
  // False if `view` may not block but would have to.
  bool read_body(const kv::View& view, bool may_wait, ExpectedView& expected_view,
                 const std::string& key, uint64_t first, uint64_t count);
  void read_all(const kv::View& view, ExpectedView& expected_view);
  void step(Reader& reader);

  // -- Final checks (recovery.cpp)
  void drain();
  void compact_all(uint32_t percent);
  void check_space();
  void check_count();
  void check_files();
  void check_nothing_left();

  void say(const std::string& text) const {
    if (tell_) tell_(text);
  }

  const std::function<void(std::string_view)> tell_;
  uint64_t checks_ = 0;
  BodyNode node_;
  bodies::KvBodyStore store_;
  BodyModel model_;
  std::map<uint32_t, Reader> readers_;
  std::vector<Change> lost_;  // in the node's log, but not in its store
  bool halts_ = false;        // the node has met a fatal error

  std::vector<Armed> armed_;
  bool in_job_ = false;
  bool meanwhile_ = false;  // a command runs while another one is in progress
  bool at_once_ = false;

  std::array<Failing, 3> failing_;  // by Calls
  uint64_t faults_ = 0;             // failed disk calls since the node started
  bool full_ = false;
  uint32_t failed_reads_ = 0;   // consecutive
  uint64_t excused_ = 0;        // reads of this command that were repeated and failed again
  uint64_t damage_events_ = 0;  // each may have damaged one value
  uint64_t allowed_ = 0;        // how many values may still be found damaged
  std::set<std::string, std::less<>> noted_;     // damage found by readers, not yet repaired
  std::set<std::string, std::less<>> waiting_;   // repairs that wait for disk space
  std::set<std::string, std::less<>> suspects_;  // all values that were damaged at some time
  bool damage_unknown_ = false;  // after failed reads, any value may be reported as damaged
};

}  // namespace drumlin::sim
