// HistoryOperator: gives the commands of a history through the admin API, and follows the
// procedures of docs/TROUBLESHOOTING.md. Calls run the world, and must not come from a fiber.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/oracle/history/fleet.h"
#include "sim/oracle/history/register_checker.h"
#include "sim/workload/api_client.h"

namespace drumlin::sim {

class HistoryOperator {
 public:
  HistoryOperator(World& world, Cluster& cluster, Fleet& fleet, RegisterChecker& checker)
      : world_(world), cluster_(cluster), fleet_(fleet), checker_(checker) {}

  // The cluster may refuse these.
  void drain(uint32_t node);
  void remove(uint32_t node);
  void set_replicas(uint32_t count);

  // Stops the nodes, unless they are cut off, and repeats `replace` until it succeeds. If the
  // command needs other nodes, starts all that have a disk, and names the rest too. Only after
  // that it accepts a loss, if the command asks for it.
  void replace(const NodeNumbers& nodes);
  // Starts all nodes, gives new disks to those without one, and waits until the cluster is healthy.
  void repair();

  void await_ready(uint32_t node);
  // False: there is a violation.
  bool wait(Duration time);

 private:
  using Answer = ApiClient::Answer;

  Answer ask(uint32_t node, std::string_view method, const std::string& target);
  Answer ask_member(std::string_view method, const std::string& target);
  std::optional<NodeNumbers> list_nodes();
  bool try_removal(uint32_t node);
  bool lacks_disk(uint32_t node) const;
  void gather(NodeNumbers& named, bool overdue);
  bool insert_disks(const NodeNumbers& listed);
  bool follow_doctor(bool overdue);

  World& world_;
  Cluster& cluster_;
  Fleet& fleet_;
  RegisterChecker& checker_;
  Runtime& runtime_ = world_.client_runtime("history operator");
  Rng rng_ = world_.stream("history operator");
  NodeNumbers removing_;  // nodes whose removal has an unknown outcome
  std::string trouble_;   // why the repair is not over
};

}  // namespace drumlin::sim
