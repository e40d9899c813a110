#include "replica/pins/decisions.h"

#include <algorithm>

namespace drumlin::replica {
namespace {

bool may_be_pinned(const PinAnswers& answers, const PinnedBody& body) {
  return std::ranges::any_of(answers, [&](const auto& each) {
    const NodePins& pins = each.second.pins;
    return std::ranges::binary_search(pins.bodies, body) ||
           std::ranges::binary_search(pins.unsure_shards, body.shard);
  });
}

bool is_awaited(const PinAnswer& answer, Duration patience) {
  return answer.kind == PinAnswer::Kind::kSilent && answer.silent_for < patience;
}

}  // namespace

// The readers on an earlier release rely on the timers of older_levels/reader_timers.h.
bool may_release_held(const PinAnswers& answers, const PinnedBody& body, Duration patience) {
  return !may_be_pinned(answers, body) && std::ranges::none_of(answers, [&](const auto& each) {
    return is_awaited(each.second, patience);
  });
}

bool may_drop_draft(const PinAnswers& answers, const PinnedBody& draft, const DraftWriter& writer,
                    Duration patience) {
  if (may_be_pinned(answers, draft)) return false;
  if (writer.restarted) return true;
  // An earlier release drops its own drafts. Those that it misses go when it is upgraded.
  const PinAnswer& answer = answers.at(writer.node);
  return answer.kind != PinAnswer::Kind::kEarlierRelease && !is_awaited(answer, patience);
}

}  // namespace drumlin::replica
