// Reads the rows of erasure coding (types.h). Errors are those of the view, and of decoding.
#pragma once

#include <functional>
#include <optional>

#include "kv/api/kv.h"
#include "shard/coding/types.h"
#include "shard/keys.h"

namespace drumlin::shard {

Result<Stripes> read_stripes(const kv::View& view, const Keys& keys);

// All that is needed to read or rebuild a coded body.
struct Layout {
  LargeBody body;
  StripeSet set;
  bool retired = false;  // the body was deleted
};
// Of the body as it is coded now; of a deleted body, as it was coded last. Nothing: it has whole
// copies, or is gone for good. kCorrupt also if the rows contradict each other.
Result<std::optional<Layout>> layout_of(const kv::View& view, const Keys& keys, uint64_t body);

struct FragmentName {
  uint64_t body = 0;
  uint64_t attempt = 0;
  uint32_t slot = 0;
  uint64_t assignment = 0;
  void fields(auto& a) { a(body, attempt, slot, assignment); }
};
// The live or retired body with the fragment's number and attempt, if there is one.
Result<std::optional<LargeBody>> body_of_fragment(const kv::View& view, const Keys& keys,
                                                  const FragmentName& fragment);
// kStray: its body still has this fragment, but the slot is another node's, or was assigned again.
// The bytes are the same wherever they lie, so they may be the last ones of that slot.
enum class Verdict : uint8_t { kUndecided, kNeeded, kGarbage, kStray };
// What the state after entry `applied`, with these stripes, says of a fragment that lies on `node`.
// 0: on the node of its assignment.
Result<Verdict> judge_fragment(const kv::View& view, const Keys& keys, const Stripes& stripes,
                               LogIndex applied, const FragmentName& fragment, uint64_t node);

// Visits the live coded bodies, and then the retired ones.
Status each_coded_body(const kv::View& view, const Keys& keys,
                       const std::function<void(const LargeBody&, bool retired)>& visit);

// The stripe sets with the counts that follow from the rows of the bodies. A body whose set was
// lost in a salvage is left out.
Result<Stripes> count_stripes(const kv::View& view, const Keys& keys);
// The number of those bodies, none of which can be read.
Result<uint64_t> count_bodies_without_set(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
