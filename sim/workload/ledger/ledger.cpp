#include "sim/workload/ledger/ledger.h"
#include <fmt/format.h>

namespace drumlin::sim {

Ledger::Sizes Ledger::sizes_of(const Content& content) {
  Sizes out;
  for (const auto& [key, value] : content)
    out[key] = value.size();
  return out;
}

size_t Ledger::answered() const {
  return steps.size() - (!steps.empty() && steps.back().answered == WallTime::max() ? 1 : 0);
}

size_t Ledger::changes(bool of_bucket) const {
  size_t out = 0;
  for (const Step& step : steps) {
    for (const auto& [key, value] : step.writes)
      out += in_bucket(key) == of_bucket ? 1U : 0U;
  }
  return out;
}

std::set<size_t> Ledger::steps_in(const Sizes& copy) const {
  std::set<size_t> out;
  for (size_t i = 0; i < steps.size(); ++i) {
    if (copy.contains(marker(i))) out.insert(i);
  }
  return out;
}

Ledger::Content Ledger::content(const std::set<size_t>& of) const {
  Content out;
  for (const size_t step : of) {
    for (const auto& [key, value] : steps[step].writes)
      out[key] = value;
  }
  std::erase_if(out, [](const auto& each) { return each.second.empty(); });
  return out;
}

Ledger::Content Ledger::content() const {
  std::set<size_t> all;
  while (all.size() < steps.size())
    all.insert(all.size());
  return content(all);
}

std::string ReceivedChanges::add_change(const std::string& key, uint64_t order, uint64_t size) {
  std::map<uint64_t, uint64_t>& received = sizes_[key];
  if (const auto known = received.find(order); known != received.end()) {
    return known->second == size
               ? ""
               : fmt::format("{}: change {} came again with another size", key, order);
  }
  std::vector<uint64_t> written;
  for (const Ledger::Step& step : ledger_.steps) {
    if (step.writes.contains(key)) written.push_back(step.writes.at(key).size());
  }
  if (received.size() >= written.size() || written[received.size()] != size ||
      received.upper_bound(order) != received.end()) {
    return fmt::format("{}: after {} changes came one of size {}, but the sizes written are {}",
                       key, received.size(), size, fmt::join(written, ", "));
  }
  received[order] = size;
  ++changes_;
  return {};
}

}  // namespace drumlin::sim
