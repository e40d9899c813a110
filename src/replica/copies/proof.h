// CopyProof: the one check before a node gives up a whole copy of a body that may still exist.
//
// A node that has left a shard has no rows that say which of its copies are needed. So it asks the
// shard's voters about each body. A voter that is down, or cannot tell, proves nothing: away is not
// gone. strays.h deletes by this check, sole_copies.h counts by it what a drive's removal would
// cost, and adoption.h compares files with the rows that it returns.
//
// All calls run on the first reactor, and yield.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "replica/chunks/chunks.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/services.h"
#include "shard/large/codec.h"

namespace drumlin::replica {

// What a replica says about one body. These numbers are sent to other nodes.
enum class CopyState : uint8_t {
  kUnknown = 0,   // also stands for a replica that has not answered
  kUnneeded = 1,  // the body is deleted, or no acknowledged write counted on the asker
  kHere = 2,      // its copy is complete and durable
  kLacking = 3,
  kInFragments = 4,  // as good as kUnneeded while the body has enough fragments
};

drives::Testimony testimony_of(CopyState state, bool fragments_suffice);

struct CopyAnswers {
  // Only if no body was asked about: the replica has applied the index, and has just found a file
  // for each of its bodies.
  bool complete = false;
  std::vector<uint8_t> states = {};         // CopyState, by AskCopies::bodies
  std::vector<shard::LargeBody> rows = {};  // of the bodies that it lacks, in their order
  void fields(auto& a) { a(complete, states, rows); }
};
// kUnavailable: the node has no state of the shard.
struct AskCopies {
  static constexpr rpc::Kind kKind{
      .number = 40, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = CopyAnswers;
  uint32_t shard = 0;
  uint64_t index = 0;  // of a committed entry; a replica that is behind it knows less
  std::vector<uint64_t> bodies = {};
  bool only_rows = false;  // asks for the rows of all these bodies, and for no states
  void fields(auto& a) { a(shard, index, bodies, only_rows); }
};

class CopyProof {
 public:
  // A voter opens a file for each body, and must answer in time on a busy hard disk.
  static constexpr size_t kBodiesPerRequest = 128;

  // All arguments must outlive it.
  CopyProof(Services& services, const Groups& groups, Chunks& chunks, const Repair& repair)
      : services_(services), groups_(groups), chunks_(chunks), repair_(repair) {}

  // Both yield. They are empty without Services::files.
  struct FragmentChecks {
    // What each holder says of its fragment of the body.
    std::function<std::vector<drives::Testimony>(uint32_t shard, uint64_t body)> ask_holders;
    // Whether all coded bodies of the shard can be read. It takes much longer.
    std::function<Result<bool>(uint32_t shard)> all_readable;
  };
  FragmentChecks& fragments() { return fragments_; }

  struct Members {
    NodeId leader;
    raft::CommittedMembers committed;
  };
  // As the shard's leader confirms them. kUnavailable: no leader has answered.
  Result<Members> members_of(uint32_t shard);
  // `node` may be this one. The answer has as many states as were asked for.
  Result<CopyAnswers> ask(NodeId node, const AskCopies& request);
  // Whether the shard's leader confirms that all its coded bodies can be read.
  bool fragments_suffice(uint32_t shard) const;
  Result<CopyAnswers> answer(const AskCopies& request);
  // The bodies that this replica's state or log names, and of which it has no copy.
  Result<std::set<uint64_t>> lacking(Group& group);
  // This node confirms no copy while the result exists. Whoever gives up a drive takes it before
  // asking others, so that two nodes cannot each rely on the drive that the other gives up.
  [[nodiscard]] std::shared_ptr<const void> stop_confirming() const { return stopped_; }

 private:
  bool is_complete(Group& group, LogIndex index);
  CopyAnswers ask_earlier_release(NodeId node, const AskCopies& request);

  Services& services_;
  const Groups& groups_;
  Chunks& chunks_;
  const Repair& repair_;
  FragmentChecks fragments_;
  const std::shared_ptr<const void> stopped_ = std::make_shared<char>();  // only its users count
};

}  // namespace drumlin::replica
