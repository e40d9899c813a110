#include "sim/check/flush_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/parts.h"
#include "sim/check/forwarding_kv.h"

namespace drumlin::sim {

class FlushChecker::Store final : public ForwardingKv {
 public:
  Store(FlushChecker& checker, uint32_t node, std::unique_ptr<kv::Kv> store)
      : ForwardingKv(std::move(store)), checker_(checker), node_(node) {
    checker.flushed_.erase(node);
  }

  Status flush() override {
    const Indexes applied = checker_.applied_on(node_);
    DRUMLIN_TRY(ForwardingKv::flush());
    Indexes& flushed = checker_.flushed_[node_];
    for (const auto& [group, index] : applied)
      flushed[group] = std::max(flushed[group], index);
    return {};
  }

 private:
  FlushChecker& checker_;
  const uint32_t node_;
};

FlushChecker::FlushChecker(Cluster& cluster) : cluster_(cluster) {
  cluster.wrap_stores([this](uint32_t node, std::unique_ptr<kv::Kv> store) {
    return std::make_unique<Store>(*this, node, std::move(store));
  });
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    if (event.what == ReplicaEvent::What::kReliedOn) relied_on(event);
  });
}

FlushChecker::Indexes FlushChecker::applied_on(uint32_t node) const {
  Indexes out;
  node::Node* const running = cluster_.node(node);
  if (running == nullptr || running->parts().replicas == nullptr) return out;
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    if (const auto* const group = running->parts().replicas->group(shard))
      out.emplace(GroupId(shard), group->applied());
  }
  return out;
}

void FlushChecker::relied_on(const ReplicaEvent& event) {
  const auto node = static_cast<uint32_t>(event.node.value());
  // A fiber that died in a disk call continues to its next suspension, without any effect.
  if (!cluster_.running(node) || cluster_.config(node).kv_engine == "memory") return;
  cluster_.verdict().evaluated("flushed");
  const LogIndex flushed = flushed_[node][event.group];
  if (event.index <= flushed) return;
  cluster_.verdict().safety(
      "flushed", fmt::format("node {}, shard {}: relies on the state after entry {}, but has "
                             "flushed only that after entry {}",
                             node, event.group.value(), event.index.value(), flushed.value()));
}

}  // namespace drumlin::sim
