#include "replica/turns/quiet_groups.h"

#include <algorithm>

#include "base/codec.h"

namespace drumlin::replica {
namespace {

constexpr size_t kWordBits = 64;

}  // namespace

std::string QuietGroups::Roster::encode() const {
  std::string out;
  Writer writer(out);
  for (const Set& set : {leads, follows}) {
    for (size_t first = 0; first < kMaxGroups; first += kWordBits)
      writer.u64(((set >> first) & Set(UINT64_MAX)).to_ullong());
  }
  return out;
}

Result<QuietGroups::Roster> QuietGroups::Roster::decode(std::string_view bytes) {
  // A later release may add more.
  if (bytes.size() < 2 * kMaxGroups / 8) return Status(Code::kCorrupt, "malformed roster");
  Roster out;
  Reader reader(bytes);
  for (Set* const set : {&out.leads, &out.follows}) {
    for (size_t first = 0; first < kMaxGroups; first += kWordBits)
      *set |= Set(reader.u64()) << first;
  }
  return out;
}

// A follower must wake before its election timeout would have ended.
uint32_t QuietGroups::roster_life() const {
  return std::min(2 * timing_.heartbeat_ticks, timing_.election_ticks_min - 1);
}

QuietGroups::Set QuietGroups::begin_tick() {
  ++ticks_;
  return std::exchange(touched_, {}) & quiet_;
}

QuietGroups::Plan QuietGroups::plan() {
  Set quiet = idle_;
  for (const auto& [node, peer] : peers_) {
    const Roster theirs = ticks_ - peer.heard_at <= roster_life() ? peer.theirs : Roster();
    quiet &= ~(peer.ours.leads & ~theirs.follows) & ~(peer.ours.follows & ~theirs.leads);
  }
  const Set woken = std::exchange(quiet_, quiet) & ~quiet;
  return {ticks_ % slowdown() == 0 ? ~Set() : ~quiet, woken};
}

void QuietGroups::note(size_t group, std::optional<Idle> idle) {
  if (group >= groups_.size()) groups_.resize(group + 1);
  GroupState& state = groups_[group];
  if (state.idle != idle) {
    list(group, false);
    state = {std::move(idle), ticks_};
  }
  if (state.idle && ticks_ - state.since >= timing_.idle_after_ticks) list(group, true);
}

void QuietGroups::list(size_t group, bool listed) {
  const std::optional<Idle>& idle = groups_[group].idle;
  if (!idle || idle_[group] == listed) return;
  idle_[group] = listed;
  for (const NodeId partner : idle->partners) {
    Roster& ours = peers_[partner].ours;
    (idle->leads ? ours.leads : ours.follows)[group] = listed;
  }
}

std::vector<std::pair<NodeId, QuietGroups::Roster>> QuietGroups::rosters() {
  std::vector<std::pair<NodeId, Roster>> out;
  if (ticks_ % timing_.heartbeat_ticks != 0) return out;
  for (auto& [node, peer] : peers_) {
    if (peer.ours != Roster()) peer.send_until = ticks_ + roster_life() + timing_.heartbeat_ticks;
    if (ticks_ <= peer.send_until) out.emplace_back(node, peer.ours);
  }
  return out;
}

QuietGroups::Set QuietGroups::hear(NodeId from, const Roster& roster) {
  Peer& peer = peers_[from];
  peer.theirs = roster;
  // The last sign of a leader that no longer lists its group was its roster before this one.
  if ((quiet_ & peer.ours.follows & ~roster.leads).none()) peer.heard_at = ticks_;
  return roster.leads & ~quiet_;
}

uint32_t QuietGroups::silence_of(NodeId node) const {
  const auto peer = peers_.find(node);
  if (peer == peers_.end() || peer->second.heard_at >= ticks_) return 0;
  return static_cast<uint32_t>(
      std::min<uint64_t>(ticks_ - peer->second.heard_at - 1, roster_life()));
}

}  // namespace drumlin::replica
