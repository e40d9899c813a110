#include "sim/workload/model/model_workload.h"

#include "sim/workload/model/model_client.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kStepsAfterRecovery = 8;

}  // namespace

ModelWorkload::ModelWorkload(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster), state_(std::make_unique<ModelState>()) {}

ModelWorkload::~ModelWorkload() = default;

void ModelWorkload::start() {
  if (plan_.model_steps > 0) spawn(/*reads_back=*/false);
}

void ModelWorkload::read_back() {
  if (!state_->opened) return;
  stopped_ = false;
  ++read_backs_;
  spawn(/*reads_back=*/true);
}

void ModelWorkload::spawn(bool reads_back) {
  ++busy_;
  Runtime& runtime = world_.client_runtime("model");
  runtime.spawn("model", [this, &runtime, reads_back] {
    ModelClient client(world_, plan_, cluster_, runtime, *state_);
    if (!reads_back) state_->opened = client.open(stopped_);
    // SalvageDrill, which comes after the second read-back, expects the objects to stay as they
    // are.
    const uint32_t more = read_backs_ <= 2 ? kStepsAfterRecovery : 0;
    const uint32_t steps = reads_back ? more : plan_.model_steps;
    for (uint32_t i = 0; i < steps && !stopped_ && client.knows_state(); ++i) {
      // At the end some nodes may be away for good, and each costs a timeout.
      client.step(/*any_node=*/!reads_back);
      (void)runtime.sleep_for(think_time(client.rng()) / 4);
    }
    if (reads_back && client.knows_state()) client.check_everything();
    --busy_;
  });
}

}  // namespace drumlin::sim
