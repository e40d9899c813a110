#include "minio/admin/encryption.h"

#include <argon2.h>
#include <openssl/evp.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/codec.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"

namespace drumlin::minio {
namespace {

constexpr size_t kBodyHeaderBytes = kSaltBytes + 1 + kStreamNonceBytes;
constexpr size_t kFragmentBytes = 16 << 10;
constexpr uint32_t kArgon2Passes = 1;
constexpr uint32_t kArgon2Kibibytes = 64 << 10;
constexpr uint32_t kArgon2Lanes = 4;
constexpr int kPbkdf2Rounds = 8192;

unsigned char* octets(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

bool run_argon2(std::string secret, std::string salt, std::string& key) {
  argon2_context context{};
  context.out = octets(key);
  context.outlen = static_cast<uint32_t>(key.size());
  context.pwd = octets(secret);
  context.pwdlen = static_cast<uint32_t>(secret.size());
  context.salt = octets(salt);
  context.saltlen = static_cast<uint32_t>(salt.size());
  context.t_cost = kArgon2Passes;
  context.m_cost = kArgon2Kibibytes;
  context.lanes = kArgon2Lanes;
  context.threads = 1;  // with more, the library would start threads outside the runtime
  context.version = ARGON2_VERSION_13;
  return argon2_ctx(&context, Argon2_id) == ARGON2_OK;
}

// Encrypts or decrypts the fragments of one body, in order.
class FragmentCipher {
 public:
  FragmentCipher(const BodyKey& key, std::string_view nonce)
      : cipher_(key.parameters.algorithm == BodyAlgorithm::kArgon2ChaCha20 ? EVP_chacha20_poly1305()
                                                                           : EVP_aes_256_gcm()),
        key_(key.bytes),
        nonce_(nonce) {
    DRUMLIN_CHECK_EQ(key_.size(), kAeadKeyBytes);
    DRUMLIN_CHECK_EQ(nonce_.size(), kStreamNonceBytes);
    nonce_.resize(kAeadNonceBytes);
    // Position 0 is an empty message. Its tag is part of every fragment's additional data.
    std::string nothing;
    std::string tag(kAeadTagBytes, '\0');
    DRUMLIN_CHECK(run(/*encrypt=*/true, nothing, tag));
    additional_ = '\0' + tag;
  }

  std::string seal(std::string_view plain, bool last) {
    std::string text(plain);
    std::string tag(kAeadTagBytes, '\0');
    mark(last);
    DRUMLIN_CHECK(run(/*encrypt=*/true, text, tag));
    return text + tag;
  }

  bool open(std::string_view sealed, bool last, std::string& out) {
    if (sealed.size() < kAeadTagBytes) return false;
    std::string text(sealed.substr(0, sealed.size() - kAeadTagBytes));
    std::string tag(sealed.substr(text.size()));
    mark(last);
    if (!run(/*encrypt=*/false, text, tag)) return false;
    out += text;
    return true;
  }

 private:
  void mark(bool last) { additional_[0] = last ? '\x80' : '\0'; }

  // Changes `text` in place, and writes or checks `tag`.
  bool run(bool encrypt, std::string& text, std::string& tag) {
    store_le(nonce_.data() + kStreamNonceBytes, position_++);
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(
        EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    int length = 0;
    const auto update = [&](unsigned char* out, std::string& in) {
      return in.empty() || EVP_CipherUpdate(context.get(), out, &length, octets(in),
                                            static_cast<int>(in.size())) == 1;
    };
    const auto control_tag = [&](int command) {
      return EVP_CIPHER_CTX_ctrl(context.get(), command, static_cast<int>(tag.size()),
                                 tag.data()) == 1;
    };
    return context != nullptr &&
           EVP_CipherInit_ex2(context.get(), cipher_, octets(key_), octets(nonce_), encrypt ? 1 : 0,
                              nullptr) == 1 &&
           update(nullptr, additional_) && update(octets(text), text) &&
           (encrypt || control_tag(EVP_CTRL_AEAD_SET_TAG)) &&
           EVP_CipherFinal_ex(context.get(), octets(text) + text.size(), &length) == 1 &&
           (!encrypt || control_tag(EVP_CTRL_AEAD_GET_TAG));
  }

  const EVP_CIPHER* const cipher_;
  std::string key_;
  std::string nonce_;
  std::string additional_;
  uint32_t position_ = 0;
};

Status not_decryptable() {
  return {Code::kInvalidArgument,
          "the body cannot be decrypted: encrypt it with the secret key that signs the request"};
}

}  // namespace

Result<KeyParameters> key_parameters_of(std::string_view body) {
  if (body.size() < kBodyHeaderBytes + kAeadTagBytes) return not_decryptable();
  const auto algorithm = static_cast<BodyAlgorithm>(body[kSaltBytes]);
  if (algorithm > BodyAlgorithm::kPbkdf2AesGcm) return not_decryptable();
  return KeyParameters{std::string(body.substr(0, kSaltBytes)), algorithm};
}

Result<BodyKey> derive_body_key(std::string_view secret_key, KeyParameters parameters) {
  std::string key(kAeadKeyBytes, '\0');
  if (parameters.algorithm == BodyAlgorithm::kPbkdf2AesGcm) {
    key = pbkdf2(Hasher::Kind::kSha256, secret_key, parameters.salt, kPbkdf2Rounds);
  } else if (!run_argon2(std::string(secret_key), parameters.salt, key)) {
    return Status(Code::kExhausted, "the node lacks memory to derive a key: try again");
  }
  return BodyKey{std::move(parameters), std::move(key)};
}

std::string encrypt_body(const BodyKey& key, std::string_view nonce, std::string_view plain) {
  std::string out = key.parameters.salt + static_cast<char>(key.parameters.algorithm);
  out += nonce;
  FragmentCipher cipher(key, nonce);
  for (; plain.size() > kFragmentBytes; plain.remove_prefix(kFragmentBytes))
    out += cipher.seal(plain.substr(0, kFragmentBytes), /*last=*/false);
  return out + cipher.seal(plain, /*last=*/true);
}

Result<std::string> decrypt_body(const BodyKey& key, std::string_view body) {
  DRUMLIN_ASSIGN(const KeyParameters named, key_parameters_of(body));
  if (named.salt != key.parameters.salt || named.algorithm != key.parameters.algorithm)
    return not_decryptable();
  FragmentCipher cipher(key, body.substr(kSaltBytes + 1, kStreamNonceBytes));
  std::string out;
  for (body.remove_prefix(kBodyHeaderBytes); !body.empty();) {
    const std::string_view fragment = body.substr(0, kFragmentBytes + kAeadTagBytes);
    body.remove_prefix(fragment.size());
    if (!cipher.open(fragment, body.empty(), out)) return not_decryptable();
  }
  return out;
}

}  // namespace drumlin::minio
