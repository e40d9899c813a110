// FragmentCollector: deletes the fragments on this node that are garbage.
//
// It deletes a fragment only if a majority of its shard's voters say so, since one replica with a
// wrong state could otherwise destroy all fragments of a body. Silence never causes a deletion.
//
// It asks about the fragments that leaders name, about new ones, and about all at the start, after
// a change of the drives, and at long intervals. All calls run on the first reactor.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "drives/body_files.h"
#include "replica/coding/messages.h"
#include "replica/services.h"

namespace drumlin::replica {

inline drives::FileId file_of(uint32_t shard, const shard::FragmentName& name) {
  return {shard, name.body, name.attempt, name.slot, name.assignment};
}

class FragmentCollector {
 public:
  // All arguments must outlive it.
  FragmentCollector(Services& services, const NodeCalls& nodes);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // None of these yields.
  void check(const CheckFragments& hint);
  void check_later(uint32_t shard, const shard::FragmentName& fragment);
  void check_all();

 private:
  // What is still to be asked about one shard.
  struct Work {
    bool all = false;
    std::set<drives::FileId> files;
    uint64_t applied = 0;  // the highest of the hints
    Instant due = kNever;
  };
  void add(uint32_t shard, Work more);
  Work collect(uint32_t shard, Work work, const Cancellation& stop);
  std::vector<shard::Verdict> ask_voters(const CheckFragments& request);

  Services& services_;
  const NodeCalls& nodes_;
  std::map<uint32_t, Work> work_;
  observe::Counter& removed_;
};

}  // namespace drumlin::replica
