#include "sim/rigs/bodies/harness.h"

#include <algorithm>
#include <iterator>

#include "base/hash/digest.h"
#include "bodies/log/summary_rows.h"

namespace drumlin::sim {

using kv::Access;

BodyHarness::BodyHarness(World& world, const BodyOptions& options,
                         std::function<void(std::string_view)> tell)
    : tell_(std::move(tell)),
      node_(world, options,
            {[this](const IoCall& call) { return disk_call(call); },
             [this] { run_concurrent_commands(/*may_write=*/true, /*may_flush=*/false); },
             [this] { jobs_go_on(); }}) {
  start();
}

BodyHarness::~BodyHarness() {
  readers_.clear();
  node_.machine().disk().set_fault_hook(nullptr);
}

bool BodyHarness::succeeded(const Status& status, const char* what) {
  ++checks_;
  if (status.ok()) return true;
  if (!node_.lives()) return false;
  if (faults_ == 0 && !(full_ && status.is(Code::kNoSpace)))
    throw InvariantViolation(std::string(what) + " fails without a fault: " + status.to_string());
  say(std::string(what) + " fails: " + status.to_string());
  halts_ = true;
  return false;
}

// Like a replica: write directly if that does not block, else in a job.
void BodyHarness::write(Change change) {
  const kv::Batch batch = model_.numbered(change);
  Status written(Code::kWouldBlock);
  if (!change.logged) {
    written = at_once([&] { return node_.kv().write(batch, Access::kNonBlocking); });
  }
  if (written.is(Code::kWouldBlock)) {
    written = job([&] {
      return change.logged ? node_.kv().write_logged(batch)
                           : node_.kv().write(batch, Access::kBlocking);
    });
  }
  if (full_ && written.is(Code::kNoSpace)) {
    say("the disk is full");
    const auto view = node_.kv().snapshot(Access::kBlocking);
    for (const kv::Batch::Change& row : batch.changes())
      read_row(*view, model_.now(), row.key);
  } else if (succeeded(written, "a write")) {
    model_.wrote(std::move(change));
  } else if (!change.logged) {
    lost_.insert(lost_.begin(), std::move(change));
  }
}

void BodyHarness::sync_log() {
  const uint64_t writes = model_.writes();
  if (succeeded(job([&] { return node_.kv().sync_log(); }), "a sync of the log"))
    model_.log_synced(writes);
}

void BodyHarness::flush() {
  const uint64_t writes = model_.writes();
  if (succeeded(job([&] { return node_.kv().flush(); }), "a flush")) {
    model_.flushed(writes);
  } else {
    check_failed();
  }
}

bool BodyHarness::write_back() {
  const Status written = job([&] { return node_.kv().upkeep().write_back(); });
  return !(full_ && written.is(Code::kNoSpace)) && succeeded(written, "to write back");
}

void BodyHarness::flush_ahead() {
  if (!write_back()) return;
  const auto ahead = [&] { return node_.kv().upkeep().flush_ahead(); };
  if (!succeeded(job(ahead), "to flush ahead")) check_failed();
}

// After a failed sync the disk may lack what the page cache shows, so nothing may depend on it.
void BodyHarness::check_failed() {
  if (!node_.lives()) return;
  check(!node_.kv().flush().ok(), [] { return "a flush succeeds after a sync that failed"; });
  if (meanwhile_) return;  // another write may be in progress
  kv::Batch batch;
  const Blob bytes(std::string(node_.options().least_bytes, 'x'));
  store_.put({.shard = 1, .generation = 1}, bytes, batch).ignore();  // never fails
  check(!node_.kv().write(batch, Access::kBlocking).ok(),
        [] { return "a body can be written after a sync that failed"; });
}

void BodyHarness::tidy(uint32_t steps) {
  kv::Upkeep& upkeep = node_.kv().upkeep();
  for (; steps > 0 && node_.lives() && upkeep.untidy(full_); --steps) {
    // A node tidies a full disk only if it has room for a flush, which writes the buffer.
    if (full_ && !write_back()) return;
    const Status done = job([&] { return upkeep.tidy(); });
    // Values that were buffered meanwhile may have failed its flush, and that halts a node.
    if (full_ && done.is(Code::kNoSpace) && upkeep.buffered_bytes() == 0) {
      say("no room to tidy");
      return;
    }
    if (!succeeded(done, "to tidy")) return;
  }
}

void BodyHarness::compact(std::optional<uint32_t> percent) {
  if (node_.segments() != nullptr) node_.segments()->compact(percent);
}

void BodyHarness::repair() {
  kv::Upkeep& upkeep = node_.kv().upkeep();
  std::vector<std::string> keys = upkeep.take_damaged();
  // Later failures are left to the next repair.
  const bool vague = std::exchange(damage_unknown_, false);
  for (const std::string& key : noted_) {
    check(std::find(keys.begin(), keys.end(), key) != keys.end(),
          [&] { return "a reader met a damaged value, and nobody is told: " + hex(key); });
  }
  noted_.clear();
  keys.insert(keys.end(), waiting_.begin(), waiting_.end());
  waiting_.clear();
  for (const std::string& key : keys) {
    check(vague || suspects_.contains(key),
          [&] { return "an intact value is reported as damaged: " + hex(key); });
    const auto row = model_.now().contents->rows.find(key);
    const bool exists = row != model_.now().contents->rows.end();
    std::string value =
        exists ? *row->second : std::string(2 * bodies::KvBodyStore::kHeaderBytes, 'x');
    std::string other = value;
    other.back() = static_cast<char>(other.back() ^ 1);
    const Status refused = job([&] { return upkeep.restore(key, other); });
    check(refused.is(Code::kFailedPrecondition) || !node_.lives(),
          [&] { return "another value is taken for a damaged one: " + refused.to_string(); });
    if (!exists) continue;
    const Status restored = job([&] { return upkeep.restore(key, value); });
    if (full_ && restored.is(Code::kNoSpace)) {
      waiting_.insert(key);
      suspects_.insert(key);
      continue;
    }
    // It was written again since, and needs no repair.
    if (!model_.now().maybe_damaged.contains(key) && restored.is(Code::kFailedPrecondition))
      continue;
    if (!succeeded(restored, "to restore a value")) return;
    say("restored " + hex(key));
    model_.now().maybe_damaged.erase(key);
  }
}

// --- Starts and crashes

void BodyHarness::restart(bool power) {
  say(power ? "the power goes" : "the process ends");
  readers_.clear();
  armed_.clear();
  node_.end(power);
  start();
}

void BodyHarness::upgrade() {
  say("the process ends, and was of a release without summaries");
  readers_.clear();
  armed_.clear();
  node_.end(/*power=*/false);
  node_.drop_summaries();
  start();
}

// The node may die or meet another fault while it starts.
void BodyHarness::start() {
  for (;;) {
    faults_ = 0;
    halts_ = false;
    noted_.clear();
    waiting_.clear();
    const Status opened = node_.start();
    if (succeeded(opened, "to open the store") && verify()) {
      std::vector<Change> again = std::exchange(lost_, {});
      for (auto change = again.begin(); change != again.end(); ++change) {
        const uint64_t writes = model_.writes();
        write(std::move(*change));
        if (model_.writes() > writes && node_.lives() && !halts_) continue;
        // The later changes were made for the state after this one, which a full disk has refused.
        if (node_.lives() && !halts_) break;
        lost_.insert(lost_.end(), std::make_move_iterator(change + 1),
                     std::make_move_iterator(again.end()));
        break;
      }
    }
    if (node_.lives() && !halts_) return;
    node_.end(/*power=*/false);
  }
}

// Checks what the previous process left. False if the node dies first.
bool BodyHarness::verify() {
  check_summaries();
  const auto view = node_.kv().snapshot(Access::kBlocking);
  DurableKv::Rows found;
  std::set<std::string, std::less<>> maybe_damaged;
  for (const auto& row : node_.below().rows()) {
    const std::string& key = row.first;
    if (key >= bodies::Values::kOwnKeys) break;
    const auto read = view->get(key);
    if (!node_.lives()) return false;
    const bool damaged = read.is(Code::kCorrupt);
    check(damaged || (read.ok() && read->has_value()), [&] {
      return "after a start " + hex(key) + " cannot be read: " + read.status().to_string();
    });
    found.emplace(key, damaged ? nullptr : std::make_shared<const std::string>(**read));
    if (damaged) maybe_damaged.insert(key);
  }
  check(maybe_damaged.size() <= damage_events_ + excused_, [&] {
    return "after a start " + std::to_string(maybe_damaged.size()) + " values are damaged";
  });
  std::vector<Change> lost = model_.restarted(found);
  say("it has started, and lacks " + std::to_string(lost.size()) + " writes");
  lost_.insert(lost_.begin(), std::make_move_iterator(lost.begin()),
               std::make_move_iterator(lost.end()));
  noted_.insert(maybe_damaged.begin(), maybe_damaged.end());
  suspects_.insert(maybe_damaged.begin(), maybe_damaged.end());
  model_.now().maybe_damaged = std::move(maybe_damaged);
  return true;
}

// A row that a summary lacks loses its value only later, if its segment is emptied.
void BodyHarness::check_summaries() {
  if (node_.segments() == nullptr) return;
  const DurableKv::Rows& rows = node_.below().rows();
  const auto heads = bodies::read_heads(*node_.below().snapshot(Access::kBlocking)).value();
  for (const auto& row : rows) {
    const auto place = bodies::decode_place(*row.second);
    if (!place || !heads.contains(place->segment)) continue;
    check(rows.contains(bodies::RangeRow(place->segment, row.first).key),
          [&] { return "after a start the summary of its segment lacks " + hex(row.first); });
  }
}

void BodyHarness::settle() {
  excused_ = 0;
  if (!node_.lives() || halts_) restart(/*power=*/false);
}

}  // namespace drumlin::sim
