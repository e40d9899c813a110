// `drumlin import --iam`: creates the users, keys, groups and policies of another server.
#pragma once

#include <string>

#include "cli/settings.h"
#include "runtime/runtime.h"
#include "setup/declaration.h"
#include "transfer/mirror/journal.h"

namespace drumlin::cli {

// The journal records the names that were imported from `source`. Users that it has and `wanted`
// lacks are disabled, and lose their keys. kAlreadyExists, before any change: a name is taken by
// something different that was not imported, and `overwrite` is not set. Otherwise the errors of
// setup::apply(). Yields.
Status import_identities(Runtime& runtime, const Settings& settings,
                         const setup::Declaration& wanted, const std::string& source,
                         transfer::Journal& journal, bool overwrite);

}  // namespace drumlin::cli
