#include "replica/copies/proof.h"

#include <algorithm>
#include <optional>

#include "replica/chunks/census.h"
#include "replica/read_state.h"
#include "shard/large/rows.h"

namespace drumlin::replica {

namespace {

constexpr Duration kMembersTimeout = 1s;
constexpr Duration kAskCopiesTimeout = 10s;

struct BodyInState {
  std::optional<shard::LargeBody> row;
  bool is_draft = false;
};

Result<std::vector<BodyInState>> look_up_bodies(const kv::View& view, const shard::Keys& keys,
                                                const std::vector<uint64_t>& bodies) {
  std::vector<BodyInState> out(bodies.size());
  for (size_t i = 0; i < bodies.size(); ++i) {
    DRUMLIN_ASSIGN(out[i].row, shard::read_large_body(view, keys, bodies[i]));
    if (out[i].row) continue;
    DRUMLIN_ASSIGN(out[i].is_draft, shard::needs_copies(view, keys, bodies[i]));
  }
  return out;
}

}  // namespace

drives::Testimony testimony_of(CopyState state, bool fragments_suffice) {
  using drives::Testimony;
  if (state == CopyState::kHere) return Testimony::kStored;
  if (state == CopyState::kLacking) return Testimony::kLacking;
  const bool unneeded =
      state == CopyState::kUnneeded || (state == CopyState::kInFragments && fragments_suffice);
  return unneeded ? Testimony::kUnneeded : Testimony::kUnknown;
}

bool CopyProof::fragments_suffice(uint32_t shard) const {
  const Result<bool> suffice = fragments_.all_readable ? fragments_.all_readable(shard) : false;
  return suffice.ok() && *suffice;
}

Result<CopyProof::Members> CopyProof::members_of(uint32_t shard) {
  if (auto own = groups_.at(GroupId(shard))->core().committed_members())
    return Members{services_.options.self, std::move(*own)};
  // A copy, because the placement is replaced at any wait.
  for (const NodeId node : raft::Nodes(services_.cluster.placement_of(GroupId(shard)).holders)) {
    const auto committed = services_.nodes.call(node, GetMembers{shard},
                                                after(services_.runtime.clock(), kMembersTimeout));
    if (committed.ok()) return Members{node, *committed};
  }
  return Status(Code::kUnavailable, "shard " + std::to_string(shard) + " has no leader");
}

Result<CopyAnswers> CopyProof::ask(NodeId node, const AskCopies& request) {
  if (node == services_.options.self) return answer(request);
  auto out =
      services_.nodes.call(node, request, after(services_.runtime.clock(), kAskCopiesTimeout));
  if (out.is(Code::kUnsupported) && !request.only_rows) return ask_earlier_release(node, request);
  if (out.ok() && out->states.size() != (request.only_rows ? 0 : request.bodies.size()))
    return Status(Code::kCorrupt, "an answer about other bodies");
  return out;
}

// Such a node can only be asked for a byte of each body. It never says that it lacks one.
CopyAnswers CopyProof::ask_earlier_release(NodeId node, const AskCopies& request) {
  CopyAnswers out;
  for (const uint64_t body : request.bodies) {
    const auto byte = services_.nodes.call(node, ReadChunk{{request.shard, body, 0}, 0, 1},
                                           after(services_.runtime.clock(), kAskCopiesTimeout));
    if (byte.is(Code::kTimeout)) break;
    CopyState state = byte.ok() ? CopyState::kHere : CopyState::kUnknown;
    if (byte.is(Code::kNotFound)) state = CopyState::kUnneeded;
    if (byte.is(kCoded)) state = CopyState::kInFragments;
    out.states.push_back(static_cast<uint8_t>(state));
  }
  out.states.resize(request.bodies.size(), static_cast<uint8_t>(CopyState::kUnknown));
  return out;
}

// An operator gives up other copies on this word, and files may have been deleted from outside.
bool CopyProof::is_complete(Group& group, LogIndex index) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  if (!group.life().sound() || group.applied() < index || !repair_.lacks_nothing(shard))
    return false;
  const Result<Census> census = Census::take(services_, group);
  return census.ok() && census->lacking.empty();
}

// The log is read first, because its entries may be applied meanwhile.
Result<std::set<uint64_t>> CopyProof::lacking(Group& group) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  std::vector<shard::LargeBody> named;
  const auto unapplied = [&] { return std::max(group.applied(), group.core().log().start()) + 1; };
  const LogIndex last = group.core().durable();
  for (LogIndex next = unapplied(); next <= std::min(last, group.core().durable());) {
    DRUMLIN_ASSIGN(
        const auto entries,
        group.log().read(next, std::min(last, group.core().durable()), /*max_bytes=*/1 << 20));
    for (const raft::Entry& entry : entries)
      std::ranges::move(shard::chunks_in(entry.command()), std::back_inserter(named));
    next = std::max(next + std::max<size_t>(entries.size(), 1), unapplied());
  }
  DRUMLIN_ASSIGN(const Census census, Census::take(services_, group));
  named = chunks_.incomplete(shard, std::move(named));
  named.insert(named.end(), census.lacking.begin(), census.lacking.end());
  std::set<uint64_t> out;
  // Also those that count as lost, because another node may have found them again.
  for (const shard::LargeBody& body : named)
    out.insert(body.number);
  return out;
}

Result<CopyAnswers> CopyProof::answer(const AskCopies& request) {
  const auto found = groups_.find(GroupId(request.shard));
  if (found == groups_.end() || found->second->life().vacant() ||
      found->second->life().set_aside() || found->second->core().state_lost())
    return Status(Code::kUnavailable, "this node has no state of the shard");
  Group& group = *found->second;
  const LogIndex applied = group.applied();
  const uint64_t discarded = group.life().states_discarded();
  CopyAnswers out;
  out.complete = request.bodies.empty() && is_complete(group, LogIndex(request.index));
  DRUMLIN_ASSIGN(const auto bodies,
                 read_state(services_, group, [&](const auto& view, const auto& keys) {
                   return look_up_bodies(view, keys, request.bodies);
                 }));
  for (size_t i = 0; i < bodies.size(); ++i) {
    const std::optional<shard::LargeBody>& row = bodies[i].row;
    if (request.only_rows) {
      if (row) out.rows.push_back(*row);
      continue;
    }
    CopyState state = CopyState::kUnneeded;
    if (row && row->coded()) {
      state = CopyState::kInFragments;
    } else if (row) {
      // The file may have been deleted from outside since it was stored.
      if (chunks_.here(request.shard, *row)) chunks_.forget(request.shard, row->number);
      state = chunks_.incomplete(request.shard, {*row}).empty() ? CopyState::kHere
                                                                : CopyState::kLacking;
      if (state == CopyState::kLacking) out.rows.push_back(*row);
    } else {
      // A body that gets its owner after the asker's index is committed without the asker's copy.
      const bool deleted = !bodies[i].is_draft && shard::begun_at(request.bodies[i]) <= applied;
      const bool certain = deleted || applied.value() >= request.index;
      if (!certain || services_.protects_files) state = CopyState::kUnknown;
    }
    out.states.push_back(static_cast<uint8_t>(state));
  }
  if (discarded != group.life().states_discarded() || group.core().state_lost())
    return Status(Code::kUnavailable, "the state of the shard was discarded meanwhile");
  if (stopped_.use_count() > 1) {
    out.complete = false;
    std::ranges::replace(out.states, static_cast<uint8_t>(CopyState::kHere),
                         static_cast<uint8_t>(CopyState::kUnknown));
  }
  return out;
}

}  // namespace drumlin::replica
