// The rules of the product that a plan can switch off, with the line "without NAME". Each name
// stands in a DRUMLIN_RULE of the product's code (base/rule.h).
#pragma once

#include <array>
#include <string_view>

#include "base/status.h"

namespace drumlin::sim {

struct Rule {
  std::string_view name;
  std::string_view demand;
};

inline constexpr auto kRules = std::to_array<Rule>({
    {"up-to-date-vote",
     "A replica votes only for a candidate whose log is at least as up to date."},
    {"sync-before-ack", "A follower acknowledges an entry only when its disk has it."},
    {"confirmed-read", "A leader serves a read only after a majority has confirmed that it leads."},
    {"own-term-commit", "A leader commits by counting copies only for entries of its own term."},
    {"ask-the-anchor", "A shard that has prepared a transaction never gives it up by itself."},
    {"prepared-locks", "No transaction prepares a key that another one has locked."},
    {"known-disk", "A node that returns with an empty disk is refused until an operator acts."},
    {"promotion-waits", "A promoted standby waits until its primary must have stopped writing."},
});

// kInvalidArgument, with the list of names, unless there is such a rule.
Status check_rule(std::string_view name);

}  // namespace drumlin::sim
