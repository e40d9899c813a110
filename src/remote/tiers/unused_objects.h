// Lists the objects in one cluster's folder of a tier that no row of this cluster or of its other
// site names. It deletes nothing. Internal to the room.
//
// A row names an object from before its first byte until after its deletion. So an object that the
// tier has listed, and that no row names afterwards, is not needed, and never will be.
#pragma once

#include <string>

#include "remote/context.h"
#include "schema/schema.h"

namespace drumlin::remote {

// `folder`: a cluster's id; empty: that of this cluster. `after`: "next" of the page before.
// Yields. kNotFound: no such tier. kInvalidArgument. kUnavailable: the tier, a shard or the other
// site does not answer.
Result<schema::UnusedObjects> list_unused_objects(Context& c, const std::string& tier,
                                                  std::string folder, const std::string& after);

// The name of such an object among the first ones of this cluster's own folder; empty: none. It is
// the sign of another cluster with the same id. Yields.
Result<std::string> find_unknown_object(Context& c, const std::string& tier);

}  // namespace drumlin::remote
