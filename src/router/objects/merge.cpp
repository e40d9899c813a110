#include "router/objects/merge.h"

#include <algorithm>
#include <cmath>
#include <queue>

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
  merged_ = false;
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
  merged_ = false;
  parts_[partition] = {};
}

template <typename Visit>
std::optional<size_t> Page::walk(Visit&& visit) const {
  struct Head {
    size_t part = 0;
    size_t at = 0;
    std::string_view key;  // of that item
  };
  const auto item = [this](const Head& head) -> const shard::ListedKey& {
    return parts_[head.part].items[head.at];
  };
  const auto later = [this](const Head& a, const Head& b) {
    return descending_ ? a.key < b.key : a.key > b.key;
  };
  std::priority_queue<Head, std::vector<Head>, decltype(later)> heads(later);
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (!parts_[i].items.empty()) heads.push({i, 0, parts_[i].items.front().key});
  }
  std::optional<Head> before;
  while (!heads.empty()) {
    const Head head = heads.top();
    heads.pop();
    const bool repeated = before && item(*before).common_prefix && item(head).common_prefix &&
                          before->key == head.key;
    if (!repeated && !visit(head.part, head.at)) return std::nullopt;
    if (!repeated) before = head;
    if (head.at + 1 < parts_[head.part].items.size()) {
      heads.push({head.part, head.at + 1, parts_[head.part].items[head.at + 1].key});
    } else if (parts_[head.part].more) {
      return head.part;
    }
  }
  return std::nullopt;
}

// One item past the page shows that there are more.
std::optional<size_t> Page::wants() {
  places_.clear();
  places_.reserve(std::min(limit_, size_t{shard::kMaxListedKeys}) + 1);
  const std::optional<size_t> short_of = walk([&](size_t part, size_t at) {
    places_.emplace_back(part, at);
    return places_.size() <= limit_;
  });
  merged_ = !short_of;
  return short_of;
}

store::Listing Page::take() && {
  const std::optional<size_t> short_of = merged_ ? std::nullopt : wants();
  DRUMLIN_CHECK(!short_of, "partition ", *short_of, " has not given all that the page needs");
  store::Listing out;
  out.truncated = places_.size() > limit_;
  if (out.truncated) places_.pop_back();
  out.items.reserve(places_.size());
  for (const auto& [part, at] : places_)
    out.items.push_back(parts_[part].items[at]);
  for (const Part& part : parts_)
    out.texts.share(part.texts);
  return out;
}

}  // namespace drumlin::router
