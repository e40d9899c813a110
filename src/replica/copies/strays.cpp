#include "replica/copies/strays.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "replica/collector/read_back.h"
#include "runtime/fan_out.h"

namespace drumlin::replica {
namespace {

using drives::Testimony;

constexpr Duration kHandOverTimeout = 10s;  // per request

}  // namespace

// The copies of a replica that has returned are its own again.
bool Strays::clear(uint32_t shard, Cancellation& stop) {
  const Group& group = *groups_.at(GroupId(shard));
  if (!group.life().vacant()) return true;
  const auto bodies = chunks_.list_strays(shard);
  if (!bodies.ok()) return false;
  size_t kept = 0;
  std::optional<bool> fragments_suffice;  // asked once, because all holders list their files for it
  for (std::span<const uint64_t> rest = *bodies; !rest.empty() && group.life().vacant();) {
    const auto some = rest.first(std::min(rest.size(), CopyProof::kBodiesPerRequest));
    rest = rest.subspan(some.size());
    const Result<size_t> removed = clear_some(shard, some, fragments_suffice, stop);
    if (!removed.ok() || stop.cancelled()) return false;
    kept += some.size() - *removed;
  }
  return kept == 0;
}

// Returns the number of copies that were removed.
Result<size_t> Strays::clear_some(uint32_t shard, std::span<const uint64_t> bodies,
                                  std::optional<bool>& fragments_suffice, Cancellation& stop) {
  DRUMLIN_ASSIGN(const CopyProof::Members members, proof_.members_of(shard));
  const raft::Membership& committed = members.committed.members;
  // A member that has lost its log is vacant too, until its leader reaches it.
  if (committed.contains(services_.options.self))
    return Status(Code::kUnavailable, "this node is a member");
  const std::vector<NodeId> voters(committed.voters.begin(), committed.voters.end());
  const AskCopies request{shard, members.committed.index.value(), {bodies.begin(), bodies.end()}};
  const auto answers =
      results_of(services_.runtime, "ask for copies", voters.size(), voters.size(),
                 [this, voters, request](size_t i) { return proof_.ask(voters[i], request); });
  const auto names_coded = [](const Result<CopyAnswers>& answer) {
    return answer.ok() &&
           std::ranges::count(answer->states, static_cast<uint8_t>(CopyState::kInFragments)) > 0;
  };
  if (!fragments_suffice && std::ranges::any_of(answers, names_coded))
    fragments_suffice = proof_.fragments_suffice(shard);
  size_t removed = 0;
  for (size_t i = 0; i < bodies.size() && !stop.cancelled(); ++i) {
    std::vector<Testimony> said;
    for (const Result<CopyAnswers>& answer : answers) {
      const auto state =
          answer.ok() ? static_cast<CopyState>(answer->states[i]) : CopyState::kUnknown;
      said.push_back(testimony_of(state, fragments_suffice.value_or(false)));
    }
    const drives::Decision decision =
        decide(file_of_copy(shard, bodies[i]), said, drives::Quorum::kMajority);
    const auto gives_all_bytes = [&](size_t voter) {
      return said[voter] == Testimony::kStored &&
             is_intact_at(voters[voter], request, bodies[i], stop);
    };
    // No other copy could repair damage that the only voter has not noticed yet.
    const bool needs_reading = (origin(shard) != Origin::kMove || voters.size() == 1) &&
                               std::ranges::contains(said, Testimony::kStored);
    if (decision.proof) {
      if (needs_reading &&
          std::ranges::none_of(std::views::iota(size_t{0}, voters.size()), gives_all_bytes)) {
        continue;
      }
      DRUMLIN_TRY(chunks_.remove_stray(*decision.proof));
      services_.runtime.probe("drives.strays_removed");
      ++removed;
    }
    for (size_t voter = 0; decision.hand_over && voter < voters.size(); ++voter) {
      if (said[voter] != Testimony::kLacking) continue;
      const std::vector<shard::LargeBody>& rows = answers[voter]->rows;
      const auto row = std::ranges::find(rows, bodies[i], &shard::LargeBody::number);
      // The next pass sees whether it has arrived.
      if (row != rows.end()) hand_over(shard, voters[voter], *row, stop).ignore();
    }
  }
  return removed;
}

// A voter whose copy turns out to be damaged is sent the stray.
bool Strays::is_intact_at(NodeId voter, const AskCopies& request, uint64_t body,
                          Cancellation& stop) {
  const uint32_t shard = request.shard;
  const auto answer = proof_.ask(voter, {shard, 0, {body}, /*only_rows=*/true});
  if (answer.is(Code::kUnsupported)) return true;  // an earlier release, which has read one byte
  if (!answer.ok() || answer->rows.empty()) return false;
  const Status read = read_back_copy(services_, voter, shard, answer->rows.front(), stop);
  if (read.is(Code::kCorrupt)) hand_over(shard, voter, answer->rows.front(), stop).ignore();
  if (!read.ok()) return false;
  // The bytes may have come from a drive that has failed since the first answer.
  const auto again = proof_.ask(voter, {shard, request.index, {body}});
  return again.ok() && testimony_of(static_cast<CopyState>(again->states.at(0)),
                                    /*fragments_suffice=*/false) == Testimony::kStored;
}

// Sends the intact chunks even if others are damaged: the voter may find those elsewhere.
Status Strays::hand_over(uint32_t shard, NodeId voter, const shard::LargeBody& body,
                         Cancellation& stop) {
  if (damaged_.contains({shard, body.number})) return {Code::kCorrupt, "the copy is damaged"};
  Runtime& runtime = services_.runtime;
  bool intact = true;
  for (uint32_t number = 0; number < body.crcs.size(); ++number) {
    const ChunkId id{shard, body.number, number};
    const Result<Blob> bytes = chunks_.read_stray(id);
    if (bytes.is(Code::kUnavailable)) return bytes.status();
    if (!bytes.ok() || bytes->crc32c() != body.crcs[number]) {
      intact = false;
      continue;
    }
    DRUMLIN_TRY(services_.snapshots.pass(runtime, bytes->size(),
                                         services_.options.snapshot_bytes_per_s, &stop));
    const StoreChunk chunk{id, body.crcs[number], *bytes, {}, body.chunk_bytes};
    DRUMLIN_TRY(services_.nodes.call(voter, chunk, after(runtime.clock(), kHandOverTimeout)));
  }
  Status finished = services_.nodes.call(voter, FinishBody{shard, body},
                                         after(runtime.clock(), kHandOverTimeout));
  if (finished.ok()) runtime.probe("drives.stray_handed_over");
  if (!finished.ok() && !intact) damaged_.emplace(shard, body.number);
  return finished;
}

}  // namespace drumlin::replica
