// The servers that a broker has named are stored in the cluster. So a node finds them although the
// listed ones are dead, also if it has just started, or has never sent a message. Internal to the
// room.
//
// They are values of an internal namespace, by the name of the remote. Each counts only for the
// remote and the addresses that it was stored for.
#pragma once

#include "remote/context.h"

namespace drumlin::remote {

// All do nothing for a remote that is no broker, and yield.

// Stores them if they have changed. Does nothing at a site that takes no writes.
Status store_named_servers(Context& c, const Entry& remote);
// Gives up after a moment, because the listed servers are usually enough.
void recall_named_servers(Context& c, const Entry& remote);
void forget_named_servers(Context& c, const Entry& remote);

}  // namespace drumlin::remote
