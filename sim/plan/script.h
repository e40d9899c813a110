// A script is a plan for people: a few requests and faults in words, each at its time. `drumlin-sim
// play` adds one line for each click. Each line is "at MS ACTION", and MS may have three decimals:
//
//   at 0 transfer 3 anna bill 10
//   at 250.5 kill 3
//
// Clients send each request once, to the node that the line names. The keys are those of
// kScriptKeys, in the namespace "bank", and hold 100 at first.
//
//   put NODE KEY NUMBER
//   get NODE KEY...                    several keys are read in one transaction
//   transfer NODE KEY KEY NUMBER       a transaction that moves the amount from the first key
//
// Faults last until another line ends them, or until the script's end:
//
//   kill NODE, power NODE, start NODE  after `power` the disk has only what was synced
//   pause NODE MS, stall NODE MS       the process stands still; no write to its disk ends
//   cut NODE [OTHER]                   the link, or those to all present nodes, in both directions
//   mute NODE OTHER                    only what NODE sends to OTHER does not arrive
//   heal [NODE [OTHER]]                ends `cut` and `mute`
//   hold NODE OTHER KIND MS            what NODE sends to OTHER (0: any) of this kind in the next
//                                      MS waits until then. kHeldKinds has the kinds
//   damage NODE                        flips a bit of a file
//   wipe NODE                          the node starts again with an empty disk
//
// An operator:
//
//   replace NODE                       wipes it unless that is done, and runs `admin replace`
//   add                                the node with the next number joins
//   promote                            runs `admin site promote` at the standby
//
// With "when NODE appends" before it, an action waits from its time on until that node adds an
// entry to a log. The nodes of a standby have the numbers after those of the primary.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

inline constexpr std::string_view kScriptNamespace = "bank";
// With three shards each key has its own, and with two the first two keys do.
inline constexpr auto kScriptKeys = std::to_array<std::string_view>({"anna", "bill", "cleo"});
inline constexpr int64_t kFirstBalance = 100;
inline constexpr uint32_t kMaxScriptNodes = 7;
inline constexpr size_t kMaxScriptLines = 500;

// The first eight are those of raft::MessageType, in its order. The others are a read or write that
// a node passes to a shard's leader, and the answer.
inline constexpr auto kHeldKinds = std::to_array<std::string_view>(
    {"pre-vote", "pre-vote-reply", "vote", "vote-reply", "append", "append-reply", "heartbeat",
     "heartbeat-reply", "request", "reply"});

struct Action {
  enum class Verb : uint8_t {
    kPut,
    kGet,
    kTransfer,
    kKill,
    kPower,
    kStart,
    kPause,
    kStall,
    kCut,
    kMute,
    kHeal,
    kHold,
    kDamage,
    kWipe,
    kReplace,
    kAdd,
    kPromote,
  };
  Duration at{};
  uint32_t when_appends = 0;  // a node; 0: the action does not wait
  Verb verb = Verb::kHeal;
  uint32_t node = 0;
  uint32_t other = 0;
  std::vector<size_t> keys;  // positions in kScriptKeys
  int64_t number = 0;
  size_t kind = 0;  // position in kHeldKinds
  Duration length{};

  std::string_view word() const;
  // `line`: as in Plan::script. kInvalidArgument says how to write it.
  static Result<Action> parse(std::string_view line);
};

// In the order of their times, and of their lines. REQUIRES: check_script(plan) is OK.
std::vector<Action> actions_of(const Plan& plan);
// `duration_ms`, or ten seconds after the last action has ended if that is later.
Duration script_length(const Plan& plan);
// kInvalidArgument if an action is impossible in the plan's cluster, or if the plan has a setting
// that a script would not obey.
Status check_script(const Plan& plan);

}  // namespace drumlin::sim
