// Finds out whether the source and the target of a mirror are one store under two addresses. Each
// object would then pass for its own copy, and the operator would go on to delete it.
#pragma once

#include <string>

#include "transfer/client.h"
#include "transfer/selection.h"

namespace drumlin::transfer {

enum class Sameness : unsigned char {
  kDifferent,
  kNotInTarget,  // so this bucket is not the source's, but another may be
  kUnknown,      // a server has refused the test
};

// Begins an upload in the target's bucket, looks for it at the source, and aborts it. Yields.
// kInvalidArgument: the source has it, or the target is a MinIO.
Result<Sameness> check_different_servers(Client& source, Client& target,
                                         const Selection& selection);

}  // namespace drumlin::transfer
