// The part of Repair that tells which damage is known, and not repaired.
#include "replica/repair/repair.h"

namespace drumlin::replica {

std::string Repair::lost_rows() const {
  const Status damage = services_.kv.upkeep().damage();
  return damage.ok() || !has_last_copy(services_) ? std::string() : damage.to_string();
}

}  // namespace drumlin::replica
