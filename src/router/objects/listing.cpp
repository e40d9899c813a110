// Listings of objects, merged from those of a bucket's partitions.
//
// Each partition answers at a different moment, but a listing must show all of a transaction or
// none of it. So an answer names the entries of other shards that must be visible with it
// (shard::Dependencies). A partition that answered before such an entry is asked again.
#include "router/objects/listing.h"

#include <algorithm>
#include <map>
#include <set>

#include "router/objects/merge.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/query.h"

namespace drumlin::router {
namespace {

using store::Call;
using store::Listing;

// How often partitions are asked again because of transactions that end meanwhile.
constexpr int kListRounds = 100;

std::set<uint32_t> all_partitions(const shard::BucketRecord& bucket) {
  std::set<uint32_t> out;
  for (uint32_t i = 0; i < bucket.partitions; ++i)
    out.insert(out.end(), i);
  return out;
}

}  // namespace

struct ListRequests::ListedPart {
  std::vector<shard::ListedKey> items;
  bool more = false;  // further items may follow the last
  uint64_t seen = 0;  // `seen` and `needs`: as in shard::ListPartitionReply
  std::vector<shard::PreparedAt> needs;
  Arena texts;  // of the items
  shard::ListedState state;
};

Result<ListRequests::ListedPart> ListRequests::part_in(const replica::QueryReply& answer,
                                                       const shard::BucketRecord& bucket,
                                                       const shard::ListPartition& list,
                                                       Instant deadline) {
  DRUMLIN_ASSIGN(shard::ListPartitionReply reply, shard::decode_list_partition_reply(answer.reply));
  DRUMLIN_TRY(refusal(reply.code, reply.detail, bucket.name));
  if (reply.detail == shard::Detail::kRowClosed)
    DRUMLIN_TRY(access_.check_unchanged(bucket, deadline));
  if (!answer.body.empty()) {
    const auto values = std::make_shared<const Blob>(answer.body);
    shard::take_values(list, values->view(), reply.items);
    reply.texts.keep(values);
  }
  const bool cut = reply.detail == shard::Detail::kCut;
  if (cut && reply.items.empty()) return Status(Code::kCorrupt, "a cut listing leads nowhere");
  bool more = cut || (!reply.items.empty() && reply.items.size() >= list.limit);
  // Earlier releases ignore the bound.
  const auto is_past = [&](const shard::ListedKey& item) { return item.key >= list.before; };
  if (!list.before.empty() && !list.descending && std::erase_if(reply.items, is_past) > 0)
    more = false;
  return ListedPart{std::move(reply.items), more,       reply.seen, std::move(reply.needs),
                    std::move(reply.texts), reply.state};
}

struct ListRequests::Listed {
  // The dependencies of one answer.
  struct Answer {
    uint32_t partition = 0;
    uint64_t seen = 0;
    std::vector<shard::PreparedAt> needs;
    shard::ListedState state;
  };

  Listed(const shard::BucketRecord& bucket, const store::ListObjects& request, uint32_t shards)
      : page(bucket.partitions, request.limit, !request.delimiter.empty(), request.descending,
             request.value_bytes != 0) {
    for (uint32_t i = 0; i < bucket.partitions; ++i)
      partition_in[shard::shard_of_partition(bucket.name, i, shards)].push_back(i);
  }
  void add(uint32_t partition, ListedPart part) {
    answers.push_back({partition, part.seen, std::move(part.needs), part.state});
    page.add(partition, std::move(part.items), part.more, part.texts);
  }
  // Partitions with an answer that lacks what another one shows.
  std::set<uint32_t> outdated() const {
    std::map<uint32_t, uint64_t> wanted;  // by partition
    for (const Answer& answer : answers) {
      for (const shard::PreparedAt& need : answer.needs) {
        const auto partitions = partition_in.find(need.shard);
        if (partitions == partition_in.end()) continue;
        for (const uint32_t partition : partitions->second)
          wanted[partition] = std::max(wanted[partition], need.index);
      }
    }
    std::set<uint32_t> out;
    for (const Answer& answer : answers) {
      const auto need = wanted.find(answer.partition);
      if (need != wanted.end() && answer.seen < need->second) out.insert(answer.partition);
    }
    return out;
  }
  void forget(uint32_t partition) {
    std::erase_if(answers, [&](const Answer& answer) { return answer.partition == partition; });
    page.forget(partition);
  }
  Collected take(uint32_t partitions) {
    Collected out{std::move(page).take(), std::vector<shard::ListedState>(partitions),
                  answers.size()};
    for (const Answer& answer : answers) {
      out.latest[answer.partition] = answer.state;
      out.unfinished = out.unfinished || answer.seen < answer.state.applied;
    }
    out.page.states = out.latest;
    for (auto answer = answers.rbegin(); answer != answers.rend(); ++answer)
      out.page.states[answer->partition] = answer->state;
    return out;
  }

  Page page;
  std::vector<Answer> answers;
  std::map<uint32_t, std::vector<uint32_t>> partition_in;  // by shard
};

// Adds the next items of some partitions. All must answer: a page with missing keys would be wrong.
Status ListRequests::list_partitions(const shard::BucketRecord& bucket,
                                     const store::ListObjects& request,
                                     const std::set<uint32_t>& partitions, size_t limit,
                                     Instant deadline, Listed& out) {
  shard::ListPartition list = store::query_of(request);
  list.bucket = bucket.name;
  list.incarnation = bucket.incarnation;
  list.epoch = bucket.epoch;
  list.limit = static_cast<uint32_t>(limit);
  // Twice the partition's share of the page. Values beyond that are read when the page is known.
  list.value_bytes = std::min(request.value_bytes, 2 * request.value_bytes / bucket.partitions);
  if (list.value_bytes != 0 && runtime_.buggify("router.small_share_of_values"))
    list.value_bytes = 1;
  std::vector<uint32_t> shards;
  shards.reserve(partitions.size());
  for (const uint32_t partition : partitions)
    shards.push_back(shard::shard_of_partition(bucket.name, partition, shards_.shards()));
  const auto answers = shards_.read_nearby(shards, shard::encode_query(list), deadline);
  auto partition = partitions.begin();
  for (const Result<replica::QueryReply>& answer : answers) {
    DRUMLIN_TRY(answer.status());
    DRUMLIN_ASSIGN(ListedPart part, part_in(*answer, bucket, list, deadline));
    out.add(*partition++, std::move(part));
  }
  return {};
}

Result<ListRequests::Collected> ListRequests::list_all(const shard::BucketRecord& bucket,
                                                       const store::ListObjects& request,
                                                       Instant deadline) {
  Listed out(bucket, request, shards_.shards());
  // In simulations small pages, too, need several queries of a partition.
  const auto asked = [this](size_t keys) {
    return std::min(keys, runtime_.buggify("router.few_keys_asked", keys, size_t{1}, size_t{3}));
  };
  std::set<uint32_t> next = all_partitions(bucket);
  for (int round = 0; round < kListRounds; ++round) {
    DRUMLIN_TRY(list_partitions(bucket, request, next, asked(out.page.quota()), deadline, out));
    while (const auto partition = out.page.wants()) {
      store::ListObjects rest = request;
      rest.after = out.page.last_of(*partition).key;
      rest.after_is_prefix = out.page.last_of(*partition).common_prefix;
      if (const auto& version = out.page.last_of(*partition).of) {
        rest.versions = shard::ListPartition::Versions{version->rank, {}};
      } else if (rest.versions) {
        rest.versions.emplace();
      }
      DRUMLIN_TRY(list_partitions(bucket, rest, {static_cast<uint32_t>(*partition)},
                                  asked(out.page.refill()), deadline, out));
    }
    // list_keys() makes a stricter check of a consistent page, and has a limit of its own.
    next = request.locked || request.consistent ? std::set<uint32_t>() : out.outdated();
    if (next.empty()) return out.take(bucket.partitions);
    runtime_.probe("router.transaction_during_listing");
    for (const uint32_t partition : next)
      out.forget(partition);
  }
  return Status(Code::kExhausted, "transactions change the listed objects all the time");
}

// Like a list, this waits for the transactions that write to the range.
Result<std::vector<shard::ListedState>> ListRequests::states_of(const shard::BucketRecord& bucket,
                                                                const store::ListObjects& request,
                                                                Instant deadline) {
  Listed out(bucket, request, shards_.shards());
  DRUMLIN_TRY(list_partitions(bucket, request, all_partitions(bucket), 0, deadline, out));
  return out.take(bucket.partitions).latest;
}

Result<Listing> ListRequests::on(store::ListObjects& request, const Call& call) {
  return access_.with_bucket<Listing>(
      request.bucket, {}, call, [&](const auto& record) -> Result<Listing> {
        if (shard::is_namespace(record.name) && request.search.empty() && !request.versions)
          return list_keys(record, request, call);
        store::ListObjects asked = request;
        if (record.versioning() == shard::Versioning::kNever) asked.versions.reset();
        DRUMLIN_ASSIGN(Collected out, list_all(record, asked, call.deadline));
        out.page.owner = record.owner;
        return std::move(out.page);
      });
}

}  // namespace drumlin::router
