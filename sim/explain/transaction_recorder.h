// TransactionRecorder: fills Recorder::transactions from the commands that a cluster's shards
// apply, and from their replies.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "sim/check/applied_commands.h"
#include "txn/id.h"

namespace drumlin::sim {

class Recorder;

class TransactionRecorder {
 public:
  // Both must outlive it.
  TransactionRecorder(Recorder& recorder, Cluster& cluster);

 private:
  using Entry = AppliedCommands::Entry;
  void applied(const Entry& entry);
  void prepare(const Entry& entry, const shard::Prepare& prepare, const shard::Reply& reply);
  // Has no effect unless the shard has prepared the transaction.
  void end(const Entry& entry, const txn::TransactionId& id, bool commits);
  void add(const Entry& entry, const txn::TransactionId& id, std::string_view state,
           std::string_view writes = {}, std::string_view locks = {});

  Recorder& recorder_;
  const uint32_t site_;
  AppliedCommands commands_;
  std::set<std::pair<GroupId, txn::TransactionId>> prepared_;
};

}  // namespace drumlin::sim
