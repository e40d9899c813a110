// The decision by which an object of a tier is deleted. Pure.
//
// The witness is a committed row: a shard retires an object in the entry that removes the last
// reference to it, and no later entry names it again. tiers.delete_delay_ms only postpones this.
#pragma once

#include <string>

#include "base/status.h"
#include "shard/remotes/remote.h"
#include "shard/tiers/types.h"

namespace drumlin::remote {

// Whatever deletes in a tier takes this as its argument.
class TierDeletion {
 public:
  // kFailedPrecondition: the tier is paused. kCorrupt: the object is not one of this tier.
  static Result<TierDeletion> of_retired(const shard::Remote& tier,
                                         const shard::RetiredObject& retired) {
    if (tier.paused) return Status(Code::kFailedPrecondition, "the tier is paused");
    // A tier's id follows from its bucket and prefix, so this deletes nothing outside of them.
    if (tier.id != retired.object.id || !retired.object.name.starts_with(tier.prefix))
      return Status(Code::kCorrupt, retired.object.name + " is not an object of the tier");
    return TierDeletion(retired.object.name);
  }
  // Of the object that a trial has just written: see name_for_trial(). No body has such a name.
  static TierDeletion of_trial(std::string name) {
    DRUMLIN_CHECK(name.substr(name.rfind('/') + 1).starts_with("check-"), name);
    return TierDeletion(std::move(name));
  }

  const std::string& name() const { return name_; }

 private:
  explicit TierDeletion(std::string name) : name_(std::move(name)) {}
  std::string name_;
};

}  // namespace drumlin::remote
