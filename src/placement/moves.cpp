#include "placement/moves.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <optional>
#include <tuple>

namespace drumlin::placement {
namespace {

using Reason = Move::Reason;

constexpr double kMaxFill = 0.85;
constexpr double kFillAboveAverage = 0.05;
constexpr double kShareTolerance = 0.05;
constexpr double kMinToleranceBytes = 1 << 20;
// Smaller parts of the tolerance count as nothing, so that they can even out the counts.
constexpr double kNegligible = 1.0 / 256;
// Shards that miss the ideal size of a move by less than this part of it are equally good.
constexpr double kSizeSlack = 0.25;

class MovePlanner {
 public:
  MovePlanner(const Registry& registry, const Load& load) : registry_(registry), load_(load) {
    for (const auto& [id, record] : registry.nodes) {
      const auto reported = load.nodes.find(id);
      nodes_[id].load = reported == load.nodes.end() ? NodeLoad() : reported->second;
      nodes_[id].shared.resize(registry.nodes.rbegin()->first.value() + 1);
      if (record.state == NodeRecord::State::kActive) active_.push_back(id);
    }
    set_shares();
    for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
      targets_.push_back(registry.shards[shard].target);
      account(shard, 1);
    }
  }

  std::vector<Move> plan() {
    // Large shards are placed first, so that small ones can even out the rest.
    std::vector<uint32_t> by_size(targets_.size());
    std::iota(by_size.begin(), by_size.end(), 0);
    std::stable_sort(by_size.begin(), by_size.end(),
                     [this](uint32_t a, uint32_t b) { return size_of(a) > size_of(b); });
    for (const uint32_t shard : by_size) {
      if (load_.shards[shard].led) restore_copies(shard);
    }
    // While a node is away its share is not known.
    if (registry_.balance == Registry::Balance::kOn && !active_.empty() &&
        std::ranges::all_of(active_, [this](NodeId id) { return nodes_.at(id).load.up; })) {
      for (const uint32_t shard : by_size)
        spread_over_zones(shard);
      while (even_out_counts() || even_out_bytes()) {
      }
    }
    return moves();
  }

 private:
  struct Node {
    NodeLoad load;
    std::set<uint32_t> shards;
    std::vector<int> shared;  // by id: how many of `shards` that node has too
    double share = 0;         // of the bytes
    double bytes = 0;         // of `shards`
    double incoming = 0;      // the part of `bytes` that is not on its disk yet
    double fluctuation = 0;   // the sum of those of `shards`
    double excess() const { return bytes - share; }
  };

  size_t wanted_copies(uint32_t shard) const {
    const size_t usual = std::min<size_t>(hosts_, registry_.factor);
    const size_t max = shard == 0 ? registry_.catalogue_copies() : usual;
    if (max < Registry::kCatalogueVoters) return usual;
    return load_.mixed_releases
               ? std::clamp(registry_.shards[shard].target.all().size(), usual, max)
               : max;
  }

  void set_shares() {
    const size_t usual = registry_.copies();
    const size_t of_catalogue = std::max(usual, wanted_copies(0));
    const auto copies = [&](uint32_t shard) { return shard == 0 ? of_catalogue : usual; };
    double left = 0;
    size_t count = 0;
    for (uint32_t shard = 0; shard < load_.shards.size(); ++shard) {
      left += static_cast<double>(load_.shards[shard].bytes * copies(shard));
      count += copies(shard);
    }
    const auto nodes = static_cast<double>(std::max<size_t>(active_.size(), 1));
    tolerance_ = std::max(kShareTolerance * left / nodes, kMinToleranceBytes);
    mean_count_ = static_cast<double>(count) / nodes;
    left = 0;
    for (uint32_t shard = 0; shard < load_.shards.size(); ++shard)
      left += size_of(shard) * static_cast<double>(copies(shard));

    std::vector<std::pair<double, NodeId>> by_capacity;
    double capacity = 1;
    for (const NodeId id : active_) {
      by_capacity.emplace_back(static_cast<double>(nodes_.at(id).load.capacity), id);
      capacity += by_capacity.back().first;
    }
    std::sort(by_capacity.begin(), by_capacity.end());
    const double max_fill = (left / capacity) + kFillAboveAverage;
    double sharing = nodes;
    for (const auto& [bytes, id] : by_capacity) {
      nodes_.at(id).share = std::min(left / sharing--, bytes * max_fill);
      left -= nodes_.at(id).share;
    }
  }

  double size_of(uint32_t shard) const {
    const auto bytes = static_cast<double>(load_.shards[shard].bytes);
    return bytes < tolerance_ * kNegligible ? 0 : bytes;
  }

  // Adds the shard's target to the nodes' totals, or with -1 takes it out.
  void account(uint32_t shard, double sign) {
    const ShardRecord& record = registry_.shards[shard];
    const Nodes all = targets_[shard].all();
    for (const NodeId id : all) {
      Node& node = nodes_.at(id);
      for (const NodeId other : all)
        node.shared[other.value()] += static_cast<int>(sign);
      node.bytes += sign * size_of(shard);
      node.fluctuation += sign * static_cast<double>(load_.shards[shard].fluctuation);
      const bool there = record.moving ? record.voters.contains(id) : record.holders.contains(id);
      if (!there) node.incoming += sign * size_of(shard);
      sign > 0 ? static_cast<void>(node.shards.insert(shard))
               : static_cast<void>(node.shards.erase(shard));
    }
  }

  void retarget(uint32_t shard, Replicas next, Reason reason) {
    if (next == targets_[shard]) return;
    account(shard, -1);
    targets_[shard] = std::move(next);
    account(shard, 1);
    const auto earlier = std::ranges::find(steps_, shard, &Move::shard);
    if (reason == Reason::kBalance || earlier == steps_.end()) {
      steps_.push_back({shard, targets_[shard], reason});
    } else {
      earlier->target = targets_[shard];
    }
  }

  void replace(uint32_t shard, NodeId from, NodeId to, Reason reason) {
    Replicas next = targets_[shard];
    Nodes& role = next.voters.contains(from) ? next.voters : next.learners;
    role.erase(from);
    role.insert(to);
    retarget(shard, std::move(next), reason);
  }

  // A disk that other files have filled may still take what is little compared with its free space.
  bool can_take(NodeId id, uint32_t shard) const {
    const Node& node = nodes_.at(id);
    if (!node.load.up || node.load.unusable) return false;
    const auto free = static_cast<double>(node.load.free);
    const double kept_free = (1 - kMaxFill) * static_cast<double>(node.load.capacity);
    return free - node.incoming - size_of(shard) >= kept_free ||
           node.bytes + size_of(shard) <= free / 10;
  }

  template <typename Range>
  size_t in_zone_of(NodeId node, const Range& others) const {
    const std::string& zone = registry_.nodes.at(node).zone;
    return static_cast<size_t>(std::ranges::count_if(
        others, [&](NodeId other) { return registry_.nodes.at(other).zone == zone; }));
  }

  // How the number of pairs of nodes that share a shard would change.
  int pairs_change(uint32_t shard, NodeId from, NodeId to) const {
    const Node& source = nodes_.at(from);
    const Node& sink = nodes_.at(to);
    int change = 0;
    for (const NodeId other : targets_[shard].voters) {
      if (other == from) continue;
      if (sink.shared[other.value()] == 0) ++change;
      if (source.shared[other.value()] == 1) --change;
    }
    return change;
  }

  // How much the node has already, in the measure that matters for this shard.
  std::pair<double, size_t> burden(NodeId id, uint32_t shard) const {
    const Node& node = nodes_.at(id);
    return {size_of(shard) > 0 ? node.excess() : 0, node.shards.size()};
  }

  bool is_active(NodeId id) const {
    return registry_.nodes.at(id).state == NodeRecord::State::kActive;
  }

  // When a shard loses voters, those that do not answer go first, even if the others share hosts.
  bool is_dispensable(uint32_t shard, NodeId id) const {
    const auto is_up = [this](NodeId each) { return nodes_.at(each).load.up; };
    const Nodes& voters = registry_.shards[shard].voters;
    return !is_up(id) && voters.contains(id) &&
           static_cast<size_t>(std::ranges::count_if(voters, is_up)) >=
               std::max<size_t>(wanted_copies(shard), registry_.factor);
  }

  // `neighbours`: how many of `chosen` may be on its host.
  std::optional<NodeId> best_addition(uint32_t shard, const std::vector<NodeId>& chosen,
                                      size_t neighbours) const {
    const ShardRecord& record = registry_.shards[shard];
    const auto cost = [&](NodeId id) {
      const auto new_peers = std::ranges::count_if(
          chosen, [&](NodeId other) { return nodes_.at(id).shared[other.value()] == 0; });
      return std::tuple(in_zone_of(id, chosen), !record.voters.contains(id),
                        !record.target.voters.contains(id), burden(id, shard), new_peers);
    };
    std::optional<NodeId> best;
    for (const NodeId id : active_) {
      if (std::ranges::count(chosen, id) > 0 || is_dispensable(shard, id)) continue;
      if (registry_.on_host_of(id, chosen) > neighbours) continue;
      if (!record.voters.contains(id) && !can_take(id, shard)) continue;
      if (!best || cost(id) < cost(*best)) best = id;
    }
    return best;
  }

  // The replicas of the target that can stay, voters first.
  std::vector<NodeId> staying(uint32_t shard) const {
    const ShardRecord& record = registry_.shards[shard];
    std::vector<NodeId> out;
    for (const Nodes* role : {&record.target.voters, &record.target.learners}) {
      std::ranges::copy_if(*role, std::back_inserter(out), [&](NodeId id) {
        const bool filling = record.moving && !record.voters.contains(id);
        return is_active(id) && !is_dispensable(shard, id) &&
               !(filling && nodes_.at(id).load.unusable);
      });
    }
    return out;
  }

  // A node whose disk is replaced stops voting until it is filled again. If it shares its host,
  // only its place in the target says that the shard has had that copy.
  const Nodes& established_voters(uint32_t shard) const {
    const ShardRecord& record = registry_.shards[shard];
    const Nodes& planned = record.target.voters;
    const bool shares_hosts = registry_.one_per_host(planned).size() < planned.size();
    return shares_hosts && std::ranges::includes(planned, record.voters) ? planned : record.voters;
  }

  // A voter that has no successor stays; one that answers rather than one that does not. If it
  // shares its host, so may a successor.
  void keep_voters(uint32_t shard, size_t min, std::vector<NodeId>& chosen) const {
    while (chosen.size() < min) {
      const NodeId voter = std::ranges::min(established_voters(shard), {}, [&](NodeId id) {
        return std::tuple(std::ranges::count(chosen, id), is_dispensable(shard, id),
                          registry_.on_host_of(id, chosen), !nodes_.at(id).load.up, !is_active(id));
      });
      const size_t neighbours = registry_.on_host_of(voter, chosen);
      chosen.push_back(is_active(voter) ? voter
                                        : best_addition(shard, chosen, neighbours).value_or(voter));
    }
  }

  void restore_copies(uint32_t shard) {
    const ShardRecord& record = registry_.shards[shard];
    const size_t min = std::min<size_t>(established_voters(shard).size(), registry_.factor);
    const size_t wanted = std::max(wanted_copies(shard), min);
    std::vector<NodeId> chosen = staying(shard);
    const auto shares_host = [&](NodeId id) { return registry_.on_host_of(id, chosen) > 1; };
    while (chosen.size() > wanted || std::ranges::any_of(chosen, shares_host)) {
      const NodeId worst = std::ranges::max(chosen, {}, [&](NodeId id) {
        return std::tuple(shares_host(id), !nodes_.at(id).load.up, !record.voters.contains(id),
                          in_zone_of(id, chosen), burden(id, shard));
      });
      std::erase(chosen, worst);
    }
    while (chosen.size() < wanted) {
      const auto next = best_addition(shard, chosen, 0);
      if (!next) break;
      chosen.push_back(*next);
    }
    keep_voters(shard, min, chosen);
    // An even number of voters survives no more failures than one voter fewer.
    // But two voters stay two, also while the disk of one is replaced.
    const bool all_vote =
        chosen.size() % 2 == 1 || chosen.size() <= min ||
        (chosen.size() == 2 && Nodes(chosen.begin(), chosen.end()) == record.target.voters);
    const auto learners = all_vote ? chosen.end() : chosen.end() - 1;
    const bool drains = std::ranges::any_of(record.target.all(), [this](NodeId id) {
      return registry_.nodes.at(id).state == NodeRecord::State::kDraining && nodes_.at(id).load.up;
    });
    retarget(shard, {{chosen.begin(), learners}, {learners, chosen.end()}},
             drains ? Reason::kDrain : Reason::kCopies);
  }

  bool is_movable(uint32_t shard) const {
    const ShardRecord& record = registry_.shards[shard];
    return load_.shards[shard].led && !record.moving && !record.pinned;
  }

  // How the number of pairs of replicas in one zone would change. Nothing: the move is impossible.
  std::optional<int> zone_change(uint32_t shard, NodeId from, NodeId to) const {
    if (!is_movable(shard) || nodes_.at(to).shards.contains(shard) || !can_take(to, shard))
      return std::nullopt;
    Nodes others = targets_[shard].all();
    others.erase(from);
    if (registry_.on_host_of(to, others) > 0) return std::nullopt;
    return static_cast<int>(in_zone_of(to, others)) - static_cast<int>(in_zone_of(from, others));
  }

  void spread_over_zones(uint32_t shard) {
    for (const NodeId first : targets_[shard].all()) {
      const Nodes all = targets_[shard].all();
      if (!all.contains(first) || in_zone_of(first, all) < 2) continue;
      const NodeId from = std::ranges::max(
          all, {}, [&](NodeId id) { return std::pair(in_zone_of(id, all), burden(id, shard)); });
      const auto cost = [&](NodeId id) {
        return std::pair(zone_change(shard, from, id).value_or(0), burden(id, shard));
      };
      const NodeId to = std::ranges::min(active_, {}, cost);
      if (cost(to).first < 0) replace(shard, from, to, Reason::kZones);
    }
  }

  // How the sum of the squares of the nodes' distances from their tolerated bytes would change.
  double byte_cost_change(const Node& from, const Node& to, double bytes) const {
    const auto cost = [this](double excess) {
      const double beyond = std::max(std::abs(excess) - tolerance_, 0.0);
      return beyond * beyond;
    };
    return cost(from.excess() - bytes) - cost(from.excess()) +
           (cost(to.excess() + bytes) - cost(to.excess()));
  }

  // Moves the shard that is nearest to `ideal` bytes, among those whose size is `allowed`.
  template <typename Predicate>
  bool move_one(NodeId from, NodeId to, double ideal, const Predicate& allowed) {
    std::optional<uint32_t> best;
    std::tuple<double, int, double> best_cost;
    for (const uint32_t shard : nodes_.at(from).shards) {
      const double distance = std::abs(size_of(shard) - ideal);
      const double beyond = std::max(distance - (kSizeSlack * std::abs(ideal)), 0.0);
      if ((best && beyond > std::get<0>(best_cost)) || !allowed(size_of(shard))) continue;
      const std::tuple cost(beyond, pairs_change(shard, from, to), distance);
      if (best && cost >= best_cost) continue;
      // No replica moves twice in one plan, or back.
      const Nodes& holders = registry_.shards[shard].holders;
      if (!holders.contains(from) || holders.contains(to)) continue;
      if (zone_change(shard, from, to).value_or(1) > 0) continue;
      best = shard;
      best_cost = cost;
    }
    if (best) replace(*best, from, to, Reason::kBalance);
    return best.has_value();
  }

  // Offers `move` the pairs of active nodes, those that differ most in `measure` first.
  template <typename Measure, typename TryMove>
  bool try_pairs(const Measure& measure, const TryMove& move) {
    std::vector<NodeId> order = active_;
    std::stable_sort(order.begin(), order.end(), [&](NodeId a, NodeId b) {
      return measure(nodes_.at(a)) < measure(nodes_.at(b));
    });
    for (size_t low = 0; low < order.size(); ++low) {
      for (size_t high = order.size() - 1; high > low; --high) {
        if (move(order[high], order[low])) return true;
      }
    }
    return false;
  }

  // Chooses sizes so that both nodes reach their share of the bytes together with their count.
  bool even_out_counts() {
    const auto count = [](const Node& node) { return static_cast<double>(node.shards.size()); };
    return try_pairs(count, [&](NodeId from, NodeId to) {
      const Node& source = nodes_.at(from);
      const Node& sink = nodes_.at(to);
      if (count(source) < count(sink) + 2) return false;
      const double surplus = source.excess() / std::max(count(source) - mean_count_, 1.0);
      const double need = -sink.excess() / std::max(mean_count_ - count(sink), 1.0);
      return move_one(from, to, (surplus + need) / 2,
                      [&](double bytes) { return byte_cost_change(source, sink, bytes) <= 0; });
    });
  }

  // A move must gain clearly, whichever of their recent sizes the shards have. Otherwise sizes that
  // change would send shards back and forth.
  bool even_out_bytes() {
    const auto excess = [](const Node& node) { return node.excess(); };
    return try_pairs(excess, [&](NodeId from, NodeId to) {
      const Node& source = nodes_.at(from);
      const Node& sink = nodes_.at(to);
      const double surplus = source.excess() - source.fluctuation;
      const double need = -sink.excess() - sink.fluctuation;
      const double gap = surplus + need;
      if (std::max(surplus, need) <= tolerance_) return false;
      return move_one(from, to, std::min(source.excess(), -sink.excess()), [&](double bytes) {
        return bytes <= gap * 2 / 3 && byte_cost_change(source, sink, bytes) < 0;
      });
    });
  }

  std::vector<Move> moves() const {
    std::vector<Move> out;
    for (const Move& move : steps_) {
      if (move.target != registry_.shards[move.shard].target) out.push_back(move);
    }
    const auto urgency = [this](const Move& move) {
      const auto is_up = [this](NodeId id) { return nodes_.at(id).load.up; };
      const auto copies = std::ranges::count_if(registry_.shards[move.shard].voters, is_up);
      return std::pair(move.reason, move.reason == Reason::kBalance ? 0 : copies);
    };
    std::stable_sort(out.begin(), out.end(),
                     [&](const Move& a, const Move& b) { return urgency(a) < urgency(b); });
    return out;
  }

  const Registry& registry_;
  const Load& load_;
  const size_t hosts_ = registry_.active_hosts();
  std::map<NodeId, Node> nodes_;
  std::vector<NodeId> active_;
  std::vector<Replicas> targets_;
  std::vector<Move> steps_;
  double tolerance_ = 0;  // bytes by which a node may miss its share
  double mean_count_ = 0;
};

}  // namespace

std::string_view name_of(Move::Reason reason) {
  constexpr std::array<std::string_view, 4> kNames = {"copies", "drain", "zones", "balance"};
  return kNames.at(static_cast<size_t>(reason));
}

std::vector<Move> plan_moves(const Registry& registry, const Load& load) {
  if (registry.is_fixed()) return {};
  return MovePlanner(registry, load).plan();
}

}  // namespace drumlin::placement
