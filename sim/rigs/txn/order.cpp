#include "sim/rigs/txn/order.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace drumlin::sim {

SerialOrder::Op SerialOrder::begin(std::string name) {
  const Fingerprint of_name = Fingerprint().add(name);
  ops_.push_back({std::move(name), of_name, ++clock_, UINT64_MAX});
  return ops_.size() - 1;
}

std::vector<std::vector<SerialOrder::Op>> SerialOrder::edges() const {
  std::vector<std::vector<Op>> out(ops_.size());
  const auto before = [&](Op a, Op b) {
    if (a != b) out[a].push_back(b);
  };
  for (const auto& [key, writers] : writers_) {
    for (size_t i = 1; i < writers.size(); ++i)
      before(writers[i - 1], writers[i]);
  }
  for (const Seen& seen : seen_) {
    if (ops_[seen.op].aborted) continue;
    const auto& writers = writers_.at(seen.key);
    if (seen.writers > 0) before(writers[seen.writers - 1], seen.op);
    if (seen.writers < writers.size()) before(seen.op, writers[seen.writers]);
  }
  for (Op a = 0; a < ops_.size(); ++a) {
    for (Op b = 0; b < ops_.size(); ++b) {
      if (ops_[a].answered < ops_[b].begun) before(a, b);
    }
  }
  return out;
}

std::optional<std::string> SerialOrder::cycle() const {
  const auto next = edges();
  enum class Mark : uint8_t { kNew, kOpen, kDone };
  std::vector<Mark> marks(ops_.size(), Mark::kNew);
  std::vector<Op> path;
  std::optional<std::string> found;
  const std::function<void(Op)> visit = [&](Op op) {
    marks[op] = Mark::kOpen;
    path.push_back(op);
    for (const Op to : next[op]) {
      if (found) return;
      if (marks[to] == Mark::kNew) visit(to);
      if (found || marks[to] != Mark::kOpen) continue;
      std::string text;
      for (auto at = std::find(path.begin(), path.end(), to); at != path.end(); ++at)
        text += ops_[*at].name + " before ";
      found = text + ops_[to].name;
    }
    path.pop_back();
    marks[op] = Mark::kDone;
  };
  for (Op op = 0; op < ops_.size() && !found; ++op) {
    if (marks[op] == Mark::kNew) visit(op);
  }
  return found;
}

// Times matter only through which operations were answered before another began. An aborted
// operation adds no cycle: what ended before it began also comes directly before what began later.
Fingerprint SerialOrder::fingerprint() const {
  const auto& [clock, ops, writers, seen] = *this;  // stops compiling when a member is added
  Fingerprint out;
  for (const auto& [name, of_name, begun, answered, aborted] : ops) {
    if (aborted) continue;
    Fingerprint earlier;
    for (const Event& other : ops) {
      if (other.answered < begun && !other.aborted) earlier.include(other.of_name);
    }
    out.include(Fingerprint().add("operation", of_name, answered != UINT64_MAX, earlier));
  }
  for (const auto& [key, in_order] : writers) {
    for (size_t i = 0; i < in_order.size(); ++i)
      out.include(Fingerprint().add("write", ops[in_order[i]].of_name, key, i));
  }
  for (const auto& [op, key, writes] : seen) {
    if (!ops[op].aborted) out.include(Fingerprint().add("read", ops[op].of_name, key, writes));
  }
  return out;
}

}  // namespace drumlin::sim
