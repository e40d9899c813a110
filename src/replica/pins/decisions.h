// Whether a held body or a draft may be removed, given the nodes' answers (messages.h). Pure.
#pragma once

#include <cstdint>
#include <map>

#include "base/strong_id.h"
#include "base/time.h"
#include "replica/pins/messages.h"

namespace drumlin::replica {

struct PinAnswer {
  enum class Kind : uint8_t { kPins, kSilent, kEarlierRelease };
  Kind kind = Kind::kSilent;
  NodePins pins = {};
  Duration silent_for{};  // since the first of the questions in a row that it has not answered
};
using PinAnswers = std::map<NodeId, PinAnswer>;

// `patience`: how long a silent node is waited for.
bool may_release_held(const PinAnswers& answers, const PinnedBody& body, Duration patience);

struct DraftWriter {
  NodeId node;             // that began the draft; it must be among the answers
  bool restarted = false;  // since then
};
bool may_drop_draft(const PinAnswers& answers, const PinnedBody& draft, const DraftWriter& writer,
                    Duration patience);

}  // namespace drumlin::replica
