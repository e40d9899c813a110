// Packs: inline bodies of one shard, end to end in one large body (large/types.h). Drives, coding,
// repair and moves treat a pack like any other large body. So small objects leave the system drive,
// and are coded, without a file for each.
//
//   write --> waiting --+--> KeepPack --> member --+--> KeepPack --> member of a newer pack
//                       +--> deleted               +--> deleted: its bytes are waste in the pack
//
// The record of an object does not change: its body keeps its id and BodyKind::kInline. A reader
// that finds a member row reads the pack instead of the body's pieces in the kv.
//
// Invariants:
//   1. A stored inline body has pieces or a member row, never both.
//   2. Each waiting or member row has an owner. A member's pack exists, and lists it.
//   3. Pieces go only in a synced entry, which the leader proposes when the voters have the pack
//      (replica/chunks/receipts.h).
//   4. A pack goes only when no member row points to it.
//   5. Packing changes no record, event or quota.
//   6. Apply never reads pieces: they are not hashed, and one replica may lack them.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "shard/large/types.h"
#include "shard/types.h"

namespace drumlin::shard {

// An inline body within its shard.
struct InlineId {
  uint64_t index = 0;
  uint32_t ordinal = 0;
  auto operator<=>(const InlineId&) const = default;

  static InlineId of(const BodyId& body) { return {body.index, body.ordinal}; }
  BodyId in_shard(uint32_t shard) const { return {shard, index, BodyKind::kInline, ordinal}; }
  void fields(auto& a) { a(index, ordinal); }
};

// Stored, once in each shard that has begun to pack.
struct Packing {
  uint64_t min_body_bytes = 0;  // smaller bodies are never packed; it never changes
  std::string scanned_to = {};  // the last row that ScanForPacks has seen, without Keys::all()
  bool scanned = false;
  // The operator's last requests (HurryPacks), each with the entry that has recorded it.
  uint64_t hurries = 0;
  uint64_t hurried_at = 0;
  uint64_t rewrites = 0;
  uint64_t rewritten_at = 0;
  uint32_t waste_percent = 0;
  void fields(auto& a) {
    a(min_body_bytes, scanned_to, scanned, hurries, hurried_at, rewrites, rewritten_at,
      waste_percent);
  }
};

// Stored for a body that has its pieces, and may be packed.
struct WaitingBody {
  uint64_t size = 0;
  void fields(auto& a) { a(size); }
};

// Stored for a packed body. It has all that a reader needs.
struct PackMember {
  uint64_t pack = 0;  // the number of its large body
  uint32_t chunk_bytes = 0;
  uint64_t offset = 0;
  uint64_t size = 0;
  uint32_t crc = 0;  // crc32c
  auto operator<=>(const PackMember&) const = default;
  void fields(auto& a) {
    a(pack, chunk_bytes, offset, size, crc);
    if (chunk_bytes == 0) a.fail();
  }
};

struct PackedBody {
  InlineId id;  // index 0: bytes of which a salvage knows nothing
  uint64_t size = 0;
  uint32_t crc = 0;
  void fields(auto& a) { a(id, size, crc); }
};
// Stored, and never changed: all bodies whose bytes are in the pack, in their order there.
struct PackContents {
  std::vector<PackedBody> bodies;
  void fields(auto& a) { a(bodies); }
};

// Stored for each pack.
struct PackUse {
  uint64_t bytes = 0;
  uint64_t members = 0;
  uint64_t member_bytes = 0;
  uint64_t waste_since = 0;     // the entry from which it has had waste; 0: it has none
  uint64_t wasteful_since = 0;  // the same for is_wasteful()

  uint64_t waste_bytes() const { return bytes > member_bytes ? bytes - member_bytes : 0; }
  // A third of waste bounds both the space, 1.5 times the live bytes, and the copying, two bytes
  // for each that is freed.
  bool is_wasteful() const { return 3 * waste_bytes() >= bytes; }
  // Called after each change of the counts.
  void note_waste(uint64_t index) {
    if (waste_since == 0 && waste_bytes() > 0) waste_since = index;
    if (wasteful_since == 0 && is_wasteful()) wasteful_since = index;
  }
  void fields(auto& a) { a(bytes, members, member_bytes, waste_since, wasteful_since); }
};

// None of these commands counts as growth, because packing is what frees a full system drive.

// The first one makes the shard note new bodies as waiting. Each notes a page of the older ones.
// kCut: pages are left. A body that the scan misses only stays inline.
struct ScanForPacks {
  static constexpr CommandTraits kTraits{"ScanForPacks",     kPacks,
                                         Locking::kNone,     SpaceUse::kNone,
                                         Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t min_body_bytes = 0;
  uint32_t rows = 0;  // of the page
  void fields(auto& a) { a(min_body_bytes, rows); }
};
// Records requests of the operator in Packing, so that they outlast the leader.
struct HurryPacks {
  static constexpr CommandTraits kTraits{"HurryPacks",       kPacks,
                                         Locking::kNone,     SpaceUse::kNone,
                                         Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t hurries = 0;   // if it is new: the present bodies and waste count as old enough
  uint64_t rewrites = 0;  // if it is new: packs that have `waste_percent` of waste are rewritten
  uint32_t waste_percent = 0;
  void fields(auto& a) { a(hurries, rewrites, waste_percent); }
};
// Opens a draft, whose number is Reply::version.
struct BeginPack {
  static constexpr CommandTraits kTraits{
      "BeginPack", kPacks, Locking::kNone, SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t node = 0;
  uint64_t boot = 0;
  void fields(auto& a) { a(node, boot); }
};
// Turns the draft into a pack. Each of its bodies that still waits, or is still a member of a
// source, becomes its member; the others are waste. Then each source without members is deleted.
// `large` may be empty. kNoBody; kInvalidArgument: the bodies are not the bytes of `large`.
struct KeepPack {
  static constexpr CommandTraits kTraits{"KeepPack",      kPacks,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNamed};
  LargeBody large;
  std::vector<PackedBody> bodies;
  std::vector<uint64_t> sources;
  void fields(auto& a) { a(large, bodies, sources); }
};

}  // namespace drumlin::shard
