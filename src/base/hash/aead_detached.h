// As aead.h, for a tag that is stored apart from its ciphertext.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace drumlin {

std::optional<std::string> aead_open_detached(std::string_view key, std::string_view nonce,
                                              std::string_view ciphertext, std::string_view tag,
                                              std::string_view also = {});

}  // namespace drumlin
