// AppendWorkload: Plan::appenders clients compete to append to two objects, and retry under their
// request ids. Another client changes the bucket's versioning, reads and deletes older versions,
// and makes backups. At the end a backup is pruned and restored, and a restored object is deleted.
//
// "append": every content is the acknowledged appends, each once and at its offset, and none that
// was refused. An older version keeps its bytes, although it shares them with deleted ones. The
// same holds after the restore.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>

#include "sim/workload/append/append_log.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class AppendWorkload final : public Workload {
 public:
  AppendWorkload(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster), unchecked_({}, false) {}

  void start() override;
  void read_back() override;

 private:
  using Client = PersistentClient;
  using Record = AppendLog::Record;

  void spawn(void (AppendWorkload::*body)(Client&));
  // Repeats the request until its answer is final, or the workload is stopped.
  S3Answer ask(Client& client, std::string_view method, const std::string& target,
               std::string_view body = {}, const http::Headers& headers = {});
  bool open(Client& client);
  void append(Client& client);
  void append_once(Client& client, size_t log);
  void maintain(Client& client);
  void set_versioning(Client& client, bool enabled);
  void delete_older_version(Client& client, size_t log);
  void delete_all_versions(Client& client, std::string_view bucket, size_t log);
  void read(Client& client, std::string_view bucket, size_t log, uint64_t min_size);
  void read_version(Client& client, std::string_view bucket, size_t log, const Record& record);
  void check_all(Client& client, std::string_view bucket);
  void settle(Client& client);
  bool save(Client& client);
  void prune(Client& client);
  void restore(Client& client);
  void report(const std::string& what, const std::string& wrong);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  CallRecorder unchecked_;  // never checked: the logs are the model
  std::array<AppendLog, 2> logs_;
  std::map<std::string, std::string> files_;  // of the backup
  uint32_t clients_ = 0;
  uint32_t requests_ = 0;
  uint32_t appending_ = 0;  // clients
  bool opened_ = false;
  bool settled_ = false;
  bool has_cut_ = false;
  bool pruning_ = false;
};

}  // namespace drumlin::sim
