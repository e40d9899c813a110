#include "sim/rigs/shards/change_model.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::sim::routers {

std::string ChangeModel::describe(size_t position) const {
  const ObjectChange& change = model_.changes()[position];
  return fmt::format("the change of {} in entry {} of shard {}", letter_of(change.key),
                     change.index, shard_of(change));
}

// The position of a delivered change in Model::changes().
std::optional<size_t> ChangeModel::find(uint64_t incarnation, const feed::Change& change) {
  const shard::Event& event = *change.event;
  const auto& changes = model_.changes();
  const auto found = std::ranges::find_if(changes, [&](const ObjectChange& made) {
    const auto what =
        made.etag.empty() ? shard::Event::What::kDeleted : shard::Event::What::kWritten;
    return made.incarnation == incarnation && made.index == change.index &&
           layout_.names[made.key] == event.key && made.version == event.version &&
           made.etag == event.etag && what == event.what;
  });
  if (environment_.check(found != changes.end()))
    return static_cast<size_t>(found - changes.begin());
  environment_.fail(
      fmt::format("a change of {} with version {} is delivered, which entry {} has not made",
                  event.key.substr(0, 1), event.version, change.index));
  return std::nullopt;
}

// -- Followers.

// Whether the follower must get the change, and has not got it.
bool ChangeModel::is_due(const Followed& follower, size_t position) const {
  const ObjectChange& change = model_.changes()[position];
  return change.incarnation == follower.incarnation && change.at > follower.begun &&
         !follower.delivered.contains(position);
}

void ChangeModel::followed(Followed& follower, const std::vector<feed::Change>& page) {
  const auto& changes = model_.changes();
  std::set<uint32_t> writes;
  for (const feed::Change& each : page) {
    const auto position = find(follower.incarnation, each);
    if (!position) return;
    const ObjectChange& change = changes[*position];
    if (!environment_.check(change.at > follower.asked))
      environment_.fail("a follower gets " + describe(*position) + ", from before its cursor");
    for (size_t other = 0; other < changes.size(); ++other) {
      if (changes[other].key != change.key) continue;
      if (other < *position && !environment_.check(!is_due(follower, other)))
        environment_.fail("a follower misses " + describe(other));
      if (other >= *position && !environment_.check(!follower.delivered.contains(other)))
        environment_.fail("a follower gets " + describe(*position) + " again, or too late");
    }
    follower.delivered.insert(*position);
    if (change.write != 0) writes.insert(change.write);
  }
  for (const uint32_t write : writes) {
    bool whole = !model_.is_unfinished(write);
    for (size_t other = 0; other < changes.size(); ++other)
      whole = whole && (changes[other].write != write || !is_due(follower, other));
    if (!environment_.check(whole))
      environment_.fail(fmt::format("a follower's page has only a part of write {}", write));
  }
}

bool ChangeModel::has_all(const Followed& follower) const {
  for (size_t position = 0; position < model_.changes().size(); ++position) {
    if (is_due(follower, position)) return false;
  }
  return true;
}

// -- The consumer group.

void ChangeModel::group_declared(uint64_t incarnation) {
  Tick& declared = groups_[incarnation].declared;
  declared = std::min(declared, model_.now());
}

Lease& ChangeModel::pulled(Instant asked, Duration length, uint64_t incarnation,
                           const store::Delivery& delivery) {
  Lease& lease = leases_.emplace_back(
      Lease{incarnation, delivery.receipt, 0, asked + length, environment_.now()});
  check_exclusive(lease);
  if (!environment_.check(delivery.missed == 0))
    environment_.fail("the group is told of missed changes, but no limit was reached");
  Group& group = groups_[incarnation];
  Progress& progress = group.partitions[lease.receipt.partition];
  const auto later = progress.acknowledged.lower_bound(asked);
  const size_t acknowledged = later == progress.acknowledged.begin() ? 0 : std::prev(later)->second;
  const auto& changes = model_.changes();
  for (const feed::Change& each : delivery.changes) {
    const auto position = find(incarnation, each);
    if (!position) break;
    if (!environment_.check(*position >= std::max(acknowledged, lease.through)))
      environment_.fail("the group gets " + describe(*position) + " again, or too late");
    progress.first_delivered = std::min(progress.first_delivered, *position);
    // Only acknowledged changes may be left out, and those from before the group existed.
    const size_t from = lease.through != 0 ? lease.through : progress.maybe_acknowledged;
    for (size_t other = from; other < *position; ++other) {
      const ObjectChange& change = changes[other];
      if (change.incarnation != incarnation) continue;
      if (layout_.partition_of(change.key) != lease.receipt.partition) continue;
      if (!environment_.check(change.at <= group.declared && other < progress.first_delivered))
        environment_.fail("the group misses " + describe(other));
    }
    if (lease.through == 0) {
      lease.first_through = *position + 1;
      lease.first_cursor = {each.index, each.event->serial};
    }
    lease.through = *position + 1;
  }
  return lease;
}

// Workers may get their answers in another order than the partition has granted the leases.
void ChangeModel::check_exclusive(const Lease& lease) {
  for (const Lease& other : leases_) {
    if (&other == &lease || other.incarnation != lease.incarnation) continue;
    if (other.receipt.partition != lease.receipt.partition) continue;
    const bool is_first = lease.receipt.lease < other.receipt.lease;
    const Lease& first = is_first ? lease : other;
    const Lease& second = is_first ? other : lease;
    if (environment_.check(second.granted_by >= std::min(first.earliest_end, first.returned)))
      continue;
    environment_.fail(
        fmt::format("two workers have a lease of partition {} at once", lease.receipt.partition));
  }
}

void ChangeModel::acknowledging(Lease& lease) {
  lease.returned = std::min(lease.returned, environment_.now());
  size_t& sent = groups_[lease.incarnation].partitions[lease.receipt.partition].maybe_acknowledged;
  sent = std::max(sent, lease.through);
}

void ChangeModel::acknowledged(const Lease& lease) {
  auto& confirmed = groups_[lease.incarnation].partitions[lease.receipt.partition].acknowledged;
  const size_t before = confirmed.empty() ? 0 : confirmed.rbegin()->second;
  confirmed[environment_.now()] = std::max(before, lease.through);
}

bool ChangeModel::group_has_all() const {
  const auto group = groups_.find(model_.incarnation());
  if (group == groups_.end()) return true;
  const auto& changes = model_.changes();
  for (size_t position = 0; position < changes.size(); ++position) {
    const ObjectChange& change = changes[position];
    if (change.incarnation != group->first || change.at <= group->second.declared) continue;
    const auto progress = group->second.partitions.find(layout_.partition_of(change.key));
    if (progress == group->second.partitions.end()) return false;
    if (progress->second.maybe_acknowledged <= position) return false;
  }
  return true;
}

// -- Cuts and backups.

void ChangeModel::applied() {
  for (; checked_changes_ < model_.changes().size(); ++checked_changes_) {
    for (const backup::Cut& cut : cuts_)
      check_settled(cut, checked_changes_);
  }
}

void ChangeModel::check_settled(const backup::Cut& cut, size_t position) {
  const ObjectChange& change = model_.changes()[position];
  const uint32_t shard = shard_of(change);
  if (environment_.check(change.index <= cut.applied[shard] || change.version > cut.settled[shard]))
    return;
  environment_.fail(describe(position) + " is after a cut that calls its version settled");
}

void ChangeModel::cut_taken(Tick began, const backup::Cut& cut) {
  Tick from = began;  // the shards were at these positions from `from` until before `until`
  Tick until = kNoTick;
  for (uint32_t shard = 0; shard < layout_.shards; ++shard) {
    from = std::max(from, model_.applied_at(shard, cut.applied.at(shard)));
    until = std::min(until, model_.applied_at(shard, cut.applied.at(shard) + 1));
  }
  if (!environment_.check(from < until)) {
    environment_.fail("the shards were never at the positions of a cut during its request");
    return;
  }
  const uint64_t incarnation = cut.buckets.empty() ? 0 : cut.buckets.front().incarnation;
  if (!environment_.check(incarnation == model_.incarnation_at(from)))
    environment_.fail("a cut has the buckets of another moment");
  const auto& changes = model_.changes();
  std::set<uint32_t> included;
  std::set<uint32_t> excluded;
  for (size_t position = 0; position < changes.size(); ++position) {
    (changes[position].at <= from ? included : excluded).insert(changes[position].write);
    check_settled(cut, position);
  }
  included.erase(0);
  for (const uint32_t write : included) {
    if (!environment_.check(!excluded.contains(write) && !model_.is_unfinished(write)))
      environment_.fail(fmt::format("a cut has only a part of write {}", write));
  }
  cuts_.push_back(cut);
}

void ChangeModel::backed_up(const backup::Cut& cut, uint64_t incarnation,
                            const std::map<std::string, std::string>& image) {
  std::map<std::string, std::string> expected;
  for (const ObjectChange& change : model_.changes()) {
    if (change.incarnation != incarnation || change.index > cut.applied[shard_of(change)]) continue;
    expected[layout_.names[change.key]] = change.etag;
    if (change.etag.empty()) expected.erase(layout_.names[change.key]);
  }
  if (!environment_.check(image == expected))
    environment_.fail("a backup differs from the state at its cut");
}

}  // namespace drumlin::sim::routers
