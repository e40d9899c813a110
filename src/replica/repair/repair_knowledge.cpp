// The part of Repair that tells which damage is known, and not repaired.
#include <algorithm>

#include "replica/repair/repair.h"

namespace drumlin::replica {

// Each read of an unrepairable piece queues it again, which must not keep nodes from stopping.
bool Repair::awaits_repair() const {
  if (rechecking_) return true;
  const auto counts = [this](const std::string& key) {
    const auto piece = bodies::PieceKey::decode(key);
    if (!piece || unrepairable_.contains(key)) return false;
    const auto group = groups_.find(GroupId(piece->body.shard));
    return group != groups_.end() && group->second->life().held();
  };
  const std::vector<std::string> unqueued = services_.kv.upkeep().peek_damaged();
  return std::ranges::any_of(unqueued, counts) || std::ranges::any_of(damaged_files_, counts) ||
         std::ranges::any_of(damaged_pieces_.keys, counts) ||
         std::ranges::any_of(giving_up_, counts);
}

std::set<std::string> Repair::damaged_pieces() const {
  std::set<std::string> out = damaged_pieces_.keys;
  out.insert_range(services_.kv.upkeep().peek_damaged());
  out.insert_range(giving_up_);
  for (const auto& [key, next_attempt] : given_up_pieces_)
    out.insert(key);
  return out;
}

std::string Repair::lost_rows() const {
  const Status damage = services_.kv.upkeep().damage();
  return damage.ok() || !has_last_copy(services_) ? std::string() : damage.to_string();
}

}  // namespace drumlin::replica
