#include "replica/coding/report.h"

#include <array>

namespace drumlin::replica {
namespace {

// In the order on the wire.
constexpr std::array kCounts = {&CodingReport::shards,
                                &CodingReport::coded_bodies,
                                &CodingReport::coded_bytes,
                                &CodingReport::fragment_bytes,
                                &CodingReport::backlog_bodies,
                                &CodingReport::backlog_bytes,
                                &CodingReport::copied_bytes,
                                &CodingReport::retired_bodies,
                                &CodingReport::degraded_bodies,
                                &CodingReport::unreadable_bodies,
                                &CodingReport::fragments_to_restore,
                                &CodingReport::moving_slots};

}  // namespace

void CodingReport::add(const CodingReport& other) {
  for (const auto count : kCounts)
    this->*count += other.*count;
  for (const auto& [node, count] : other.slots)
    slots[node] += count;
  if (problem.empty()) problem = other.problem;
}

void CodingReport::write(Writer& out) const {
  for (const auto count : kCounts)
    out.u64(this->*count);
  out.u32(static_cast<uint32_t>(slots.size()));
  for (const auto& [node, count] : slots) {
    out.u64(node.value());
    out.u64(count);
  }
  out.bytes(problem);
}

CodingReport CodingReport::read(Reader& in) {
  CodingReport out;
  for (const auto count : kCounts)
    out.*count = in.u64();
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const NodeId node(in.u64());
    out.slots[node] = in.u64();
  }
  out.problem = in.bytes();
  return out;
}

}  // namespace drumlin::replica
