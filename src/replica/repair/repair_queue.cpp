#include "replica/repair/repair_queue.h"

#include <utility>

namespace drumlin::replica {

void RepairQueue::insert(RepairJob job, Instant due) {
  Id id = id_of(job);
  by_time_.emplace(job.kind, due, id);
  ++(job.given_up ? given_up_ : waiting_)[static_cast<size_t>(job.kind)];
  jobs_.emplace(std::move(id), Waiting{std::move(job), due});
}

RepairJob RepairQueue::remove(std::map<Id, Waiting>::iterator at) {
  Waiting waiting = std::move(at->second);
  by_time_.erase({waiting.job.kind, waiting.due, at->first});
  --(waiting.job.given_up ? given_up_ : waiting_)[static_cast<size_t>(waiting.job.kind)];
  jobs_.erase(at);
  return std::move(waiting.job);
}

bool RepairQueue::add(RepairJob job, Instant due) {
  const auto known = jobs_.find(id_of(job));
  if (known != jobs_.end()) {
    if (!known->second.job.given_up || job.kind == Kind::kBody) return false;
    (void)remove(known);
  }
  job.given_up = false;
  insert(std::move(job), due);
  return true;
}

void RepairQueue::give_up(RepairJob job, Instant due) {
  const auto known = jobs_.find(id_of(job));
  if (known != jobs_.end()) (void)remove(known);
  job.given_up = true;
  insert(std::move(job), due);
}

std::optional<RepairJob> RepairQueue::take(Kind kind, Instant now) {
  if (next(kind) > now) return std::nullopt;
  const auto first = by_time_.lower_bound({kind, Instant::min(), Id()});
  return remove(jobs_.find(std::get<2>(*first)));
}

Instant RepairQueue::next(Kind kind) const {
  const auto first = by_time_.lower_bound({kind, Instant::min(), Id()});
  return first == by_time_.end() || std::get<0>(*first) != kind ? kNever : std::get<1>(*first);
}

void RepairQueue::hurry(uint32_t shard, uint64_t body, Instant now) {
  const auto known = jobs_.find({Kind::kBody, shard, body, {}});
  if (known == jobs_.end()) return;
  RepairJob job = remove(known);
  job.given_up = false;
  insert(std::move(job), now);
}

void RepairQueue::forget(uint32_t shard, uint64_t body) {
  const auto known = jobs_.find({Kind::kBody, shard, body, {}});
  if (known != jobs_.end()) (void)remove(known);
}

void RepairQueue::forget_given_up(uint32_t shard) {
  for (auto it = jobs_.lower_bound({Kind::kBody, shard, 0, {}});
       it != jobs_.end() && it->second.job.shard == shard;) {
    const auto at = it++;
    if (at->second.job.given_up) (void)remove(at);
  }
}

}  // namespace drumlin::replica
