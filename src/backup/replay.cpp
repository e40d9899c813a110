#include "backup/replay.h"
#include <algorithm>
#include <utility>

namespace drumlin::backup {

void Replay::pass_on_parts(SavedVersion removed) {
  const std::string key = removed.version.key;
  const shard::BodyId body = removed.version.object.body;
  const auto first = extensions_.lower_bound({key, body, 0});
  const auto end = extensions_.upper_bound({key, body, UINT64_MAX});
  std::vector<uint64_t> ids;
  for (auto each = first; each != end; ++each)
    ids.push_back(std::get<uint64_t>(*each));
  extensions_.erase(first, end);
  if (ids.empty()) return;
  for (const uint64_t id : ids) {
    if (const auto& next = removed.version.extends) extensions_.emplace(key, *next, id);
    if (id != ids.back()) join_parts(removed, versions_.at({key, id}));
  }
  // A copy for each append to a bucket without versions would take quadratic time.
  join_parts(std::move(removed), versions_.at({key, ids.back()}));
}

void Replay::apply(SavedVersion change) {
  const Version& version = change.version;
  const std::pair name{version.key, version.object.id};
  if (version.what == Version::What::kDescribed) {
    const auto known = versions_.find(name);
    if (known != versions_.end()) known->second.version.object = version.object;
    return;
  }
  auto former = versions_.extract(name);
  const Version* const was = former ? &former.mapped().version : nullptr;
  if (was != nullptr && was->extends) extensions_.erase({name.first, *was->extends, name.second});
  const bool stays = was != nullptr && version.what != Version::What::kRemoved &&
                     version.lost.empty() && version.object.body == was->object.body;
  if (version.what != Version::What::kRemoved) {
    if (version.extends) extensions_.emplace(name.first, *version.extends, name.second);
    versions_.emplace(name, std::move(change));
  }
  if (was != nullptr && !stays) pass_on_parts(std::move(former.mapped()));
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
  for (size_t i = 0; i < out.size(); ++i) {
    Version& version = out[i].version;
    if (!version.extends) continue;
    const Version* const former = i == 0 ? nullptr : &out[i - 1].version;
    if (former != nullptr && former->key == version.key && former->object.body == version.extends &&
        former->lost.empty()) {
      continue;
    }
    version.extends.reset();
    version.lost = "the backup lacks the version to which it was appended";
    out[i].bytes.clear();
  }
  return out;
}

std::optional<std::string> Replay::drop_last_key() {
  std::string last = versions_.rbegin()->first.first;
  if (last == versions_.begin()->first.first) return std::nullopt;
  versions_.erase(versions_.lower_bound({last, 0}), versions_.end());
  while (!extensions_.empty() && std::get<std::string>(*extensions_.rbegin()) == last)
    extensions_.erase(std::prev(extensions_.end()));
  return last;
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
