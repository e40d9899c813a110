// The rig of requests (src/s3, src/api, src/iam, src/identity, src/router, src/shard): the real
// handlers of both ports, on the two nodes of the rig of routers. Any request that needs no large
// body can be a command, because the rig has no model of any:
//
// - A request must be answered, and change what is watched, as it does when it runs alone on new
//   nodes that load a copy of the shards' rows. Overlapping requests must fit one such order.
// - A refused request changes nothing, and neither does a restart.
// - What is denied stays denied if it is requested in another way.
// - No request removes or weakens a locked version, except as object lock allows.
//
//   requests SHARDS PARTITIONS   must be first
//   watch REQUEST                from now on the answer to it is part of the state
//   versions BUCKET              so are the versions in the bucket, each with its headers
//   ask N REQUEST                node N serves the request
//   ask N REQUEST ~~ OTHER [~~ SECRET]
//                                if the request gets 403, so must OTHER, which requests the same
//                                in another way. With SECRET, its answer must only lack that text
//   begin N ACTION STAGE SKIP REQUEST
//                                the same, but after SKIP of its calls to shards have reached STAGE
//                                (request, entry or reply), the next one meets ACTION: hold, lose
//                                or late, as in the rig of routers. The next requests overlap it
//   end                          releases the held call, and checks that the overlapping requests
//                                fit a serial order
//   restart N                    node N loses its memory
//   leader S N                   node N takes over shard S
//
// REQUEST is METHOD TARGET [HEADER:VALUE]... [-- BODY]. Root signs it, or with the header As:KEY
// that key, whose secret must be "the-first-secret". Targets that begin with /v1/ go to the API
// port, and the method IAM posts its target as a form. $0 to $9 stand for the versions that the
// state shows, in their order, and ^0 to ^9 for the same with capital hexadecimal digits.
#pragma once

#include "sim/rigs/rig.h"

namespace drumlin::sim {

extern const Rig kRequestsRig;

}  // namespace drumlin::sim
