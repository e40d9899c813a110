// Authenticated encryption: AES-256-GCM (NIST SP 800-38D). A nonce must never be reused with the
// same key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace drumlin {

inline constexpr size_t kAeadKeyBytes = 32;
inline constexpr size_t kAeadNonceBytes = 12;
inline constexpr size_t kAeadTagBytes = 16;

// Returns the ciphertext, which is as long as `plain`, followed by the tag. `also` is the
// additional authenticated data; it is not part of the result.
std::string aead_encrypt(std::string_view key, std::string_view nonce, std::string_view plain,
                         std::string_view also = {});
// Returns nullopt if `sealed`, `also`, the nonce or the key differ from those of aead_encrypt().
std::optional<std::string> aead_open(std::string_view key, std::string_view nonce,
                                     std::string_view sealed, std::string_view also = {});
// The same for a tag that is stored apart from its ciphertext.
std::optional<std::string> aead_open_detached(std::string_view key, std::string_view nonce,
                                              std::string_view ciphertext, std::string_view tag,
                                              std::string_view also = {});

// GMAC: the AES-256-GCM tag of bytes that are only authenticated. Several times faster than
// HMAC-SHA256, but two different messages must never have the same key and number. Not for
// concurrent use.
class Gmac {
 public:
  explicit Gmac(std::string_view key);
  ~Gmac();
  Gmac(const Gmac&) = delete;
  Gmac& operator=(const Gmac&) = delete;
  // The tag of the concatenated pieces. The nonce is `number`, little-endian, and four zero bytes.
  std::string of(uint64_t number, std::span<const std::string_view> pieces);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace drumlin
