// Selection: the part of a bucket or namespace that a command works on.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"

namespace drumlin::transfer {

struct Selection {
  std::string name;
  std::string prefix;
};

// From words of the form NAME or NAME/PREFIX, sorted by name. kInvalidArgument for an empty or
// repeated name.
Result<std::vector<Selection>> parse_selections(std::vector<std::string> words);

}  // namespace drumlin::transfer
