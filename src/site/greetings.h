// Sites tell each other their epochs, in both directions and in every role. So two that can reach
// each other never keep taking writes, whichever of them has missed a change of roles. roles.h
// decides what follows from a greeting. Internal to the room.
#pragma once

#include <string>

#include "site/context.h"
#include "site/protocol.h"

namespace drumlin::site {

// These two call the others while this node leads shard 0. They yield until the node stops. Each
// needs its own fiber, so that a site that is gone delays no other.
void greet_partner(Context& c);
void greet_former_sites(Context& c);

// `key`: the one that the greeting is signed with. Yields. kFailedPrecondition: the sender is no
// site of this cluster's history.
Result<Standing> answer_greeting(Context& c, const std::string& pair, const std::string& key,
                                 const Standing& other);

}  // namespace drumlin::site
