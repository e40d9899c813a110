// The reactors of a simulated process. They share the world's scheduler, but each has its own
// Domain, so that the scheduler detects access from one to another. A posted task arrives after a
// random delay.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/rng.h"
#include "runtime/runtime.h"
#include "sim/runtime/event.h"

namespace drumlin::sim {

class Process;

// The tasks that were posted to one reactor.
class Mailbox final : public Event {
 public:
  Mailbox(Process& process, const std::string& name);
  void post(std::function<void()> task);
  void fire() override;

 private:
  Process& process_;
  Rng delays_;
  std::vector<std::function<void()>> posted_;
};

// Any reactor of a process but the first.
class OtherReactor final : public Runtime {
 public:
  // `name` selects the random streams, and must be unique in the world.
  OtherReactor(Process& process, Chaos& chaos, const std::string& name);

  Scheduler& scheduler() override { return first_.scheduler(); }
  Domain& domain() override { return domain_; }
  Clock& clock() override { return first_.clock(); }
  Network& network() override { return first_.network(); }
  Disk& disk() override { DRUMLIN_UNREACHABLE("only a node's first reactor has a disk"); }
  const Rng& random() override { return random_; }
  void secure_random(std::span<char> into) override { first_.secure_random(into); }
  void run_job(std::function<void()> job) override { first_.offload(std::move(job), CallSite{}); }
  void post(std::function<void()> task) override { mailbox_.post(std::move(task)); }
  [[noreturn]] void halt(std::string_view reason) override;
  std::string boot_id() override { return first_.boot_id(); }

 private:
  Runtime& first_;
  Domain domain_;
  Rng random_;
  Mailbox mailbox_;
};

}  // namespace drumlin::sim
