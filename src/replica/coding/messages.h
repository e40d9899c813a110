// The requests that nodes exchange about fragments (shard/coding/types.h).
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "replica/transport/wire.h"
#include "rpc/nodes.h"
#include "runtime/hedge.h"
#include "shard/coding/rows.h"
#include "shard/coding/types.h"
#include "shard/large/codec.h"

namespace drumlin::replica {

inline constexpr Duration kListingTimeout = 60s;

struct FragmentId {
  uint32_t shard = 0;
  shard::FragmentName name;
  void fields(auto& a) { a(shard, name); }
};

// -- To holders.

// A stripe needs many of these three requests at once, so they are patient.
struct StoreCell {
  static constexpr rpc::Kind kKind{
      .number = 25, .lane = rpc::Lane::kChunks, .prompt = true, .patient = true, .versioned = true};
  using Answer = void;
  FragmentId id;
  uint32_t chunk_bytes = 0;
  uint32_t stripe = 0;
  uint32_t crc = 0;
  std::vector<shard::FragmentName> siblings = {};  // of the same body, on the same holder
  Blob bytes = {};                                 // follow the fields, so that they are not copied
  static Result<StoreCell> decode(const Blob& request);
  void fields(auto& a) { a(id, chunk_bytes, stripe, crc, siblings); }
};
Rope encode(const StoreCell& cell);
// The answer means that the fragment is complete and durable.
struct FinishFragment {
  static constexpr rpc::Kind kKind{
      .number = 26, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = true};
  using Answer = void;
  FragmentId id;
  uint64_t size = 0;
  uint32_t chunk_bytes = 0;
  std::vector<uint32_t> crcs;
  void fields(auto& a) { a(id, size, chunk_bytes, crcs); }
};
struct ReadCell {
  static constexpr rpc::Kind kKind{
      .number = 27, .lane = rpc::Lane::kChunks, .prompt = true, .patient = true, .versioned = true};
  using Answer = Blob;
  FragmentId id;
  uint32_t stripe = 0;
  uint32_t first = 0;
  uint32_t count = 0;
  void fields(auto& a) { a(id, stripe, first, count); }
};
struct ListedFragments {
  uint64_t epoch = 0;                                    // of the shard, before the listing began
  std::vector<std::pair<uint64_t, uint64_t>> fragments;  // body and attempt, in order
  uint64_t next_body = 0;  // first body number of the next page; 0: this is the last page
  std::vector<uint64_t> file_bytes = {};  // by `fragments`; empty from earlier releases
  // Whether the body's fragment is listed, and its file is not too short. `set`: the body's.
  bool has(const shard::StripeSet& set, const shard::LargeBody& body) const;
  void fields(auto& a) {
    a(epoch, fragments, next_body);
    a.added(1, file_bytes);
  }
};
// The fragments of one assignment that were completed and are not known to be damaged.
struct ListFragments {
  static constexpr rpc::Kind kKind{
      .number = 28, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = ListedFragments;
  uint32_t shard = 0;
  uint32_t slot = 0;
  uint64_t assignment = 0;
  uint64_t from_body = 0;
  void fields(auto& a) { a(shard, slot, assignment, from_body); }
};
// A hint that these fragments, or with none any of the shard, are garbage after entry `applied`.
// The holder asks the voters before it deletes them.
struct CheckFragments {
  static constexpr rpc::Kind kKind{
      .number = 29, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = void;
  uint32_t shard = 0;
  uint64_t applied = 0;
  std::vector<shard::FragmentName> fragments;
  uint64_t node = 0;  // in a holder's question: the holder; 0 from earlier releases
  void fields(auto& a) {
    a(shard, applied, fragments);
    a.added(1, node);
  }
};
// The epoch of a shard changes whenever the holder may have lost
// fragments of it.
struct HolderEpochs {
  uint64_t base = 0;
  std::vector<std::pair<uint32_t, uint64_t>> added;  // by shard, in order

  uint64_t of(uint32_t shard) const;
  void fields(auto& a) { a(base, added); }
};

struct GetEpochs {
  static constexpr rpc::Kind kKind{
      .number = 30, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = true};
  using Answer = HolderEpochs;
};

struct FoundStrays {
  std::vector<shard::FragmentName> fragments;
  uint64_t next_body = 0;  // as in ListedFragments
  void fields(auto& a) { a(fragments, next_body); }
};
// To any node: its fragments that may be strays (shard::Verdict).
struct FindStrays {
  static constexpr rpc::Kind kKind{
      .number = 60, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = FoundStrays;
  uint32_t shard = 0;
  uint64_t body = 0;  // 0: of all bodies, in pages
  uint64_t from_body = 0;
  void fields(auto& a) { a(shard, body, from_body); }
};

// -- To replicas.

struct Verdicts {
  std::vector<uint8_t> each;  // shard::Verdict
  void fields(auto& a) { a(each); }
};
// A replica that has not applied the entry is undecided.
struct JudgeFragments : CheckFragments {
  static constexpr rpc::Kind kKind{
      .number = 31, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = Verdicts;
};
struct GotLayout {
  shard::Layout layout;
  // Asking again within this time keeps the fragments of a deleted body for the reader.
  uint64_t valid_ms = 0;
  std::vector<uint64_t> nodes = {};  // all of the cluster; empty from earlier releases
  // The shard's leader says so, the body is not deleted, and no node with needed strays is down.
  bool current = false;
  bool doubtful = false;  // the leader believes that it has too few fragments
  // Whether body and set fit each other. A reader checks that before it uses them.
  bool sound() const {
    return layout.body.coded() && layout.set.fits(layout.body, layout.body.coding.crcs);
  }
  void fields(auto& a) {
    a(layout.body, layout.set, valid_ms);
    a.added(1, nodes);
    a.added(2, current);
    a.added(3, doubtful);
  }
};
// kNotFound: the replica knows of no fragments of the body.
struct GetLayout {
  static constexpr rpc::Kind kKind{
      .number = 32, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = true};
  using Answer = GotLayout;
  uint32_t shard = 0;
  uint64_t body = 0;
  void fields(auto& a) { a(shard, body); }
};

// -- To leaders. Other replicas answer kNotLeader.

// A stray is kGarbage if the holders of all slots have just listed their fragments of its body. It
// is kNeeded if the holder of its own slot has not.
struct ReleaseStrays : CheckFragments {
  static constexpr rpc::Kind kKind{
      .number = 61, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = Verdicts;
};

struct InspectedShard {
  uint64_t unreadable = 0;  // bodies of which too few fragments can be found now
  uint64_t incomplete = 0;  // others that lack a fragment on that node
  uint64_t degraded = 0;    // others that lack one elsewhere, or have one on a node that is away
  std::vector<std::string> unreadable_objects = {};  // some of their owners
  std::vector<std::string> incomplete_objects = {};
  void fields(auto& a) {
    a(unreadable, incomplete, degraded, unreadable_objects, incomplete_objects);
  }
};
// For the verification of `node`. The answer is empty unless it has a replica or a slot. It is
// patient, because the removal of a drive needs the answers for several shards at once.
struct InspectShard {
  static constexpr rpc::Kind kKind{
      .number = 62, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = true};
  using Answer = InspectedShard;
  uint32_t shard = 0;
  uint64_t node = 0;
  bool has_replica = false;
  void fields(auto& a) { a(shard, node, has_replica); }
};

// All pages of the listing, with the epoch of the first. Yields.
Result<ListedFragments> list_fragments(const rpc::Nodes& nodes, NodeId node, ListFragments request,
                                       Instant deadline);

struct StrayFragments {
  std::vector<std::pair<NodeId, shard::FragmentName>> found;
  std::vector<NodeId> silent;  // nodes that are connected, but have not said what they have
};
// Asks those of `among` that are connected. Yields.
StrayFragments find_strays(Runtime& runtime, const rpc::Nodes& nodes, std::vector<uint64_t> among,
                           FindStrays request, Instant deadline);

// Asks `replicas` until one answers as the leader. Yields. kUnsupported: one of them runs an
// earlier release, and no other leads.
template <typename Request>
rpc::Reply<Request> ask_leader(Runtime& runtime, const rpc::Nodes& nodes,
                               std::vector<NodeId> replicas, const Request& request) {
  constexpr Duration kAskNextAfter = 1s;
  std::erase_if(replicas, [&](NodeId node) { return !nodes.connected(node); });
  const Instant deadline = after(runtime.clock(), kListingTimeout);
  Hedged<rpc::Reply<Request>> answers(runtime, "ask leader", replicas.size(), kAskNextAfter,
                                      [&nodes, replicas, request, deadline](size_t i) {
                                        return nodes.call(replicas[i], request, deadline);
                                      });
  Status failure(Code::kUnavailable, "it has no leader that can be reached");
  while (auto answer = answers.next()) {
    if (answer->ok()) return std::move(*answer);
    if (answer->is(Code::kUnsupported)) {
      failure = Status(Code::kUnsupported, "its leader may run an earlier release");
    } else if (!answer->is(Code::kNotLeader)) {
      failure = answer->status();
    }
  }
  return failure;
}

}  // namespace drumlin::replica
