#include "sim/rigs/txn/harness.h"

#include <algorithm>
#include <utility>

namespace drumlin::sim {
namespace {

using shard::Operation;
using txn::Send;
using txn::Vote;

constexpr uint64_t kResolvers = 9;  // node id of all leaders that resolve

uint32_t key_named(const std::string& name) {
  return static_cast<uint32_t>(std::stoul(name.substr(1)));
}

uint64_t bit_of(uint32_t shard) {
  return uint64_t{1} << shard;
}

void require(bool holds, const char* what) {
  if (!holds) throw BrokenTransaction(what);
}

Vote vote_of(const shard::Reply& reply) {
  if (reply.detail == shard::Detail::kAnswered) return Vote::kNo;
  if (reply.code == Code::kOk) return Vote::kYes;
  return reply.detail == shard::Detail::kSession ? Vote::kUnclear : Vote::kNo;
}

shard::Decide decision_of(const txn::TransactionId& id, const Send& step) {
  return step.commit ? shard::Decide::to_commit(id, {}, {}) : shard::Decide::to_withdraw(id);
}

txn::Sends next_steps(txn::Coordinator& coordinator, bool staged, Send::What step, uint32_t shard,
                      const shard::Reply& reply) {
  if (step == Send::What::kPrepare) return coordinator.voted(shard, vote_of(reply));
  if (step == Send::What::kFence) return coordinator.fenced(shard, reply.code == Code::kOk);
  if (step == Send::What::kDecide && staged)
    return coordinator.withdrawn(reply.code == Code::kAborted);
  if (step == Send::What::kDecide) return coordinator.decided(reply.code == Code::kOk);
  return step == Send::What::kFinish ? coordinator.finished(shard) : txn::Sends();
}

txn::Sends next_steps(txn::Resolver& resolver, Send::What step, const shard::Reply& reply) {
  using Answer = txn::Resolver::Answer;
  using Fenced = txn::Resolver::Fenced;
  if (step == Send::What::kFence) {
    const bool kept_out = reply.code != Code::kOk && reply.detail != shard::Detail::kSession;
    return resolver.fenced(kept_out ? Fenced::kNeverPrepared : Fenced::kUnclear);
  }
  if (step != Send::What::kAsk) return {};
  if (reply.code == Code::kOk) return resolver.asked(Answer::kCommitted);
  if (reply.detail == shard::Detail::kStaged) return resolver.asked(Answer::kStaged);
  return resolver.asked(reply.code == Code::kNotFound ? Answer::kMissing : Answer::kAborted);
}

}  // namespace

TxnHarness::TxnHarness(uint32_t shards, uint32_t keys, const ScheduleListener& listener,
                       StateCache* cache)
    : listener_(listener), cache_(cache), keys_(keys), floor_(size_t{keys} + 1) {
  DRUMLIN_CHECK_LE(shards, kMaxShards);
  for (const uint64_t id : {kResolvers, uint64_t{1}, uint64_t{2}})
    nodes_.push_back({id, 1, std::vector<uint64_t>(shards), {}});
  for (uint32_t s = 0; s < shards; ++s) {
    shards_.push_back(cache_ != nullptr
                          ? cache_->freeze(CheckedShard(s))
                          : StateCache::Frozen{std::make_shared<CheckedShard>(s), {}});
  }
}

void TxnHarness::say(const std::string& what) const {
  if (listener_.event) listener_.event(what);
}

// --- shards ---

std::optional<shard::Reply> TxnHarness::apply(const Message& message) {
  const ShardCommand& command = *message.command;
  StateCache::Frozen& state = shards_[command.shard];
  EntryResult uncached;
  const EntryResult* result = &uncached;
  if (cache_ == nullptr) {
    uncached = state.shard->apply(command);
  } else {
    const StateCache::Step& step = cache_->step(state, command);
    state = step.after;
    result = &step.result;
  }
  if (command.shard < cut_.asked && cut_.asked <= command.shard + shards_.size()) {
    clear_cut(cut_.asked, /*moved=*/true);
  }
  if (result->reply && !result->repeated) note(message, *result);
  return result->reply;
}

// Records which keys the message's transaction has written and read.
void TxnHarness::note(const Message& message, const EntryResult& result) {
  const shard::Payload& payload = message.command->command.payload;
  const shard::Reply& reply = *result.reply;
  Transaction& by = transactions_[message.transaction];
  const Request& request = *by.request;
  const ShardSet here = bit_of(message.command->shard);
  const auto* const decide = get_if<shard::Decide>(&payload);
  const auto* const finish = get_if<shard::Finish>(&payload);
  const bool decides = request.parts.size() < 2 || (decide != nullptr && decide->commit) ||
                       (request.staged && finish != nullptr && finish->commit);
  if (decides && reply.code == Code::kOk) {
    by.committed = true;
    by.visible |= here & request.visible_in;
  }
  for (const EntryResult::Write& write : result.writes) {
    require(by.committed, "a part of a transaction was written that is not committed");
    order_.wrote(request.op, key_named(write.key));
    if (!write.etag) continue;
    require(write.etag == request.value, "other bytes than were prepared");
    ++by.put;
    by.visible |= here;
  }
  const auto* const batch = get_if<shard::Batch>(&payload);
  if (batch != nullptr && reply.detail != shard::Detail::kSession) {
    const bool all =
        std::ranges::all_of(reply.results, [](const auto& each) { return each.code == Code::kOk; });
    require(all == (reply.code == Code::kOk),
            "a part of a batch was done, of which all or nothing was wanted");
    require(reply.results.size() == batch->operations.size(), "a result is missing");
  }
  // What the conditions read stays valid until the end, as the keys are locked.
  const auto* const prepare = get_if<shard::Prepare>(&payload);
  if (reply.code != Code::kOk || (prepare == nullptr && batch == nullptr)) return;
  for (const Operation& op : prepare != nullptr ? prepare->operations : batch->operations) {
    if (op.kind == Operation::Kind::kCheck) order_.saw(request.op, key_named(op.key));
  }
}

bool TxnHarness::reload(uint32_t shard) {
  if (shard >= shards_.size()) return false;
  shards_[shard].shard->reload();
  return true;
}

// --- messages ---

uint64_t TxnHarness::take_number(uint32_t node, uint32_t shard) {
  auto& outstanding = nodes_[node].outstanding;
  const std::pair taken(shard, ++nodes_[node].last[shard]);
  outstanding.insert(std::ranges::upper_bound(outstanding, taken), taken);
  return taken.second;
}

void TxnHarness::release_number(uint32_t node, uint32_t shard, uint64_t number) {
  std::erase(nodes_[node].outstanding, std::pair(shard, number));
}

void TxnHarness::send(Message message, uint32_t shard, shard::Payload payload,
                      std::optional<uint64_t> number) {
  message.owns_number = !number;
  if (!number) number = take_number(message.node, shard);
  const Node& by = nodes_[message.node];
  const auto oldest = std::ranges::lower_bound(by.outstanding, std::pair(shard, uint64_t{0}));
  const bool waits = oldest != by.outstanding.end() && oldest->first == shard;
  const shard::Session session{by.id, by.boot, *number,
                               waits ? oldest->second - 1 : by.last[shard]};
  message.command = std::make_shared<ShardCommand>(shard, session, std::move(payload));
  messages_.push_back(std::move(message));
}

std::optional<size_t> TxnHarness::position_of(size_t message) const {
  if (messages_.empty() || message == 0) return std::nullopt;
  return (message - 1) % messages_.size();
}

bool TxnHarness::deliver(size_t message) {
  const auto at = position_of(message);
  if (at) arrive(*at);
  return at.has_value();
}

bool TxnHarness::deliver_newest(size_t message) {
  const auto at = position_of(message);
  if (at) arrive(messages_.size() - 1 - *at);
  return at.has_value();
}

// False if the message must wait for a lock.
bool TxnHarness::arrive(size_t at) {
  const auto reply = apply(messages_[at]);
  if (listener_.event) {
    say("shard " + std::to_string(messages_[at].command->shard) + ": " +
        (reply ? std::string(code_name(reply->code)) : "waits for a lock"));
  }
  if (!reply) return false;
  Message message = std::move(messages_[at]);
  messages_.erase(messages_.begin() + static_cast<std::ptrdiff_t>(at));
  answer(message, *reply);
  return true;
}

void TxnHarness::answer(Message& message, const shard::Reply& reply) {
  if (message.sender == Sender::kGone) return;
  const uint32_t shard = message.command->shard;
  if (message.owns_number)
    release_number(message.node, shard, message.command->command.session.number);
  Transaction& of = transactions_[message.transaction];
  if (message.sender == Sender::kClient) {
    order_.answered(of.request->op);
  } else if (message.sender == Sender::kCoordinator) {
    coordinate(message.transaction,
               next_steps(*of.coordinator, of.request->staged, message.step, shard, reply));
  } else if (message.sender == Sender::kResolver) {
    const txn::Sends steps = next_steps(*message.resolver, message.step, reply);
    ask(message.transaction, *message.resolver, steps);
  } else if (message.step == Send::What::kFinish) {
    finish_next(message.transaction, std::move(message.unfinished));
  }
}

bool TxnHarness::deafen(size_t message) {
  const auto at = position_of(message);
  if (!at) return false;
  // A sender that is gone does not send the message again.
  messages_[*at].sender == Sender::kGone ? void(arrive(*at)) : void(apply(messages_[*at]));
  return true;
}

// All other messages are sent until there is an answer.
bool TxnHarness::may_time_out(const Message& message) {
  return message.sender == Sender::kClient ||
         (message.sender == Sender::kCoordinator && message.step == Send::What::kPrepare);
}

bool TxnHarness::despair(size_t message) {
  const auto at = position_of(message);
  if (!at || !may_time_out(messages_[*at])) return at.has_value();
  Message& late = messages_[*at];
  const uint32_t shard = late.command->shard;
  if (std::exchange(late.sender, Sender::kGone) == Sender::kClient) {
    release_number(late.node, shard, late.command->command.session.number);
  } else {
    const size_t of = late.transaction;
    coordinate(of, transactions_[of].coordinator->voted(shard, Vote::kUnclear));
  }
  return true;
}

bool TxnHarness::restart(uint32_t node) {
  if (node != 1 && node != 2) return false;
  for (Message& each : messages_) {
    if (each.node == node) each.sender = Sender::kGone;
  }
  for (Transaction& each : transactions_) {
    if (each.request->node == node) each.coordinator.reset();
  }
  nodes_[node] = {node, nodes_[node].boot + 1, std::vector<uint64_t>(shards_.size()), {}};
  return true;
}

// --- what clients do ---

// Named by its node, so that the order in which two nodes begin leaves no trace in the state.
std::shared_ptr<TxnHarness::Request> TxnHarness::new_request(char kind, uint32_t node) const {
  const auto earlier = std::ranges::count_if(
      transactions_, [=](const Transaction& each) { return each.request->node == node; });
  auto request = std::make_shared<Request>();
  request->value = kind + std::to_string(node) + "." + std::to_string(earlier + 1);
  request->node = node;
  return request;
}

size_t TxnHarness::add(std::shared_ptr<Request> request) {
  request->op = order_.begin(request->value);
  const Fingerprint of_request = cache_ != nullptr ? fingerprint_of(*request) : Fingerprint();
  transactions_.push_back({std::move(request), of_request});
  return transactions_.size() - 1;
}

bool TxnHarness::write(uint32_t node, uint32_t key) {
  if (key == 0 || key > keys_ || (node != 1 && node != 2)) return false;
  const auto request = new_request('w', node);
  request->puts = 1;
  request->visible_in = bit_of(shard_of(key));
  shard::Put put{CheckedShard::kBucket, CheckedShard::kIncarnation, 1, name_of(key), {}, "x"};
  put.attributes.etag = request->value;
  send({.sender = Sender::kClient, .transaction = add(request), .node = node}, shard_of(key),
       std::move(put));
  return true;
}

bool TxnHarness::read(uint32_t key) {
  if (key == 0 || key > keys_) return false;
  const std::vector<shard::Claim> claims = {
      {shard::lock_name(CheckedShard::kIncarnation, name_of(key)), false, false}};
  const SerialOrder::Op op = order_.begin("read " + std::to_string(++reads_begun_));
  reads_.push_back({key, op, shards_[shard_of(key)].shard->locks().writers_of(claims)});
  answer_reads();
  return true;
}

void TxnHarness::answer_reads() {
  for (auto read = reads_.begin(); read != reads_.end();) {
    const CheckedShard& shard = *shards_[shard_of(read->key)].shard;
    if (std::ranges::any_of(read->writers,
                            [&](const auto& id) { return shard.locks().prepared(id); })) {
      ++read;
      continue;
    }
    const uint64_t version = shard.object(name_of(read->key)).version;
    if (version < floor_[read->key]) {
      throw BrokenTransaction("the version of key " + std::to_string(read->key) +
                              " has fallen to " + std::to_string(version));
    }
    floor_[read->key] = version;
    order_.saw(read->op, read->key);
    order_.answered(read->op);
    read = reads_.erase(read);
  }
}

void TxnHarness::cut() {
  const size_t shards = shards_.size();
  const auto shard = static_cast<uint32_t>(cut_.asked % shards);
  if (++cut_.asked > shards && !cut_.moved) {
    const shard::LogPosition position = shards_[shard].shard->position();
    cut_.prepared.insert(position.prepared.begin(), position.prepared.end());
    cut_.decided.insert(position.decided.begin(), position.decided.end());
    for (Transaction& each : transactions_)
      each.in_cut |= each.visible & bit_of(shard);
  }
  if (cut_.asked < 2 * shards) return;
  const auto is_decided = [this](const auto& id) { return cut_.decided.contains(id); };
  const bool accepted = !cut_.moved && std::ranges::none_of(cut_.prepared, is_decided);
  say(accepted ? "the cut is accepted" : "the cut is rejected");
  for (const Transaction& each : transactions_) {
    if (!accepted || each.in_cut == 0 || each.in_cut == each.request->visible_in) continue;
    throw BrokenTransaction("a cut has only a part of " + each.request->value);
  }
  clear_cut(0, /*moved=*/false);
}

// The answers of a cut that will be rejected do not matter, and would only multiply the states.
void TxnHarness::clear_cut(size_t asked, bool moved) {
  cut_ = {asked, moved, {}, {}};
  for (Transaction& each : transactions_)
    each.in_cut = 0;
}

bool TxnHarness::begin(uint32_t node, bool in_order, const std::vector<Wanted>& wanted,
                       bool staged) {
  if (wanted.empty() || (node != 1 && node != 2)) return false;
  const auto request = new_request('t', node);
  request->in_order = in_order;
  std::set<uint32_t> keys;
  for (const Wanted& each : wanted) {
    if (each.key == 0 || each.key > keys_ || !keys.insert(each.key).second) return false;
    const uint32_t shard = shard_of(each.key);
    Operation op{
        each.kind, CheckedShard::kBucket, CheckedShard::kIncarnation, 1, name_of(each.key), {}, {},
        {}};
    if (each.kind == Operation::Kind::kCheck) {
      const auto now = shards_[shard].shard->object(op.key).object;
      now ? op.when.versions.push_back(now->version) : void(op.when.absent = true);
    } else if (each.kind == Operation::Kind::kPut) {
      op.attributes.etag = request->value;
      op.body = "x";
      ++request->puts;
      request->visible_in |= bit_of(shard);
    }
    request->parts[shard].push_back(std::move(op));
  }
  const auto& [anchor, first_part] = *request->parts.begin();
  request->staged = staged && request->parts.size() > 1;
  if (!request->staged) request->visible_in |= bit_of(anchor);
  if (request->parts.size() == 1) {
    send({.sender = Sender::kClient, .transaction = add(request), .node = node}, anchor,
         shard::Batch{first_part, true, {}});
    return true;
  }
  std::vector<uint32_t> shards;
  for (const auto& [shard, operations] : request->parts) {
    shards.push_back(shard);
    request->numbers[shard] = take_number(node, shard);
  }
  request->decision = take_number(node, anchor);
  request->id = {anchor, nodes_[node].id, nodes_[node].boot, request->numbers[anchor]};
  const size_t transaction = add(request);
  coordinate(
      transaction,
      transactions_[transaction].coordinator.emplace(shards, anchor, in_order, staged).start());
  return true;
}

// --- coordinators ---

void TxnHarness::coordinate(size_t transaction, const txn::Sends& steps) {
  for (const Send& step : steps)
    take_step(transaction, step);
  Transaction& of = transactions_[transaction];
  const Request& request = *of.request;
  const txn::Outcome outcome = of.coordinator->outcome();
  if (outcome != txn::Outcome::kOpen && of.told == txn::Outcome::kOpen) {
    of.told = outcome;
    order_.answered(request.op);
    if (outcome == txn::Outcome::kAborted) order_.aborted(request.op);
    say(request.value + (outcome == txn::Outcome::kCommitted ? ": committed" : ": aborted"));
  }
  if (!of.coordinator->done()) return;
  for (const auto& [shard, number] : request.numbers)
    release_number(request.node, shard, number);
  release_number(request.node, request.id.anchor, request.decision);
}

void TxnHarness::take_step(size_t transaction, const Send& step) {
  const Request& request = *transactions_[transaction].request;
  const Message message{.sender = Sender::kCoordinator,
                        .transaction = transaction,
                        .step = step.what,
                        .node = request.node};
  const uint32_t shard = step.shard;
  switch (step.what) {
    case Send::What::kPrepare: {
      shard::Prepare prepare{request.id, {}, request.parts.at(shard), request.in_order, {}};
      prepare.staged = request.staged;
      if (request.staged && shard != request.id.anchor) prepare.others = {request.id.anchor};
      for (const auto& [other, number] : request.numbers) {
        if (shard != request.id.anchor || other == shard) continue;
        prepare.others.push_back(other);
        if (request.staged) prepare.numbers.push_back(number);
      }
      return send(message, shard, std::move(prepare), request.numbers.at(shard));
    }
    case Send::What::kFence:
      return send(message, shard, shard::Fence(), request.numbers.at(shard));
    case Send::What::kDecide:
      return send(message, shard, decision_of(request.id, step), request.decision);
    case Send::What::kFinish:
      return send(message, shard, shard::Finish{request.id, step.commit});
    case Send::What::kForget:
      return send(message, shard, shard::Forget{{request.id}});
    case Send::What::kAsk:
    case Send::What::kReadRanges:
      break;
  }
  DRUMLIN_UNREACHABLE("a coordinator does not ask");
}

// --- resolvers ---

void TxnHarness::resolve() {
  for (uint32_t s = 0; s < shards_.size(); ++s) {
    for (const shard::Locks::Open& open : shards_[s].shard->locks().open())
      resolve(s, open);
  }
}

bool TxnHarness::resolve(uint32_t shard, size_t open) {
  if (shard >= shards_.size() || open == 0) return false;
  const auto all = shards_[shard].shard->locks().open();
  if (!all.empty()) resolve(shard, all[(open - 1) % all.size()]);
  return true;
}

void TxnHarness::resolve(uint32_t shard, const shard::Locks::Open& open) {
  const auto found = std::ranges::find_if(
      transactions_, [&](const Transaction& each) { return each.request->id == open.id; });
  require(found != transactions_.end(), "a shard has a transaction that was never begun");
  const auto transaction = static_cast<size_t>(found - transactions_.begin());
  std::vector<uint32_t> others = open.others;
  if (open.decided) {
    others.push_back(shard);
    return finish_next(transaction, std::move(others));
  }
  if (open.numbers.empty()) others.clear();
  const txn::Resolver resolver(open.id, shard, std::move(others));
  ask(transaction, resolver, resolver.start());
}

// One participant after the other, then the last shard forgets, as in TransactionRecovery.
void TxnHarness::finish_next(size_t transaction, std::vector<uint32_t> unfinished) {
  const txn::TransactionId& id = transactions_[transaction].request->id;
  if (unfinished.size() == 1) {
    return send({Sender::kAnchor, transaction, Send::What::kForget}, unfinished.front(),
                shard::Forget{{id}});
  }
  const uint32_t shard = unfinished.front();
  unfinished.erase(unfinished.begin());
  send({Sender::kAnchor, transaction, Send::What::kFinish, {}, std::move(unfinished)}, shard,
       shard::Finish{id, true});
}

void TxnHarness::ask(size_t transaction, const txn::Resolver& resolver, const txn::Sends& steps) {
  if (steps.empty()) return;
  const Send& step = steps.front();
  const txn::TransactionId& id = transactions_[transaction].request->id;
  Message message{Sender::kResolver, transaction, step.what, resolver};
  if (step.what == Send::What::kFence) {
    const uint64_t number = transactions_[transaction].request->numbers.at(step.shard);
    const shard::Session of_prepare{id.node, id.boot, number, 0};
    message.command = std::make_shared<ShardCommand>(step.shard, of_prepare, shard::Fence());
    messages_.push_back(std::move(message));
  } else if (step.what == Send::What::kAsk) {
    send(std::move(message), step.shard, shard::Decide::to_ask(id));
  } else if (step.what == Send::What::kDecide) {
    send(std::move(message), step.shard, decision_of(id, step));
  } else {
    send(std::move(message), step.shard, shard::Finish{id, step.commit});
  }
}

// --- invariants ---

size_t TxnHarness::committed() const {
  return static_cast<size_t>(std::ranges::count(transactions_, true, &Transaction::committed));
}

void TxnHarness::check() {
  answer_reads();
  for (const Transaction& each : transactions_) {
    // Until a shard has ended a staged transaction, its commit lies in the locks of all of them.
    const auto has_prepared = [&](const auto& part) {
      return shards_[part.first].shard->locks().prepared(each.request->id);
    };
    const bool committed =
        each.committed || (each.request->staged && each.told == txn::Outcome::kCommitted &&
                           std::ranges::all_of(each.request->parts, has_prepared));
    if (each.told == (committed ? txn::Outcome::kAborted : txn::Outcome::kCommitted)) {
      throw BrokenTransaction(each.request->value +
                              " has another outcome than its client was told");
    }
  }
}

bool TxnHarness::settle(bool resolves) {
  for (int round = 0; round < 200; ++round) {
    bool moved = false;
    for (size_t i = messages_.size(); i > 0; --i) {
      if (arrive(0)) {
        moved = true;
      } else {
        std::rotate(messages_.begin(), messages_.begin() + 1, messages_.end());
      }
      check();
    }
    const bool open = std::ranges::any_of(
        shards_, [](const StateCache::Frozen& each) { return each.shard->locks().size() > 0; });
    if (!open && messages_.empty()) return true;
    if (moved) continue;
    if (!resolves) return false;
    resolve();
  }
  return false;
}

bool TxnHarness::recover() {
  // The result must not depend on the order of the queue: see fingerprint().
  std::ranges::stable_sort(messages_, {},
                           [](const Message& each) { return each.command->fingerprint; });
  const bool all_live = std::ranges::all_of(transactions_, [](const Transaction& each) {
    return each.coordinator || each.request->parts.size() < 2;
  });
  const bool settled = settle(/*resolves=*/false);
  if (all_live && !settled) return false;
  if (!settled && !settle(/*resolves=*/true)) return false;
  check_end();
  return true;
}

void TxnHarness::check_end() {
  require(reads_.empty(), "a read waits for ever");
  for (const Transaction& each : transactions_) {
    const Request& request = *each.request;
    if (!each.committed) order_.aborted(request.op);
    if (each.put == (each.committed ? request.puts : 0)) continue;
    throw BrokenTransaction(request.value + " has written " + std::to_string(each.put) + " of " +
                            std::to_string(request.puts) + " keys");
  }
  for (const StateCache::Frozen& each : shards_)
    each.shard->check_end();
  if (const auto cycle = order_.cycle()) throw BrokenTransaction("not serializable: " + *cycle);
}

}  // namespace drumlin::sim
