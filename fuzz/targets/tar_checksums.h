// For the targets that read tars.
#pragma once

#include <fmt/format.h>

#include <string>

#include "tar/headers.h"

namespace drumlin::fuzz {

// Corrects the checksums of tar headers, so that mutations reach the code behind that check.
inline std::string with_tar_checksums(std::string bytes) {
  for (size_t at = 0; at + kTarBlock <= bytes.size(); at += kTarBlock) {
    if (bytes.compare(at + 257, 5, "ustar") != 0) continue;
    bytes.replace(at + 148, 8, 8, ' ');
    unsigned sum = 0;
    for (const char c : bytes.substr(at, kTarBlock))
      sum += static_cast<unsigned char>(c);
    bytes.replace(at + 148, 6, fmt::format("{:06o}", sum));
  }
  return bytes;
}

}  // namespace drumlin::fuzz
