// FragmentCollector: deletes the fragments on this node that nothing needs.
//
//   garbage   goes if a majority of its shard's voters say so, since one replica with a wrong state
//             could otherwise destroy all fragments of a body
//   a stray   goes if the leader also finds all fragments of its body at their holders. Until then
//             readers and rebuilders can use it
//
// Silence never causes a deletion. It asks about the fragments that leaders name, about new ones,
// and about all at the start, after a change of drives or leaders, and at intervals. All calls run
// on the first reactor.
#pragma once

#include <map>
#include <vector>

#include "drives/body_files.h"
#include "replica/coding/messages.h"
#include "replica/services.h"

namespace drumlin::replica {

inline drives::FileId file_of(uint32_t shard, const shard::FragmentName& name) {
  return {shard, name.body, name.attempt, name.slot, name.assignment};
}

// The nodes that may lead the shard.
std::vector<NodeId> possible_leaders(const Services& services, uint32_t shard);

class FragmentCollector {
 public:
  // All arguments must outlive it.
  explicit FragmentCollector(Services& services);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // The fragments that are not known to belong here, without damaged ones. Yields. kUnavailable:
  // it has none of that body, but a drive is away.
  Result<FoundStrays> find(const FindStrays& request);

  // None of these yields.
  void check(const CheckFragments& hint);
  void check_later(uint32_t shard, const shard::FragmentName& fragment);
  void check_all();
  void drives_changed();
  // The number of slots of which this node may have the only fragment of a body, as a stray.
  size_t stray_slots() const;
  // The shards that may have strays: no verdict has come since the start or a change of drives.
  size_t unjudged_shards() const;

 private:
  struct Doubt {
    uint64_t number = 0;  // a verdict that was asked for before this doubt does not end it
    bool stray = false;
    bool duplicate = false;  // a stray that the holder of its slot has too
  };
  // What is still to be asked about one shard.
  struct Work {
    bool unlisted = true;  // any file may be in doubt
    bool judged = false;
    std::map<drives::FileId, Doubt> files;
    uint64_t applied = 0;  // the highest of the hints
    size_t stray_slots = 0;
    size_t listed = 0;  // files at the last listing
    Instant due{};
    Instant all_due{};
    Instant strays_due{};
    Duration strays_pause{};
  };
  Status list(uint32_t shard);
  void collect(uint32_t shard, const Cancellation& stop);
  bool judge(uint32_t shard, const std::vector<drives::FileId>& files,
             std::vector<drives::FileId>& strays);
  bool release(uint32_t shard, const std::vector<drives::FileId>& strays);
  void remove(const drives::FileId& id);
  CheckFragments question(uint32_t shard, const std::vector<drives::FileId>& files);
  std::vector<shard::Verdict> ask_voters(const CheckFragments& request);

  Services& services_;
  std::map<uint32_t, Work> work_;  // never shrinks, so references outlast waits
  uint64_t doubts_ = 0;
  Mutex listing_;
  observe::Counter& removed_;
};

}  // namespace drumlin::replica
