#include "replica/copies/sole_copies.h"

#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include "replica/chunks/census.h"
#include "replica/read_state.h"
#include "shard/large/body_owners.h"

namespace drumlin::replica {
namespace {

bool may_have_copies(drives::BodyFiles& files, uint32_t shard, const drives::DrivePtr& drive) {
  const auto listed = files.list(shard, drive);
  const auto is_copy = [](const drives::BodyFiles::Listed& file) { return file.id.is_copy(); };
  return !listed.ok() || std::ranges::any_of(*listed, is_copy);
}

// Waits briefly until the replicas have applied the entries that their logs have now. Returns those
// that have not.
std::map<GroupId, LogIndex> await_present_entries(Services& services, const Groups& groups) {
  constexpr Duration kApplyTimeout = 2s;
  constexpr Duration kApplyPause = 20ms;
  std::map<GroupId, LogIndex> awaited;
  for (const auto& [id, group] : groups) {
    if (!group->life().vacant()) awaited.emplace(id, group->core().last_index());
  }
  const auto is_applied = [&groups](const auto& each) {
    const Group& group = *groups.at(each.first);
    // A new leader may have replaced the end of the log by fewer entries.
    return group.applied() >= std::min(each.second, group.core().last_index());
  };
  const Instant end = after(services.runtime.clock(), kApplyTimeout);
  std::erase_if(awaited, is_applied);
  while (!awaited.empty() && services.runtime.clock().now() < end) {
    services.runtime.sleep_for(kApplyPause).ignore();
    std::erase_if(awaited, is_applied);
  }
  return awaited;
}

}  // namespace

std::vector<uint64_t> unconfirmed_by(NodeId node, CopyProof& proof, AskCopies request,
                                     std::span<const uint64_t> bodies) {
  std::vector<uint64_t> out;
  while (!bodies.empty()) {
    const auto some = bodies.first(std::min(bodies.size(), CopyProof::kBodiesPerRequest));
    request.bodies.assign(some.begin(), some.end());
    const Result<CopyAnswers> answers = proof.ask(node, request);
    if (!answers.ok()) break;
    for (size_t i = 0; i < some.size(); ++i) {
      const auto state = static_cast<CopyState>(answers->states[i]);
      if (state == CopyState::kUnknown || state == CopyState::kLacking) out.push_back(some[i]);
    }
    bodies = bodies.subspan(some.size());
  }
  out.insert(out.end(), bodies.begin(), bodies.end());
  return out;
}

Result<SoleCopies> find_sole_copies(const drives::DrivePtr& drive, Services& services,
                                    const Groups& groups, CopyProof& proof) {
  const std::map<GroupId, LogIndex> behind = await_present_entries(services, groups);
  SoleCopies out;
  for (const auto& [id, group] : groups) {
    const bool vacant = group->life().vacant();
    const AskCopies request{static_cast<uint32_t>(id.value()),
                            vacant ? 0 : group->applied().value()};
    if (!may_have_copies(*services.files, request.shard, drive)) continue;
    // Neither this replica nor the others know the bodies of entries that they have not applied.
    if (behind.contains(id)) {
      const bool is_led = group->core().leader() != NodeId();
      return Status(Code::kUnavailable, "shard " + id.to_string() +
                                            (is_led ? "" : " has no leader, and") +
                                            " has not applied its last writes");
    }
    raft::Nodes others =
        vacant ? services.cluster.placement_of(id).voters : group->core().members().all();
    others.erase(services.options.self);
    // This spares the usual case a question about each body.
    size_t complete = 0;
    for (const NodeId node : raft::Nodes(others)) {
      if (complete == 2) break;
      const Result<CopyAnswers> answers = proof.ask(node, request);
      if (answers.ok() && answers->complete) complete += others.erase(node);
    }
    if (complete == 2) continue;
    if (vacant) {
      if (complete == 0) ++out.other_shards;
      continue;
    }
    DRUMLIN_ASSIGN(const Census census, Census::take(services, *group, drive.get()));
    std::vector<uint64_t> bodies;
    std::map<uint64_t, size_t> copies;
    for (const shard::LargeBody& body : census.lacking) {
      bodies.push_back(body.number);
      copies[body.number] = complete + others.size();
    }
    for (const NodeId node : others) {
      for (const uint64_t body : unconfirmed_by(node, proof, request, bodies))
        --copies.at(body);
    }
    if (std::ranges::any_of(copies, [](const auto& each) { return each.second == 1; }))
      ++out.paired_shards;
    std::erase_if(bodies, [&](uint64_t body) { return copies.at(body) > 0; });
    if (bodies.empty()) continue;
    std::set<shard::BodyName> names;
    for (const uint64_t body : bodies)
      names.insert({body, /*large=*/true});
    DRUMLIN_ASSIGN(const auto owners,
                   read_state(services, *group, [&](const auto& view, const auto& keys) {
                     return shard::owners_of(view, keys, names);
                   }));
    for (const auto& [body, owner] : owners)
      out.objects.insert(owner);
  }
  return out;
}

}  // namespace drumlin::replica
