// ChangeFeedWorkload: clients that follow a bucket's changes through any node while others write.
// Each must get every change once, in order per key, and no change that did not happen. Reading
// from an earlier cursor must return the same changes again.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/catalogue_history.h"
#include "sim/check/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class ChangeFeedWorkload final : public Workload {
 public:
  ChangeFeedWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict);

  // Creates the bucket, then follows and writes. Writes as often as the plan has `revisions`.
  void start() override;
  // Waits until all acknowledged changes have arrived, then rereads them from the beginning.
  void read_back() override;

 private:
  struct Seen {
    uint64_t version = 0;
    std::string etag;  // empty: it was deleted
    bool operator==(const Seen&) const = default;
  };
  using Changes = std::map<std::string, std::vector<Seen>>;  // by key
  struct Reader {
    std::string first;   // the initial cursor
    std::string cursor;  // the current cursor
    Changes changes;
    bool missed = false;
  };

  void spawn(uint32_t number, void (ChangeFeedWorkload::*body)(PersistentClient&, uint32_t));
  void open(PersistentClient& client, uint32_t number);
  void write(PersistentClient& client, uint32_t number);
  void follow(PersistentClient& client, uint32_t number);
  void read_again(PersistentClient& client, uint32_t number);
  // Reads one batch of changes. False if there was no answer.
  bool read(ApiClient& api, Reader& reader, uint32_t limit);
  void add_change(Reader& reader, const std::string& key, Seen seen);
  // Whether the reader has got the acknowledged changes of the key before this version.
  bool knows(const Reader& reader, const std::string& key, uint64_t before) const;
  bool knows_all(const Reader& reader) const;

  World& world_;
  Cluster& cluster_;
  Verdict& verdict_;
  const uint32_t wanted_;   // writes
  CallRecorder unchecked_;  // never checked: only the changes are
  CatalogueHistory catalogue_;
  std::vector<Reader> readers_;
  std::map<std::string, std::set<std::string>> begun_;  // ETags that were sent, by key
  Changes answered_;                                    // writes, and deletes of what was written
  uint32_t written_ = 0;
  uint32_t writers_ = 0;  // that are running
  bool opened_ = false;
};

}  // namespace drumlin::sim
