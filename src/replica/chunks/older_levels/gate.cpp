#include "replica/chunks/older_levels/gate.h"

#include <algorithm>
#include <utility>

#include "base/concurrency/no_yield.h"
#include "replica/snapshots/snapshots.h"
#include "shard/command.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

// Time for replicas with the chunks to commit an entry. If they cannot, one of them is down, and
// the shard needs this replica. The router has made the body durable on a majority before its
// entry.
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

bool Gate::applies_to(const Group& group) const {
  return !chunks_.has_level(static_cast<uint32_t>(group.id().value()), shard::kReceipts);
}

void Gate::step(Group& group, raft::Message message) {
  const NoYield no_yield;
  const size_t n = first_lacking(group, message);
  if (n < message.entries.size()) {
    hold(group, rest_of(message, n));
    if (n == 0) return;
    cut(message, n);
  }
  group.step(std::move(message));
}

Status Gate::await_bodies_of(const Group& group, const SnapshotPart& part) {
  const Duration timeout =
      services_.runtime.buggify("replica.hasty_snapshot") ? 10ms : Snapshots::kPartTimeout * 8 / 10;
  const Instant deadline = after(services_.runtime.clock(), timeout);
  std::vector<shard::LargeBody> named;
  for (const SnapshotPart::Row& row : part.rows) {
    auto body = shard::large_body_in_row(row.key, row.value);
    if (!body.ok()) return {Code::kAborted, body.status().message()};
    if (*body && !(*body)->coded()) named.push_back(std::move(**body));
  }
  if (named.empty()) return {};
  for (const auto& body : chunks_.incomplete(part.shard, std::move(named))) {
    const Status here =
        repair_.complete_or_defer(part.shard, body, deadline, Repair::Rate::kLimited);
    // A voter fetches what it has no room for later.
    if (here.is(Code::kNoSpace) && group.core().is_voter()) continue;
    if (here.is(Code::kUnavailable) || here.is(Code::kNoSpace)) {
      services_.runtime.probe("replica.snapshot_awaits_chunks");
      return {Code::kExhausted, "fetching the chunks of large bodies"};
    }
    // The shard's other objects need this replica, so it does not wait for chunks that are lost or
    // on a drive that is away. Repair keeps looking for them, and holds back the end of a move.
    if (!here.ok() && !here.is(Reason::kDriveAway)) {
      services_.observer.log.error("raft", "a snapshot refers to chunks that no replica has sent",
                                   {{"shard", group.id()}, {"why", here.message()}});
    }
  }
  return {};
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
