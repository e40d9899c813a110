#include "base/blob.h"

#include <functional>

namespace drumlin {

Blob Blob::share(std::string_view part) const {
  const std::string_view whole = view();
  const std::less_equal<const char*> ordered;
  const bool inside = ordered(whole.data(), part.data()) &&
                      ordered(part.data() + part.size(), whole.data() + whole.size());
  return inside && 2 * part.size() > whole.size() ? Blob(data_, part) : Blob(std::string(part));
}

}  // namespace drumlin
