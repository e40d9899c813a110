// ListRequests: handles the listings of objects (listing.cpp), of keys with values or at one moment
// (key_lists.cpp), and of multipart uploads and their parts (uploads.cpp).
#pragma once

#include <set>
#include <vector>

#include "router/bucket_access.h"
#include "store/store.h"

namespace drumlin::router {

class Expiry;
class FeatureLevels;

class ListRequests {
 public:
  // All references must outlive it.
  ListRequests(Runtime& runtime, store::Store& store, BucketAccess& access, ShardClient& shards,
               Expiry& expiry, const FeatureLevels& levels)
      : runtime_(runtime),
        store_(store),
        access_(access),
        shards_(shards),
        expiry_(expiry),
        levels_(levels) {}

  Result<store::Listing> on(store::ListObjects& request, const store::Call& call);
  Result<store::PartListing> on(store::ListParts& request, const store::Call& call);
  Result<store::UploadListing> on(store::ListUploads& request, const store::Call& call);

 private:
  struct ListedPart;  // one answer of a partition
  struct Listed;      // all answers so far
  Result<ListedPart> part_in(const replica::QueryReply& answer, const shard::BucketRecord& bucket,
                             const shard::ListPartition& list, Instant deadline);
  Status list_partitions(const shard::BucketRecord& bucket, const store::ListObjects& request,
                         const std::set<uint32_t>& partitions, size_t limit, Instant deadline,
                         Listed& out);
  // A page, and how it came about.
  struct Collected {
    store::Listing page;
    std::vector<shard::ListedState> latest;  // by partition, while `page.states` has the earliest
    size_t answers = 0;
    bool unfinished = false;  // an answer lacks the writes of a transaction that was prepared
    bool replaced = false;    // a value was read later than its key, and had another version
  };
  Result<Collected> list_all(const shard::BucketRecord& bucket, const store::ListObjects& request,
                             Instant deadline);
  Result<std::vector<shard::ListedState>> states_of(const shard::BucketRecord& bucket,
                                                    const store::ListObjects& request,
                                                    Instant deadline);

  Result<store::Listing> list_keys(const shard::BucketRecord& bucket,
                                   const store::ListObjects& request, const store::Call& call);
  Result<Collected> collect(const shard::BucketRecord& bucket, const store::ListObjects& request,
                            const store::Call& call);
  Status complete_values(const shard::BucketRecord& bucket, const store::ListObjects& request,
                         const store::Call& call, Collected& out);
  std::vector<uint64_t> applied_here(const shard::BucketRecord& bucket) const;
  Result<bool> is_unchanged(const shard::BucketRecord& bucket, store::ListObjects request,
                            const std::vector<uint64_t>& committed, const Collected& first,
                            Instant deadline);

  struct UploadsOf;  // one partition
  Status list_uploads_of(const shard::BucketRecord& bucket, const store::ListUploads& request,
                         UploadsOf& partition, Instant deadline);
  Result<store::UploadListing> list_all_uploads(const shard::BucketRecord& bucket,
                                                const store::ListUploads& request,
                                                Instant deadline);

  Runtime& runtime_;
  store::Store& store_;
  BucketAccess& access_;
  ShardClient& shards_;
  Expiry& expiry_;
  const FeatureLevels& levels_;
};

}  // namespace drumlin::router
