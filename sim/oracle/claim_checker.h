// ClaimChecker: compares what nodes say of themselves and the cluster with the truth (defects.h).
// A claim is wrong if a defect contradicts it that has lasted from before the question, for as long
// as a node may need to notice it, until after the answer. Violations:
//
//   healthy   although a member is down, a drive is away, or a replica lacks entries or files,
//             or has found a copy damaged
//   ready     although shard 0 has no majority, or the node cannot connect to its leader
//   can_stop  although a shard's other voters that have everything are no majority, or a coded body
//             would become unreadable
//   verified  although the node lacks a file, or after a deep check has a damaged one
//   survives  the loss of this many nodes or zones would take too many fragments of a body
//
// Damage from outside that no node has read yet contradicts only `verified`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "sim/oracle/defects.h"
#include "sim/oracle/oracle.h"

namespace drumlin::sim {

class ClaimChecker {
 public:
  // When a question was asked.
  struct Question {
    Instant at{};
    Duration quiet{};
  };
  // The same for a verification, with what the node had applied then, by shard.
  struct Verification {
    Question begun;
    bool deep = false;
    uint64_t boots = 0;
    std::map<uint32_t, LogIndex> applied;
  };

  // Looks for defects twice a second until stop().
  ClaimChecker(World& world, Cluster& cluster, Oracle& oracle, const QuietTime& quiet);
  void stop() { stopped_ = true; }
  // Call it before files return, so that a copy which had no source until then is known as such.
  void look() { defects_.look(); }

  Question question() const { return {world_.now(), quiet_.now()}; }
  Verification verification(uint32_t node, bool deep);

  // `by` has answered yes.
  void healthy(const Question& question, uint32_t by);
  void ready(const Question& question, uint32_t by);
  void can_stop(const Question& question, uint32_t by, uint32_t node);
  void verified(const Verification& verification, uint32_t by);
  // REQUIRES: no slot moves, and no body waits for its conversion.
  void survives(uint64_t nodes, uint64_t zones);

 private:
  void watch();
  // `contradiction` says why the claim is wrong, or returns an empty string.
  void check(const char* claim, uint32_t by, const std::function<std::string()>& contradiction);
  bool is_known(const Question& question, const Defect& defect, const Defects::Age& age) const;
  std::string first_known(const Question& question,
                          const std::function<bool(const Defect&)>& matters) const;
  std::string shard_that_needs(const Question& question, uint32_t node) const;
  std::string body_that_needs(const Question& question, uint32_t node) const;
  std::string unrepaired_file(const Verification& verification, uint32_t node) const;

  World& world_;
  Cluster& cluster_;
  Oracle& oracle_;
  const QuietTime& quiet_;
  Defects defects_;
  bool stopped_ = false;
};

}  // namespace drumlin::sim
