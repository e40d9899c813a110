// Suggests corrections for mistyped commands, flags, settings and variables.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace drumlin::server {

// The nearest of `names` by edit distance, ignoring case; a transposition counts as one edit. If
// none is near, the only name that ends in `word`: "log.level" for "level". For a single letter,
// the only name that begins with it. Otherwise empty.
std::string nearest(std::string_view word, const std::vector<std::string>& names);

// "; did you mean NAME?", to append to an error message; empty if `name` is.
std::string did_you_mean(std::string_view name);

}  // namespace drumlin::server
