#include "feed/merge.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>

#include "base/check.h"

namespace drumlin::feed {
namespace {

// The changes that one log entry has made.
struct Entry {
  uint32_t partition = 0;
  std::span<const Change> changes;
  bool taken = false;

  uint64_t index() const { return changes.front().index; }
  const shard::Event& first() const { return *changes.front().event; }
};

struct Partition {
  std::vector<Entry> entries;
  size_t next = 0;                                 // the first entry that is not taken
  std::multimap<std::string_view, Entry*> by_key;  // filled on first use; in log order
  bool held = false;                               // its next entry has to wait

  Entry* head() { return next < entries.size() ? &entries[next] : nullptr; }
};

class Merger {
 public:
  Merger(std::span<const PartitionChanges> fetched, std::span<const uint32_t> shards,
         Position& position)
      : fetched_(fetched), shards_(shards), position_(position), partitions_(fetched.size()) {
    for (uint32_t i = 0; i < fetched.size(); ++i) {
      find_entries(i);
      advance(i);
    }
  }

  Merged run(size_t limit, uint64_t max_object_bytes, bool divide) && {
    while (out_.changes.size() < limit && object_bytes_ < max_object_bytes) {
      Entry* const head = earliest();
      if (head == nullptr) break;
      Entry* const due = position_.ahead.size() < kMaxAhead ? due_before(*head) : nullptr;
      const std::vector<uint32_t> lacking =
          due == nullptr ? std::vector<uint32_t>() : lacking_for(*due);
      const bool unread = std::any_of(lacking.begin(), lacking.end(),
                                      [&](uint32_t partition) { return fetched_[partition].more; });
      if (due == nullptr || (unread && divide)) {
        take(*head);
      } else if (lacking.empty()) {
        for (Entry* const each : together_with(*due))
          take(*each);
      } else {
        out_.awaited.insert(lacking.begin(), lacking.end());
        if (unread) break;  // else later changes of busy partitions could keep this one waiting
        partitions_[head->partition].held = true;
      }
    }
    return std::move(out_);
  }

 private:
  void find_entries(uint32_t partition) {
    std::vector<Entry>& entries = partitions_[partition].entries;
    for (std::span<const Change> rest = fetched_[partition].changes; !rest.empty();) {
      const uint64_t index = rest.front().index;
      size_t count = 1;
      while (count < rest.size() && rest[count].index == index)
        ++count;
      const bool known =
          index <= position_.delivered[partition] || position_.ahead.contains({partition, index});
      entries.push_back({partition, rest.first(count), known});
      rest = rest.subspan(count);
    }
    for (Entry& entry : entries) {
      if (!entry.first().transaction.empty())
        transactions_[entry.first().transaction].push_back(&entry);
    }
    entries_ += entries.size();
  }

  Entry* earliest() {
    Entry* out = nullptr;
    for (Partition& partition : partitions_) {
      Entry* const head = partition.held ? nullptr : partition.head();
      if (head != nullptr && (out == nullptr || head->first().time < out->first().time)) out = head;
    }
    return out;
  }

  // The entries of its transaction, or the entry alone. Valid until the next call.
  std::span<Entry* const> together_with(Entry& entry) {
    if (!entry.first().transaction.empty()) return transactions_.at(entry.first().transaction);
    alone_ = &entry;
    return {&alone_, 1};
  }

  // An earlier entry of the same partition that has changed one of its keys, and is not taken.
  Entry* predecessor_of(const Entry& entry) {
    Partition& partition = partitions_[entry.partition];
    if (entry.taken || partition.head() == &entry) return nullptr;
    if (partition.by_key.empty()) {
      for (Entry& each : partition.entries) {
        for (const Change& change : each.changes)
          partition.by_key.emplace(change.event->key, &each);
      }
    }
    for (const Change& change : entry.changes) {
      auto same = partition.by_key.lower_bound(change.event->key);
      while (same->second->taken)
        same = partition.by_key.erase(same);
      if (same->second != &entry) return same->second;
    }
    return nullptr;
  }

  // The entry to take first so that `head` can follow: one whose transaction has no predecessor.
  // Locks rule out a cycle; if there were one, the result would be null.
  Entry* due_before(Entry& head) {
    Entry* due = &head;
    for (size_t steps = 0; steps < entries_; ++steps) {
      Entry* earlier = nullptr;
      for (const Entry* const each : together_with(*due)) {
        if (earlier == nullptr) earlier = predecessor_of(*each);
      }
      if (earlier == nullptr) return due;
      due = earlier;
    }
    return nullptr;
  }

  // The partitions in which the entry's transaction is not known to have ended. A participant need
  // not have a change: it may only have checked a condition, or written to another bucket.
  std::vector<uint32_t> lacking_for(Entry& entry) {
    std::vector<uint32_t> out;
    const std::span<Entry* const> seen = together_with(entry);
    for (const shard::PreparedAt& promise : entry.first().prepared) {
      const auto partition = static_cast<uint32_t>(
          std::find(shards_.begin(), shards_.end(), promise.shard) - shards_.begin());
      if (partition == shards_.size() || fetched_[partition].has_ended(promise.index)) continue;
      const auto is_there = [&](const Entry* each) { return each->partition == partition; };
      if (std::none_of(seen.begin(), seen.end(), is_there)) out.push_back(partition);
    }
    return out;
  }

  void take(Entry& entry) {
    if (entry.taken) return;
    out_.changes.insert(out_.changes.end(), entry.changes.begin(), entry.changes.end());
    for (const Change& change : entry.changes)
      object_bytes_ += change.event->size;
    if (partitions_[entry.partition].head() != &entry)
      position_.ahead.emplace(entry.partition, entry.index());
    entry.taken = true;
    advance(entry.partition);
  }

  void advance(uint32_t number) {
    Partition& partition = partitions_[number];
    uint64_t& known = position_.delivered[number];
    for (; partition.head() != nullptr && partition.head()->taken; ++partition.next)
      known = std::max(known, partition.head()->index());
    if (partition.head() == nullptr) known = std::max(known, fetched_[number].through);
    position_.ahead.erase(position_.ahead.lower_bound({number, 0}),
                          position_.ahead.upper_bound({number, known}));
  }

  const std::span<const PartitionChanges> fetched_;
  const std::span<const uint32_t> shards_;
  Position& position_;
  std::vector<Partition> partitions_;
  std::map<std::string_view, std::vector<Entry*>> transactions_;  // by id
  size_t entries_ = 0;
  uint64_t object_bytes_ = 0;  // of the changes taken
  Entry* alone_ = nullptr;
  Merged out_;
};

}  // namespace

Merged merge(std::span<const PartitionChanges> partitions, std::span<const uint32_t> shards,
             size_t limit, bool divide, Position& position, uint64_t max_object_bytes) {
  DRUMLIN_CHECK_EQ(partitions.size(), position.delivered.size());
  DRUMLIN_CHECK_EQ(partitions.size(), shards.size());
  return Merger(partitions, shards, position).run(limit, max_object_bytes, divide);
}

std::map<uint32_t, std::set<uint64_t>> unseen_prepares(std::span<const PartitionChanges> partitions,
                                                       std::span<const uint32_t> shards,
                                                       WallTime now, Duration recent) {
  std::map<uint32_t, std::set<uint64_t>> out;
  for (const PartitionChanges& fetched : partitions) {
    for (const Change& change : fetched.changes) {
      const shard::Event& event = *change.event;
      if (event.prepared.empty() || std::chrono::abs(now - event.time) < recent) continue;
      for (const shard::PreparedAt& promise : event.prepared) {
        const auto i =
            static_cast<uint32_t>(std::ranges::find(shards, promise.shard) - shards.begin());
        if (i < shards.size() && !partitions[i].more && promise.index > partitions[i].through)
          out[i].insert(promise.index);
      }
    }
  }
  return out;
}

}  // namespace drumlin::feed
