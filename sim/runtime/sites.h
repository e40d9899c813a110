// The numbers of machines in a world with two clusters. Node N of site 0 runs on machine N, and
// node N of site 1 on machine 100 + N.
#pragma once

#include <cstdint>

namespace drumlin::sim {

inline constexpr uint32_t kSites = 2;
inline constexpr uint32_t kMachinesOfSite = 100;

constexpr uint32_t machine_number(uint32_t site, uint32_t node) {
  return (site * kMachinesOfSite) + node;
}

// Whether the host with this tag is a machine of the site. Clients and spare machines are of none.
constexpr bool is_of_site(uint32_t tag, uint32_t site) {
  return tag > machine_number(site, 0) && tag < machine_number(site + 1, 0);
}

// Spare machines count as site 0.
constexpr uint32_t site_of_machine(uint32_t machine) {
  return is_of_site(machine, 1) ? 1 : 0;
}

constexpr uint32_t node_on_machine(uint32_t machine) {
  return machine - machine_number(site_of_machine(machine), 0);
}

constexpr uint32_t other_site(uint32_t site) {
  return 1 - site;
}

}  // namespace drumlin::sim
