// The parts of moves.h that decide when moves begin, and estimate when they end.
#include <algorithm>
#include "placement/moves.h"

namespace drumlin::placement {
namespace {

constexpr size_t kLargeMovesPerNode = 2;
constexpr size_t kSmallMovesPerNode = 16;
constexpr uint64_t kBytesOfSmallMoves = 64 << 20;

Nodes without(Nodes nodes, const Nodes& others) {
  std::erase_if(nodes, [&](NodeId node) { return others.contains(node); });
  return nodes;
}

Nodes receivers(const ShardRecord& shard, const Replicas& target) {
  return without(target.all(), shard.moving ? shard.voters : shard.holders);
}

// The moves that each node takes part in, by getting or losing a replica.
class MoveSlots {
 public:
  explicit MoveSlots(const Load& load) : load_(load) {}

  bool has_room(const Move& move, const ShardRecord& shard) {
    return std::ranges::all_of(involved(shard, move.target), [&](NodeId node) {
      const Use& use = uses_[node];
      if (load_.busy && move.reason != Move::Reason::kCopies) return use.moves == 0;
      const uint64_t bytes = use.bytes + bytes_of(move.shard, shard, move.target);
      return use.moves < (bytes <= kBytesOfSmallMoves ? kSmallMovesPerNode : kLargeMovesPerNode);
    });
  }

  // Each step of balancing is a gain only after the earlier ones on its nodes. If small moves
  // overtook large ones, they would be undone in the next plan, for ever.
  bool is_next(const Move& move, const ShardRecord& shard) {
    const Nodes nodes = involved(shard, move.target);
    const auto waits = [this](NodeId id) { return waiting_.contains(id); };
    const bool overtakes = move.reason == Move::Reason::kBalance &&
                           (shard.moving || std::ranges::any_of(nodes, waits));
    if (!overtakes && has_room(move, shard)) return true;
    waiting_.insert(nodes.begin(), nodes.end());
    return false;
  }

  // A move that cannot proceed must not keep others waiting.
  void take(uint32_t number, const ShardRecord& shard) {
    const auto up = [this](NodeId node) { return is_up(node); };
    if (!load_.shards[number].led || !std::ranges::all_of(receivers(shard, shard.target), up))
      return;
    for (const NodeId node : involved(shard, shard.target)) {
      ++uses_[node].moves;
      uses_[node].bytes += bytes_of(number, shard, shard.target);
    }
  }

 private:
  struct Use {
    size_t moves = 0;
    uint64_t bytes = 0;
  };

  bool is_up(NodeId node) const {
    const auto found = load_.nodes.find(node);
    return found != load_.nodes.end() && found->second.up;
  }

  // A dead node sends nothing, so its shards may all be repaired at once.
  Nodes involved(const ShardRecord& shard, const Replicas& target) const {
    Nodes out = without(shard.holders, target.all());
    std::erase_if(out, [this](NodeId node) { return !is_up(node); });
    out.merge(receivers(shard, target));
    return out;
  }

  uint64_t bytes_of(uint32_t number, const ShardRecord& shard, const Replicas& target) const {
    return receivers(shard, target).empty() ? 0 : load_.shards[number].bytes;
  }

  const Load& load_;
  std::map<NodeId, Use> uses_;
  Nodes waiting_;  // nodes of moves that have to wait
};

}  // namespace

uint64_t bytes_to_copy(const ShardRecord& shard, const Replicas& target, uint64_t shard_bytes) {
  return receivers(shard, target).size() * shard_bytes;
}

void begin_moves(Registry& registry, const Load& load, const std::vector<Move>& moves) {
  MoveSlots slots(load);
  for (uint32_t number = 0; number < registry.shards.size(); ++number) {
    if (registry.shards[number].moving) slots.take(number, registry.shards[number]);
  }
  for (const Move& move : moves) {
    ShardRecord& shard = registry.shards[move.shard];
    // A move in progress has its slots, and is only redirected.
    const bool begins = !shard.moving || move.reason == Move::Reason::kBalance;
    if (begins && !slots.is_next(move, shard)) continue;
    shard.retarget(move.target);
    if (begins) slots.take(move.shard, shard);
  }
}

Backlog backlog_of(const Registry& registry, const Load& load, const std::vector<Move>& planned,
                   uint64_t bytes_per_s) {
  std::map<uint32_t, const Replicas*> targets;
  for (uint32_t number = 0; number < registry.shards.size(); ++number) {
    if (registry.shards[number].moving) targets[number] = &registry.shards[number].target;
  }
  for (const Move& move : planned)
    targets[move.shard] = &move.target;

  Backlog out{static_cast<uint32_t>(targets.size()), 0, 0};
  std::map<NodeId, uint64_t> received;
  Nodes senders;
  uint64_t busiest = 0;
  for (const auto& [number, target] : targets) {
    const ShardRecord& shard = registry.shards[number];
    senders.insert(shard.voters.begin(), shard.voters.end());
    for (const NodeId node : receivers(shard, *target)) {
      out.bytes += load.shards[number].bytes;
      busiest = std::max(busiest, received[node] += load.shards[number].bytes);
    }
  }
  if (targets.empty()) return out;
  busiest = std::max(busiest, out.bytes / senders.size());
  // Even empty shards take a round of the controller for each batch.
  out.seconds =
      1 + std::max(busiest / bytes_per_s, targets.size() / (load.busy ? 2 : kSmallMovesPerNode));
  return out;
}

}  // namespace drumlin::placement
