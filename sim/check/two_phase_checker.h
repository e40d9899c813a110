// TwoPhaseChecker: checks the rules of two-phase commit in the shards' logs. Clients see a broken
// rule only if they read at the wrong moment; the logs always show it. Violations:
//
//   two_phase  - an anchor commits a transaction that a participant has not prepared, or aborted
//              - a participant finishes a transaction against its anchor's decision
//              - a shard commits a staged transaction that not all shards hold prepared
//              - a shard commits without the indexes of all participants' prepare entries, which
//                listings, feeds and backups need to show the transaction atomically
//              - two transactions are prepared under the same client-chosen name at once
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/check/applied_commands.h"

namespace drumlin::sim {

class TwoPhaseChecker {
 public:
  // `verdict` must outlive the checker, and the checker must outlive the last applied entry.
  TwoPhaseChecker(AppliedCommands& commands, Verdict& verdict);

 private:
  // A transaction that at least one shard has prepared and not yet finished.
  struct Open {
    std::map<uint32_t, uint64_t> prepared;     // index of the prepare entry, by shard
    std::vector<uint32_t> others;              // the participants that the anchor knows
    std::string name;                          // chosen by the client; set while prepared
    std::vector<shard::PreparedAt> committed;  // empty: no shard has committed
    bool staged = false;
  };
  using Entry = AppliedCommands::Entry;
  void applied(const Entry& entry);
  void prepare(const Entry& entry, const shard::Prepare& prepare);
  void decide(const Entry& entry, const shard::Decide& decide, Open& open);
  void finish(const Entry& entry, const shard::Finish& finish, Open& open);
  void fail(const Entry& entry, const txn::TransactionId& id, const std::string& what);

  Verdict& verdict_;
  std::map<txn::TransactionId, Open> open_;
};

}  // namespace drumlin::sim
