#include "encryption/api/encryption.h"

#include "base/codec.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"

namespace drumlin::encryption {
namespace {

constexpr uint8_t kFormat = 1;

std::string nonce_of(uint64_t body, uint32_t chunk) {
  std::string out;
  Writer writer(out);
  writer.u64(body);
  writer.u32(chunk);
  return out;
}

std::string derived_key(std::string_view wrapping_key, std::string_view salt) {
  return std::string(
      as_view(hmac_sha256(wrapping_key, std::string("drumlin wrapping key ").append(salt))));
}

}  // namespace

std::string encode(const Seal& seal) {
  std::string out;
  Writer writer(out);
  writer.u8(kFormat);
  writer.u8(static_cast<uint8_t>(seal.kind));
  writer.u8(seal.has_bucket_key ? 1 : 0);
  for (const std::string* each :
       {&seal.name, &seal.wrapped, &seal.wrapper, &seal.tag, &seal.context}) {
    writer.bytes(*each);
  }
  if (!seal.check.empty()) writer.bytes(seal.check);  // earlier releases ignore it
  return out;
}

Result<Seal> decode(std::string_view bytes) {
  Reader reader(bytes);
  if (reader.u8() != kFormat) {
    return Status(Code::kUnsupported, "an object is encrypted in a way that this release lacks");
  }
  Seal out;
  out.kind = static_cast<Kind>(reader.u8());
  out.has_bucket_key = reader.u8() == 1;
  for (std::string* each : {&out.name, &out.wrapped, &out.wrapper, &out.tag, &out.context})
    *each = reader.bytes();
  if (reader.remaining() > 0) out.check = reader.bytes();
  const bool known = out.kind >= Kind::kRing && out.kind <= Kind::kCustomer;
  if (!reader.ok() || !known) return Status(Code::kCorrupt, "malformed seal of an object");
  return out;
}

EncryptionRequest request_like(const Seal& seal) {
  EncryptionRequest out{seal.kind, seal.name, seal.context, seal.has_bucket_key};
  // A key server that was added later need not have a key of that name.
  out.by_ring = seal.wrapper != kByServer;
  return out;
}

std::string key_digest(std::string_view customer_key) {
  return base64_encode(as_view(md5(customer_key)));
}

std::string key_check(std::string_view data_key) {
  return std::string(as_view(hmac_sha256(data_key, "drumlin key check")).substr(0, 8));
}

std::string wrap(std::string_view wrapping_key, std::string_view salt, std::string_view data_key) {
  return std::string(salt) +
         aead_encrypt(derived_key(wrapping_key, salt), nonce_of(0, 0), data_key);
}

std::string wrap_directly(std::string_view wrapping_key, std::string_view nonce,
                          std::string_view data_key) {
  return std::string(nonce) + aead_encrypt(wrapping_key, nonce, data_key);
}

std::optional<std::string> unwrap(std::string_view wrapping_key, std::string_view wrapped) {
  if (wrapped.size() == kSaltBytes + kAeadKeyBytes + kAeadTagBytes) {
    return aead_open(derived_key(wrapping_key, wrapped.substr(0, kSaltBytes)), nonce_of(0, 0),
                     wrapped.substr(kSaltBytes));
  }
  if (wrapped.size() != kAeadNonceBytes + kAeadKeyBytes + kAeadTagBytes) return std::nullopt;
  return aead_open(wrapping_key, wrapped.substr(0, kAeadNonceBytes),
                   wrapped.substr(kAeadNonceBytes));
}

std::string encrypt_whole(std::string_view data_key, std::string_view plain, std::string& tag) {
  std::string out = aead_encrypt(data_key, nonce_of(0, 0), plain);
  tag = out.substr(plain.size());
  out.resize(plain.size());
  return out;
}

std::optional<std::string> decrypt_whole(std::string_view data_key, std::string_view bytes,
                                         std::string_view tag) {
  return aead_open_detached(data_key, nonce_of(0, 0), bytes, tag);
}

std::string encrypt_chunk(std::string_view data_key, uint64_t body, uint32_t chunk,
                          std::string_view plain) {
  return aead_encrypt(data_key, nonce_of(body, chunk), plain);
}

std::optional<std::string> decrypt_chunk(std::string_view data_key, uint64_t body, uint32_t chunk,
                                         std::string_view bytes) {
  return aead_open(data_key, nonce_of(body, chunk), bytes);
}

}  // namespace drumlin::encryption
