#include "router/objects/body_pins.h"

#include <algorithm>
#include <set>

namespace drumlin::router {
namespace {

// Far above the time of a query even under load, or a busy shard would never release a body.
constexpr Duration kMaxLookupWait = 5s;
constexpr Duration kLookupPollInterval = 20ms;
constexpr size_t kMinPinsToPrune = 64;

constexpr auto kHasEnded = [](const auto& weak) { return weak.expired(); };

}  // namespace

BodyPins::Lookup BodyPins::begin_lookup(uint32_t shard) {
  Lookup& current = current_[shard];
  if (current == nullptr) current = std::make_shared<const uint32_t>(shard);
  return current;
}

store::Pin BodyPins::pin(const Lookup& lookup, const shard::BodyId& body) {
  const auto out = add(lookup, body);
  if (watch_ != nullptr) watch_->pinned(self_, out);
  return out;
}

std::shared_ptr<const replica::PinnedBody> BodyPins::add(const Lookup& lookup,
                                                         const shard::BodyId& body) {
  auto out = std::make_shared<const replica::PinnedBody>(replica::PinnedBody{*lookup, body});
  pinned_.with([&](Pinned& pinned) {
    if (pinned.each.size() >= pinned.prune_at) {
      std::erase_if(pinned.each, kHasEnded);
      pinned.prune_at = kMinPinsToPrune + (2 * pinned.each.size());
    }
    pinned.each.emplace_back(out);
  });
  return out;
}

store::Pin BodyPins::pin_draft(const Lookup& lookup, uint64_t number) {
  return pin(lookup, replica::PinnedBody::of_draft(*lookup, number).body);
}

replica::NodePins BodyPins::answer(const replica::AskPins& request) {
  const auto is_asked = [&](uint32_t shard) {
    return std::ranges::binary_search(request.shards, shard);
  };
  for (const uint32_t shard : request.shards) {
    if (const auto current = current_.extract(shard)) earlier_.emplace_back(current.mapped());
  }
  std::erase_if(earlier_, kHasEnded);
  // A copy, because later questions add lookups that this one need not wait for.
  const std::vector<std::weak_ptr<const uint32_t>> awaited = earlier_;
  std::set<uint32_t> unsure;
  for (const Instant end = after(runtime_.clock(), kMaxLookupWait);;) {
    unsure.clear();
    for (const auto& each : awaited) {
      if (const Lookup lookup = each.lock(); lookup && is_asked(*lookup)) unsure.insert(*lookup);
    }
    if (unsure.empty() || runtime_.clock().now() >= end) break;
    runtime_.probe("pins.lookup_awaited");
    runtime_.sleep_for(kLookupPollInterval).ignore();
  }
  std::set<replica::PinnedBody> bodies;
  pinned_.with([&](const Pinned& pinned) {
    for (const auto& each : pinned.each) {
      if (const auto body = each.lock(); body && is_asked(body->shard)) bodies.insert(*body);
    }
  });
  return {{bodies.begin(), bodies.end()}, {unsure.begin(), unsure.end()}};
}

}  // namespace drumlin::router
