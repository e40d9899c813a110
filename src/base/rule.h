// DRUMLIN_RULE(name) marks a rule of a protocol that a lesson of the simulator can switch off, to
// show what goes wrong without it. sim/plan/rules.h lists the names.
//
// In the daemon the mark is the constant `true`. The simulator compiles the few files that have one
// a second time (RULES in cmake/Rooms.cmake), and only those copies have the switch.
#pragma once

#ifdef DRUMLIN_RULE_SWITCHES

#include <string>

namespace drumlin {

// The name of the rule that is switched off; empty: none.
inline std::string switched_off_rule;

}  // namespace drumlin

#define DRUMLIN_RULE(name) (::drumlin::switched_off_rule != (name))

#else

#define DRUMLIN_RULE(name) true

#endif
