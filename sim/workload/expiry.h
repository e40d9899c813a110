// ExpiryWorkload: clients of a bucket in which some objects expire after a day by a lifecycle rule,
// and some by a time to live. Objects are overwritten just when they are due, and the rule moves to
// another prefix. No object may expire early, by an earlier object's time or by a replaced rule, or
// reappear. All that are due must expire eventually, and the others must stay.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "sim/check/catalogue_history.h"
#include "sim/check/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class ExpiryWorkload final : public Workload {
 public:
  ExpiryWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict);

  // Creates the bucket, then writes and reads half as many objects as the plan has `revisions`.
  void start() override;
  // Reads all objects, and waits until those that are due have expired.
  void read_back() override;

 private:
  struct Note {
    std::string body;    // empty: a write has an unknown outcome, so the key is not read
    Instant begun{};     // when its PUT was sent
    bool timed = false;  // it certainly has a time to live
    bool gone = false;   // a read has found it missing
  };

  void spawn(uint32_t number, void (ExpiryWorkload::*body)(PersistentClient&));
  void open(PersistentClient& client);
  bool set_rule(PersistentClient& client, std::string_view prefix);
  void write_notes(PersistentClient& client);
  // False: the key does not have the new object, or may not.
  bool write(PersistentClient& client, const std::string& key, bool timed);
  void verify_all(PersistentClient& client);
  // False: no answer.
  bool read(PersistentClient& client, const std::string& key);
  bool may_have_expired(const std::string& key);

  World& world_;
  Cluster& cluster_;
  Verdict& verdict_;
  const uint32_t wanted_;   // keys to write
  CallRecorder unchecked_;  // never checked: the model has no lifecycle rules
  CatalogueHistory catalogue_;
  std::map<std::string, Note> notes_;  // by key
  uint32_t written_ = 0;
  bool opened_ = false;
};

}  // namespace drumlin::sim
