// How each request of the store passes the SiteGate. A new request counts as a write until it is
// listed here. Internal to the room.
#pragma once

#include <algorithm>
#include <type_traits>

#include "router/site_gate.h"
#include "shard/users/revocations.h"
#include "store/store.h"

namespace drumlin::router {

template <typename T, typename... Types>
inline constexpr bool kIsAmong = (std::is_same_v<T, Types> || ...);

template <typename T>
inline constexpr bool kOnlyReads =
    kIsAmong<T, store::GetObject, store::ListObjects, store::GetBucket, store::ListBuckets,
             store::ListUsage, store::ListParts, store::ListUploads, store::GetObjects,
             store::ListIndexes, store::FindSourceId, store::ListConsumers>;
template <typename T>
inline constexpr bool kMayOnlyRead = kOnlyReads<T> || kIsAmong<T, store::Transact, store::RunBatch>;

template <typename T>
SiteUse site_use_of(const T& request) {
  if constexpr (kOnlyReads<T>) {
    return SiteUse::kRead;
  } else if constexpr (kMayOnlyRead<T>) {
    bool reads = std::ranges::all_of(request.operations, [](const store::Operation& op) {
      return op.kind == store::Operation::Kind::kCheck;
    });
    if constexpr (requires { request.ranges; }) {
      reads = reads && std::ranges::count(request.ranges, store::RangeOperation::Kind::kDelete,
                                          &store::RangeOperation::kind) == 0;
    }
    return reads ? SiteUse::kRead : SiteUse::kWrite;
  } else if constexpr (std::is_same_v<T, store::ChangeRemote>) {
    return SiteUse::kAny;  // its own write passes the gate, and must not keep it open meanwhile
  } else if constexpr (std::is_same_v<T, store::ChangeUsers>) {
    const auto revokes = [](const auto& change) { return shard::is_revocation(change); };
    return request.change.visit(revokes) ? SiteUse::kRevoke : SiteUse::kWrite;
  } else if constexpr (kIsAmong<T, store::ReadChanges, store::BackupStep>) {
    return SiteUse::kNoStandby;
  } else if constexpr (kIsAmong<T, store::GetUsers, store::TakeMemory, store::GetTime,
                                store::GetBucketItem, store::GetKeyUses, store::CheckBucket,
                                store::ReadBody, store::ReadCached, store::StoreChunk,
                                store::FinishBody, store::AbortUpload, store::Remember,
                                store::FindTransaction, store::ListTransactions,
                                store::FindConsumed, store::ListRemotes,
                                store::ListUsableRemotes>) {
    return SiteUse::kAny;
  } else {
    return SiteUse::kWrite;
  }
}

// A copy for one attempt at a standby. Under the client's name for the request, the next attempt
// would get the stored answer of one that has seen two cuts.
template <typename T>
T attempt_of(T request) {
  if constexpr (std::is_same_v<T, store::Transact>) request.name = {};
  if constexpr (std::is_same_v<T, store::RunBatch>) request.request = {};
  return request;
}

}  // namespace drumlin::router
