#include "router/changes/indexes.h"
#include <algorithm>
#include "router/ask_shard.h"
#include "runtime/fan_out.h"
#include "shard/placement.h"

namespace drumlin::router {
namespace {

constexpr uint32_t kIndexedAtOnce = 200;      // objects
constexpr uint64_t kIndexedBytes = 8u << 20;  // of the values of one step
constexpr Duration kBetweenIndexSteps = 2ms;
constexpr Duration kForIndexStep = 10s;
constexpr size_t kMaxBuilt = 10'000;  // buckets that are remembered

}  // namespace

Result<shard::IndexList> Indexes::of_shard(const shard::BucketRecord& bucket, uint32_t shard,
                                           Instant deadline) {
  DRUMLIN_ASSIGN(const auto bytes,
                 ask_shard(shards_, shard, shard::GetIndexes{bucket.incarnation}, deadline));
  return shard::decode_index_list(bytes);
}

Result<shard::IndexList> Indexes::list(const shard::BucketRecord& bucket, Instant deadline) {
  shard::IndexList out;
  for (shard::IndexSpec& spec : shard::indexes_of(bucket))
    out.each.push_back({std::move(spec), 0, true});
  if (out.each.empty()) return out;
  const auto lists =
      results_of(runtime_, "indexes", bucket.partitions, bucket.partitions, [&](size_t i) {
        const auto partition = static_cast<uint32_t>(i);
        return of_shard(bucket, shard::shard_of_partition(bucket.name, partition, shards_.shards()),
                        deadline);
      });
  for (const auto& list : lists) {
    DRUMLIN_TRY(list.status());
    for (shard::Index& index : out.each) {
      index.ready = index.ready && std::any_of(list->each.begin(), list->each.end(),
                                               [&](const shard::Index& each) {
                                                 return each.spec == index.spec && each.ready;
                                               });
    }
  }
  return out;
}

void Indexes::build(const shard::BucketRecord& bucket) {
  if (shard::indexes_of(bucket).empty()) return;
  const auto built = built_.find(bucket.incarnation);
  if (built != built_.end() && built->second >= bucket.epoch) return;
  if (!wanted_.insert_or_assign(bucket.incarnation, bucket.epoch).second) return;
  runtime_.spawn("index builder", [this, bucket, forgettings = forgettings_] {
    Status done;
    uint64_t epoch = 0;
    while (done.ok() && epoch != wanted_.at(bucket.incarnation)) {
      epoch = wanted_.at(bucket.incarnation);
      done = build_all(bucket);
    }
    wanted_.erase(bucket.incarnation);
    if (built_.size() >= kMaxBuilt) built_.clear();
    if (done.ok()) {
      if (forgettings == forgettings_) built_[bucket.incarnation] = epoch;
    } else if (!done.is(Code::kAborted)) {
      observer_.log.info("index", "building will be continued later",
                         {{"bucket", bucket.name}, {"why", done.to_string()}});
    }
  });
}

Status Indexes::build_all(const shard::BucketRecord& bucket) {
  for (uint32_t i = 0; i < bucket.partitions; ++i) {
    const uint32_t shard = shard::shard_of_partition(bucket.name, i, shards_.shards());
    DRUMLIN_ASSIGN(auto list, of_shard(bucket, shard, after(runtime_.clock(), kForIndexStep)));
    for (shard::Index& index : list.each) {
      while (!index.ready) {
        DRUMLIN_TRY(build_step(bucket, shard, index));
        DRUMLIN_TRY(runtime_.sleep_for(kBetweenIndexSteps, &stopping_));
      }
    }
  }
  return {};
}

// The listing waits for prepared transactions, so it also has values whose writers did not know the
// index yet. kAborted: another node builds, or the index is gone.
Status Indexes::build_step(const shard::BucketRecord& bucket, uint32_t shard, shard::Index& index) {
  const Instant deadline = after(runtime_.clock(), kForIndexStep);
  const uint32_t limit = runtime_.buggify("router.small_index_steps", kIndexedAtOnce, 1U, 2U);
  const shard::ListPartition list{.bucket = bucket.name,
                                  .incarnation = bucket.incarnation,
                                  .epoch = UINT64_MAX,
                                  .prefix = {},
                                  .delimiter = {},
                                  .after = index.built_to,
                                  .after_is_prefix = false,
                                  .limit = limit};
  DRUMLIN_ASSIGN(const auto bytes, ask_shard(shards_, shard, list, deadline));
  DRUMLIN_ASSIGN(auto page, shard::decode_list_partition_reply(bytes));
  if (page.code != Code::kOk) return {Code::kAborted, "the bucket is gone"};
  shard::BuildIndex step{bucket.incarnation, index.id, index.built_to, {}};
  for (const shard::ListedKey& item : page.items)
    step.objects.push_back({std::string(item.key)});
  if (index.spec.source == shard::IndexSpec::Source::kJson && !step.objects.empty()) {
    DRUMLIN_TRY(read_fields(bucket, shard, index.spec, step, deadline));
  }
  DRUMLIN_ASSIGN(const shard::Reply reply, shards_.write(shard, command_of(step), deadline));
  if (reply.code != Code::kOk) return {Code::kAborted, "the index has changed"};
  index.ready = step.objects.empty();
  if (!index.ready) index.built_to = step.objects.back().key;
  return {};
}

// Leaves the objects whose values do not fit one answer to the next step.
Status Indexes::read_fields(const shard::BucketRecord& bucket, uint32_t shard,
                            const shard::IndexSpec& spec, shard::BuildIndex& step,
                            Instant deadline) {
  shard::GetObjects get{bucket.name, bucket.incarnation, UINT64_MAX, {}};
  for (const auto& object : step.objects)
    get.keys.push_back(object.key);
  replica::QueryRequest query;
  query.shard = shard;
  query.query = shard::encode_query(get);
  query.want_body = true;
  query.max_body = kIndexedBytes;
  DRUMLIN_ASSIGN(const auto answer, shards_.read(std::move(query), deadline));
  DRUMLIN_ASSIGN(const auto found, shard::decode_get_objects_reply(answer.reply));
  if (found.items.size() != step.objects.size()) return {Code::kAborted, "the bucket is gone"};
  std::string_view bodies = answer.body.view();
  size_t done = 0;
  runtime_.offload([&] {
    for (; done < found.items.size(); ++done) {
      const auto& object = found.items[done].object;
      if (!object || object->body.kind != shard::BodyKind::kInline) continue;
      if (bodies.size() < object->size) break;
      const shard::Pairs terms = terms_in({spec}, bodies.substr(0, object->size));
      bodies.remove_prefix(object->size);
      step.objects[done].body = object->body;
      if (!terms.empty()) step.objects[done].field = terms.front().second;
    }
  });
  if (done == 0) return {Code::kTooLarge, "a value is too large to be indexed"};
  step.objects.resize(done);
  return {};
}

}  // namespace drumlin::router
