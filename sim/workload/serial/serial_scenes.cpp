// SerialWorkload: plays the scenes of reactions.h, and the bursts of burst.h.
#include <fmt/format.h>

#include <memory>
#include <vector>

#include "raft/types.h"
#include "runtime/fan_out.h"
#include "sim/workload/serial/burst.h"
#include "sim/workload/serial/serial_workload.h"

namespace drumlin::sim {

// Several clients run this, so that a scene that hangs does not hold up the others.
void SerialWorkload::play_scenes(Client& client) {
  Rng& rng = client.api.rng;
  CheckedRound* round = nullptr;
  while (!stopped_ && scenes_ < plan_.reactions) {
    const uint32_t number = scenes_++;
    const Duration time = std::chrono::milliseconds(plan_.duration_ms) * 3 / 4;
    (void)client.api.runtime.sleep_until(began_ + time * number / plan_.reactions);
    if (rng.chance(1, 12)) {
      burst(client);
      continue;
    }
    if (round == nullptr || round->round.full()) {
      const auto root = [&](size_t i) {
        return fmt::format("{}:{}-", kSceneNamespaces.at(i % 2), number);
      };
      const size_t first = rng.chance(3, 4) ? 0 : 1;
      round = &rounds_.emplace_back(
          CheckedRound{serial::Round({root(first), root(first + 1)}, /*plain=*/false)});
    }
    play(client, *round, serial::draw_scene(rng, plan_, round->round, number));
  }
}

void SerialWorkload::play(Client& client, CheckedRound& round,
                          const std::vector<serial::Step>& scene) {
  Runtime& runtime = client.api.runtime;
  struct Progress {
    Cancellation sent;
    Cancellation answered;  // or given up
  };
  // The steps own it, because their fibers may be unwound after this one.
  const auto progress = std::make_shared<std::vector<Progress>>(scene.size());
  const Rng streams(client.api.rng.next());
  fan_out(runtime, "step", scene.size(), scene.size(), [&, progress](size_t i) {
    const serial::Step& step = scene[i];
    if (step.after < i) {
      Progress& earlier = progress->at(step.after);
      const bool on_sending = step.trigger == serial::Step::Trigger::kSent;
      (void)runtime.sleep_until(kNever, on_sending ? &earlier.sent : &earlier.answered);
      (void)runtime.sleep_for(step.delay);
    }
    Client own{static_cast<uint32_t>(100 * client.number + i),
               {runtime, streams.stream(std::to_string(i)), cluster_, step.node, plan_.nodes}};
    progress->at(i).sent.cancel();
    if (!stopped_) send(own, round, step.request);
    progress->at(i).answered.cancel();
  });
}

void SerialWorkload::burst(Client& client) {
  serial::Burst(world_, cluster_, client.api.runtime, fmt::format("burst-{}", bursts_++)).run();
}

// Only after the faults is the cluster calm for long, so that no request may be refused. Commits
// take some milliseconds longer than reads meanwhile, as with real disks, which excuses nothing.
void SerialWorkload::burst_when_calm(Client& client) {
  constexpr size_t kCalmBursts = 4;
  constexpr MessageKind kAppends{MessageKind::Family::kRaft,
                                 static_cast<uint8_t>(raft::MessageType::kAppend)};
  const Duration delay = client.api.rng.duration_between(2ms, 20ms);
  world_.chaos().set_delays([=](NodeId /*sender*/, NodeId /*receiver*/, MessageKind kind) {
    return kind == kAppends ? delay : Duration(0);
  });
  for (size_t i = 0; i < kCalmBursts; ++i)
    burst(client);
  world_.chaos().set_delays(nullptr);
}

}  // namespace drumlin::sim
