#include "auth/new_key.h"

#include "base/check.h"

namespace drumlin::auth {
namespace {

// 90 and 240 random bits.
constexpr std::string_view kKeyPrefix = "DK";
constexpr size_t kKeyLetters = 18;
constexpr std::string_view kKeyAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr size_t kSecretLetters = 40;
constexpr std::string_view kSecretAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

static_assert(kKeyLetters + kSecretLetters == kNewKeyRandomBytes);

std::string letters_of(std::string_view random, std::string_view alphabet) {
  DRUMLIN_CHECK_EQ(256 % alphabet.size(), 0u);  // or some letters would be likelier
  std::string out;
  for (const char c : random)
    out += alphabet[static_cast<unsigned char>(c) % alphabet.size()];
  return out;
}

}  // namespace

Credentials new_key(std::string_view random) {
  DRUMLIN_CHECK_GE(random.size(), kNewKeyRandomBytes);
  Credentials out{std::string(kKeyPrefix) + letters_of(random.substr(0, kKeyLetters), kKeyAlphabet),
                  letters_of(random.substr(kKeyLetters, kSecretLetters), kSecretAlphabet)};
  // Commands such as `mc alias set` would take the secret for a flag.
  if (out.secret_key.front() == '-') out.secret_key.front() = '_';
  return out;
}

}  // namespace drumlin::auth
