#include "router/objects/merge.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/check.h"

namespace drumlin::router {
namespace {

// An equal share of the page and the item after it, plus three standard deviations: then about one
// page in a hundred needs a second query of a partition. Costly items get two, as that query is
// cheaper than more of them from every partition.
size_t first_quota(size_t partitions, size_t limit, bool grouped, bool costly) {
  const size_t all = limit + 1;
  if (grouped || partitions <= 1) return all;
  const double share = static_cast<double>(all) / static_cast<double>(partitions);
  const double reserve = costly ? 2 * std::sqrt(share) : 3 * std::sqrt(share) + 1;
  return std::min(all, static_cast<size_t>(std::ceil(share + reserve)));
}

}  // namespace

Page::Page(size_t partitions, size_t limit, bool grouped, bool descending, bool costly)
    : limit_(limit),
      descending_(descending),
      costly_(costly),
      quota_(first_quota(partitions, limit, grouped, costly)),
      parts_(partitions) {}

void Page::add(size_t partition, std::vector<shard::ListedKey> items, bool more,
               const Arena& texts) {
  DRUMLIN_CHECK(!more || !items.empty());
  const bool wanted =
      merge_ && !merge_->missing.empty() && merge_->missing.back().part == partition;
  if (!wanted) merge_.reset();
  Part& part = parts_[partition];
  part.more = more;
  part.texts.share(texts);
  if (part.items.empty()) {
    part.items = std::move(items);
  } else {
    part.items.insert(part.items.end(), items.begin(), items.end());
  }
}

void Page::forget(size_t partition) {
  merge_.reset();
  parts_[partition] = {};
}

std::optional<size_t> Page::wants() {
  if (!merge_) {
    merge_.emplace().merged.reserve(std::min(limit_, size_t{shard::kMaxListedKeys}) + 1);
    for (size_t part = 0; part < parts_.size(); ++part)
      merge_->missing.push_back({part, 0});
  }
  auto& [merged, heads, missing] = *merge_;
  const auto later = [this](const Place& a, const Place& b) {
    return descending_ ? a.key < b.key : a.key > b.key;
  };
  // One item past the page shows that there are more.
  while (merged.size() <= limit_) {
    for (; !missing.empty(); missing.pop_back()) {
      const Place& next = missing.back();
      if (next.at < parts_[next.part].items.size()) {
        heads.push_back({next.part, next.at, item(next).key});
        std::ranges::push_heap(heads, later);
      } else if (parts_[next.part].more) {
        return next.part;
      }
    }
    if (heads.empty()) break;
    std::ranges::pop_heap(heads, later);
    const Place head = heads.back();
    heads.pop_back();
    const bool repeated = !merged.empty() && item(head).common_prefix &&
                          item(merged.back()).common_prefix && merged.back().key == head.key;
    if (!repeated) merged.push_back(head);
    missing.push_back({head.part, head.at + 1});
  }
  return std::nullopt;
}

store::Listing Page::take() && {
  const std::optional<size_t> short_of = wants();
  DRUMLIN_CHECK(!short_of, "partition ", *short_of, " has not given all that the page needs");
  std::vector<Place>& merged = merge_.value().merged;
  store::Listing out;
  out.truncated = merged.size() > limit_;
  if (out.truncated) merged.pop_back();
  out.items.reserve(merged.size());
  for (const Place& place : merged)
    out.items.push_back(item(place));
  for (const Part& part : parts_)
    out.texts.share(part.texts);
  return out;
}

}  // namespace drumlin::router
