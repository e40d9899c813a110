// Object encryption: the metadata of an encrypted object, and the encryption of its bytes.
//
// Each object has a random data key. It is stored with the object, wrapped by a key of the ring
// (ring.h) or by the client's key. So ring keys can be rotated without rewriting objects, and equal
// objects have different ciphertexts.
//
// Bytes are encrypted with AES-256-GCM. An object in one piece is one message, whose tag is stored
// with the wrapped key. A large object is encrypted chunk by chunk, with a tag at the end of each.
// The nonce is the number of the body, which is never reused, and that of the chunk. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::encryption {

enum class Kind : uint8_t {
  kRing = 1,      // SSE-S3: by a key of the ring
  kNamed = 2,     // SSE-KMS: by a key of the ring that the client names
  kCustomer = 3,  // SSE-C: by a key that comes with each request
};

// Seal::wrapper if the key server has wrapped the data key. No name in a ring has a blank.
inline constexpr std::string_view kByServer = "on the key server";

struct Seal {
  Kind kind = Kind::kRing;
  std::string name;     // kNamed: the key's name, as the client gave it
  std::string wrapped;  // the data key
  std::string wrapper;  // the name of the ring's key; kCustomer: the MD5 of the client's, base64
  std::string tag;      // of the bytes, if they are one message
  std::string context;  // kNamed: the KMS encryption context, base64
  bool has_bucket_key = false;  // kNamed: only echoed to the client
  std::string check = {};       // key_check() of the data key, if a key server has wrapped it
};

// For ObjectAttributes::seal.
std::string encode(const Seal& seal);
// kCorrupt; kUnsupported: of a later release.
Result<Seal> decode(std::string_view bytes);

// The encryption that a request asks for. Without `kind`, the bucket's default applies.
struct EncryptionRequest {
  std::optional<Kind> kind = {};
  std::string name = {};
  std::string context = {};
  std::optional<bool> has_bucket_key = {};  // for kNamed, also if the bucket chooses that
  std::string customer_key = {};            // kCustomer: 32 bytes
  bool after_default = false;               // applies only if bucket and node have no default
  bool by_ring = false;                     // kNamed: even if there is a key server
};

// For a new object that is to be encrypted in the same way. REQUIRES: not kCustomer.
EncryptionRequest request_like(const Seal& seal);

// The MD5 of a client's key in base64, as in the headers.
std::string key_digest(std::string_view customer_key);

// A key check value: identifies a data key without revealing it.
std::string key_check(std::string_view data_key);

// Wraps a data key by a key that is derived from `wrapping_key` and the random `salt`. So no key of
// AES-GCM is used twice, and the limit of 2^32 random nonces for one (NIST SP 800-38D, 8.3) does
// not apply. All three have 32 bytes.
inline constexpr size_t kSaltBytes = 32;
std::string wrap(std::string_view wrapping_key, std::string_view salt, std::string_view data_key);
// The form that releases before feature level 11 can read: by `wrapping_key` itself, with a random
// nonce of 12 bytes.
std::string wrap_directly(std::string_view wrapping_key, std::string_view nonce,
                          std::string_view data_key);
// Accepts both forms. Returns nullopt if another key wrapped it.
std::optional<std::string> unwrap(std::string_view wrapping_key, std::string_view wrapped);

// For an object in one piece. Returns a ciphertext of the same length, and sets `tag`.
std::string encrypt_whole(std::string_view data_key, std::string_view plain, std::string& tag);
std::optional<std::string> decrypt_whole(std::string_view data_key, std::string_view bytes,
                                         std::string_view tag);

// A chunk of a large body, which is longer by kAeadTagBytes when it is encrypted.
std::string encrypt_chunk(std::string_view data_key, uint64_t body, uint32_t chunk,
                          std::string_view plain);
std::optional<std::string> decrypt_chunk(std::string_view data_key, uint64_t body, uint32_t chunk,
                                         std::string_view bytes);

}  // namespace drumlin::encryption
