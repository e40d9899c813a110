#include "backup/replay.h"
#include <algorithm>
#include <iterator>
#include <utility>

namespace drumlin::backup {

void Replay::add_earlier_parts(SavedVersion& append) {
  Version& version = append.version;
  const std::optional<shard::BodyId> body = std::exchange(version.extends, std::nullopt);
  const auto first = versions_.lower_bound({version.key, 0});
  for (auto at = versions_.upper_bound({version.key, UINT64_MAX}); at != first;) {
    SavedVersion& former = (--at)->second;
    if (former.version.object.body != body || !former.version.lost.empty()) continue;
    // A copy for each append would take quadratic time.
    const bool replaced = former.version.object.id == version.object.id;
    SavedVersion all = replaced ? std::move(former) : SavedVersion(former);
    std::vector<shard::ObjectPart>& parts = all.version.parts;
    if (parts.size() == 1 && parts.front().number == 0) parts.front().number = 1;
    std::ranges::move(version.parts, std::back_inserter(parts));
    std::ranges::copy(append.bytes, std::back_inserter(all.bytes));
    version.parts = std::move(parts);
    append.bytes = std::move(all.bytes);
    return;
  }
  version.lost = "the backup lacks the version to which it was appended";
  append.bytes.clear();
}

void Replay::apply(SavedVersion change) {
  if (change.version.extends) add_earlier_parts(change);
  const std::pair name{change.version.key, change.version.object.id};
  if (change.version.what == Version::What::kRemoved) {
    versions_.erase(name);
  } else if (change.version.what != Version::What::kDescribed) {
    versions_.insert_or_assign(name, std::move(change));
  } else if (const auto known = versions_.find(name); known != versions_.end()) {
    known->second.version.object = std::move(change.version.object);
  }
}

std::vector<SavedVersion> Replay::take() && {
  std::vector<SavedVersion> out;
  out.reserve(versions_.size());
  while (!versions_.empty())
    out.push_back(std::move(versions_.extract(versions_.begin()).mapped()));
  std::sort(out.begin(), out.end(), [](const SavedVersion& a, const SavedVersion& b) {
    if (a.version.key != b.version.key) return a.version.key < b.version.key;
    return shard::rank_of(a.version.object) < shard::rank_of(b.version.object);
  });
  return out;
}

bool PointInTime::includes(const std::string& bucket, const Version& change) const {
  if (change.time <= time_ || batches_.contains(change.batch)) return true;
  const auto last = last_.find({bucket, change.key});
  return last != last_.end() && change.serial <= last->second;
}

bool PointInTime::extend(const std::string& bucket, const Version& change) {
  if (!includes(bucket, change)) return false;
  uint64_t& last = last_[{bucket, change.key}];
  const bool later = change.serial > last;
  if (later) last = change.serial;
  return batches_.insert(change.batch).second || later;
}

}  // namespace drumlin::backup
