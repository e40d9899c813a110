#include "base/hash/aead.h"

#include <openssl/evp.h>

#include <memory>

#include "base/check.h"
#include "base/codec.h"

namespace drumlin {
namespace {

using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

// Fetching the algorithm searches OpenSSL's provider tables, so it is done once per process. The
// object is immutable.
const EVP_CIPHER* aes_gcm() {
  static const EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  DRUMLIN_CHECK(cipher != nullptr, "OpenSSL has no AES-256-GCM");
  return cipher;
}

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* octets(std::string& text, size_t at = 0) {
  return reinterpret_cast<unsigned char*>(text.data()) + at;
}

// Clearing a large body would cost a fifth of its encryption.
std::string uninitialized(size_t size) {
  std::string out;
  out.resize_and_overwrite(size, [](char* /*bytes*/, size_t all) { return all; });
  return out;
}

CipherContext begin_cipher(std::string_view key, std::string_view nonce, std::string_view also,
                           bool encrypt) {
  DRUMLIN_CHECK_EQ(key.size(), kAeadKeyBytes);
  DRUMLIN_CHECK_EQ(nonce.size(), kAeadNonceBytes);
  CipherContext out(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int length = 0;
  const bool ok = out != nullptr &&
                  EVP_CipherInit_ex2(out.get(), aes_gcm(), octets(key), octets(nonce),
                                     encrypt ? 1 : 0, nullptr) == 1 &&
                  (also.empty() || EVP_CipherUpdate(out.get(), nullptr, &length, octets(also),
                                                    static_cast<int>(also.size())) == 1);
  DRUMLIN_CHECK(ok, "AES-256-GCM cannot begin");
  return out;
}

}  // namespace

std::string aead_encrypt(std::string_view key, std::string_view nonce, std::string_view plain,
                         std::string_view also) {
  const CipherContext context = begin_cipher(key, nonce, also, true);
  std::string out = uninitialized(plain.size() + kAeadTagBytes);
  int length = 0;
  int rest = 0;
  const bool ok =
      EVP_CipherUpdate(context.get(), octets(out), &length, octets(plain),
                       static_cast<int>(plain.size())) == 1 &&
      EVP_CipherFinal_ex(context.get(), octets(out, static_cast<size_t>(length)), &rest) == 1 &&
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, kAeadTagBytes,
                          octets(out, plain.size())) == 1;
  DRUMLIN_CHECK(ok, "AES-256-GCM cannot encrypt");
  return out;
}

std::optional<std::string> aead_open(std::string_view key, std::string_view nonce,
                                     std::string_view sealed, std::string_view also) {
  if (sealed.size() < kAeadTagBytes) return std::nullopt;
  const size_t size = sealed.size() - kAeadTagBytes;
  return aead_open_detached(key, nonce, sealed.substr(0, size), sealed.substr(size), also);
}

std::optional<std::string> aead_open_detached(std::string_view key, std::string_view nonce,
                                              std::string_view ciphertext, std::string_view tag,
                                              std::string_view also) {
  if (tag.size() != kAeadTagBytes) return std::nullopt;
  const CipherContext context = begin_cipher(key, nonce, also, false);
  std::string expected(tag);
  std::string out = uninitialized(ciphertext.size());
  int length = 0;
  int rest = 0;
  if (EVP_CipherUpdate(context.get(), octets(out), &length, octets(ciphertext),
                       static_cast<int>(ciphertext.size())) != 1 ||
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, kAeadTagBytes, octets(expected)) !=
          1 ||
      EVP_CipherFinal_ex(context.get(), octets(out, static_cast<size_t>(length)), &rest) != 1) {
    return std::nullopt;
  }
  return out;
}

struct Gmac::Impl {
  CipherContext context;
};

Gmac::Gmac(std::string_view key)
    : impl_(std::make_unique<Impl>(
          Impl{begin_cipher(key, std::string(kAeadNonceBytes, '\0'), {}, true)})) {}
Gmac::~Gmac() = default;

std::string Gmac::of(uint64_t number, std::span<const std::string_view> pieces) {
  EVP_CIPHER_CTX* const context = impl_->context.get();
  char nonce[kAeadNonceBytes] = {};
  store_le(nonce, number);
  bool ok = EVP_CipherInit_ex2(context, nullptr, nullptr,
                               octets(std::string_view(nonce, sizeof nonce)), 1, nullptr) == 1;
  int length = 0;
  for (const std::string_view piece : pieces) {
    if (piece.empty()) continue;  // OpenSSL may take a null pointer for the end of the message
    ok = ok && EVP_CipherUpdate(context, nullptr, &length, octets(piece),
                                static_cast<int>(piece.size())) == 1;
  }
  std::string tag(kAeadTagBytes, '\0');
  ok = ok && EVP_CipherFinal_ex(context, octets(tag), &length) == 1 &&
       EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kAeadTagBytes, octets(tag)) == 1;
  DRUMLIN_CHECK(ok, "AES-256-GCM cannot authenticate");
  return tag;
}

}  // namespace drumlin
