#include "replica/pins/leftover_remover.h"

#include <algorithm>
#include <utility>

#include "drives/body_files.h"

namespace drumlin::replica {
namespace {

constexpr Duration kRemovalTimeout = 5s;
constexpr Duration kAskPinsTimeout = 7s;  // a node waits for its queries
// A round costs each of its shards an entry, so deletions are collected for a part of
// Options::reader_patience, unless space is short.
constexpr int kReleaseRounds = 12;
constexpr Duration kMinReleasePause = 200ms;

bool is_large(const shard::BodyId& body) {
  return body.kind != shard::BodyKind::kInline;
}

bool may_have_pins(const Applier::Leftovers& left) {
  return !left.drafts.empty() || std::ranges::any_of(left.upkeep, [](const shard::Payload& each) {
    const auto* const release = get_if<shard::ReleaseHeld>(&each);
    return release != nullptr && std::ranges::any_of(release->bodies, is_large);
  });
}

}  // namespace

LeftoverRemover::LeftoverRemover(Services& services, const Groups& groups, const Space& space,
                                 const DiskHealth& health)
    : services_(services),
      groups_(groups),
      space_(space),
      health_(health),
      wanted_(services.runtime.scheduler(), services.runtime.clock()) {}

void LeftoverRemover::look_soon(uint32_t shard) {
  if (groups_.at(GroupId(shard))->core().role() != raft::Role::kLeader) return;
  if (soon_.insert(shard).second || lacks_space(shard)) wanted_.notify_one();
}

// A full node hands its shards over, so the leader may be the only replica with room.
bool LeftoverRemover::lacks_space(uint32_t shard) const {
  return space_.level() != Space::Level::kPlenty ||
         !health_.majority_has_room_for_bodies(*groups_.at(GroupId(shard))) ||
         (services_.files != nullptr && services_.files->drives().is_full());
}

void LeftoverRemover::run(Cancellation& stop) {
  const Clock& clock = services_.runtime.clock();
  const Options& options = services_.options;
  Instant last = clock.now();
  Instant all_due = last + options.leftovers;
  while (!stop.cancelled()) {
    const bool urgent = std::ranges::any_of(soon_, [&](uint32_t id) { return lacks_space(id); });
    const Duration pause =
        std::max(kMinReleasePause, urgent ? Duration() : options.reader_patience / kReleaseRounds);
    const Instant due = soon_.empty() ? all_due : std::min(all_due, last + pause);
    if (clock.now() < due) {
      (void)wanted_.wait(due, &stop);
      continue;
    }
    const bool all = clock.now() >= all_due;
    std::set<uint32_t> shards = std::exchange(soon_, {});
    for (const auto& [id, group] : groups_) {
      if (all) shards.insert(static_cast<uint32_t>(id.value()));
    }
    Found found = find(shards, stop);
    const PinAnswers answers = ask_nodes(found);
    for (auto& [shard, left] : found) {
      drop_drafts(shard, left, answers, stop);
      for (const shard::AbortUpload& upload : left.uploads)
        propose(shard, upload, stop);
      for (shard::Payload& removal : left.upkeep) {
        auto* const release = get_if<shard::ReleaseHeld>(&removal);
        if (release != nullptr) keep_pinned(shard, *release, answers);
        if (release == nullptr || !release->bodies.empty()) propose(shard, removal, stop);
      }
    }
    last = clock.now();
    if (all) all_due = last + options.leftovers;
  }
}

LeftoverRemover::Found LeftoverRemover::find(const std::set<uint32_t>& shards,
                                             const Cancellation& stop) {
  Found out;
  for (const uint32_t shard : shards) {
    Group& group = *groups_.at(GroupId(shard));
    if (stop.cancelled() || group.core().role() != raft::Role::kLeader) continue;
    shard::FeedLimits limits = services_.options.feeds;
    // Deletes must free a full disk, even if the next backup then has to copy everything again.
    if (lacks_space(shard)) limits.held_bytes = 0;
    out.emplace(shard, group.applier().leftovers(limits, group.earliest_time()));
  }
  return out;
}

PinAnswers LeftoverRemover::ask_nodes(const Found& found) {
  AskPins request;
  const std::vector<NodeId> peers = services_.nodes.peers();
  std::set<NodeId> nodes(peers.begin(), peers.end());
  nodes.insert(services_.nodes.self());
  for (const auto& [shard, left] : found) {
    if (may_have_pins(left)) request.shards.push_back(shard);
    // This node may not have heard yet that the writer has joined.
    for (const shard::Leftovers::OpenDraft& open : left.drafts)
      nodes.emplace(open.draft.node);
  }
  // A silent node is asked in every round, so that its return is noticed.
  if (request.shards.empty() && silent_since_.empty()) return {};
  const Instant asked = services_.runtime.clock().now();
  auto replies =
      services_.nodes.call_all({nodes.begin(), nodes.end()}, request, asked + kAskPinsTimeout);
  PinAnswers out;
  for (auto& [node, reply] : replies) {
    if (reply.ok()) {
      out[node] = {PinAnswer::Kind::kPins, std::move(*reply)};
    } else if (reply.is(Code::kUnsupported)) {
      out[node] = {PinAnswer::Kind::kEarlierRelease};
    } else {
      out[node].silent_for = asked - silent_since_.try_emplace(node, asked).first->second;
    }
  }
  std::erase_if(silent_since_, [&](const auto& each) {
    const auto answer = out.find(each.first);
    return answer == out.end() || answer->second.kind != PinAnswer::Kind::kSilent;
  });
  return out;
}

void LeftoverRemover::drop_drafts(uint32_t shard, const shard::Leftovers& left,
                                  const PinAnswers& answers, const Cancellation& stop) {
  for (const auto& [number, draft] : left.drafts) {
    const NodeId node(draft.node);
    const DraftWriter writer{node, services_.cluster.newest_boot(node) > draft.boot};
    const PinnedBody body = PinnedBody::of_draft(shard, number);
    if (!may_drop_draft(answers, body, writer, services_.options.draft_patience)) continue;
    // Its request may have ended by itself while the nodes were asked.
    const auto row = services_.kv.get(groups_.at(GroupId(shard))->applier().keys().draft(number));
    if (row.ok() && !*row) continue;
    services_.runtime.probe("chunks.leftover_ended");
    report_unasked(body, /*of_draft=*/true, answers);
    propose(shard, shard::DropBody{number}, stop);
  }
}

// Takes the bodies that must stay out of the command.
void LeftoverRemover::keep_pinned(uint32_t shard, shard::ReleaseHeld& release,
                                  const PinAnswers& answers) {
  // One slow download must not keep a full disk from taking writes.
  const bool overrides = lacks_space(shard);
  const size_t kept = std::erase_if(release.bodies, [&](const shard::BodyId& body) {
    if (!is_large(body)) return false;
    if (!overrides && !may_release_held(answers, {shard, body}, services_.options.reader_patience))
      return true;
    report_unasked({shard, body}, /*of_draft=*/false,
                   overrides ? PinAnswers{{NodeId(), {}}} : answers);
    return false;
  });
  if (kept == 0) return;
  services_.runtime.probe("pins.kept_for_reader");
  soon_.insert(shard);
}

void LeftoverRemover::report_unasked(const PinnedBody& body, bool of_draft,
                                     const PinAnswers& answers) const {
  for (const auto& [node, answer] : answers) {
    if (services_.watch != nullptr && answer.kind == PinAnswer::Kind::kSilent)
      services_.watch->pins_ignored(body, of_draft, node, answer.silent_for);
  }
}

// Some commands work in steps, so that each entry is applied quickly. If a proposal fails, another
// leader or the next round repeats it.
void LeftoverRemover::propose(uint32_t shard, const shard::Payload& removal,
                              const Cancellation& stop) {
  for (bool more = true; more && !stop.cancelled();) {
    shard::Command command;
    command.payload = removal;
    const auto reply =
        groups_.at(GroupId(shard))
            ->propose(shard::encode(command), after(services_.runtime.clock(), kRemovalTimeout));
    const auto done = reply.ok() ? shard::decode_reply(*reply) : reply.status();
    more = done.ok() && done->detail == shard::Detail::kCut;
  }
}

}  // namespace drumlin::replica
