#include "backup/encryption.h"
#include <algorithm>
#include "base/codec.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::backup {
namespace {

// Only a file's last segment is shorter, and may be empty: that is how truncation is detected.
constexpr uint64_t kSegmentBytes = 16u << 10;
constexpr uint64_t kStoredSegmentBytes = kSaltBytes + kSegmentBytes + kAeadTagBytes;
constexpr uint64_t kBeyondAnyFile = uint64_t{1} << 60;

std::string derive_key(std::string_view key, std::string_view first, std::string_view second) {
  return std::string(as_view(HmacSha256(key).of({first, second})));
}

std::string segment_nonce(uint64_t segment) {
  std::string nonce(kAeadNonceBytes, '\0');
  store_le(nonce.data(), segment);
  return nonce;
}

class EncryptedMedium final : public Medium {
 public:
  EncryptedMedium(Runtime& runtime, Medium& stored, std::string backup_key)
      : runtime_(runtime), stored_(stored), backup_key_(std::move(backup_key)) {}

  Status create(const std::string& name, std::string_view bytes) override {
    return stored_.create(name, encrypt(name, bytes));
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    return stored_.replace(name, encrypt(name, bytes));
  }
  Status remove(const std::string& name) override { return stored_.remove(name); }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    return stored_.list(prefix);
  }

  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    offset = std::min(offset, kBeyondAnyFile);
    size = std::min(size, kBeyondAnyFile);
    const uint64_t first = offset / kSegmentBytes;
    const uint64_t skipped = offset % kSegmentBytes;
    const uint64_t wanted =
        (skipped + size + kSegmentBytes - 1) / kSegmentBytes * kStoredSegmentBytes;
    DRUMLIN_ASSIGN(const std::string stored,
                   stored_.read(name, first * kStoredSegmentBytes, wanted));
    DRUMLIN_ASSIGN(std::string plain,
                   decrypt_segments(backup_key_, name, first, stored, stored.size() < wanted));
    plain.erase(0, skipped);
    if (plain.size() > size) plain.resize(size);
    return plain;
  }

 private:
  std::string encrypt(const std::string& name, std::string_view bytes) {
    const std::string salt = runtime_.secure_bytes(kSaltBytes);
    return encrypt_file(backup_key_, name, salt, bytes);
  }

  Runtime& runtime_;
  Medium& stored_;
  const std::string backup_key_;
};

}  // namespace

Result<std::string> parse_key(std::string_view file) {
  const std::string whole = text_of(file);
  const std::string_view text = trim(whole, " \t\r\n");
  std::string key;
  if (text.size() == 2 * kAeadKeyBytes) {
    for (size_t at = 0; at < text.size(); at += 2) {
      if (const auto byte = parse_unsigned(text.substr(at, 2), 16))
        key.push_back(static_cast<char>(*byte));
    }
  } else if (!base64_decode(text, key)) {
    key.clear();
  }
  if (key.size() == kAeadKeyBytes) return key;
  return Status(Code::kInvalidArgument,
                "a key is 32 random bytes, as 64 hexadecimal digits or in base64: "
                "`openssl rand -hex 32` prints one");
}

std::string key_check(std::string_view key, std::string_view backup) {
  return hex(std::string_view(derive_key(key, "drumlin backup check ", backup)));
}

std::string backup_key_of(std::string_view key, std::string_view backup) {
  return derive_key(key, "drumlin backup files ", backup);
}

std::string encrypt_file(std::string_view backup_key, std::string_view name, std::string_view salt,
                         std::string_view plain) {
  DRUMLIN_CHECK_EQ(salt.size(), kSaltBytes);
  const std::string key = derive_key(backup_key, salt, name);
  const uint64_t segments = plain.size() / kSegmentBytes + 1;
  std::string out;
  out.reserve(plain.size() + segments * (kSaltBytes + kAeadTagBytes));
  for (uint64_t i = 0; i < segments; ++i) {
    out += salt;
    out += aead_encrypt(key, segment_nonce(i), plain.substr(i * kSegmentBytes, kSegmentBytes));
  }
  return out;
}

Result<std::string> decrypt_segments(std::string_view backup_key, const std::string& name,
                                     uint64_t first, std::string_view stored, bool to_end) {
  if (to_end && stored.size() % kStoredSegmentBytes == 0) return damaged_file(name, "truncated");
  const std::string_view salt = stored.substr(0, kSaltBytes);
  const std::string key = derive_key(backup_key, salt, name);
  std::string out;
  out.reserve(stored.size());
  for (uint64_t i = 0; i * kStoredSegmentBytes < stored.size(); ++i) {
    const std::string_view segment = stored.substr(i * kStoredSegmentBytes, kStoredSegmentBytes);
    std::optional<std::string> plain;
    if (segment.starts_with(salt))
      plain = aead_open(key, segment_nonce(first + i), segment.substr(salt.size()));
    if (!plain) return damaged_file(name, "damaged or altered");
    out += *plain;
  }
  return out;
}

std::unique_ptr<Medium> encrypted_medium(Runtime& runtime, Medium& stored, std::string_view key,
                                         std::string_view backup) {
  return std::make_unique<EncryptedMedium>(runtime, stored, backup_key_of(key, backup));
}

}  // namespace drumlin::backup
