#include "base/hash/digest.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <xxhash.h>

#include <algorithm>

#include "base/check.h"
#include "base/hash/crc.h"

namespace drumlin {
namespace {

// EVP_MD_fetch walks provider tables; once per process is enough. The object is immutable.
const EVP_MD* fetched(Hasher::Kind kind) {
  static const EVP_MD* const sha256_md = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  static const EVP_MD* const sha1_md = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  static const EVP_MD* const md5_md = EVP_MD_fetch(nullptr, "MD5", nullptr);
  static const EVP_MD* const sha512_md = EVP_MD_fetch(nullptr, "SHA512", nullptr);
  switch (kind) {
    case Hasher::Kind::kSha256:
      return sha256_md;
    case Hasher::Kind::kSha1:
      return sha1_md;
    case Hasher::Kind::kMd5:
      return md5_md;
    case Hasher::Kind::kSha512:
      return sha512_md;
  }
  DRUMLIN_UNREACHABLE();
}

template <typename Digest>
Digest one_shot(Hasher::Kind kind, std::string_view bytes) {
  Digest out;
  unsigned int size = 0;
  const int ok = EVP_Digest(bytes.data(), bytes.size(), out.data(), &size, fetched(kind), nullptr);
  DRUMLIN_CHECK(ok == 1);
  DRUMLIN_CHECK_EQ(size, out.size());
  return out;
}

// The key of an HMAC-SHA-256 as its two hashes begin with it (RFC 2104).
class Pads {
 public:
  explicit Pads(std::string_view key) {
    if (key.size() > pad_.size()) {
      const Sha256Digest digest = sha256(key);
      std::copy(digest.begin(), digest.end(), pad_.begin());
    } else {
      std::copy(key.begin(), key.end(), pad_.begin());
    }
  }
  ~Pads() { OPENSSL_cleanse(pad_.data(), pad_.size()); }
  Pads(const Pads&) = delete;
  Pads& operator=(const Pads&) = delete;

  // Each is called once, in this order.
  void begin_inner(EVP_MD_CTX* ctx) { begin(ctx, 0x36); }
  void begin_outer(EVP_MD_CTX* ctx) { begin(ctx, 0x36 ^ 0x5c); }

 private:
  void begin(EVP_MD_CTX* ctx, unsigned char mask) {
    for (unsigned char& byte : pad_)
      byte ^= mask;
    DRUMLIN_CHECK(EVP_DigestInit_ex(ctx, fetched(Hasher::Kind::kSha256), nullptr) == 1);
    DRUMLIN_CHECK(EVP_DigestUpdate(ctx, pad_.data(), pad_.size()) == 1);
  }
  std::array<unsigned char, 64> pad_{};
};

void finish_sha256(EVP_MD_CTX* ctx, Sha256Digest& out) {
  unsigned int size = 0;
  DRUMLIN_CHECK(EVP_DigestFinal_ex(ctx, out.data(), &size) == 1);
  DRUMLIN_CHECK_EQ(size, out.size());
}

}  // namespace

uint32_t crc32c(std::string_view bytes, uint32_t seed) {
  return ~crc::update_crc32c(bytes, ~seed);
}

uint32_t crc32c_reseeded(uint32_t known, uint32_t known_seed, uint32_t seed, uint64_t size) {
  return known ^ crc::shifted<crc::kCastagnoli>(known_seed ^ seed, size);
}

uint32_t crc32(std::string_view bytes, uint32_t seed) {
  return ~crc::update_crc32(bytes, ~seed);
}

uint64_t crc64nvme(std::string_view bytes, uint64_t seed) {
  return ~crc::update_crc64nvme(bytes, ~seed);
}

uint64_t xxh3(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

Sha256Digest sha256(std::string_view bytes) {
  return one_shot<Sha256Digest>(Hasher::Kind::kSha256, bytes);
}

Md5Digest md5(std::string_view bytes) {
  return one_shot<Md5Digest>(Hasher::Kind::kMd5, bytes);
}

Sha256Digest hmac_sha256(std::string_view key, std::string_view bytes) {
  // Not by HmacSha256, whose three contexts pay only if the key is used again.
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> ctx(EVP_MD_CTX_new(),
                                                                    &EVP_MD_CTX_free);
  Pads pads(key);
  Sha256Digest out;
  pads.begin_inner(ctx.get());
  DRUMLIN_CHECK(EVP_DigestUpdate(ctx.get(), bytes.data(), bytes.size()) == 1);
  finish_sha256(ctx.get(), out);
  pads.begin_outer(ctx.get());
  DRUMLIN_CHECK(EVP_DigestUpdate(ctx.get(), out.data(), out.size()) == 1);
  finish_sha256(ctx.get(), out);
  return out;
}

std::string hmac(Hasher::Kind kind, std::string_view key, std::string_view bytes) {
  std::string out(static_cast<size_t>(EVP_MD_get_size(fetched(kind))), '\0');
  unsigned int size = 0;
  const void* const done = HMAC(fetched(kind), key.data(), static_cast<int>(key.size()),
                                reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                                reinterpret_cast<unsigned char*>(out.data()), &size);
  DRUMLIN_CHECK(done != nullptr);
  DRUMLIN_CHECK_EQ(size, out.size());
  return out;
}

std::string hmac_sha1(std::string_view key, std::string_view bytes) {
  return hmac(Hasher::Kind::kSha1, key, bytes);
}

std::string pbkdf2(Hasher::Kind kind, std::string_view password, std::string_view salt,
                   int rounds) {
  std::string out(static_cast<size_t>(EVP_MD_get_size(fetched(kind))), '\0');
  DRUMLIN_CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()),
                                  reinterpret_cast<const unsigned char*>(salt.data()),
                                  static_cast<int>(salt.size()), rounds, fetched(kind),
                                  static_cast<int>(out.size()),
                                  reinterpret_cast<unsigned char*>(out.data())) == 1);
  return out;
}

// Not OpenSSL's HMAC(), which looks its algorithm up anew each time: that costs more than the hashing of a
// short text.
struct HmacSha256::Impl {
  EVP_MD_CTX* inner = EVP_MD_CTX_new();  // has eaten the key, as `outer` has
  EVP_MD_CTX* outer = EVP_MD_CTX_new();
  EVP_MD_CTX* work = EVP_MD_CTX_new();
  ~Impl() {
    for (EVP_MD_CTX* ctx : {inner, outer, work})
      EVP_MD_CTX_free(ctx);
  }
};

HmacSha256::HmacSha256(std::string_view key) : impl_(std::make_unique<Impl>()) {
  Pads pads(key);
  pads.begin_inner(impl_->inner);
  pads.begin_outer(impl_->outer);
}
HmacSha256::~HmacSha256() = default;
HmacSha256::HmacSha256(HmacSha256&&) noexcept = default;
HmacSha256& HmacSha256::operator=(HmacSha256&&) noexcept = default;

Sha256Digest HmacSha256::of(std::span<const std::string_view> pieces) {
  Sha256Digest out;
  EVP_MD_CTX* const work = impl_->work;
  DRUMLIN_CHECK(EVP_MD_CTX_copy_ex(work, impl_->inner) == 1);
  for (const std::string_view piece : pieces)
    DRUMLIN_CHECK(EVP_DigestUpdate(work, piece.data(), piece.size()) == 1);
  finish_sha256(work, out);
  DRUMLIN_CHECK(EVP_MD_CTX_copy_ex(work, impl_->outer) == 1);
  DRUMLIN_CHECK(EVP_DigestUpdate(work, out.data(), out.size()) == 1);
  finish_sha256(work, out);
  return out;
}

struct Hasher::Impl {
  EVP_MD_CTX* ctx = EVP_MD_CTX_new();
  ~Impl() { EVP_MD_CTX_free(ctx); }
};

Hasher::Hasher(Kind kind) : impl_(std::make_unique<Impl>()) {
  DRUMLIN_CHECK(EVP_DigestInit_ex(impl_->ctx, fetched(kind), nullptr) == 1);
}
Hasher::~Hasher() = default;
Hasher::Hasher(Hasher&&) noexcept = default;
Hasher& Hasher::operator=(Hasher&&) noexcept = default;

void Hasher::update(std::string_view bytes) {
  DRUMLIN_CHECK(EVP_DigestUpdate(impl_->ctx, bytes.data(), bytes.size()) == 1);
}

std::string Hasher::finish() {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  DRUMLIN_CHECK(EVP_DigestFinal_ex(impl_->ctx, out, &size) == 1);
  return {reinterpret_cast<const char*>(out), size};
}

struct XxHasher::Impl {
  Kind kind = Kind::kXxh64;
  std::unique_ptr<XXH64_state_t, decltype(&XXH64_freeState)> of_64{nullptr, &XXH64_freeState};
  // XXH3 has one state for both widths.
  std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> of_3{nullptr, &XXH3_freeState};
};

XxHasher::XxHasher(Kind kind) : impl_(std::make_unique<Impl>()) {
  impl_->kind = kind;
  if (kind == Kind::kXxh64) {
    impl_->of_64.reset(XXH64_createState());
    DRUMLIN_CHECK(impl_->of_64 != nullptr && XXH64_reset(impl_->of_64.get(), 0) == XXH_OK);
    return;
  }
  impl_->of_3.reset(XXH3_createState());
  const auto reset = kind == Kind::kXxh3 ? XXH3_64bits_reset : XXH3_128bits_reset;
  DRUMLIN_CHECK(reset(impl_->of_3.get()) == XXH_OK);
}
XxHasher::~XxHasher() = default;
XxHasher::XxHasher(XxHasher&&) noexcept = default;
XxHasher& XxHasher::operator=(XxHasher&&) noexcept = default;

void XxHasher::update(std::string_view bytes) {
  if (bytes.empty()) return;
  if (impl_->kind == Kind::kXxh64) {
    DRUMLIN_CHECK(XXH64_update(impl_->of_64.get(), bytes.data(), bytes.size()) == XXH_OK);
    return;
  }
  const auto add = impl_->kind == Kind::kXxh3 ? XXH3_64bits_update : XXH3_128bits_update;
  DRUMLIN_CHECK(add(impl_->of_3.get(), bytes.data(), bytes.size()) == XXH_OK);
}

std::string XxHasher::finish() {
  if (impl_->kind == Kind::kXxh128) {
    XXH128_canonical_t out;
    XXH128_canonicalFromHash(&out, XXH3_128bits_digest(impl_->of_3.get()));
    return std::string(as_view(out.digest));
  }
  XXH64_canonical_t out;
  XXH64_canonicalFromHash(&out, impl_->kind == Kind::kXxh3 ? XXH3_64bits_digest(impl_->of_3.get())
                                                           : XXH64_digest(impl_->of_64.get()));
  return std::string(as_view(out.digest));
}

bool constant_time_equal(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string hex(std::span<const unsigned char> bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string out(bytes.size() * 2, '\0');
  char* to = out.data();
  for (const unsigned char b : bytes) {
    *to++ = kDigits[b >> 4];
    *to++ = kDigits[b & 15];
  }
  return out;
}

std::string hex(std::string_view bytes) {
  return hex(std::span(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()));
}

std::string base64_encode(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int n = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                reinterpret_cast<const unsigned char*>(bytes.data()),
                                static_cast<int>(bytes.size()));
  out.resize(static_cast<size_t>(n));
  return out;
}

std::string base64url_encode(std::string_view bytes) {
  std::string out = base64_encode(bytes);
  std::erase(out, '=');
  std::replace(out.begin(), out.end(), '+', '-');
  std::replace(out.begin(), out.end(), '/', '_');
  return out;
}

bool base64url_decode(std::string_view text, std::string& out) {
  if (text.find_first_of("+/=") != std::string_view::npos) return false;
  std::string padded(text);
  std::replace(padded.begin(), padded.end(), '-', '+');
  std::replace(padded.begin(), padded.end(), '_', '/');
  padded.append((4 - (padded.size() % 4)) % 4, '=');
  return base64_decode(padded, out);
}

bool base64_decode(std::string_view text, std::string& out) {
  if (text.size() % 4 != 0) return false;
  out.resize(text.size() / 4 * 3);
  if (text.empty()) return true;
  const int n = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                reinterpret_cast<const unsigned char*>(text.data()),
                                static_cast<int>(text.size()));
  if (n < 0) return false;
  size_t padding = 0;
  while (padding < 2 && text[text.size() - 1 - padding] == '=')
    ++padding;
  out.resize(static_cast<size_t>(n) - padding);
  // EVP_DecodeBlock trims white space and ignores stray bits: only the canonical form is accepted.
  return base64_encode(out) == text;
}

}  // namespace drumlin
