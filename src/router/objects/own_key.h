// Reads and stores the cluster's own key for encryption (shard/recovery/own_key.h). Both functions
// yield. kUnavailable; kCorrupt: the stored key is damaged.
#pragma once

#include <optional>
#include <string>

#include "store/store.h"

namespace drumlin::router {

// kNotFound: the key's bucket does not exist. Nothing: it exists, but has no key.
Result<std::optional<std::string>> read_own_key(store::Store& store, Instant deadline);

// Stores `candidate` unless there is a key, and returns the stored one.
Result<std::string> offer_own_key(store::Store& store, const std::string& candidate,
                                  Instant deadline);

}  // namespace drumlin::router
