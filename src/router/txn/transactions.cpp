#include "router/txn/transactions.h"

#include <algorithm>
#include <utility>

#include "runtime/sync.h"

namespace drumlin::router {
namespace {

using txn::Send;
using txn::Sends;
using txn::Vote;

// How long a coordinator repeats a step that gets no answer. After some seconds the leaders of
// the shards may end the transaction, too.
constexpr Duration kRetryFor = 5s;
constexpr Duration kAttempt = 2s;
// How long a staged attempt waits for its votes. The next attempt waits until the deadline.
constexpr Duration kStagedVotes = 2s;
constexpr Duration kContention = 500ms;
constexpr Duration kScanEvery = 250ms;
constexpr size_t kForgetAtOnce = 64;
// How long a client that wants an explanation waits for the steps after the decision.
constexpr Duration kLastSteps = 2s;

Vote vote_of(const Result<shard::Reply>& reply) {
  if (reply.ok()) {
    if (reply->detail == shard::Detail::kAnswered) return Vote::kNo;
    if (reply->code == Code::kOk) return Vote::kYes;
    return reply->detail == shard::Detail::kSession ? Vote::kUnclear : Vote::kNo;
  }
  return reply.is(Code::kOutcomeUnknown) ? Vote::kUnclear : Vote::kNo;
}

std::vector<shard::PreparedAt> prepared_by(const Transactions::Votes& votes) {
  std::vector<shard::PreparedAt> out;
  for (const auto& [shard, vote] : votes) {
    if (vote.code == Code::kOk) out.push_back({shard, vote.version});
  }
  return out;
}

bool has_drafts(const Transactions::Work& work) {
  return std::ranges::any_of(work.parts, [](const auto& part) {
    return std::ranges::any_of(part.second, [](const auto& op) { return !op.large.empty(); });
  });
}

// Of a transaction that commits.
WallTime date_of(const Transactions::Votes& votes) {
  WallTime out = votes.begin()->second.date;
  for (const auto& [shard, vote] : votes) {
    DRUMLIN_CHECK(vote.code == Code::kOk, shard);
    out = shard::later_date(out, vote.date);
  }
  return out;
}

shard::Reply refusal_of(const Status& status) {
  shard::Reply out;
  out.code = status.code();
  out.message = status.message();
  if (status.is(Code::kAborted)) out.detail = shard::Detail::kConflict;  // see Group::propose()
  return out;
}

bool any_fails(const Transactions::Ranges& ranges) {
  return std::ranges::count(ranges, store::RangeResult::State::kFails, &store::RangeResult::state) >
         0;
}

store::TransactionStep::What name_of(Send::What what) {
  using What = store::TransactionStep::What;
  switch (what) {
    case Send::What::kPrepare:
      return What::kPrepare;
    case Send::What::kFence:
      return What::kFence;
    case Send::What::kDecide:
      return What::kDecide;
    case Send::What::kFinish:
      return What::kFinish;
    case Send::What::kForget:
      return What::kForget;
    case Send::What::kAsk:
    case Send::What::kReadRanges:
      break;  // a coordinator sends neither to a shard
  }
  DRUMLIN_UNREACHABLE("a step of a transaction");
}

}  // namespace

// One attempt. Shared by the fibers that take its steps.
struct Transactions::Run {
  Run(Runtime& runtime, ShardClient& shards, std::shared_ptr<const Work> what, Origin origin,
      bool order, bool stages, Instant until)
      : work(std::move(what)),
        in_order(order),
        staged(stages),
        dies_after_answer(stages && runtime.buggify("router.coordinator_dies_after_answer")),
        deadline(until),
        decision(shards.take_ticket(work->anchor)),
        changed(runtime.scheduler(), runtime.clock()),
        coordinator(shards_of(*work), work->anchor, order, stages, work->read_ranges != nullptr) {
    for (const auto& [shard, part] : work->parts)
      tickets.emplace(shard, shards.take_ticket(shard));
    id = {work->anchor, origin.node.value(), origin.boot, tickets.at(work->anchor).number()};
    if (work->explanation != nullptr) attempt = work->explanation->next_attempt();
  }
  static std::vector<uint32_t> shards_of(const Work& work) {
    std::vector<uint32_t> out;
    for (const auto& [shard, part] : work.parts)
      out.push_back(shard);
    return out;
  }

  const std::shared_ptr<const Work> work;
  const bool in_order;
  const bool staged;
  const bool dies_after_answer;  // in simulations: no shard learns of the commit
  const Instant deadline;
  txn::TransactionId id;
  uint32_t attempt = 0;                                     // for the explanation
  std::map<uint32_t, ShardClient::SequenceTicket> tickets;  // to prepare
  ShardClient::SequenceTicket decision;
  Votes votes;
  bool reads_ranges = false;  // the client's fiber is to take that step
  Ranges ranges;
  shard::Reply answered;  // kAnswered: the anchor's stored answer for the client's name
  WaitQueue changed;
  txn::Coordinator coordinator;
};

Transactions::Transactions(Runtime& runtime, observe::Observer observer, Origin origin,
                           ShardClient& shards, replica::LocalReplicas& local,
                           const FeatureLevels& levels)
    : runtime_(runtime),
      origin_(origin),
      shards_(shards),
      local_(local),
      levels_(levels),
      recovery_(runtime, observer, shards, local),
      in_one_shard_(observer.metrics.counter(
          "drumlin_transactions_one_shard_total",
          "Transactions that were committed in a single shard, with one entry")),
      committed_(observer.metrics.counter("drumlin_transactions_total",
                                          "Transactions over several shards that were committed")),
      repeated_(observer.metrics.counter("drumlin_transaction_retries_total",
                                         "Attempts of transactions beyond the first")),
      conflicts_(observer.metrics.counter(
          "drumlin_transaction_conflicts_total",
          "Attempts of transactions that met a key of another transaction, and were repeated")),
      fenced_(observer.metrics.counter(
          "drumlin_transactions_fenced_total",
          "Attempts that shards have given up because they took this node for dead")) {}

void Transactions::start() {
  runtime_.spawn("transactions", [this] {
    while (runtime_.sleep_for(kScanEvery, &stopping_).ok()) {
      recovery_.scan();
      forget();
    }
  });
}

Result<shard::Reply> Transactions::run_in_one(uint32_t shard,
                                              std::vector<shard::Operation> operations,
                                              shard::Author author, Explanation* explanation,
                                              Instant deadline) {
  const Instant sent = runtime_.clock().now();
  shard::Command command = command_of(shard::Batch{std::move(operations), true, {}});
  command.author = std::move(author);
  auto reply = shards_.write(shards_.take_ticket(shard), std::move(command), deadline);
  if (reply.ok() && reply->code == Code::kOk) in_one_shard_.Increment();
  if (explanation != nullptr) {
    store::TransactionStep step;
    step.what = store::TransactionStep::What::kWrite;
    step.shard = shard;
    step.attempt = explanation->next_attempt();
    explanation->add(step, sent, reply.ok() ? &*reply : nullptr);
  }
  return reply;
}

Result<Transactions::Ended> Transactions::run(const std::shared_ptr<const Work>& work,
                                              Instant deadline) {
  auto ended = try_until(work, deadline);
  if (work->explanation != nullptr) {
    work->explanation->settle(std::min(deadline, after(runtime_.clock(), kLastSteps)));
  }
  return ended;
}

Result<Transactions::Ended> Transactions::try_until(const std::shared_ptr<const Work>& work,
                                                    Instant deadline) {
  for (;;) {
    DRUMLIN_ASSIGN(Ended ended, try_once(work, deadline));
    if (ended.committed) committed_.Increment();
    if (ended.committed || !ended.answer.empty()) return ended;
    const bool refused = std::any_of(ended.votes.begin(), ended.votes.end(), [](const auto& vote) {
      return vote.second.code != Code::kOk && !is_retryable(vote.second);
    });
    if (refused || any_fails(ended.ranges))
      return record_refusal(*work, std::move(ended), deadline);
    // Another transaction had locked a key, or a resolver has aborted this attempt.
    const bool conflict = std::any_of(ended.votes.begin(), ended.votes.end(), [](const auto& vote) {
      return vote.second.detail == shard::Detail::kConflict;
    });
    (conflict ? conflicts_ : fenced_).Increment();
    remember_conflict(*work);
    if (runtime_.clock().now() >= deadline || stopping_.cancelled()) {
      return Status(Code::kUnavailable, "other transactions hold the keys");
    }
    repeated_.Increment();
  }
}

// A refusal is stored, too: a retry under the same name must not succeed.
Result<Transactions::Ended> Transactions::record_refusal(const Work& work, Ended ended,
                                                         Instant deadline) {
  // Only failed conditions are final, also if another shard could not be asked: the client is told
  // of them either way. Other refusals, such as a stale bucket record, are not.
  const bool by_conditions = std::ranges::any_of(ended.votes, [](const auto& vote) {
    return vote.second.detail == shard::Detail::kCondition ||
           vote.second.detail == shard::Detail::kNotANumber;
  });
  const bool is_final = work.request && (by_conditions || any_fails(ended.ranges));
  const std::string named_answer =
      is_final ? work.answer(ended.votes, ended.ranges) : std::string();
  if (named_answer.empty()) return ended;
  const Instant sent = runtime_.clock().now();
  DRUMLIN_ASSIGN(
      const shard::Reply reply,
      shards_.write(work.anchor, command_of(shard::Decide::to_remember(work.request, named_answer)),
                    deadline));
  if (work.explanation != nullptr) {
    store::TransactionStep step;
    step.what = store::TransactionStep::What::kDecide;
    step.shard = work.anchor;
    step.attempt = work.explanation->attempts();
    step.commit = false;
    work.explanation->add(step, sent, &reply);
  }
  ended.committed = reply.code == Code::kOk;
  ended.answer = reply.message;
  return ended;
}

bool Transactions::contended(const Work& work) const {
  const Instant now = runtime_.clock().now();
  return std::any_of(work.parts.begin(), work.parts.end(), [&](const auto& part) {
    const auto until = contended_until_.find(part.first);
    return until != contended_until_.end() && until->second > now;
  });
}

void Transactions::remember_conflict(const Work& work) {
  for (const auto& [shard, part] : work.parts)
    contended_until_[shard] = after(runtime_.clock(), kContention);
}

// Named transactions and those with ranges are never staged: recovery could not store their answer
// or read their ranges.
bool Transactions::may_stage(const Work& work) const {
  if (work.request || work.read_ranges || !levels_.all_serve(shard::kKeyPrimitives)) return false;
  if (runtime_.buggify("router.not_staged")) return false;
  return std::ranges::all_of(work.parts, [this](const auto& part) {
    return !local_.holds(part.first) || local_.shard_level(part.first) >= shard::kKeyPrimitives;
  });
}

// Runs in the client's fiber, because Work::read_ranges refers to its stack.
Status Transactions::read_ranges(const RunPtr& run) {
  run->reads_ranges = false;
  auto ranges = run->work->read_ranges();
  if (!ranges.ok()) {
    send_all(run, run->coordinator.give_up());
    return ranges.status();
  }
  run->ranges = std::move(*ranges);
  send_all(run, run->coordinator.ranges_read(!any_fails(run->ranges)));
  return {};
}

Result<Transactions::Ended> Transactions::try_once(const std::shared_ptr<const Work>& work,
                                                   Instant deadline) {
  // A Prepare takes its drafts and an abort deletes them, so such an attempt cannot be repeated
  // after a conflict. It waits for its locks instead.
  const bool in_order = contended(*work) || has_drafts(*work);
  const auto run = std::make_shared<Run>(runtime_, shards_, work, origin_, in_order,
                                         !in_order && may_stage(*work), deadline);
  send_all(run, run->coordinator.start());
  while (run->coordinator.outcome() == txn::Outcome::kOpen) {
    if (run->reads_ranges) DRUMLIN_TRY(read_ranges(run));
    if (run->changed.wait(deadline, &stopping_) == Wake::kNotified) continue;
    // The last answer may have come between the deadline and this fiber's turn.
    if (run->coordinator.outcome() != txn::Outcome::kOpen) break;
    send_all(run, run->coordinator.give_up());
    if (run->coordinator.outcome() == txn::Outcome::kOpen) {
      return Status(Code::kOutcomeUnknown, "the transaction was not decided in time");
    }
    return Status(Code::kUnavailable, "not all shards of the transaction answered in time");
  }
  const bool answered = run->answered.detail == shard::Detail::kAnswered;
  return Ended{answered ? run->answered.code == Code::kOk
                        : run->coordinator.outcome() == txn::Outcome::kCommitted,
               run->votes, run->answered.message, run->ranges};
}

// Each step has a fiber of its own, so that the client does not wait for the last ones.
void Transactions::send_all(const RunPtr& run, const Sends& sends) {
  Explanation* const explanation = run->work->explanation.get();
  for (const Send& send : sends) {
    if (send.what == Send::What::kReadRanges) {
      run->reads_ranges = true;
      continue;
    }
    if (explanation != nullptr) explanation->begin();
    runtime_.spawn("transaction", [this, run, send, explanation] {
      const Sends next = perform(*run, send);
      run->changed.notify_all();
      send_all(run, next);
      if (explanation != nullptr) explanation->end();
    });
  }
}

// Repeats a write until it is answered. nullopt: the transaction is left to the resolvers.
template <typename Write>
std::optional<shard::Reply> Transactions::retry_until_answered(Write&& write) {
  const Instant until = after(runtime_.clock(), kRetryFor);
  do {
    Result<shard::Reply> reply = write(after(runtime_.clock(), kAttempt));
    if (reply.ok()) return std::move(*reply);
    if (!runtime_.sleep_for(10ms, &stopping_).ok()) break;
  } while (runtime_.clock().now() < until);
  return std::nullopt;
}

Sends Transactions::perform(Run& run, const Send& send) {
  // Simulates a coordinator that fails between any two steps.
  if (runtime_.buggify("router.coordinator_dies")) return {};
  if (run.dies_after_answer && send.what == Send::What::kFinish && send.commit) return {};
  const Instant sent = runtime_.clock().now();
  std::optional<shard::Reply> reply;
  Sends next = take_step(run, send, reply);
  if (run.work->explanation != nullptr) {
    run.work->explanation->add({name_of(send.what), send.shard, run.id, run.attempt, run.in_order,
                                send.commit, run.staged},
                               sent, reply ? &*reply : nullptr);
  }
  return next;
}

Sends Transactions::take_step(Run& run, const Send& send, std::optional<shard::Reply>& reply) {
  switch (send.what) {
    case Send::What::kPrepare:
      return prepare(run, send.shard, reply);
    case Send::What::kDecide:
      return send.commit ? decide(run, reply) : withdraw(run, reply);
    case Send::What::kFence: {
      reply = retry_until_answered([&](Instant until) {
        return shards_.write(run.tickets.at(send.shard), command_of(shard::Fence()), until);
      });
      if (!reply || reply->detail == shard::Detail::kSession) return {};
      // The reply is that of the Prepare, if the Prepare came first.
      if (run.coordinator.outcome() == txn::Outcome::kOpen) run.votes[send.shard] = *reply;
      return run.coordinator.fenced(send.shard, reply->code == Code::kOk);
    }
    case Send::What::kFinish: {
      // A second Finish does nothing, so the shard need not store a reply under a session number.
      const shard::Finish finish{run.id, send.commit, prepared_by(run.votes),
                                 send.commit ? date_of(run.votes) : WallTime()};
      reply = retry_until_answered([&](Instant until) {
        return shards_.write_as(send.shard, {}, command_of(finish), until);
      });
      return reply ? run.coordinator.finished(send.shard) : Sends();
    }
    case Send::What::kForget:
      if (run.work->explanation != nullptr) {  // a batched Forget would come too late
        reply = retry_until_answered([&](Instant until) {
          return shards_.write(send.shard, command_of(shard::Forget{{run.id}}), until);
        });
        return {};
      }
      forgotten_[send.shard].push_back(run.id);
      if (forgotten_[send.shard].size() >= kForgetAtOnce) forget();
      return {};
    case Send::What::kAsk:
    case Send::What::kReadRanges:
      break;  // a coordinator sends neither to a shard
  }
  DRUMLIN_UNREACHABLE("a step of a transaction");
}

Sends Transactions::prepare(Run& run, uint32_t shard, std::optional<shard::Reply>& heard) {
  shard::Prepare prepare{run.id, {}, run.work->parts.at(shard), run.in_order, {}};
  prepare.staged = run.staged;
  if (shard == run.id.anchor) {
    prepare.request = run.work->request;
    for (const auto& [other, ticket] : run.tickets) {
      if (other == shard) continue;
      prepare.others.push_back(other);
      if (run.staged) prepare.numbers.push_back(ticket.number());
    }
  } else if (run.staged) {
    prepare.others = {run.id.anchor};
  }
  shard::Command command = command_of(std::move(prepare));
  const auto author = run.work->authors.find(shard);
  if (author != run.work->authors.end()) command.author = author->second;
  const Instant until =
      run.staged ? std::min(run.deadline, after(runtime_.clock(), kStagedVotes)) : run.deadline;
  auto reply = shards_.write(run.tickets.at(shard), std::move(command), until);
  const Vote vote = vote_of(reply);
  if (reply.ok() && reply->detail == shard::Detail::kAnswered) run.answered = *reply;
  shard::Reply& recorded = run.votes[shard];
  recorded = reply.ok() ? std::move(*reply) : refusal_of(reply.status());
  if (run.work->explanation != nullptr) heard = recorded;
  const bool unanswered = reply.is(Code::kUnavailable) || reply.is(Code::kOutcomeUnknown) ||
                          reply.is(Code::kUnsupported);
  if (run.staged && unanswered) recorded = shard::refused(shard::Detail::kNone);
  return run.coordinator.voted(shard, vote);
}

// Aborts at the anchor, which tells whether the transaction was still prepared.
Sends Transactions::withdraw(Run& run, std::optional<shard::Reply>& reply) {
  reply = retry_until_answered([&](Instant until) {
    return shards_.write(run.decision, command_of(shard::Decide::to_withdraw(run.id)), until);
  });
  const bool aborted = reply && reply->code == Code::kAborted;
  if (run.staged) {
    if (aborted) runtime_.probe("router.transaction_withdrawn");
    const bool known = reply && reply->detail != shard::Detail::kSession;
    return known ? run.coordinator.withdrawn(aborted) : Sends();
  }
  // Otherwise a resolver may have released the locks while the ranges were read.
  if (!aborted) run.ranges.clear();
  return run.coordinator.decided(false);
}

// Always under the same number: see txn::Coordinator::start().
Sends Transactions::decide(Run& run, std::optional<shard::Reply>& reply) {
  bool uncertain = false;
  const shard::RequestDigest name = run.work->request;
  const std::string named_answer = name ? run.work->answer(run.votes, run.ranges) : std::string();
  const auto commit = shard::Decide::to_commit(run.id, prepared_by(run.votes), date_of(run.votes),
                                               name, named_answer);
  reply = retry_until_answered([&](Instant until) -> Result<shard::Reply> {
    auto answer = shards_.write(run.decision, command_of(commit), until);
    uncertain = uncertain || answer.is(Code::kOutcomeUnknown);
    return answer;
  });
  if (reply && reply->detail == shard::Detail::kAnswered) run.answered = *reply;
  if (reply && reply->detail == shard::Detail::kSession) return {};  // the outcome stays unknown
  // If no attempt got to the anchor, none ever will.
  if (!reply) return uncertain ? Sends() : run.coordinator.decided(false);
  // A resolver may have aborted this attempt, and a retry of the client may have committed since.
  // Then the anchor repeats that retry's answer, which has other versions than ours.
  const bool of_retry = reply->detail == shard::Detail::kAnswered && reply->message != named_answer;
  return run.coordinator.decided(reply->code == Code::kOk && !of_retry);
}

void Transactions::forget() {
  for (auto& [to, ids] : std::exchange(forgotten_, {})) {
    runtime_.spawn("forget transactions", [this, shard = to, done = std::move(ids)] {
      // If this fails, the shard's leader forgets the decision later.
      (void)shards_.write(shard, command_of(shard::Forget{done}),
                          after(runtime_.clock(), kAttempt));
    });
  }
}

}  // namespace drumlin::router
