#include "notify/kafka/scram.h"

#include <fmt/format.h>

#include <utility>

#include "base/text/text.h"

namespace drumlin::notify::kafka {
namespace {

// The range that Kafka allows. Fewer would make it cheap for a false server to guess the password.
constexpr uint64_t kMinIterations = 4096;
constexpr uint64_t kMaxIterations = 16'384;

std::string_view attribute(std::string_view message, std::string_view prefix) {
  for (const std::string_view each : split(message, ',')) {
    if (each.starts_with(prefix)) return each.substr(prefix.size());
  }
  return {};
}

}  // namespace

std::optional<Hasher::Kind> Scram::hash_of(std::string_view mechanism) {
  if (mechanism == "SCRAM-SHA-256") return Hasher::Kind::kSha256;
  if (mechanism == "SCRAM-SHA-512") return Hasher::Kind::kSha512;
  return std::nullopt;
}

Scram::Scram(Hasher::Kind hash, std::string_view user, std::string password, std::string nonce)
    : hash_(hash), password_(std::move(password)), nonce_(std::move(nonce)), first_("n=") {
  for (const char c : user) {
    if (c == '=' || c == ',') {
      first_ += c == '=' ? "=3D" : "=2C";
    } else {
      first_ += c;
    }
  }
  first_ += ",r=" + nonce_;
}

Result<std::string> Scram::final_message(std::string_view challenge) {
  const std::string_view nonce = attribute(challenge, "r=");
  const uint64_t iterations = parse_unsigned(attribute(challenge, "i=")).value_or(0);
  std::string salt;
  if (!nonce.starts_with(nonce_) || !base64_decode(attribute(challenge, "s="), salt) ||
      iterations < kMinIterations || iterations > kMaxIterations) {
    return Status(Code::kCorrupt, "the broker's SCRAM challenge is not valid");
  }
  const std::string salted = pbkdf2(hash_, password_, salt, static_cast<int>(iterations));
  const std::string unproved = fmt::format("c=biws,r={}", nonce);
  const std::string signed_text = fmt::format("{},{},{}", first_, challenge, unproved);
  std::string proof = hmac(hash_, salted, "Client Key");
  Hasher stored_key(hash_);
  stored_key.update(proof);
  const std::string signature = hmac(hash_, stored_key.finish(), signed_text);
  for (size_t i = 0; i < proof.size(); ++i)
    proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  server_signature_ = base64_encode(hmac(hash_, hmac(hash_, salted, "Server Key"), signed_text));
  return unproved + ",p=" + base64_encode(proof);
}

Status Scram::check_server(std::string_view last) const {
  if (!server_signature_.empty() && constant_time_equal(attribute(last, "v="), server_signature_))
    return {};
  return {Code::kPermissionDenied, "the broker does not know the secret: check the address"};
}

}  // namespace drumlin::notify::kafka
