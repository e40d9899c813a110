// Ownership of large bodies (types.h): steps that several commands share.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "shard/context.h"
#include "shard/large/types.h"

namespace drumlin::shard {

// Returns its number.
uint64_t begin_draft(Context& c, uint64_t node, uint64_t boot);
// Turns the draft into a body that the caller's object or part owns. False: there is no such draft.
Result<bool> take_draft(Context& c, const LargeBody& body);
// Deletes a body that has lost its owner. 0 is the empty body, which has nothing to delete.
Status release_large(Context& c, uint64_t number);
// The same for only the bytes that the cluster has under this number (tiers/types.h).
Status release_chunks(Context& c, uint64_t number);
// Takes one owner from a body that is not inline, and deletes what has no owner then.
Status release_parts(Context& c, const BodyId& body);
// An empty list that continues `body`, and is one more owner of it. The caller must store it.
Result<ObjectParts> list_after(Context& c, const BodyId& body);
// Removes an upload and its parts. `kept`: the bodies that an object has taken over, in the order
// of the parts.
Status end_upload(Context& c, const std::string& bucket, uint64_t incarnation, std::string_view key,
                  uint64_t upload, const std::vector<uint64_t>& kept);

}  // namespace drumlin::shard
