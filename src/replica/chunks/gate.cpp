#include "replica/chunks/gate.h"

#include <algorithm>
#include <utility>

#include "base/concurrency/no_yield.h"
#include "shard/command.h"

namespace drumlin::replica {
namespace {

// Time for replicas with the chunks to commit an entry. If they cannot, one of them is down, and the
// shard needs this replica. The router has made the body durable on a majority before its entry.
constexpr Duration kOthersFirst = 2s;

// The rest of an append, from entry `n` on.
raft::Message rest_of(const raft::Message& message, size_t n) {
  raft::Message rest = message;
  rest.entries.erase(rest.entries.begin(), rest.entries.begin() + static_cast<ptrdiff_t>(n));
  if (n > 0) {
    rest.index = message.entries[n - 1].index;
    rest.log_term = message.entries[n - 1].term;
  }
  return rest;
}

void cut(raft::Message& message, size_t n) {
  message.entries.erase(message.entries.begin() + static_cast<ptrdiff_t>(n), message.entries.end());
}

}  // namespace

// The first entry whose chunks are missing here, or the number of entries. Entries that are already
// in the log have their chunks.
size_t Gate::first_lacking(const Group& group, const raft::Message& message) const {
  const auto shard = static_cast<uint32_t>(group.id().value());
  for (size_t i = 0; i < message.entries.size(); ++i) {
    const raft::Entry& entry = message.entries[i];
    const auto bodies = shard::chunks_in(entry.command());
    if (bodies.empty() || group.core().log().matches(entry.index, entry.term)) continue;
    const bool here = std::all_of(bodies.begin(), bodies.end(),
                                  [&](const auto& body) { return chunks_.here(shard, body); });
    if (!here) return i;
  }
  return message.entries.size();
}

// Whether the entry may enter the log.
bool Gate::fetch(const Group& group, const raft::Entry& entry, LogIndex commit, Instant deadline) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  for (const shard::LargeBody& body : shard::chunks_in(entry.command())) {
    const Status here = repair_.complete_or_defer(shard, body, deadline);
    if (here.ok()) continue;
    if (here.is(Code::kNoSpace) && group.core().is_voter()) {
      services_.runtime.probe("gate.passed_without_room");
      const Instant held_since = deadline - services_.options.request_timeout;
      if (entry.index > commit) services_.runtime.sleep_until(held_since + kOthersFirst).ignore();
      repair_.want(shard, body);
      continue;
    }
    // No replica that answers has the chunks, although the leader had them when the entry entered
    // its log. So either a later entry deleted the body, or waiting does not bring it back. The
    // entry is accepted: a restarted leader may need this replica's copy to know that the entry is
    // committed.
    if (!here.is(Code::kNotFound)) return false;
    repair_.want(shard, body);
  }
  return true;
}

void Gate::step(Group& group, raft::Message message) {
  const NoYield no_yield;
  if (!group.life().occupy()) return;
  const size_t n = first_lacking(group, message);
  if (n < message.entries.size()) {
    hold(group, rest_of(message, n));
    if (n == 0) return;
    cut(message, n);
  }
  group.step(std::move(message));
}

void Gate::hold(Group& group, raft::Message message) {
  if (!waiting_.insert(group.id()).second) return;  // dropped: the leader sends it again
  services_.runtime.probe("gate.held");
  services_.runtime.spawn("gate", [this, &group, held = std::move(message)]() mutable {
    const Duration patience = services_.runtime.buggify(
        "replica.hasty_gate", services_.options.request_timeout, 1ms, 200ms);
    const Instant deadline = after(services_.runtime.clock(), patience);
    const uint64_t state = group.life().states_discarded();
    size_t n = 0;
    while (n < held.entries.size() && fetch(group, held.entries[n], held.commit, deadline))
      ++n;
    waiting_.erase(group.id());
    if (n == 0 || state != group.life().states_discarded()) return;
    cut(held, n);
    group.step(std::move(held));
  });
}

}  // namespace drumlin::replica
