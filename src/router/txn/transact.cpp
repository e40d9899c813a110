// Transactions, from a client's request to its answer. A request is repeated in four nested loops:
//
//   transact_with_sources()    while a source of a copy or move has changed since it was read
//   transact_with()            while a shard finds the record of a bucket outdated
//   Transactions::try_until()  while another transaction holds a key, or a resolver has aborted it
//   retry_until_answered()     each step after the votes, until it is answered
//
// The outer three repeat only attempts that are known to have aborted.
#include <algorithm>
#include <span>

#include "router/objects/large.h"
#include "router/txn/copy_sources.h"
#include "router/txn/locked_ranges.h"
#include "router/txn/operations.h"
#include "router/txn/transactions.h"

namespace drumlin::router {
namespace {

// How often the sources of a transaction may change while it is prepared.
constexpr int kSourceRounds = 20;

}  // namespace

// The answer to the client, with results in the order of the request.
store::Transacted TransactionRequests::transacted(std::vector<shard::OperationResult> results,
                                                  Transactions::Ranges ranges, std::string note) {
  store::Transacted out;
  out.note = std::move(note);
  for (const shard::OperationResult& each : results) {
    if (out.outcome == Code::kOk) out.outcome = each.code;
  }
  for (const store::RangeResult& each : ranges) {
    if (each.state == store::RangeResult::State::kFails) out.outcome = Code::kFailedPrecondition;
  }
  out.results = std::move(results);
  out.ranges = std::move(ranges);
  return out;
}

struct TransactionRequests::Results {
  std::vector<shard::OperationResult> each;
  Transactions::Ranges ranges = {};
  std::string answer = {};  // instead: the answer stored under the name, without source checks
};

Result<store::Transacted> TransactionRequests::on(store::Transact& request,
                                                  const store::Call& call) {
  if (!request.refusal.ok()) return first_answer_or(request.refusal, request, call);
  auto out = transact_with_sources(request, call);
  if (!out.ok()) return first_answer_or(out.status(), request, call);
  return out;
}

Result<store::Transacted> TransactionRequests::transact_with_sources(store::Transact& request,
                                                                     const store::Call& call) {
  if (request.note_level != 0) DRUMLIN_TRY(levels_.require(request.note_level));
  const auto explanation = request.explain ? std::make_shared<Explanation>(runtime_) : nullptr;
  CopySources sources(runtime_, store_, call);
  const bool reads = std::any_of(request.operations.begin(), request.operations.end(), has_source);
  for (int round = 0; round < kSourceRounds; ++round) {
    std::vector<store::Operation> completed;
    if (reads) {
      DRUMLIN_ASSIGN(completed, sources.complete(request.operations));
    }
    // Without sources there is only one round.
    std::vector<store::Operation>& all = reads ? completed : request.operations;
    DRUMLIN_TRY(encrypt_all(all, call));
    DRUMLIN_ASSIGN(auto out,
                   transact_with(sources.source_checks(), all, request, explanation,
                                 {reads ? sources.deadline() : call.deadline, call.access}));
    if (out) {
      if (explanation != nullptr) out->steps = explanation->steps();
      return std::move(*out);
    }
    runtime_.probe("router.source_changed");
  }
  return Status(Code::kExhausted, "others change the sources of the transaction all the time");
}

// nullopt: the sources must be read again, because one has changed or its copy is gone.
Result<std::optional<store::Transacted>> TransactionRequests::transact_with(
    SourceChecks& source_checks, const std::vector<store::Operation>& all,
    const store::Transact& request, const std::shared_ptr<Explanation>& explanation,
    const store::Call& call) {
  for (int round = 0; round < kFreshRecords; ++round) {
    DRUMLIN_ASSIGN(Parts parts, parts_of(all, call, /*fresh=*/round > 0, Purpose::kTransaction));
    DRUMLIN_TRY(add_ranges(request.ranges, call, /*fresh=*/round > 0, parts));
    DRUMLIN_ASSIGN(auto results,
                   transact(std::move(parts), all, request, source_checks, explanation, call));
    if (!results.answer.empty()) {
      DRUMLIN_ASSIGN(auto first, checked_answer(results.answer, request, call));
      return std::optional(std::move(first));
    }
    const bool given_up =
        std::any_of(results.each.begin(), results.each.end(),
                    [](const auto& each) { return each.detail == shard::Detail::kNoBody; });
    // An attempt that was aborted after its Prepare has deleted the drafts.
    if (given_up && std::ranges::any_of(request.operations, has_source))
      return std::optional<store::Transacted>();
    if (given_up) return Status(Code::kUnavailable, "the body was given up before it was used");
    if (std::any_of(results.each.begin(), results.each.end(), stale)) continue;
    source_checks.note(results.each);
    auto visible = source_checks.client_results(std::move(results.each));
    if (!visible) return std::optional<store::Transacted>();
    results.ranges.resize(request.ranges.size());
    return std::optional(transacted(std::move(*visible), std::move(results.ranges)));
  }
  return too_many_changes();
}

// Objects own these bodies now, so EndBody must not drop them.
void TransactionRequests::mark_drafts_used(const std::vector<store::Operation>& all) {
  for (const store::Operation& op : all) {
    for (const store::LargePiece& piece : op.large) {
      if (!piece.draft) continue;
      const auto draft = large_.open_draft(*piece.draft);
      if (draft.ok()) (*draft)->used = true;
    }
  }
}

Result<TransactionRequests::Results> TransactionRequests::transact(
    Parts parts, const std::vector<store::Operation>& all, const store::Transact& request,
    const SourceChecks& source_checks, const std::shared_ptr<Explanation>& explanation,
    const store::Call& call) {
  const Instant deadline = call.deadline;
  const shard::RequestDigest name = request.name;
  store::Transacted out;
  const shard::OperationResult skipped{.skipped = true};
  out.results.resize(all.size(), skipped);
  if (parts.by_shard.empty() && !name) return Results{std::move(out.results)};
  if (parts.by_shard.size() == 1 && !name && request.ranges.empty()) {
    auto& [shard, part] = *parts.by_shard.begin();
    DRUMLIN_ASSIGN(const shard::Reply reply,
                   transactions_.run_in_one(shard, std::move(part.operations),
                                            std::move(part.author), explanation.get(), deadline));
    put_results(reply, part.places, out);
    if (reply.code == Code::kOk) mark_drafts_used(all);
    return Results{std::move(out.results)};
  }
  std::map<uint32_t, std::vector<size_t>> places;  // by shard
  for (const auto& [shard, part] : parts.by_shard)
    places[shard] = part.places;
  auto work = std::make_shared<Transactions::Work>();
  for (const store::Operation& each : all)
    work->bodies.push_back(each.body);
  for (auto& [shard, part] : parts.by_shard) {
    work->parts.emplace(shard, std::move(part.operations));
    work->authors.emplace(shard, std::move(part.author));
  }
  work->anchor = name ? anchor_of(name) : parts.by_shard.begin()->first;
  work->explanation = explanation;
  if (!request.ranges.empty())
    work->read_ranges = [&] { return read_locked_ranges(store_, access_, request, all, call); };
  if (name) {
    work->request = name;
    work->parts.try_emplace(work->anchor);
    places.try_emplace(work->anchor);
    work->answer = [places, empty = out, skipped, source_checks, note = request.note,
                    read_checks = request.read_checks, count = request.ranges.size()](
                       const Transactions::Votes& votes, Transactions::Ranges ranges) {
      store::Transacted each = empty;
      for (const auto& [shard, vote] : votes)
        put_results(vote, places.at(shard), each);
      // An outdated bucket record, beside a failed condition, is no second failed condition.
      std::ranges::replace_if(each.results, stale, skipped);
      auto visible = source_checks.client_results(std::move(each.results));
      const auto failed = [](const shard::OperationResult& one) { return one.code != Code::kOk; };
      if (!visible || std::ranges::any_of(std::span(*visible).last(read_checks), failed))
        return std::string();
      ranges.resize(count);
      return shard::encode(shard::NamedAnswer{std::move(*visible), note, store::encode(ranges)});
    };
  }
  DRUMLIN_ASSIGN(Transactions::Ended ended, transactions_.run(work, deadline));
  if (!ended.answer.empty()) return Results{{}, {}, std::move(ended.answer)};
  if (ended.committed) mark_drafts_used(all);
  Status failed(Code::kUnavailable, "the transaction was not carried out");
  for (const auto& [shard, vote] : ended.votes) {
    put_results(vote, places.at(shard), out);
    // The locks of ranges have no place among the results.
    const auto outdated = std::ranges::find_if(vote.results, stale);
    if (outdated != vote.results.end() && !request.ranges.empty()) return Results{{*outdated}};
    if (ended.committed || vote.code == Code::kOk || Transactions::is_retryable(vote)) continue;
    if (vote.results.empty()) {
      failed = Status(vote.code, vote.message);  // that shard could not be asked
    } else if (out.outcome == Code::kOk) {
      out.outcome = vote.code;
    }
  }
  if (!ended.committed && out.outcome == Code::kOk && ended.ranges.empty()) return failed;
  return Results{std::move(out.results), std::move(ended.ranges)};
}

}  // namespace drumlin::router
