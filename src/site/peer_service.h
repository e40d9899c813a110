// Answers the requests of another site (protocol.h). Internal to the room.
#pragma once

#include "site/context.h"

namespace drumlin::site {

// As Site::answer_peer().
Result<PeerAnswer> answer_peer(Context& c, std::string_view bytes);

}  // namespace drumlin::site
