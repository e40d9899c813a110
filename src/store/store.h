// Store: the interface of a node, and of the cluster behind it, for the node's HTTP fronts.
//
// Requests and answers are values. A front holds no reference into the store, and a request shares
// no mutable data, because both cross threads (router/remote_store.h). A new operation is a struct
// with its answer, its name in the list below, and an on() in one handler of router/parts.h.
//
// Requests yield, take a deadline, and are linearizable: they see every request that was answered
// before they began. Common errors: kUnavailable (nothing done, retry), kOutcomeUnknown (a write
// may or may not have been done), kExhausted (slow down), kNoSpace (nothing done: the leader's disk
// is full), kReadOnly (nothing done: this is a standby), kInvalidArgument, kPermissionDenied
// (auth::authorize() says why).
#pragma once

#include <type_traits>
#include <utility>

#include "base/one_of.h"
#include "store/call.h"
#include "store/changes.h"
#include "store/consumers.h"
#include "store/front.h"
#include "store/objects.h"
#include "store/open_transactions.h"
#include "store/remotes.h"
#include "store/transactions.h"
#include "store/uploads.h"
#include "store/users.h"

namespace drumlin::store {

using Request =
    OneOf<GetObject, PutObject, DeleteObject, SetTags, SetLock, SetAcl, ListObjects,  //
          CheckBucket, CreateBucket, DeleteBucket, GetBucket, Configure, ListBuckets,
          ListUsage,                                                                           //
          BeginBody, StoreChunk, FinishBody, ReadBody, ReadCached, PutLarge, ReplaceMetadata,  //
          BeginUpload, PutPart, CompleteUpload, AbortUpload, ListParts, ListUploads,           //
          GetUsers, ChangeUsers, TakeMemory, GetTime, GetBucketItem,                           //
          Transact, RunBatch, GetObjects, FindTransaction, ListTransactions, ReadChanges,      //
          PullChanges, AckChanges, ListConsumers, FindConsumed, BackupStep, ListIndexes, Remember,
          ExtendLeases, HandleUndelivered, FindSourceId, GetKeyUses, Append, ListRemotes,
          ListUsableRemotes, ChangeRemote, RestoreObject>;
using Answer =
    OneOf<Done, GotObject, Written, Listing, shard::BucketRecord, BucketListing, UsageListing,
          BegunBody, Blob, BegunUpload, PartListing, UploadListing, UserTablePtr, WallTime,
          BucketItem, Transacted, GotObjects, FoundTransaction, OpenTransactions, Changes,
          Deliveries, ConsumerListing, LeaseOutcome, UndeliveredChanges, shard::IndexList,
          shard::GetKeyUsesReply, RemoteListing, RemoteChange, Restoration>;

// Notices have no answer, and do not yield.
using Notice = OneOf<EndBody, ReturnMemory, KeyUsed>;

class Store {
 public:
  virtual ~Store() = default;

  template <typename T>
  Result<typename T::Answer> ask(T request, const Call& call) {
    Result<Answer> answer = answer_to(Request(std::move(request)), call);
    if (!answer.ok()) return answer.status();
    return get<typename T::Answer>(std::move(*answer));
  }
  virtual void tell(const Notice& notice) = 0;

 protected:
  // The answer is of the type that the request names.
  virtual Result<Answer> answer_to(Request request, const Call& call) = 0;
};

// For implementations of Store: calls the overload of `to.on(request, call)` for the request's
// type.
template <typename To>
Result<Answer> answer_with(To& to, Request& request, const Call& call) {
  return request.visit([&](auto& each) -> Result<Answer> {
    using Expected = typename std::decay_t<decltype(each)>::Answer;
    Result<Expected> answer = to.on(each, call);
    if (!answer.ok()) return answer.status();
    return Answer(std::move(*answer));
  });
}

}  // namespace drumlin::store
