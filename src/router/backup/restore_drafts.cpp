#include "router/backup/restore_drafts.h"

namespace drumlin::router {
namespace {

// Without this limit, a restore that fails again and again would keep all its drafts for ever.
constexpr int kPatiencesOfAnObject = 24;

}  // namespace

void RestoreDrafts::keep(const BodyPins::Lookup& lookup, uint64_t number) {
  Draft& draft = drafts_[{*lookup, number}];
  if (draft.pin == nullptr) draft.pin = pins_.pin_draft(lookup, number);
  last_request_ = draft.written = clock_.now();
}

void RestoreDrafts::end_abandoned() {
  const Instant now = clock_.now();
  std::erase_if(drafts_, [&](const auto& each) {
    return now - last_request_ > patience_ ||
           (now - each.second.written) / kPatiencesOfAnObject > patience_;
  });
}

}  // namespace drumlin::router
