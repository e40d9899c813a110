#include "auth/session_token.h"

#include <algorithm>

#include "base/codec.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"

namespace drumlin::auth {
namespace {

constexpr std::string_view kPurpose = "drumlin session 1";  // the last is the format of the token

std::string_view purpose_of(SessionTokens::Use use) {
  return use == SessionTokens::Use::kToken ? kPurpose : "drumlin cookie 1";
}

void write_names(Writer& writer, const std::vector<std::string>& names) {
  writer.u32(static_cast<uint32_t>(names.size()));
  for (const std::string& name : names)
    writer.bytes(name);
}

std::vector<std::string> read_names(Reader& reader) {
  std::vector<std::string> out;
  for (uint32_t left = reader.u32(); left > 0 && reader.ok(); --left)
    out.emplace_back(reader.bytes());
  return out;
}

std::string derive(std::string_view from, std::string_view what) {
  return std::string(as_view(hmac_sha256(from, what)));
}

}  // namespace

Session Credential::derive() const {
  Session out = session.value_or(Session());
  out.parent_key = key;
  out.parent_stamp = stamp;
  return out;
}

Duration Credential::lifetime(Duration wanted, WallTime now) const {
  if (key_expires == WallTime()) return wanted;
  return std::clamp<Duration>(std::chrono::floor<std::chrono::seconds>(key_expires - now), 1s,
                              wanted);
}

SessionTokens::SessionTokens(std::string_view root_secret_key, std::string_view new_secret_key) {
  const auto add = [this](std::string_view secret) {
    keys_.push_back(
        {derive(secret, "drumlin session tokens"), derive(secret, "drumlin session secrets")});
  };
  add(root_secret_key);
  if (!new_secret_key.empty()) add(new_secret_key);
}

std::string SessionTokens::seal(const Session& session, std::string_view nonce, Use use) const {
  std::string plain;
  Writer writer(plain);
  writer.bytes(session.access_key);
  writer.bytes(session.parent_key);
  writer.i64(unix_nanos(session.expires));
  writer.bytes(session.name);
  writer.bytes(session.policy);
  writer.i64(unix_nanos(session.issued));  // earlier releases do not read it
  writer.u64(session.user);
  write_names(writer, session.groups);
  write_names(writer, session.policies);
  writer.bytes(session.parent_stamp);
  writer.i64(unix_nanos(session.begins));
  writer.i64(session.doubted_step.count());
  const std::string& key = keys_.at(session.sealed_by.value_or(0)).tokens;
  return base64_encode(std::string(nonce) + aead_encrypt(key, nonce, plain, purpose_of(use)));
}

std::optional<Session> SessionTokens::open(std::string_view token, Use use) const {
  std::string bytes;
  if (!base64_decode(token, bytes) || bytes.size() <= kAeadNonceBytes) return std::nullopt;
  const std::string_view whole = bytes;
  Session out;
  std::optional<std::string> plain;
  for (size_t index = 0; index < keys_.size() && !plain; ++index) {
    out.sealed_by = index;
    plain = aead_open(keys_[index].tokens, whole.substr(0, kAeadNonceBytes),
                      whole.substr(kAeadNonceBytes), purpose_of(use));
  }
  if (!plain) return std::nullopt;
  Reader reader(*plain);
  out.from_cookie = use == Use::kCookie;
  out.access_key = reader.bytes();
  out.parent_key = reader.bytes();
  out.expires = WallTime(Duration(reader.i64()));
  out.name = reader.bytes();
  out.policy = reader.bytes();
  // A token of an earlier release gets the oldest possible issue time, so that a policy that
  // revokes old sessions covers it.
  const bool has_time = !reader.done();
  out.issued = has_time ? WallTime(Duration(reader.i64())) : out.expires - kMaxSessionDuration;
  out.issued_by = has_time ? out.issued : out.expires - kMinSessionDuration;
  if (!reader.done()) {
    out.user = reader.u64();
    out.groups = read_names(reader);
    out.policies = read_names(reader);
  }
  if (!reader.done()) out.parent_stamp = reader.bytes();
  if (!reader.done()) out.begins = WallTime(Duration(reader.i64()));
  if (!reader.done()) out.doubted_step = Duration(reader.i64());
  if (!reader.ok()) return std::nullopt;
  return out;
}

std::string SessionTokens::secret_for(std::string_view name, size_t index) const {
  return base64_encode(as_view(hmac_sha256(keys_.at(index).secrets, name)));
}

std::string SessionTokens::secret_key_of(const Session& session) const {
  return secret_for(session.access_key, session.sealed_by.value_or(0));
}

std::string SessionTokens::sign_in_key(size_t index) const {
  return secret_for("sign-in", index);
}

}  // namespace drumlin::auth
