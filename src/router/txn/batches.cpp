// Batches: operations that are applied one by one, in each shard in their order.
#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include "base/codec.h"
#include "router/txn/operations.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"
#include "store/request_digest.h"

namespace drumlin::router {
namespace {

constexpr size_t kBatchesAtOnce = 16;
// A retry replays the refused rounds of all earlier attempts, and needs further ones of its own.
constexpr int kRoundsWithId = 32;

Status partly_done(const Status& why) {
  return {Code::kOutcomeUnknown, "only a part is done: " + why.message()};
}

// The failure of a batch whose shards gave these replies. Only kOutcomeUnknown allows an effect.
Status failure_of_batch(const std::vector<Result<shard::Reply>>& replies) {
  const auto failed = std::ranges::find_if_not(replies, &Result<shard::Reply>::ok);
  if (failed == replies.end()) return {};
  if (std::ranges::any_of(replies, &Result<shard::Reply>::ok)) return partly_done(failed->status());
  const auto unknown = std::ranges::find_if(
      replies, [](const Result<shard::Reply>& reply) { return reply.is(Code::kOutcomeUnknown); });
  return (unknown == replies.end() ? failed : unknown)->status();
}

// The idempotency key of one entry of a batch. A client's retry gets the same results, including
// those that cause another round, so it sends the same entries. For that, all attempts must count
// their rounds with the same number of partitions.
shard::RequestDigest entry_name(shard::RequestDigest request, int round,
                                std::span<const size_t> places) {
  if (!request) return {};
  std::string bytes;
  Writer writer(bytes);
  writer.u64(request.high);
  writer.u64(request.low);
  writer.u32(static_cast<uint32_t>(round));
  for (const size_t place : places)
    writer.u64(place);
  return store::digest_of({{}, bytes, "entry of a batch", {}, {}, {}}, {});
}

// Moves the operations of one entry out of the part.
std::vector<shard::Operation> take_entry(Part& part, size_t first, size_t end) {
  if (first == 0 && end == part.places.size()) return std::move(part.operations);
  const auto entry = std::span(part.operations).first(end).subspan(first);
  return {std::make_move_iterator(entry.begin()), std::make_move_iterator(entry.end())};
}

// The reply to an earlier attempt of an entry, or else `refusal`.
Result<shard::Reply> first_reply(ShardClient& shards, uint32_t shard, shard::RequestDigest name,
                                 const Status& refusal, Instant deadline) {
  DRUMLIN_ASSIGN(const auto first, stored_outcome(shards, shard, name, deadline));
  if (first.state != shard::GetOutcomeReply::State::kAnswered) return refusal;
  return shard::decode_reply(first.reply);
}

// The reply has the results of all entries. With a `refusal`, it only collects stored replies.
Result<shard::Reply> write_batch(ShardClient& shards, uint32_t shard, Part& part,
                                 shard::RequestDigest request, int round, const Status& refusal,
                                 Instant deadline) {
  part.entry_ends.push_back(part.operations.size());
  shard::Reply all;
  for (const size_t end : part.entry_ends) {
    const size_t first = all.results.size();
    const auto places = std::span(part.places).first(end).subspan(all.results.size());
    const shard::RequestDigest name = entry_name(request, round, places);
    shard::Command command = command_of(shard::Batch{take_entry(part, first, end), false, name});
    command.author = part.author;
    auto reply = refusal.ok() ? shards.write(shard, command, deadline)
                              : first_reply(shards, shard, name, refusal, deadline);
    if (!reply.ok() && first > 0) return partly_done(reply.status());
    DRUMLIN_TRY(reply.status());
    if (first == 0) all.results = std::move(reply->results);
    if (first > 0)
      all.results.insert(all.results.end(), reply->results.begin(), reply->results.end());
    all.results.resize(end);
  }
  return all;
}

}  // namespace

// A shard stores its refusal under the name of the entry. So a round is not spent on partitions
// that a deletion has closed in the last one, and that may still be closed.
Status TransactionRequests::prepare_closed(const std::vector<store::Operation>& operations,
                                           const std::vector<shard::OperationResult>& last,
                                           Parts& parts, Instant deadline) {
  std::map<std::string, std::set<uint32_t>> closed;  // shards, by bucket
  for (size_t i = 0; i < operations.size(); ++i) {
    if (last[i].detail != shard::Detail::kRowClosed) continue;
    const store::Operation& op = operations[i];
    closed[op.bucket].insert(access_.shard_of(parts.records.at(op.bucket), op.key));
  }
  for (const auto& [bucket, shards] : closed) {
    const shard::BucketRecord& record = parts.records.at(bucket);
    if (record.state == shard::BucketState::kDeleting) parts.refusal = too_many_changes();
    DRUMLIN_TRY(buckets_.complete_change_in(record, shards, deadline));
  }
  return {};
}

Result<store::Transacted> TransactionRequests::on(store::RunBatch& request,
                                                  const store::Call& call) {
  if (std::any_of(request.operations.begin(), request.operations.end(), has_source)) {
    return Status(Code::kInvalidArgument,
                  "a batch does not copy, move or describe objects: use a transaction");
  }
  store::Transacted out;
  const Purpose purpose = request.request ? Purpose::kRepeatableBatch : Purpose::kBatch;
  if (request.only_check) {
    DRUMLIN_ASSIGN(const Parts parts, parts_of(request.operations, call, /*fresh=*/false, purpose));
    out.indexed_bytes = parts.indexed_bytes;
    return out;
  }
  // Operations that a shard has refused because of a stale record are sent again.
  std::vector<size_t> rest;
  int round = 0;
  const auto start = [&] {
    out.results.assign(request.operations.size(), {});
    rest.resize(request.operations.size());
    std::iota(rest.begin(), rest.end(), size_t{0});
    round = 0;
  };
  const bool may_start_over = request.request && !has_several_buckets(request.operations);
  uint32_t partitions = 0;
  const auto in_bucket = [](const store::Operation& op) { return !shard::is_namespace(op.bucket); };
  const bool may_encrypt = std::ranges::any_of(request.operations, in_bucket);
  const auto run_round = [&](bool fresh) -> Status {
    // A later round needs the operations as they were before they were encrypted.
    std::vector<store::Operation> copies;
    for (size_t i = 0; i < rest.size() && (may_encrypt || round > 0); ++i)
      copies.push_back(request.operations[rest[i]]);
    DRUMLIN_TRY(encrypt_all(copies, call));
    DRUMLIN_ASSIGN(Parts parts,
                   parts_of(copies.empty() ? request.operations : copies, call, fresh, purpose));
    if (may_start_over) {
      // The rounds so far went by the record of a deleted bucket, which another attempt never had.
      const uint32_t now = parts.records.begin()->second.partitions;
      if (std::exchange(partitions, now) != now && round > 0) {
        start();
        return {};
      }
    }
    if (request.request && round > 0)
      DRUMLIN_TRY(prepare_closed(request.operations, out.results, parts, call.deadline));
    std::vector<std::pair<uint32_t, Part>> each(std::make_move_iterator(parts.by_shard.begin()),
                                                std::make_move_iterator(parts.by_shard.end()));
    std::vector<Result<shard::Reply>> replies(each.size(), Status(Code::kCancelled));
    fan_out(runtime_, "batch", each.size(), kBatchesAtOnce, [&](size_t i) {
      auto& [shard, part] = each[i];
      for (size_t& place : part.places)
        place = rest[place];
      replies[i] =
          write_batch(shards_, shard, part, request.request, round, parts.refusal, call.deadline);
    });
    DRUMLIN_TRY(failure_of_batch(replies));
    rest.clear();
    for (size_t i = 0; i < each.size(); ++i) {
      const std::vector<size_t>& places = each[i].second.places;
      put_results(*replies[i], places, out);
      for (const size_t place : places) {
        if (stale(out.results[place])) rest.push_back(place);
      }
    }
    ++round;
    return {};
  };
  start();
  const int max_tries = request.request ? kRoundsWithId : kFreshRecords;
  bool some_done = false;
  for (int tries = 0; !rest.empty(); ++tries) {
    const Status failure = tries < max_tries ? run_round(/*fresh=*/tries > 0) : too_many_changes();
    some_done = some_done || rest.size() < request.operations.size();
    if (failure.ok()) continue;
    return some_done && !failure.is(Code::kOutcomeUnknown) ? partly_done(failure) : failure;
  }
  return out;
}

}  // namespace drumlin::router
