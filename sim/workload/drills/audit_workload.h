// AuditWorkload: in plans with audit files, makes changes during the faults, and looks for their
// lines (docs/AUDIT.md). Violations ("audit_file"):
//
//   the line of an acknowledged change is missing, although its process still runs or was stopped
//   in order; a line that was in the file is gone, although no power cut could have taken it;
//   a file does not verify, although no power cut has torn it
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/workload/api_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

// Whether the text of an audit file has the line of a successful PUT of this target by root.
bool has_audit_line(std::string_view text, std::string_view target);

class AuditWorkload final : public Workload {
 public:
  AuditWorkload(World& world, const Plan& plan, Cluster& cluster);

  void start() override { spawn(&AuditWorkload::work); }
  void read_back() override { spawn(&AuditWorkload::check_files); }

 private:
  struct Change {
    enum class Line : uint8_t { kQueued, kWritten, kSynced };
    uint32_t node = 0;
    std::string target;
    Line line = Line::kQueued;
  };
  void spawn(void (AuditWorkload::*body)(ApiClient&));
  void work(ApiClient& client);
  bool put(ApiClient& client);
  void check_files(ApiClient& client);
  void exited(uint32_t node, Exit how);
  void booting(uint32_t node);
  // The target of a change whose line the node's file lacks. Empty: it has all.
  std::string missing_line(uint32_t node) const;
  std::string file_of(uint32_t node) const;

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  const bool active_;
  std::vector<Change> changes_;
  std::set<uint32_t> torn_;  // nodes whose file a power cut has damaged
  bool has_namespace_ = false;
  uint32_t puts_ = 0;
  uint32_t clients_ = 0;
};

}  // namespace drumlin::sim
