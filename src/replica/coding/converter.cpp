#include "replica/coding/converter.h"

#include <algorithm>

#include "replica/read_state.h"
#include "runtime/fan_out.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

constexpr size_t kBatchBodies = 64;
constexpr uint64_t kBatchBytes = 256 << 20;  // one body may exceed it
constexpr Duration kMinCountInterval = 1s;
constexpr int kCountShare = 20;  // counting takes at most this fraction of the time
constexpr Duration kUnreadablePause = 10s;

}  // namespace

// One pass over the rows from the cursor on. It runs in a job.
struct Converter::Scan {
  Goal goal;
  shard::Stripes stripes;
  LogIndex aged;
  std::map<uint64_t, Instant> skipped;
  bool counts = false;  // else it ends with the batch

  uint64_t cursor = 0;
  std::vector<shard::LargeBody> batch = {};
  uint64_t batch_bytes = 0;
  uint64_t first_young = UINT64_MAX;
  Backlog backlog = {};

  bool needs_conversion(const shard::LargeBody& body) const {
    if (!body.coded()) return goal.of_copies && body.size > goal.uncoded_bytes;
    const shard::StripeSet* const set = stripes.find(body.coding.set);
    return set != nullptr && set->scheme != goal.scheme;
  }

  // Drafts become bodies with the numbers that they have, so the cursor must not pass them.
  Status run(const kv::View& view, const shard::Keys& keys, LogIndex applied) {
    const auto rows =
        view.cursor(keys.large_body(cursor), shard::Keys::after_prefix(keys.large_bodies()));
    cursor = shard::body_number(applied + 1, Term());
    const auto drafts = view.cursor(keys.drafts(), shard::Keys::after_prefix(keys.drafts()));
    if (drafts->valid())
      cursor = std::min(cursor, Reader(drafts->key().substr(keys.drafts().size())).u64_be());
    DRUMLIN_TRY(drafts->status());
    for (; rows->valid(); rows->next()) {
      DRUMLIN_ASSIGN(shard::LargeBody body, shard::decode_large_body(rows->value()));
      if (!needs_conversion(body)) continue;
      cursor = std::min(cursor, body.number);
      ++backlog.bodies;
      backlog.bytes += body.size;
      backlog.copied_bytes += body.coded() ? 0 : body.size;
      const bool young = !body.coded() && shard::begun_at(body.number) > aged;
      if (young) first_young = std::min(first_young, body.number);
      const bool full = batch.size() >= kBatchBodies || batch_bytes >= kBatchBytes;
      if (full && !counts) break;
      if (full || young || skipped.contains(body.number)) continue;
      batch_bytes += body.size;
      batch.push_back(std::move(body));
    }
    return rows->status();
  }
};

Converter::Converter(CodingContext& context)
    : context_(context),
      converted_(context.parts.services.observer.metrics.counter(
          "drumlin_coding_converted_bytes_total",
          "Bytes of bodies that this node has turned into fragments")) {}

Result<std::vector<shard::LargeBody>> Converter::next_batch(const Goal& goal, LogIndex aged,
                                                            bool wanted) {
  const Instant began = context_.now();
  if (std::exchange(goal_, goal) != goal) {
    cursor_ = 0;
    counted_at_ = {};
    count_again_ = began;
  }
  const LogIndex applied = context_.group.applied();
  if (std::erase_if(unreadable_, [&](const auto& each) { return each.second <= began; }) > 0)
    drained_ = false;
  const bool counts = applied != counted_at_ && began >= count_again_;
  const bool has_aged = first_young_ != UINT64_MAX && shard::begun_at(first_young_) <= aged;
  if (!counts && (!wanted || (drained_ && !has_aged))) return std::vector<shard::LargeBody>();
  Scan scan{goal, context_.stripes, aged, unreadable_, counts, cursor_};
  DRUMLIN_TRY(read_state(context_.parts.services, context_.group,
                         [&](const kv::View& view, const shard::Keys& keys) {
                           return scan.run(view, keys, applied);
                         }));
  cursor_ = scan.cursor;
  first_young_ = scan.first_young;
  drained_ = scan.batch.empty();
  if (counts || drained_) {
    backlog_ = scan.backlog;
    counted_at_ = applied;
    count_again_ = began + std::max(kMinCountInterval, (context_.now() - began) * kCountShare);
  }
  if (!wanted) scan.batch.clear();
  return std::move(scan.batch);
}

Result<Stripe> Converter::make_stripe(const shard::LargeBody& body, const CodedBodyPtr& former,
                                      coding::Scheme scheme, uint32_t stripe) {
  const uint32_t count = chunks_in_stripe({scheme, body.size, body.chunk_bytes}, stripe);
  const ChunkId first{context_.shard(), body.number, stripe * scheme.data};
  auto read = results_of(
      context_.runtime(), "read to code", count, count,
      [parts = context_.parts, former, first, chunk_bytes = body.chunk_bytes,
       deadline = context_.deadline()](size_t i) {
        const ChunkId id{first.shard, first.body, first.number + static_cast<uint32_t>(i)};
        if (former == nullptr) return parts.chunks.read(id, 0, chunk_bytes);
        return parts.reader.read(former, uint64_t{id.number} * chunk_bytes, chunk_bytes, deadline);
      });
  std::vector<Blob> chunks;
  for (Result<Blob>& chunk : read) {
    DRUMLIN_TRY(chunk.status());
    chunks.push_back(std::move(*chunk));
  }
  Result<Stripe> out = Status(Code::kCancelled);
  context_.runtime().offload([&] { out = encode_stripe(body, scheme, stripe, chunks, buffers_); });
  return out;
}

// Returns when all holders have their fragments durable. It may be repeated.
Status Converter::finish_fragments(const CodedBodyPtr& body) {
  const size_t slots = body->layout.set.slots.size();
  return first_failure(results_of(context_.runtime(), "finish fragment", slots, slots,
                                  [&context = context_, body](size_t slot) {
                                    return context.finish_fragment(
                                        *body, static_cast<uint32_t>(slot),
                                        body->layout.set.slots[slot].holder);
                                  }));
}

// Stores all fragments under the open attempt, and returns the body as it will be coded.
Result<CodedBodyPtr> Converter::convert_body(const shard::LargeBody& body, bool& holders_failed) {
  const shard::StripeSet* const open = context_.stripes.find(context_.stripes.attempt_set);
  if (open == nullptr) return Status(Code::kAborted, "the attempt was dropped");
  const auto coded = std::make_shared<CodedBody>(CodedBody{context_.shard(), {body, *open}});
  const shard::StripeSet& set = coded->layout.set;
  const uint32_t stripes = coded->geometry().stripes();
  const uint32_t slots = set.scheme.slots();
  shard::Coding& coding = coded->layout.body.coding;
  coding = {context_.stripes.attempt, set.id, std::vector<uint32_t>(size_t{stripes} * slots)};
  CodedBodyPtr former;
  if (body.coded()) {
    DRUMLIN_ASSIGN(former, context_.coded_body(body.number));
    if (former == nullptr || former->layout.retired)
      return Status(Code::kNotFound, "the body is gone");
  }
  for (uint32_t number = 0; number < stripes; ++number) {
    DRUMLIN_TRY(
        context_.throttle(uint64_t{coded->geometry().cell_bytes(number)} * set.scheme.data));
    DRUMLIN_ASSIGN(Stripe made, make_stripe(body, former, set.scheme, number));
    for (uint32_t column = 0; column < slots; ++column)
      coding.crcs[size_t{column} * stripes + number] = made.crcs[column];
    const Status stored = first_failure(results_of(
        context_.runtime(), "store cell", slots, slots,
        [&context = context_, coded, stripe = std::make_shared<const Stripe>(std::move(made)),
         number](size_t i) {
          const auto slot = static_cast<uint32_t>(i);
          const uint32_t column = coded->layout.set.column_of(coded->layout.body.number, slot);
          return context.store_cell(*coded, slot, coded->layout.set.slots[slot].holder, number,
                                    stripe->crcs[column], stripe->cells[column]);
        }));
    holders_failed = !stored.ok();
    DRUMLIN_TRY(stored);
  }
  const Status durable = finish_fragments(coded);
  holders_failed = !durable.ok();
  DRUMLIN_TRY(durable);
  return CodedBodyPtr(coded);
}

Status Converter::convert(const std::vector<shard::LargeBody>& bodies,
                          const shard::StripeSet& set) {
  shard::BeginCoding begin;
  begin.set = set.id;
  begin.scheme = set.scheme;
  for (const shard::Slot& slot : set.slots)
    begin.nodes.push_back(slot.holder.node);
  shard::FinishCoding finish;
  DRUMLIN_ASSIGN(finish.attempt, context_.propose(std::move(begin)));
  Status failure;
  std::vector<std::pair<const shard::LargeBody*, CodedBodyPtr>> stored;
  for (const shard::LargeBody& body : bodies) {
    if (context_.stripes.attempt != finish.attempt || !context_.leads()) break;
    bool holders_failed = false;
    auto coded = convert_body(body, holders_failed);
    if (!coded.ok()) {
      context_.parts.services.observer.log.debug("coding", "a body cannot be coded now",
                                                 {{"shard", context_.group.id()},
                                                  {"body", shard::body_name(body.number)},
                                                  {"why", coded.status().message()}});
    }
    if (coded.ok()) {
      stored.emplace_back(&body, std::move(*coded));
    } else if (holders_failed) {
      context_.runtime().probe("coding.attempt_failed");
      failure = coded.status();
      break;
    } else {
      unreadable_[body.number] = context_.now() + kUnreadablePause;
    }
  }
  Backlog done;
  for (const auto& [body, coded] : stored) {
    // A holder may have lost a drive during the batch, and the copies are about to be deleted.
    if (const Status still = finish_fragments(coded); !still.ok()) {
      failure = still;
      break;
    }
    finish.bodies.push_back({body->number, coded->layout.body.coding.crcs});
    done = {done.bodies + 1, done.bytes + body->size,
            done.copied_bytes + (body->coded() ? 0 : body->size)};
  }
  DRUMLIN_TRY(context_.propose(std::move(finish)).status());
  if (done.bodies > 0) context_.runtime().probe("coding.converted");
  converted_.Increment(static_cast<double>(done.bytes));
  backlog_.bodies -= std::min(backlog_.bodies, done.bodies);
  backlog_.bytes -= std::min(backlog_.bytes, done.bytes);
  backlog_.copied_bytes -= std::min(backlog_.copied_bytes, done.copied_bytes);
  return failure;
}

}  // namespace drumlin::replica
