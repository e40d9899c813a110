// Buckets: runs the protocol that creates and deletes buckets, and caches bucket records.
//
//   create   CREATING -> row on each partition -> ACTIVE
//   delete   DELETING(e) -> each partition closes itself if it is empty
//              all closed:  compare-and-set to REMOVING(e), rows become tombstones, the record goes
//              one is not:  compare-and-set to REOPENING(e+1), rows open again, ACTIVE(e+1)
//   configure  compare-and-set to REOPENING(e+1) with the new settings, and on as above
//
// From the moment that a partition has the new epoch it refuses senders with the old one, so they ask
// for the record again. When the change is answered, no request is served by the old settings any more.
//
// Every step is idempotent and has (incarnation, epoch), so any driver may repeat any step: the
// original caller, another caller that finds the change unfinished, or sweep() on another node.
// Only the catalogue record has the decision. A fail-back takes the catalogue back, so a step also
// has the site's epoch in which its record was read, and a shard in a later epoch refuses it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/guarded.h"
#include "router/buckets/policies.h"
#include "router/settings.h"
#include "router/shard_client.h"
#include "shard/query.h"
#include "shard/site/record.h"
#include "store/objects.h"

namespace drumlin::router {

// Whether the request declares consumers or an index.
bool is_declaration(const store::Configure& request);

// Whether a bucket in this state exists for clients.
bool visible(shard::BucketState state);

class Buckets {
 public:
  // `site`: as SiteGate::known(), which must outlive it; null: there is no second site.
  Buckets(Runtime& runtime, observe::Observer observer, ShardClient& shards, Settings settings = {},
          const shard::SiteView* site = nullptr)
      : runtime_(runtime), observer_(observer), shards_(shards), settings_(settings), site_(site) {}

  // As the requests of store/objects.h. All yield.
  Status create(std::string_view name, const store::Call& call, uint32_t partitions = 0,
                bool only_new = false, const shard::Pairs& settings = {});
  Status remove(std::string_view name, const store::Call& call);
  Result<shard::BucketRecord> get(std::string_view name, Instant deadline);
  Result<shard::BucketRecord> configure(const store::Configure& request, const store::Call& call);
  // The same for the node itself. `may`: judges the record that is changed.
  Result<shard::BucketRecord> set(
      const store::Configure& request, Instant deadline,
      const std::function<Status(const shard::BucketRecord&)>& may = {});
  // A record has new settings before its partitions do. Completes that change, if `bucket` shows
  // one, for a request that cannot do without them.
  Status complete_change(const shard::BucketRecord& bucket, Instant deadline);
  // The same in these shards only, so that the others need not be reachable. Afterwards each of
  // them has the settings of `bucket`, or refuses requests that name its epoch.
  Status complete_change_in(const shard::BucketRecord& bucket, const std::set<uint32_t>& shards,
                            Instant deadline);
  // As complete_change(), before a write by the new settings. Otherwise a later write through
  // another node could still follow the old ones. Writes must not depend on other partitions, so
  // this is tried briefly, and once for each change.
  void try_to_complete_change(const shard::BucketRecord& bucket, Instant deadline);
  Result<store::BucketListing> list(const store::ListBuckets& request, const store::Call& call);

  // Who may use a bucket.
  Policies& policies() { return policies_; }

  // The records of all buckets and namespaces by name, in any state, internal ones included. They
  // are read again only if one has changed; until then the pointer stays the same. Yields.
  using Records = std::shared_ptr<const std::vector<shard::BucketRecord>>;
  Result<Records> all(Instant deadline);
  // Those of them that exist for clients, and are `wanted`. Yields.
  Result<std::vector<shard::BucketRecord>> find(
      const std::function<bool(const shard::BucketRecord&)>& wanted, Instant deadline);

  // The buckets that have a tenth of all objects or bytes, and fewer partitions than a new bucket
  // would get now that the cluster has grown. Yields.
  Result<std::vector<store::NarrowBucket>> find_narrow(Instant deadline);

  // Returns the bucket record for object requests, from the cache if possible. It may be outdated;
  // then the partition answers "stale", and the caller repeats the lookup with fresh = true.
  // kNotFound: the bucket does not exist for clients.
  Result<shard::BucketRecord> lookup(std::string_view name, bool fresh, Instant deadline);

  // The cached record, or null. Any reactor may call it.
  std::shared_ptr<const shard::BucketRecord> cached(std::string_view name) const;

  // For a cluster whose buckets are replaced by those of another site.
  void forget_all();

  // Advances every unfinished change by one step. For the node that leads the catalogue.
  Status sweep(Instant deadline);

 private:
  using Step = std::function<Result<shard::Reply>(uint32_t shard)>;
  uint64_t site_epoch() const { return site_ == nullptr ? 0 : site_->record.epoch; }
  Result<shard::BucketRecord> record(std::string_view name, Instant deadline);
  Result<shard::ListBucketsReply> page(shard::ListBuckets query, Instant deadline);
  Result<std::vector<shard::BucketRecord>> half_done(Instant deadline);
  Result<shard::Reply> write(uint32_t shard, shard::Command& command, Instant deadline);
  Result<shard::Reply> catalogue(shard::Command command, Instant deadline);
  Result<shard::Reply> take_step(const shard::BucketRecord& bucket, uint32_t shard,
                                 shard::Command command, Instant deadline);
  void repeat_late(uint32_t shard, const shard::Command& command);
  std::vector<Result<shard::Reply>> each_partition(const shard::BucketRecord& bucket,
                                                   const Step& step);
  Result<std::vector<shard::Reply>> on_each_partition(const shard::BucketRecord& bucket,
                                                      const Step& step);
  Status finish_create(const shard::BucketRecord& bucket, Instant deadline, bool renewed = false);
  Status try_to_remove(std::string_view name, const store::Call& call);
  Status close_and_decide(const shard::BucketRecord& bucket, Instant deadline);
  Status decided_elsewhere(const shard::BucketRecord& bucket, Instant deadline);
  Status finish_remove(const shard::BucketRecord& bucket, Instant deadline);
  Result<shard::Reply> reopen_row(const shard::BucketRecord& bucket, uint32_t shard,
                                  Instant deadline);
  Status finish_reopen(const shard::BucketRecord& bucket, Instant deadline);
  Status roll_forward(const shard::BucketRecord& bucket, Instant deadline);
  Status add_years_to_rows(Instant deadline);
  void remember(const shard::BucketRecord& bucket);
  void forget(std::string_view name);

  Runtime& runtime_;
  observe::Observer observer_;
  ShardClient& shards_;
  Settings settings_;
  const shard::SiteView* site_;
  Guarded<std::map<std::string, std::shared_ptr<const shard::BucketRecord>, std::less<>>> known_;
  Records all_;
  std::optional<uint64_t> all_stamp_;  // as shard::RecordsStamp, from before `all_` was read
  Policies policies_;
  std::map<uint64_t, uint64_t> tried_epochs_;  // by incarnation: see try_to_complete_change()
  std::set<std::pair<uint64_t, uint64_t>> with_years_;  // incarnations and epochs of complete rows
  // Simulation only: a step that comes again with the first one after `due`.
  struct Late {
    uint32_t shard;
    std::string command;  // encoded, since copying a Command is expensive to compile
    Instant due;
  };
  std::optional<Late> late_;
};

}  // namespace drumlin::router
