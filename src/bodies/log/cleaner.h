// Cleaner: frees the space of values to which no row refers. It works in rounds:
//
//   1. Look at the estimates (summaries.h) that have changed, for segments with enough waste.
//   2. Choose some of these, and count their live bytes exactly.
//   3. Move their live values (mover.h).
//   4. Flush the kv, and remove the files.
//
// A round reads only the rows in the ranges of the chosen segments, and of one more, whose estimate
// is corrected in turn. All segments are counted on request, after a walk, and when the disk is
// short of space for the first time since the start.
//
// While the disk has little space, a tenth of waste is enough, and the newest segment is ended
// early if it is half waste.
//
// One thread at a time runs tidy(). Any thread may call the other functions.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/concurrency/flag_lock.h"
#include "base/probe.h"
#include "bodies/api/values.h"
#include "bodies/log/mover.h"
#include "bodies/log/segments.h"
#include "bodies/log/summaries.h"

namespace drumlin::bodies {

class Cleaner {
 public:
  struct Policy {
    uint32_t waste_percent = 0;  // from which on a segment is emptied
    // New values are the likeliest to be overwritten soon. So no value is moved out of the newest
    // segments, except on request, or if the disk has been short of space.
    uint32_t young_segments = 0;
    // Moves leave so much of the disk free. 0: they go on until it is full.
    uint64_t spare_bytes = 0;
  };
  // The references must outlive it; `probes` may be null.
  Cleaner(Segments& segments, Summaries& summaries, Policy policy, ProbeSink* probes);

  // See Values.
  bool untidy(bool tight) const;
  Status tidy(Values::Rows& rows);
  void protect_old_files(bool on) { protecting_ = on; }
  bool protects(uint32_t segment) const { return protecting_ && segment <= segments_.newest_old(); }

  struct Report {
    struct Segment {
      std::string name;
      uint64_t bytes = 0;
      std::optional<uint64_t> live_bytes;  // an estimate; nothing: it has no summary yet
      bool going = false;                  // it is being emptied
    };
    std::vector<Segment> segments;
    uint64_t counts = 0;  // of all segments, since the start
    uint64_t moved_bytes = 0;
    bool compacting = false;  // by request of compact()
    std::string failed;       // why tidy() has failed since the last request; empty: it has not
    size_t passed_over = 0;   // segments that could not be emptied because of damaged values
  };
  Report report() const;
  // Makes tidy() count all segments at once, and continue until no present one has this percentage
  // of waste. Without a percentage it only counts.
  void compact(std::optional<uint32_t> waste_percent);

 private:
  Status step(Values::Rows& rows);
  void end_step();
  bool walk_due() const;
  void count_all();
  Status count_some(Values::Rows& rows);
  Status look(Values::Rows& rows);
  void begin_request();
  void end_request();
  bool is_young(uint32_t segment) const;
  bool is_wasteful(uint32_t segment, uint64_t live_bytes) const;
  bool is_worth_sealing(uint32_t segment) const;
  Status choose(Values::Rows& rows);
  Status move_some(Values::Rows& rows);
  Status remove(Values::Rows& rows);

  Segments& segments_;
  Summaries& summaries_;
  Mover mover_;
  const Policy policy_;
  ProbeSink* const probes_;

  // --- What makes tidy() due
  std::atomic<bool> protecting_ = false;
  std::atomic<bool> busy_;                 // the last step has left work
  std::atomic<bool> asked_ = false;        // by compact()
  std::atomic<bool> skipped_old_ = false;  // the last look has left out protected segments
  std::atomic<bool> skipped_young_ = false;
  // Estimates from before the start may be too high, which a full disk cannot afford.
  std::atomic<bool> counted_all_;
  mutable std::atomic<bool> was_tight_ = false;
  mutable std::atomic<bool> tight_ = false;         // at the last untidy()
  mutable std::atomic<bool> looked_tight_ = false;  // all segments were looked at since it began
  // Segments::written(), Segments::links() and Summaries::lost_bytes() at the last look.
  std::atomic<uint64_t> written_at_look_ = 0;
  std::atomic<uint64_t> links_at_look_ = 0;
  std::atomic<uint64_t> lost_at_look_ = 0;

  // --- Only for tidy()
  bool look_due_;                   // whatever was written and removed
  bool reporting_ = false;          // compact() waits for the present count
  std::vector<uint32_t> to_count_;  // what is left of a count of all segments
  uint32_t counted_in_turn_ = 0;    // the last of the segments that are counted one in each round
  std::set<uint32_t> to_look_at_;   // beside those that change
  std::set<uint32_t> wasteful_;     // by their estimates
  std::set<uint32_t> damaged_;      // have unreadable values: skipped until all others are done
  std::deque<uint32_t> to_move_;    // the chosen segments of this round
  std::string move_from_;           // in the first of these
  std::vector<uint32_t> emptied_;   // no row refers to them, but a durable one may
  bool remove_first_ = false;       // before values are moved, which takes space

  mutable LockFlag telling_;  // protects the members below
  std::set<uint32_t> going_;  // to_move_ and emptied_, after the last step
  uint64_t counts_ = 0;
  // Set by compact(), until none of the segments of that time has so much waste.
  std::optional<uint32_t> told_percent_;
  std::optional<uint32_t> told_up_to_;  // the newest of these; nothing: not determined yet
  std::string failed_;
  size_t passed_over_ = 0;
};

}  // namespace drumlin::bodies
