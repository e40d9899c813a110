#include "sim/faults/uneven/stores.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "sim/check/forwarding_kv.h"
#include "sim/runtime/process.h"

namespace drumlin::sim {

class StoreFaults::Store final : public ForwardingKv {
 public:
  Store(Process& process, Troubles& troubles, std::unique_ptr<kv::Kv> inner)
      : ForwardingKv(std::move(inner)), process_(process), troubles_(troubles) {}

  Status write(const kv::Batch& batch, kv::Access access) override {
    DRUMLIN_TRY(admit(troubles_.writes, access));
    return ForwardingKv::write(batch, access);
  }
  Status write_logged(const kv::Batch& batch) override {
    DRUMLIN_TRY(admit(troubles_.writes, kv::Access::kBlocking));
    return ForwardingKv::write_logged(batch);
  }
  Status sync_log() override {
    DRUMLIN_TRY(failure_);
    return ForwardingKv::sync_log();
  }
  Status flush() override {
    DRUMLIN_TRY(admit(troubles_.flushes, kv::Access::kBlocking));
    return ForwardingKv::flush();
  }

 private:
  Status admit(Trouble& trouble, kv::Access access) {
    if (process_.dead()) return failure_;
    FaultCounters& counters = process_.world().counters();
    if (const Duration left = trouble.stalled_until - process_.busy_until(); left > Duration(0)) {
      counters.effective("store_stall");
      if (access == kv::Access::kNonBlocking) return {Code::kWouldBlock, "write stall"};
      process_.charge(left);
    }
    if (trouble.fails_in > 0 && --trouble.fails_in == 0) {
      counters.effective("store_error");
      process_.machine()->disk().count_error();
      failure_ = {Code::kIo, "input/output error"};
    }
    return failure_;
  }

  Process& process_;
  Troubles& troubles_;
  Status failure_;
};

StoreFaults::StoreFaults(World& world, const Plan& plan, Cluster& cluster) : world_(world) {
  if (!plan.has(FaultKind::kStoreStall) && !plan.has(FaultKind::kStoreError)) return;
  cluster.wrap_stores([this, &cluster](uint32_t node, std::unique_ptr<kv::Kv> store) {
    Machine& machine = cluster.machine(node);
    // The process may have died while it opened the store.
    if (!machine.running()) return store;
    return std::unique_ptr<kv::Kv>(std::make_unique<Store>(
        dynamic_cast<Process&>(machine.runtime()), troubles_[NodeId(node)], std::move(store)));
  });
}

void StoreFaults::stall(const Fault& fault) {
  world_.counters().injected("store_stall");
  const Instant until = world_.now() + std::chrono::milliseconds(fault.b);
  Troubles& troubles = troubles_[NodeId(fault.a)];
  troubles.flushes.stalled_until = std::max(troubles.flushes.stalled_until, until);
  if (fault.c != 0) troubles.writes.stalled_until = std::max(troubles.writes.stalled_until, until);
}

void StoreFaults::arm_error(const Fault& fault) {
  world_.counters().injected("store_error");
  Troubles& troubles = troubles_[NodeId(fault.a)];
  (fault.c == 0 ? troubles.writes : troubles.flushes).fails_in = fault.b;
}

void StoreFaults::end() {
  for (auto& [node, troubles] : troubles_)
    troubles = {};
}

}  // namespace drumlin::sim
