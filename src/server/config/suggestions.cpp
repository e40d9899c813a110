#include "server/config/suggestions.h"

#include <algorithm>
#include <functional>

#include "base/text/edit_distance.h"
#include "base/text/text.h"

namespace drumlin::server {
namespace {

constexpr size_t kMaxEdits = 3;

// "log.level" and "AUTH_ACCESS_KEY" end in the words "level" and "access_key".
bool ends_in_words(std::string_view name, std::string_view words) {
  if (words.empty() || name.size() <= words.size() || !name.ends_with(words)) return false;
  const char separator = name[name.size() - words.size() - 1];
  return separator == '.' || separator == '_' || separator == '-';
}

// Whether `name` is another of `names` with one more word before its last `words`, as
// "auth.new_access_key" is.
bool is_variant(std::string_view name, std::string_view words,
                const std::vector<std::string>& names) {
  const std::string_view before = name.substr(0, name.size() - words.size() - 1);
  const size_t separator = before.find_last_of("._-");
  if (separator == std::string_view::npos) return false;
  const std::string plain = std::string(before.substr(0, separator + 1)).append(words);
  return std::ranges::any_of(names, [&](const std::string& each) { return lower(each) == plain; });
}

// The only name whose lower-case form satisfies `fits`; empty if none or several do.
std::string only(const std::vector<std::string>& names,
                 const std::function<bool(const std::string&)>& fits) {
  std::string found;
  for (const std::string& name : names) {
    if (!fits(lower(name))) continue;
    if (!found.empty()) return {};
    found = name;
  }
  return found;
}

}  // namespace

std::string nearest(std::string_view word, const std::vector<std::string>& names) {
  const std::string typed = lower(word);
  if (typed.size() == 1)
    return only(names, [&](const std::string& name) { return name.starts_with(typed); });
  // If more than a third of the letters differ, it is a different word.
  size_t fewest = std::min(kMaxEdits, (typed.size() + 1) / 3) + 1;
  std::string found;
  for (const std::string& name : names) {
    const size_t distance = edit_distance(typed, lower(name));
    if (distance >= fewest) continue;
    fewest = distance;
    found = name;
  }
  if (!found.empty()) return found;
  return only(names, [&](const std::string& name) {
    return ends_in_words(name, typed) && !is_variant(name, typed, names);
  });
}

std::string did_you_mean(std::string_view name) {
  return name.empty() ? std::string() : "; did you mean " + std::string(name) + "?";
}

}  // namespace drumlin::server
