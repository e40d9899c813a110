// HistoryClients: a client for each node, which writes, overwrites and reads a few keys through
// whichever machine has that node's address. They report the violations that history.h lists.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "sim/oracle/history/fleet.h"
#include "sim/oracle/history/register_checker.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {

class HistoryClients {
 public:
  HistoryClients(World& world, const Plan& plan, Cluster& cluster, Fleet& fleet,
                 RegisterChecker& checker)
      : world_(world), plan_(plan), cluster_(cluster), fleet_(fleet), checker_(checker) {}

  // Gives each node that has none a client, which works until the world ends.
  void start();

  // These three run the world.
  void write_all_keys();
  // Gives up after a few failures.
  void write_one_key(uint32_t count, uint32_t kib);
  // Each member must take a write, and each key must be readable.
  void read_all_keys();

 private:
  void work(uint32_t node);
  bool write(S3Client& client, uint32_t node, uint32_t key, size_t bytes);
  bool read(S3Client& client, uint32_t node, uint32_t key);
  void check_status(S3Client& client, uint32_t node);
  bool is_judged(uint32_t node, const Fleet::DiskPtr& disk) const;
  void note_service(uint32_t node);
  size_t draw_size();
  void run_client(const std::function<void(S3Client&)>& job);
  void insist(uint32_t node, const std::function<bool()>& request);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Fleet& fleet_;
  RegisterChecker& checker_;
  Runtime& runtime_ = world_.client_runtime("history clients");
  Rng rng_ = world_.stream("history clients");
  CallRecorder unchecked_{{}, false};
  NodeNumbers started_;
  std::map<RegisterChecker::Value, size_t> sizes_;
  std::string last_answer_;
};

}  // namespace drumlin::sim
