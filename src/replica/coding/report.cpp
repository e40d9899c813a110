#include "replica/coding/report.h"

#include <array>

namespace drumlin::replica {
namespace {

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
  refilling.insert(other.refilling.begin(), other.refilling.end());
  if (problem.empty()) problem = other.problem;
}

}  // namespace drumlin::replica
