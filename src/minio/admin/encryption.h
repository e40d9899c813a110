// The encryption of bodies in MinIO's admin API, with a key derived from the caller's secret key:
//
//   salt (32 bytes) | algorithm (1) | nonce (8) | fragments
//
// The fragments are a stream of the library sio: 16 KiB each, except the last, and followed by a
// tag that covers the fragment's position and whether it is the last. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::minio {

inline constexpr size_t kSaltBytes = 32;
inline constexpr size_t kStreamNonceBytes = 8;

enum class BodyAlgorithm : uint8_t {
  kArgon2AesGcm = 0,
  kArgon2ChaCha20 = 1,
  kPbkdf2AesGcm = 2,
};

// What a key is derived from, besides the secret key.
struct KeyParameters {
  std::string salt;
  BodyAlgorithm algorithm = BodyAlgorithm::kArgon2AesGcm;
};

struct BodyKey {
  KeyParameters parameters;
  std::string bytes;
};

// kInvalidArgument: `body` cannot be an encrypted one.
Result<KeyParameters> key_parameters_of(std::string_view body);

// Run it in a job: Argon2id fills 64 MiB of memory. kExhausted: the memory is not available.
Result<BodyKey> derive_body_key(std::string_view secret_key, KeyParameters parameters);

// A nonce must not be used twice with one key.
std::string encrypt_body(const BodyKey& key, std::string_view nonce, std::string_view plain);
// kInvalidArgument: the body was changed, or was encrypted with another key.
Result<std::string> decrypt_body(const BodyKey& key, std::string_view body);

}  // namespace drumlin::minio
