#include "coding/scheme.h"

namespace drumlin::coding {

std::string Scheme::name() const {
  return std::to_string(data) + "+" + std::to_string(parity);
}

}  // namespace drumlin::coding
