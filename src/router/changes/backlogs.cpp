#include "router/changes/backlogs.h"

#include <algorithm>

#include "base/format/archive.h"
#include "base/hash/digest.h"
#include "router/ask_shard.h"
#include "runtime/fan_out.h"
#include "shard/placement.h"

namespace drumlin::router {
namespace {

constexpr size_t kBacklogsAtOnce = 16;  // shards
// A shard without a leader must not use up the caller's time for the others.
constexpr Duration kBacklogTimeout = 1s;

}  // namespace

Backlogs::Backlogs(Runtime& runtime, NodeId self, ShardClient& shards,
                   const replica::LocalReplicas& local, Buckets& buckets)
    : runtime_(runtime),
      self_(self),
      shards_(shards),
      local_(local),
      buckets_(buckets),
      known_(shards.shards()) {}

Result<std::shared_ptr<const Backlogs::Declared>> Backlogs::declared(Instant deadline) {
  DRUMLIN_ASSIGN(const Buckets::Records records, buckets_.all(deadline));
  if (declared_ && declared_->records == records) return declared_;
  Declared next{records, {}, {}};
  for (const shard::BucketRecord& bucket : *records) {
    const std::vector<std::string> names = shard::consumers_of(bucket);
    if (!visible(bucket.state) || names.empty()) continue;
    for (const std::string& name : names)
      next.consumers.emplace(bucket.name, name);
    for (uint32_t i = 0; i < bucket.partitions && next.shards.size() < known_.size(); ++i)
      next.shards.insert(shard::shard_of_partition(bucket.name, i, shards_.shards()));
  }
  declared_ = std::make_shared<const Declared>(std::move(next));
  return declared_;
}

const shard::BucketRecord* Backlogs::Declared::find(std::string_view bucket) const {
  const auto found = std::ranges::lower_bound(*records, bucket, {}, &shard::BucketRecord::name);
  return found != records->end() && found->name == bucket ? &*found : nullptr;
}

uint64_t Backlogs::leadership() const {
  std::string all;
  Writer writer(all);
  for (uint32_t shard = 0; shard < known_.size(); ++shard) {
    if (local_.leader(shard) != self_ || !local_.holds(shard)) continue;
    writer.u32(shard);
    writer.u64(local_.term(shard).value());
    writer.u64(local_.site(shard).revision);
  }
  return xxh3(all);
}

bool Backlogs::Behind::may_include(const std::string& bucket) const {
  const auto first = consumers.lower_bound({bucket, ""});
  return !complete || (first != consumers.end() && first->first == bucket);
}

// The result has the index of its first page, so a change between pages causes another refresh.
Status Backlogs::refresh(uint32_t shard, Instant deadline) {
  const auto read = [&](const shard::ListBacklogs& query) -> Result<shard::BacklogPage> {
    const Instant limit = std::min(deadline, after(runtime_.clock(), kBacklogTimeout));
    DRUMLIN_ASSIGN(const std::string bytes, ask_shard(shards_, shard, query, limit));
    return decode_value<shard::BacklogPage>(bytes, "list of backlogs");
  };
  const uint64_t known = known_[shard].applied;
  DRUMLIN_ASSIGN(shard::BacklogPage whole, read({{}, known}));
  if (whole.applied == known) return {};
  while (!whole.next.empty()) {
    DRUMLIN_ASSIGN(shard::BacklogPage page, read({whole.next}));
    std::ranges::move(page.consumers, std::back_inserter(whole.consumers));
    whole.next = std::move(page.next);
  }
  known_[shard] = std::move(whole);
  return {};
}

Backlogs::Behind Backlogs::behind(const Declared& among, Scope scope, Instant deadline) {
  Behind out;
  const auto add = [&](uint32_t shard) {
    out.consumers.insert(known_[shard].consumers.begin(), known_[shard].consumers.end());
  };
  std::vector<uint32_t> asked;
  for (const uint32_t shard : among.shards) {
    const bool leads = local_.leader(shard) == self_;
    if (leads && local_.applied(shard).value() == known_[shard].applied) {
      add(shard);
    } else if (leads || scope == Scope::kCluster) {
      asked.push_back(shard);
    }
  }
  fan_out(runtime_, "backlogs", asked.size(), kBacklogsAtOnce, [&](size_t i) {
    if (!refresh(asked[i], deadline).ok()) out.complete = false;
    add(asked[i]);
  });
  return out;
}

}  // namespace drumlin::router
