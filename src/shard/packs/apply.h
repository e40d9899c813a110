// The beginning and the end of an inline body (types.h). Internal to apply.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "shard/context.h"

namespace drumlin::shard {

// Stores bytes of the entry, which must not be empty, as the new body of this object.
void store_pieces(Context& c, const BodyId& body, std::string_view bytes, const std::string& bucket,
                  const std::string& key);
// Deletes a body that has lost its owner, whether it has pieces or is packed.
Status release_inline(Context& c, const BodyId& body, uint64_t size);

}  // namespace drumlin::shard
