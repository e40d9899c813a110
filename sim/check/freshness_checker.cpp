#include "sim/check/freshness_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "shard/placement.h"
#include "shard/read_value.h"
#include "shard/site/cut.h"
#include "shard/users/codec.h"
#include "sim/check/catalogue_history.h"

namespace drumlin::sim {

void FreshnessChecker::HighWater::note(Instant now, uint64_t value) {
  if (value > newest()) steps_.emplace_back(now, value);
}

uint64_t FreshnessChecker::HighWater::before(Instant time) const {
  const auto later =
      std::ranges::lower_bound(steps_, time, {}, &std::pair<Instant, uint64_t>::first);
  return later == steps_.begin() ? 0 : std::prev(later)->second;
}

FreshnessChecker::FreshnessChecker(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), cluster_(cluster), may_lose_rows_(plan.damaged_bits != 0) {
  cluster.watch_routers(*this);
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    using What = ReplicaEvent::What;
    if (event.what == What::kApplied) applied(event);
    if (event.what == What::kAppended)
      appended_[{event.group, event.term}].note(world_.now(), event.index.value());
    if (event.what == What::kConfirmed) confirmed(event);
  });
}

void FreshnessChecker::applied(const ReplicaEvent& event) {
  HighWater& applied = applied_[event.group];
  if (event.index.value() <= applied.newest()) return;
  applied.note(world_.now(), event.index.value());
  if (event.group != GroupId(shard::kCatalogueShard)) return;
  const shard::Keys keys(shard::kCatalogueShard, 1);
  const auto rows = cluster_.newest_rows(event.group, keys.all());
  if (rows == nullptr) return;
  const auto meta = shard::read_value<shard::UsersMeta>(*rows, keys.users_meta(), "users").value();
  if (!meta) return;
  // A fail-back discards this site's last changes, and brings the older table of the other site.
  if (meta->version < users_.newest() && cluster_.site() != 0) users_ = {};
  users_.note(world_.now(), meta->version);
}

void FreshnessChecker::confirmed(const ReplicaEvent& event) {
  cluster_.verdict().evaluated("read");
  const uint64_t applied = applied_[event.group].before(world_.now() - event.waited);
  if (event.index.value() >= applied) return;
  // The node that asks has confirmed the leader when it sent the query, at an unknown earlier time.
  const bool is_of_later_leader =
      cluster_.raft().history(event.group).at(LogIndex(applied)).term > event.term;
  if (event.peer != NodeId() && is_of_later_leader) return;
  cluster_.verdict().safety(
      "read", fmt::format("node {}, shard {}: confirms a read at index {}, although entry {} was "
                          "applied before it was asked",
                          event.node.value(), event.group.value(), event.index.value(), applied));
}

void FreshnessChecker::cut_taken(const shard::Cut& cut, Duration age) {
  if (!cluster_.is_observed()) return;
  const Instant moment = world_.now() - age;
  for (uint32_t shard = 0; shard < cut.shards.size(); ++shard) {
    cluster_.verdict().evaluated("cut");
    const uint64_t end = cut.shards[shard].at.index;
    const uint64_t applied = applied_[GroupId(shard)].before(moment);
    // Its leader could have acknowledged such an entry at any time.
    const Term term = cluster_.raft().history(GroupId(shard)).at(LogIndex(end)).term;
    const uint64_t appended = appended_[{GroupId(shard), term}].before(moment);
    if (std::max(applied, appended) <= end) continue;
    cluster_.verdict().safety(
        "cut",
        fmt::format("a cut ends shard {} at entry {}, although entry {} existed at its moment",
                    shard, end, std::max(applied, appended)));
  }
}

// A standby gets the table of its primary, whose versions may be lower than its own were.
void FreshnessChecker::users_served(uint64_t version, Duration waited) {
  if (!cluster_.is_observed() || !cluster_.keeps_role() || may_lose_rows_) return;
  cluster_.verdict().evaluated("access");
  const uint64_t required = users_.before(world_.now() - waited - kUsersAge);
  if (version >= required) return;
  cluster_.verdict().safety(
      "access", fmt::format("a request is judged by version {} of the users, although version {} "
                            "has existed for over a second",
                            version, required));
}

}  // namespace drumlin::sim
