// The requests that nodes exchange about fragments (shard/coding/types.h). Their kinds are in
// transport/wire.h. They are encoded like the values of a shard, so fields can be added.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "replica/transport/wire.h"
#include "runtime/runtime.h"
#include "shard/coding/codec.h"
#include "shard/coding/rows.h"

namespace drumlin::replica {

// How the parts of erasure coding reach any node, their own included.
struct NodeCalls {
  NodeId self;
  // Yields. Errors as rpc::Channel::call(). A busy holder is asked again: see kPatient.
  std::function<Result<Blob>(NodeId node, uint8_t kind, Rope request, Instant deadline)> call;
  std::function<bool(NodeId node)> connected;
};

inline constexpr Duration kListingTimeout = 60s;

struct FragmentId {
  uint32_t shard = 0;
  shard::FragmentName name;
};

// -- To holders.

// The answer is empty. The cell's bytes follow the message: see encode_cell().
struct StoreCell {
  FragmentId id;
  uint32_t chunk_bytes = 0;
  uint32_t stripe = 0;
  uint32_t crc = 0;
  std::vector<shard::FragmentName> siblings = {};  // of the same body, on the same holder
};
// The empty answer means that the fragment is complete and durable.
struct FinishFragment {
  FragmentId id;
  uint64_t size = 0;
  uint32_t chunk_bytes = 0;
  std::vector<uint32_t> crcs;
};
// The answer is the bytes.
struct ReadCell {
  FragmentId id;
  uint32_t stripe = 0;
  uint32_t first = 0;
  uint32_t count = 0;
};
// The fragments of one assignment that are complete and not known to be damaged.
struct ListFragments {
  uint32_t shard = 0;
  uint32_t slot = 0;
  uint64_t assignment = 0;
  uint64_t from_body = 0;
};
struct ListedFragments {
  uint64_t epoch = 0;                                    // of the shard, before the listing began
  std::vector<std::pair<uint64_t, uint64_t>> fragments;  // body and attempt, in order
  uint64_t next_body = 0;  // where the next page begins; 0: there is none
};
// A hint that these fragments, or with none any of the shard, are garbage after entry `applied`.
// The holder asks the voters before it deletes them.
struct CheckFragments {
  uint32_t shard = 0;
  uint64_t applied = 0;
  std::vector<shard::FragmentName> fragments;
  uint64_t node = 0;  // in a holder's question: the holder; 0 from earlier releases
};
// The answer to an empty request. The epoch of a shard changes whenever the holder may have lost
// fragments of it.
struct HolderEpochs {
  uint64_t base = 0;
  std::vector<std::pair<uint32_t, uint64_t>> added;  // by shard, in order

  uint64_t of(uint32_t shard) const;
};

// To any node: its fragments that may be strays (shard::Verdict).
struct FindStrays {
  uint32_t shard = 0;
  uint64_t body = 0;  // 0: of all bodies, in pages
  uint64_t from_body = 0;
};
struct FoundStrays {
  std::vector<shard::FragmentName> fragments;
  uint64_t next_body = 0;  // as in ListedFragments
};

// -- To replicas.

// The answer to kJudgeFragments, whose request is a CheckFragments. A replica that has not applied
// its entry is undecided.
struct Verdicts {
  std::vector<uint8_t> each;  // shard::Verdict
};
// kNotFound: the replica knows of no fragments of the body.
struct GetLayout {
  uint32_t shard = 0;
  uint64_t body = 0;
};
struct GotLayout {
  shard::Layout layout;
  // Asking again within this time keeps the fragments of a deleted body for the reader.
  uint64_t valid_ms = 0;
  std::vector<uint64_t> nodes = {};  // all of the cluster; empty from earlier releases
  // The shard's leader says so, the body is not deleted, and no node with needed strays is down.
  bool current = false;
  bool doubtful = false;  // the leader believes that it has too few fragments
};

// -- To leaders. Other replicas answer kNotLeader.

// The request kReleaseStrays is a CheckFragments, and its answer Verdicts. A stray is kGarbage if
// the holders of all slots have just listed their fragments of its body. It is kNeeded if the
// holder of its own slot has not.

// For the verification of `node`. The answer is empty unless it has a replica or a slot.
struct InspectShard {
  uint32_t shard = 0;
  uint64_t node = 0;
  bool has_replica = false;
};
struct InspectedShard {
  uint64_t unreadable = 0;  // bodies of which too few fragments can be found now
  uint64_t incomplete = 0;  // others that lack a fragment on that node
  uint64_t degraded = 0;    // others that lack one elsewhere, or have one on a node that is away
  std::vector<std::string> unreadable_objects = {};  // some of their owners
  std::vector<std::string> incomplete_objects = {};
};

template <typename A>
void fields(A& a, FragmentId& v) {
  a(v.shard, v.name);
}
template <typename A>
void fields(A& a, StoreCell& v) {
  a(v.id, v.chunk_bytes, v.stripe, v.crc, v.siblings);
}
template <typename A>
void fields(A& a, FinishFragment& v) {
  a(v.id, v.size, v.chunk_bytes, v.crcs);
}
template <typename A>
void fields(A& a, ReadCell& v) {
  a(v.id, v.stripe, v.first, v.count);
}
template <typename A>
void fields(A& a, ListFragments& v) {
  a(v.shard, v.slot, v.assignment, v.from_body);
}
template <typename A>
void fields(A& a, ListedFragments& v) {
  a(v.epoch, v.fragments, v.next_body);
}
template <typename A>
void fields(A& a, CheckFragments& v) {
  a(v.shard, v.applied, v.fragments);
  a.added(1, v.node);
}
template <typename A>
void fields(A& a, FindStrays& v) {
  a(v.shard, v.body, v.from_body);
}
template <typename A>
void fields(A& a, FoundStrays& v) {
  a(v.fragments, v.next_body);
}
template <typename A>
void fields(A& a, HolderEpochs& v) {
  a(v.base, v.added);
}
template <typename A>
void fields(A& a, Verdicts& v) {
  a(v.each);
}
template <typename A>
void fields(A& a, GetLayout& v) {
  a(v.shard, v.body);
}
template <typename A>
void fields(A& a, GotLayout& v) {
  a(v.layout.body, v.layout.set, v.valid_ms);
  a.added(1, v.nodes);
  a.added(2, v.current);
  a.added(3, v.doubtful);
}
template <typename A>
void fields(A& a, InspectShard& v) {
  a(v.shard, v.node, v.has_replica);
}
template <typename A>
void fields(A& a, InspectedShard& v) {
  a(v.unreadable, v.incomplete, v.degraded, v.unreadable_objects, v.incomplete_objects);
}

Rope encode_cell(const StoreCell& cell, const Blob& bytes);
// kCorrupt.
Result<std::pair<StoreCell, Blob>> decode_cell(const Blob& request);
// Also checks that body and set fit each other. kCorrupt, kUnsupported.
Result<GotLayout> decode_layout(std::string_view answer);

// Yields.
Result<HolderEpochs> ask_epochs(const NodeCalls& nodes, NodeId node, Instant deadline);
// All pages of the listing, with the epoch of the first. Yields.
Result<ListedFragments> list_fragments(const NodeCalls& nodes, NodeId node, ListFragments request,
                                       Instant deadline);

struct StrayFragments {
  std::vector<std::pair<NodeId, shard::FragmentName>> found;
  std::vector<NodeId> silent;  // nodes that are connected, but have not said what they have
};
// Asks those of `among` that are connected. Yields.
StrayFragments find_strays(Runtime& runtime, const NodeCalls& nodes, std::vector<uint64_t> among,
                           FindStrays request, Instant deadline);

// Asks `replicas` until one answers as the leader. Yields. kUnsupported: one of them runs an
// earlier release, and no other leads.
Result<Blob> ask_leader(Runtime& runtime, const NodeCalls& nodes, std::vector<NodeId> replicas,
                        uint8_t kind, std::string request);

// Sends a request whose answer is a message. Yields.
template <typename Answer, typename Request>
Result<Answer> ask_node(const NodeCalls& nodes, NodeId node, uint8_t kind, const Request& request,
                        Instant deadline) {
  DRUMLIN_ASSIGN(const Blob answer, nodes.call(node, kind, encode_value(request), deadline));
  return decode_value<Answer>(answer.view(), "answer about fragments");
}

}  // namespace drumlin::replica
