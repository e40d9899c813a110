#include "feed/window.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace drumlin::feed {
namespace {

size_t value_bytes_of(const Change& change) {
  return change.event->value ? change.event->value->size() : 0;
}

}  // namespace

PartitionChanges changes_in(shard::ReadFeedReply reply) {
  PartitionChanges out;
  out.through = reply.through;
  out.open = reply.open;
  out.more = reply.more;
  out.eras = std::move(reply.eras);
  out.changes.reserve(reply.items.size());
  for (shard::ReadFeedReply::Item& item : reply.items) {
    out.changes.push_back(
        {item.index, std::make_shared<const shard::Event>(std::move(item.event))});
  }
  return out;
}

void PartitionChanges::append(PartitionChanges later) {
  std::move(later.changes.begin(), later.changes.end(), std::back_inserter(changes));
  more = later.more;
  eras.extend(later.eras);
  if (later.through < through) return;  // from a window or a leader that is behind
  through = later.through;
  open = later.open;
}

void Window::begin(uint64_t from, uint64_t open, shard::Eras eras) {
  changes_.clear();
  value_bytes_ = 0;
  eras_ = std::move(eras);
  from_ = through_ = from;
  open_ = open;
  begun_ = true;
}

void Window::add(shard::ReadFeedReply reply) {
  PartitionChanges fetched = changes_in(std::move(reply));
  for (Change& change : fetched.changes) {
    value_bytes_ += value_bytes_of(change);
    changes_.push_back(std::move(change));
  }
  eras_.extend(fetched.eras);
  if (fetched.through >= through_) {
    through_ = fetched.through;
    open_ = fetched.open;
  }
  while (changes_.size() > kMaxChanges || value_bytes_ > kMaxValueBytes) {
    from_ = changes_.front().index;
    for (; !changes_.empty() && changes_.front().index == from_; changes_.pop_front())
      value_bytes_ -= value_bytes_of(changes_.front());
  }
  eras_ = eras_.from(from_);
}

PartitionChanges Window::after(uint64_t known, std::string_view prefix, size_t limit) const {
  DRUMLIN_CHECK(covers(known));
  PartitionChanges out;
  out.through = through_;
  out.open = open_;
  out.eras = eras_.from(known);
  auto at = std::upper_bound(changes_.begin(), changes_.end(), known,
                             [](uint64_t entry, const Change& each) { return entry < each.index; });
  for (; at != changes_.end(); ++at) {
    if (!at->event->key.starts_with(prefix)) continue;
    if (out.changes.size() >= limit && out.changes.back().index != at->index) {
      out.through = out.changes.back().index;
      out.open = out.changes.back().event->open;
      out.more = true;
      break;
    }
    out.changes.push_back(*at);
  }
  return out;
}

}  // namespace drumlin::feed
