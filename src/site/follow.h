// `site follow`: makes an empty cluster a standby, lets a former primary follow its successor, or
// changes the addresses and limits of a standby.
#pragma once

#include "site/context.h"

namespace drumlin::site {

// Returns once both sites have their roles; the copying goes on. Errors as Site::follow().
Status follow(Context& c, const Follow& request);

}  // namespace drumlin::site
