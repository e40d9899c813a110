#include "kv/rocksdb/removal_counts.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace drumlin::kv {
namespace {

constexpr size_t kClusterBytes = 7;  // shard, generation and class: see shard/keys.h
constexpr size_t kMaxClusters = 16'384;

size_t table_with(std::span<const RemovalCounts::Table> tables, const std::string& key) {
  const auto found = std::ranges::lower_bound(tables, key, {}, &RemovalCounts::Table::last_key);
  return std::min(static_cast<size_t>(found - tables.begin()), tables.size() - 1);
}

}  // namespace

RemovalCounts::Cluster& RemovalCounts::cluster_with(Clusters& clusters, std::string_view first,
                                                    std::string_view last) {
  const std::string_view name = first.substr(0, kClusterBytes);
  auto found = clusters.find(name);
  if (found == clusters.end()) {
    if (clusters.size() == kMaxClusters) clusters.clear();
    found = clusters.emplace(name, Cluster{std::string(first), std::string(last)}).first;
  }
  Cluster& cluster = found->second;
  if (first < cluster.first) cluster.first = first;
  if (last > cluster.last) cluster.last = last;
  return cluster;
}

void RemovalCounts::wrote(const Batch& batch) {
  const auto is_removal = [](const Batch::Change& change) { return !change.value; };
  if (std::ranges::none_of(batch.changes(), is_removal)) return;
  clusters_.with([&](Clusters& clusters) {
    for (const Batch::Change& change : batch.changes()) {
      if (!is_removal(change)) continue;
      Cluster& cluster = cluster_with(clusters, change.key, change.key);
      ++cluster.tombstones;
      cluster.phase = Phase::kChanging;
    }
  });
}

void RemovalCounts::found(std::string_view first, std::string_view last, uint64_t tombstones) {
  clusters_.with([&](Clusters& clusters) {
    // The pages of a listing add up, but a range that was seen before must not count twice.
    const auto known = clusters.find(first.substr(0, kClusterBytes));
    if (known != clusters.end() && (first < known->second.first || last > known->second.last))
      tombstones += known->second.tombstones;
    Cluster& cluster = cluster_with(clusters, first, last);
    if (tombstones <= cluster.tombstones) return;
    cluster.tombstones = tombstones;
    if (cluster.phase == Phase::kResting) cluster.phase = Phase::kUnchanged;
  });
}

void RemovalCounts::end_period() {
  clusters_.with([this](Clusters& clusters) {
    bool is_news = false;
    uint64_t resting = 0;
    for (auto& [name, cluster] : clusters) {
      is_news = is_news || cluster.phase == Phase::kUnchanged;
      cluster.phase = cluster.phase == Phase::kChanging ? Phase::kUnchanged : Phase::kResting;
      if (cluster.phase == Phase::kResting) resting += cluster.tombstones;
    }
    if (is_news && resting >= min_tombstones_) due_ = true;
  });
}

std::vector<RemovalCounts::Span> RemovalCounts::take_spans(std::span<const Table> tables) {
  DRUMLIN_CHECK(!tables.empty());
  due_ = false;
  std::vector<uint64_t> tombstones(tables.size());
  const auto is_paid = [&](size_t i) {
    return tombstones[i] > 0 && tombstones[i] * kBytesPerTombstone >= tables[i].bytes;
  };
  std::vector<Span> out;
  clusters_.with([&](Clusters& clusters) {
    for (const auto& [name, cluster] : clusters) {
      if (cluster.phase != Phase::kResting) continue;
      const size_t first = table_with(tables, cluster.first);
      const size_t count = table_with(tables, cluster.last) - first + 1;
      for (size_t i = first; i < first + count; ++i)
        tombstones[i] += (cluster.tombstones + count - 1) / count;
    }
    uint64_t dropped = 0;
    for (size_t i = 0; i < tables.size(); ++i) {
      if (!is_paid(i)) continue;
      dropped += tombstones[i];
      Span& span = out.emplace_back(i == 0 ? std::string() : tables[i - 1].last_key + '\0');
      if (i + 1 < tables.size()) span.last = tables[i].last_key;
    }
    if (dropped < min_tombstones_) return out.clear();
    // A cluster pays only once, even if some of its tables stay.
    std::erase_if(clusters, [&](const auto& each) {
      const Cluster& cluster = each.second;
      if (cluster.phase != Phase::kResting) return false;
      for (size_t i = table_with(tables, cluster.first); i <= table_with(tables, cluster.last);
           ++i) {
        if (is_paid(i)) return true;
      }
      return false;
    });
  });
  return out;
}

}  // namespace drumlin::kv
