// Stands before the header of Debian 12's Cap'n Proto 0.9. That release expects the compiler to
// reverse the operands of ==, which current compilers no longer do if a class also declares !=.
#pragma once

#include_next <kj/string.h>

namespace kj {

inline bool operator==(const char* a, const StringPtr& b) {
  return b == a;
}

inline bool operator!=(const char* a, const StringPtr& b) {
  return b != a;
}

}  // namespace kj
