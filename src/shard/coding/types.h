// Erasure coding: what a shard knows of large bodies whose copies were replaced by fragments.
//
// A stripe set is a scheme, and a node for each of its slots. A coded body names its set, and has
// one fragment in each slot. These holders need not be replicas of the shard.
//
//   BeginCoding --> open attempt --> FinishCoding --> coded --> retired --> ForgetFragments
//
// The leader stores all fragments of a body during an attempt. Only then does FinishCoding switch
// the body, after which the replicas delete their copies. The fragments of a body that is deleted
// or coded again are retired: they stay for a while for readers.
//
// Attempts, sets and assignments are numbered like large bodies, by the entry that began them. A
// fragment's file names its attempt and the assignment of its slot. So once a state says that a
// fragment is garbage, all later states do (rows.h), and deleting it needs no clock.
//
// All these commands are synced under every policy of the log, because files are deleted on their
// word.
#pragma once

#include <cstdint>
#include <vector>

#include "coding/geometry.h"
#include "shard/features.h"
#include "shard/large/types.h"

namespace drumlin::shard {

// Each time a slot is given to a node, it gets a new number.
struct Assignment {
  uint64_t node = 0;
  uint64_t number = 0;
  bool operator==(const Assignment&) const = default;
  void fields(auto& a) { a(node, number); }
};
struct Slot {
  Assignment holder;
  Assignment successor;  // is being filled; node 0: the slot does not move
  bool operator==(const Slot&) const = default;
  void fields(auto& a) { a(holder, successor); }
};

struct StripeSet {
  uint64_t id = 0;
  coding::Scheme scheme;
  std::vector<Slot> slots;
  uint64_t bodies = 0;
  uint64_t bytes = 0;           // of these bodies
  uint64_t fragment_bytes = 0;  // of one slot
  uint64_t retired = 0;         // bodies
  bool operator==(const StripeSet&) const = default;

  bool moving() const;
  coding::Geometry geometry_of(const LargeBody& body) const {
    return {scheme, body.size, body.chunk_bytes};
  }
  // Bodies begin at different slots, so that all holders have data cells, which readers prefer.
  uint32_t slot_of(uint64_t body, uint32_t column) const;
  uint32_t column_of(uint64_t body, uint32_t slot) const;
  // Whether these are as many checksums as the body has cells in this set.
  bool fits(const LargeBody& body, const std::vector<uint32_t>& crcs) const;
  void fields(auto& a) {
    a(scheme.data, scheme.parity);
    a(id, slots, bodies, bytes, fragment_bytes, retired);
    if (!scheme.sound() || slots.size() != scheme.slots()) a.fail();
  }
};

// Stored. A set without bodies and without the open attempt is removed.
struct Stripes {
  std::vector<StripeSet> sets;
  uint64_t attempt = 0;  // the open one; 0: none
  uint64_t attempt_set = 0;
  bool operator==(const Stripes&) const = default;

  const StripeSet* find(uint64_t set) const;  // null: there is none
  StripeSet* find(uint64_t set);
  void fields(auto& a) { a(sets, attempt, attempt_set); }
};
struct RetiredBody {
  LargeBody body;
  uint64_t since = 0;  // index of the entry; the parts of an object share it
  void fields(auto& a) { a(body, since); }
};

// Drops the open attempt, and opens one whose number is Reply::version. `set` 0: in a new set on
// these nodes, whose id and assignments have that number too. kAborted: the set is gone or moving.
struct BeginCoding {
  static constexpr CommandTraits kTraits{"BeginCoding",   kErasureCoding,   Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t set = 0;
  coding::Scheme scheme;
  std::vector<uint64_t> nodes;
  void fields(auto& a) {
    a(scheme.data, scheme.parity);
    a(set, nodes);
  }
};
// Ends the attempt, and switches those of the bodies that still exist. kAborted: it is not open.
struct FinishCoding {
  static constexpr CommandTraits kTraits{"FinishCoding",  kErasureCoding,   Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  struct Body {
    uint64_t number = 0;
    std::vector<uint32_t> crcs;  // as Coding::crcs
    void fields(auto& a) { a(number, crcs); }
  };
  uint64_t attempt = 0;
  std::vector<Body> bodies;
  void fields(auto& a) { a(attempt, bodies); }
};
// Names the successor of a slot; 0: none. Drops an open attempt in the set, whose fragments the
// successor would not get. kAborted: there is no such slot.
struct MoveSlot {
  static constexpr CommandTraits kTraits{"MoveSlot",      kErasureCoding,   Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t set = 0;
  uint32_t slot = 0;
  uint64_t node = 0;
  void fields(auto& a) { a(set, slot, node); }
};
// The successor has all fragments, and becomes the holder. kAborted: it is no longer the successor.
struct SwitchSlot {
  static constexpr CommandTraits kTraits{"SwitchSlot",    kErasureCoding,   Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t set = 0;
  uint32_t slot = 0;
  uint64_t assignment = 0;
  void fields(auto& a) { a(set, slot, assignment); }
};
// Removes these retired rows, so that their fragments are garbage.
struct ForgetFragments {
  static constexpr CommandTraits kTraits{"ForgetFragments", kErasureCoding,   Locking::kNone,
                                         SpaceUse::kNone,   Syncing::kAlways, LargeBodies::kNone};
  struct Body {
    uint64_t number = 0;
    uint64_t attempt = 0;
    void fields(auto& a) { a(number, attempt); }
  };
  std::vector<Body> bodies;
  void fields(auto& a) { a(bodies); }
};

}  // namespace drumlin::shard
