// Collector: finds the files on this node that may be unneeded or misplaced, asks the witnesses
// that drives/deletion.h names, and does what that decides.
//
//   a copy of a shard that has left   is deleted if its voters agree, or is sent to them (strays.h)
//   a copy of a coded body            goes if all holders have their fragments, or if the leader
//                                     can read all coded bodies of the shard
//   a fragment that is garbage        goes if a majority of the voters say so, since one replica
//                                     with a wrong state could otherwise destroy all fragments
//   a fragment that is a stray        goes if the leader also finds all fragments of its body at
//                                     their holders, and its own was read back (read_back.h). Until
//                                     then readers and rebuilders can use it
//   a partial file that is idle       is closed, and judged like a complete one
//
// It asks about the fragments that leaders name, about new ones, and about all at the start, after
// a change of drives or leaders, and at intervals. A replica's own copies go when it applies their
// deletion (chunk_upkeep.h). All calls run on the first reactor.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "drives/body_files.h"
#include "replica/chunks/chunk_upkeep.h"
#include "replica/coding/messages.h"
#include "replica/copies/strays.h"
#include "replica/services.h"

namespace drumlin::replica {

inline drives::FileId file_of(uint32_t shard, const shard::FragmentName& name) {
  return {shard, name.body, name.attempt, name.slot, name.assignment};
}

// The nodes that may lead the shard.
std::vector<NodeId> possible_leaders(const Services& services, uint32_t shard);

class Collector {
 public:
  // All arguments must outlive it.
  Collector(Services& services, const Groups& groups, ChunkUpkeep& upkeep, Chunks& chunks,
            CopyProof& proof);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // The fragments that are not known to belong here, without damaged ones. Yields. kUnavailable:
  // it has none of that body, but a drive is away.
  Result<FoundStrays> find(const FindStrays& request);

  // None of these yields.
  void check(const CheckFragments& hint);
  void check_later(uint32_t shard, const shard::FragmentName& fragment);
  void check_all();
  // At the start, and whenever files may have appeared.
  void drives_changed();
  // This node has no replica of the shard any more.
  void replica_dropped(uint32_t shard, Strays::Origin origin = Strays::Origin::kUnknown);
  // The shards without a replica here that have whole copies, or were not looked at yet.
  size_t shards_with_stray_copies() const;
  // The number of slots of which this node may have the only fragment of a body, as a stray.
  size_t stray_slots() const;
  // The shards that may have strays: no verdict has come since the start or a change of drives.
  size_t unjudged_shards() const;

 private:
  struct Doubt {
    uint64_t number = 0;  // a verdict that was asked for before this doubt does not end it
    bool stray = false;
    bool duplicate = false;  // a stray that the holder of its slot has too
    bool partial = false;    // it may have no complete file
  };
  // What is still to be asked about one shard.
  struct Work {
    bool unlisted = true;  // any file may be in doubt
    bool judged = false;
    uint64_t copies_in_doubt = 0;  // as Doubt::number, for all stray copies; 0: there are none
    Instant copies_due{};
    std::set<uint64_t> coded;  // bodies whose copies wait for a verdict
    Instant coded_due{};
    std::map<drives::FileId, Doubt> files;
    uint64_t applied = 0;  // the highest of the hints
    size_t stray_slots = 0;
    size_t listed = 0;  // files at the last listing
    Instant due{};
    Instant all_due{};
    Instant strays_due{};
    Duration strays_pause{};
  };
  void close_idle_files();
  void collect_copies(uint32_t shard, Cancellation& stop);
  void collect_coded_copies(uint32_t shard, const Cancellation& stop);
  void collect_fragments(uint32_t shard, Cancellation& stop);
  Status list(uint32_t shard);
  void judge_doubts(uint32_t shard, Cancellation& stop);
  bool judge(uint32_t shard, const std::vector<drives::FileId>& files,
             std::vector<drives::FileId>& strays);
  bool release(uint32_t shard, const std::vector<drives::FileId>& strays, Cancellation& stop);
  void remove(const drives::DeletionProof& proof);
  CheckFragments question(uint32_t shard, const std::vector<drives::FileId>& files);
  std::vector<std::vector<shard::Verdict>> ask_voters(const CheckFragments& request);

  Services& services_;
  const Groups& groups_;
  ChunkUpkeep& upkeep_;
  Chunks& chunks_;
  CopyProof& proof_;
  Strays strays_;
  std::map<uint32_t, Work> work_;  // never shrinks, so references outlast waits
  uint64_t doubts_ = 0;
  Mutex listing_;
  observe::Counter& removed_;
};

}  // namespace drumlin::replica
