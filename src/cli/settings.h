// Commands find their node, and its keys, in the same settings that the node itself reads.
#pragma once

#include "server/config/config_file.h"

namespace drumlin::cli {

using server::bad_input;
using server::Settings;

}  // namespace drumlin::cli
