#include "node/port_keeper.h"

#include <vector>

namespace drumlin::node {
namespace {

constexpr Duration kLauncherPoll = 100ms;

Fitness fitness_by(const health::Conditions& conditions) {
  if (health::find(conditions, "disk_hangs") != nullptr) return Fitness::kDiskHangs;
  return health::why_not_ready(conditions).empty() ? Fitness::kReady : Fitness::kNotReady;
}

}  // namespace

void PortKeeper::update(health::Conditions conditions) {
  // All nodes of a fenced site are not ready, and its operator still needs to read there.
  std::erase_if(conditions, [](const auto& each) { return each.id == "site_fenced"; });
  fitness_ = fitness_by(conditions);
  if (machine_ == nullptr) s3_->set_open(health::why_not_ready(conditions).empty());
}

void PortKeeper::follow_launcher(Runtime& runtime, Cancellation& stop) {
  do {
    const MachineView& view = machine_->view();
    s3_->set_open(view.serves_s3);
    api_->set_open(view.serves_api);
    machine_->report(fitness_, view.serves_api);
  } while (runtime.sleep_for(kLauncherPoll, &stop).ok());
  machine_->report(Fitness::kNotServing, /*listens_on_api=*/false);
}

}  // namespace drumlin::node
