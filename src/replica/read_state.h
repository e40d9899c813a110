// Reads the rows of a shard in a job, for maintenance that runs beside the shard's own work.
#pragma once

#include <type_traits>

#include "replica/group.h"
#include "replica/services.h"

namespace drumlin::replica {

// Returns read(view, keys), a Status or a Result. The view includes at least the entries that were
// applied at the call. Yields. Halts the node if the kv is broken, and the node cannot go on.
template <typename Read>
auto read_state(Services& services, Group& group, const Read& read) {
  const shard::Keys keys = group.applier().keys();
  const auto view = services.kv.snapshot(kv::Access::kBlocking);
  decltype(read(*view, keys)) out = services.runtime.offload([&] { return read(*view, keys); });
  if (out.is(Code::kIo) || out.is(Code::kCorrupt)) {
    Status why;
    if constexpr (std::is_same_v<decltype(out), Status>) {
      why = out;
    } else {
      why = out.status();
    }
    if (!can_go_on(services, why)) kv_is_broken(services, why);
  }
  return out;
}

}  // namespace drumlin::replica
