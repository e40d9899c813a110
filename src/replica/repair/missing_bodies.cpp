#include "replica/repair/missing_bodies.h"

#include <algorithm>

namespace drumlin::replica {

const MissingBodies::Shard& MissingBodies::of(uint32_t shard) const {
  static const Shard kComplete;
  return shard < shards_.size() ? shards_[shard] : kComplete;
}

MissingBodies::Shard& MissingBodies::add(uint32_t shard) {
  if (shard >= shards_.size()) shards_.resize(shard + 1);
  return shards_[shard];
}

void MissingBodies::insert(Entry entry) {
  const Body& body = entry.body;
  const uint64_t number = body.row.number;
  Shard& shard = add(body.shard);
  shard.by_state.at(static_cast<size_t>(body.state)).insert(number);
  if (body.state < State::kDeferred) shard.obtainable.insert(body.entry);
  if (body.state != State::kArriving) shard.since.insert(entry.since);
  if (body.state == State::kArriving) ++arriving_;
  if (!entry.busy) by_time_.emplace(body.due, body.shard, number);
  shard.entries.emplace(number, std::move(entry));
}

std::optional<MissingBodies::Entry> MissingBodies::extract(uint32_t number, uint64_t body) {
  if (!contains(number, body)) return std::nullopt;
  Shard& shard = shards_.at(number);
  Entry out = std::move(shard.entries.extract(body).mapped());
  shard.by_state.at(static_cast<size_t>(out.body.state)).erase(body);
  if (out.body.state < State::kDeferred) shard.obtainable.extract(out.body.entry);
  if (out.body.state != State::kArriving) shard.since.extract(out.since);
  if (out.body.state == State::kArriving) --arriving_;
  by_time_.erase({out.body.due, number, body});
  return out;
}

void MissingBodies::add_to(Summary& out, const Shard& shard) {
  const auto count = [&](State state) {
    return shard.by_state.at(static_cast<size_t>(state)).size();
  };
  out.uncounted_shards += shard.uncounted ? 1 : 0;
  out.wanted += count(State::kWanted);
  out.overdue += count(State::kOverdue) + count(State::kDeferred);
  out.away += count(State::kAway);
  out.lost += count(State::kLost);
  if (!shard.since.empty()) out.since = std::min(out.since, *shard.since.begin());
}

MissingBodies::Summary MissingBodies::summary_of_files() const {
  return {.checks_files = !files_.checked || files_.restoring, .lacks_files = !files_.none()};
}

MissingBodies::Summary MissingBodies::summary() const {
  Summary out = summary_of_files();
  for (const Shard& shard : shards_)
    add_to(out, shard);
  return out;
}

MissingBodies::Summary MissingBodies::summary(uint32_t shard) const {
  Summary out = summary_of_files();
  add_to(out, of(shard));
  return out;
}

LogIndex MissingBodies::lacks_from(uint32_t number) const {
  const Shard& shard = of(number);
  if (shard.unknown) return kFromState;
  return shard.obtainable.empty() ? LogIndex() : *shard.obtainable.begin();
}

bool MissingBodies::contains(uint32_t shard, uint64_t body) const {
  return of(shard).entries.contains(body);
}

const std::set<uint64_t>& MissingBodies::in_state(uint32_t shard, State state) const {
  return of(shard).by_state.at(static_cast<size_t>(state));
}

void MissingBodies::doubt(uint32_t number, bool unknown) {
  Shard& shard = add(number);
  // Reads of one missing chunk must not keep each census from counting.
  if (unknown || !shard.uncounted) ++shard.doubts;
  shard.uncounted = true;
  shard.unknown = shard.unknown || unknown;
}

void MissingBodies::counted(uint32_t number, uint64_t doubts) {
  Shard& shard = add(number);
  if (shard.doubts == doubts) shard.uncounted = shard.unknown = false;
}

void MissingBodies::add(Body body, Instant now) {
  std::optional<Entry> known = extract(body.shard, body.row.number);
  // After the end of a log was lost, another body can have the number.
  if (!known || known->body.row != body.row)
    return insert({std::move(body), now, known && known->busy, true});
  known->added_again = true;
  insert(std::move(*known));
}

void MissingBodies::remove(uint32_t shard, uint64_t body) {
  extract(shard, body);
}

void MissingBodies::reschedule(uint32_t shard, uint64_t body, State state, Instant due) {
  std::optional<Entry> entry = extract(shard, body);
  if (!entry) return;
  entry->body.state = state;
  entry->body.due = due;
  insert(std::move(*entry));
}

void MissingBodies::end_arrivals(Instant before) {
  if (arriving_ == 0) return;
  for (uint32_t number = 0; number < shards_.size(); ++number) {
    for (const uint64_t body : std::set(in_state(number, State::kArriving))) {
      const Entry& entry = shards_[number].entries.at(body);
      if (entry.since < before) reschedule(number, body, State::kWanted, entry.body.due);
    }
  }
}

void MissingBodies::note_progress(uint32_t shard, uint64_t body) {
  if (contains(shard, body)) shards_.at(shard).entries.at(body).progressed = true;
}

std::optional<MissingBodies::Body> MissingBodies::begin_attempt(Instant now) {
  if (next_due() > now) return std::nullopt;
  const auto [due, shard, body] = *by_time_.begin();
  Entry entry = extract(shard, body).value();
  entry.busy = true;
  entry.added_again = entry.progressed = false;
  insert(entry);
  return std::move(entry.body);
}

void MissingBodies::end_attempt(uint32_t shard, uint64_t body, std::optional<State> failure,
                                Instant due) {
  std::optional<Entry> entry = extract(shard, body);
  if (!entry || (!failure && !entry->added_again)) return;
  entry->busy = false;
  entry->body.state = failure.value_or(std::min(entry->body.state, State::kWanted));
  entry->body.due = due;
  insert(std::move(*entry));
}

}  // namespace drumlin::replica
