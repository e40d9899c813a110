// LossDrill: a last step of a plan with `lost_objects`. A client stores large objects, and then
// more files of some of them are deleted than any store could survive. With `pack_drill` the
// same happens to a pack. Violations ("loss"):
//
//   - a lost object has other bytes, or a coded one refused late or with no cause;
//   - another object cannot be read;
//   - the verifications do not name exactly the lost objects, or the cluster is then healthy;
//   - a backup fails because of the lost objects, or does not name them;
//   - the cluster does not become healthy once the operator has deleted these objects (liveness).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/oracle/drill_client.h"
#include "sim/oracle/oracle.h"
#include "sim/oracle/packs/packed_objects.h"

namespace drumlin::sim {

class LossDrill {
 public:
  LossDrill(World& world, const Plan& plan, Cluster& cluster, Oracle& oracle)
      : world_(world), plan_(plan), cluster_(cluster), oracle_(oracle) {}

  // Each of the two spawns a client. REQUIRES: the cluster has converged.
  void store_objects();
  void lose_objects();
  const DrillSteps& steps() const { return steps_; }

 private:
  struct LostBody {
    uint32_t shard = 0;
    shard::LargeBody body;
  };

  void store(DrillClient& client);
  void lose(DrillClient& client);
  void lose_body(const ShardFiles& files, const shard::LargeBody& body, Rng& rng);
  void lose_large_objects(uint32_t shard, Rng& rng);
  void lose_pack(DrillClient& client);
  std::set<std::string> read_all(DrillClient& client, bool loss_is_known);
  std::set<std::string> verify_all(DrillClient& client);
  std::set<std::string> still_lost() const;
  void back_up(DrillClient& client, const std::set<std::string>& lost);
  void end_backups(DrillClient& client);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Oracle& oracle_;
  DrillSteps steps_{world_, cluster_, "loss"};
  PackedObjects packed_{plan_, cluster_, steps_, "drill"};
  std::map<std::string, std::string> objects_;  // by "bucket/key"
  std::map<std::string, LostBody> lost_;        // the same
  std::map<std::string, std::string> backup_;   // its files
};

}  // namespace drumlin::sim
