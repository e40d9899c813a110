// The proposal of a command that ends a transaction. It has a number of its own, so that requests
// that wait for the transaction's locks cannot use up its room: see rpc::Rank.
#pragma once

#include <string_view>
#include <utility>

#include "replica/transport/wire.h"
#include "shard/command.h"

namespace drumlin::replica {

// None of these commands waits for a lock.
inline bool leads_to_unlock(std::string_view command) {
  return shard::is_kind<shard::Decide>(command) || shard::is_kind<shard::Finish>(command) ||
         shard::is_kind<shard::Fence>(command);
}

struct UnlockRequest : ProposeRequest {
  static constexpr rpc::Kind kKind{.number = 33,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  static_assert(kKind.number == rpc::kUnlock);
  static Result<UnlockRequest> decode(Buffer frame) {
    DRUMLIN_ASSIGN(ProposeRequest request, ProposeRequest::decode(std::move(frame)));
    return UnlockRequest{std::move(request)};
  }
};

}  // namespace drumlin::replica
