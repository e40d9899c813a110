// The answers to queries (query.h): one overload of answer() each, defined in read.cpp of its
// feature's folder.
//
// Each answers with the encoded reply, or fails: kWouldBlock, kCorrupt, kIo, kUnsupported.
#pragma once

#include <string>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/buckets/bucket_rows.h"
#include "shard/deduplication/older_levels/outcomes_in_memory.h"
#include "shard/keys.h"
#include "shard/query.h"
#include "shard/query_bodies.h"
#include "shard/state.h"
#include "shard/txn/locks.h"

namespace drumlin::shard {

// What queries read: the state after an entry.
struct Source {
  const kv::View& view;
  const Keys& keys;
  const State& state;
  BucketRows& buckets;
  const Locks& locks;
  const Outcomes& outcomes;
  size_t max_listed_bytes = kMaxListedBytes;
  QueryBodies* bodies = nullptr;
  uint64_t records_stamp = 0;
};

Result<std::string> answer(const Source& from, const GetObject& get);
Result<std::string> answer(const Source& from, const GetObjects& get);
Result<std::string> answer(const Source& from, const GetOutcome& get);
Result<std::string> answer(const Source& from, const ListPartition& list);
Result<std::string> answer(const Source& from, const GetBucket& get);
Result<std::string> answer(const Source& from, const ListBuckets& list);
Result<std::string> answer(const Source& from, const GetUsers& get);
Result<std::string> answer(const Source& from, const GetKeyUses& get);
Result<std::string> answer(const Source& from, const ListUploads& list);
Result<std::string> answer(const Source& from, const ListParts& list);
Result<std::string> answer(const Source& from, const GetRetention& get);
Result<std::string> answer(const Source& from, const GetUsage& get);
Result<std::string> answer(const Source& from, const ReadFeed& read);
Result<std::string> answer(const Source& from, const ReadConsumers& read);
Result<std::string> answer(const Source& from, const GetIndexes& get);
Result<std::string> answer(const Source& from, const GetPosition& get);
Result<std::string> answer(const Source& from, const GetRegistry& get);
Result<std::string> answer(const Source& from, const GetSite& get);
Result<std::string> answer(const Source& from, const GetShardSite& get);
Result<std::string> answer(const Source& from, const ReadSiteFeed& read);
Result<std::string> answer(const Source& from, const CompareItems& compare);
Result<std::string> answer(const Source& from, const FetchBody& fetch);
Result<std::string> answer(const Source& from, const ListLost& list);
Result<std::string> answer(const Source& from, const ListItems& list);
Result<std::string> answer(const Source& from, const FindCopies& find);
Result<std::string> answer(const Source& from, const ReadVersions& read);
Result<std::string> answer(const Source& from, const ScanKeys& scan);
Result<std::string> answer(const Source& from, const ReadDoubts& read);
Result<std::string> answer(const Source& from, const ReadTierWork& read);
Result<std::string> answer(const Source& from, const ReadRelocations& read);
Result<std::string> answer(const Source& from, const IsLocal& ask);
Result<std::string> answer(const Source& from, const GetRecordsStamp& get);
Result<std::string> answer(const Source& from, const ListBacklogs& list);
Result<std::string> answer(const Source& from, const LocateBodies& locate);
Result<std::string> answer(const Source& from, const FindPart& find);
Result<std::string> answer(const Source& from, const FindTierObjects& find);

// Whether a reader that knows (incarnation, epoch) may read: kNone, kRowClosed, or kStaleBucket,
// which forbids it. A row with an older epoch than the reader's has the same objects. A closed row
// is empty, not stale; the catalogue knows whether its bucket is still visible.
Result<Detail> refuse_read(const Source& from, const std::string& bucket, uint64_t incarnation,
                           uint64_t epoch);

}  // namespace drumlin::shard
