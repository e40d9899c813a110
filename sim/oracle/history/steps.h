// The steps of a history: what happens to the machines of a cluster, and what their operator does,
// while clients work. In a plan each is a line, such as "history replace 2 3". They are taken in
// their order. A step that is impossible has no effect, so any of them may be left out.
//
//   wait MS
//   write COUNT KIB     a client overwrites one key that often, so that absent nodes lag
//   await NODES         waits until each says that it is ready, for at most 10 s
//   settle              ends all faults, repairs the cluster by the manual, and reads all keys.
//                       Every history ends with this
//
//   stop NODES          as by SIGTERM. After this step and the next two the nodes stay down
//   kill NODES
//   power NODES
//   start NODES
//   crash NODE CALLS    it loses power at that disk call from now, and starts again by itself
//   cut NODES           they reach only each other and the clients
//   slow NODE KIB       other nodes can send it only so much in a second
//   heal                ends `cut` and `slow`
//   throttle KIB        from its next start, each node sends replicas that lag so much in a second
//   upgrade             with `older_levels`: from its next start, each node that is not given up
//                       serves the newest feature level. `settle` restarts the rest
//
//   lose NODES          each loses power, and is put away with its disk. The last member is spared
//   empty NODES         each starts on an empty disk, after `lose` if it has a disk
//   return NODES        the machine that was put away last starts. Unless the operator has given it
//                       up, it is the member again. Else it takes the address of its successor, if
//                       there is one, which is off meanwhile
//   dismiss NODES       a machine that was given up is put away again, and its successor starts
//
//   join NODES          nodes with new numbers, above the plan's `nodes`, start
//   drain NODES
//   remove NODES        drains each, and tries for 20 s to remove it
//   replicas COUNT
//   replace NODES       as HistoryOperator::replace(). New disks need the step `empty`
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drumlin::sim {

struct HistoryStep {
  enum class Kind : uint8_t {
    kWait,
    kWrite,
    kAwait,
    kSettle,
    kStop,
    kKill,
    kPower,
    kStart,
    kCrash,
    kCut,
    kSlow,
    kHeal,
    kThrottle,
    kUpgrade,
    kLose,
    kEmpty,
    kReturn,
    kDismiss,
    kJoin,
    kDrain,
    kRemove,
    kReplicas,
    kReplace,
  };
  Kind kind = Kind::kSettle;
  std::vector<uint32_t> nodes;
  std::vector<uint32_t> amounts;  // the other numbers

  // Nothing: the line is no step, or a number is out of range.
  static std::optional<HistoryStep> parse(std::string_view line);
};

// The highest number of a node that joins, or 0.
uint32_t last_joiner(const std::vector<std::string>& history);

}  // namespace drumlin::sim
