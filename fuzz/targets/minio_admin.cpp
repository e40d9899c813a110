// The requests of mc admin: their targets, their encryption and their JSON.
#include <algorithm>
#include <string>

#include "base/check.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "fuzz/targets/source.h"
#include "fuzz/targets/targets.h"
#include "minio/admin/encryption.h"
#include "minio/admin/requests.h"

namespace drumlin::fuzz {
namespace {

template <typename T>
bool is_accepted(const Result<T>& parsed) {
  DRUMLIN_CHECK(parsed.ok() || parsed.is(Code::kInvalidArgument) || parsed.is(Code::kUnsupported));
  return parsed.ok();
}

void check_admin_documents(std::string_view body) {
  is_accepted(minio::parse_user_request(body));
  is_accepted(minio::parse_key_request(body));
  is_accepted(minio::parse_key_update(body));
  is_accepted(minio::parse_members_request(body));
  is_accepted(minio::parse_quota_request(body));
  const auto attachment = minio::parse_attachment_request(body);
  if (!is_accepted(attachment)) return;
  DRUMLIN_CHECK(!attachment->holder.empty() && !attachment->policies.empty());
  DRUMLIN_CHECK(std::ranges::is_sorted(attachment->policies));
}

void check_admin_encryption(const minio::BodyKey& key, const std::string& plain) {
  const std::string nonce(minio::kStreamNonceBytes, 'n');
  std::string body = minio::encrypt_body(key, nonce, plain);
  DRUMLIN_CHECK(minio::decrypt_body(key, body).value() == plain);
  const uint64_t hash = xxh3(plain);
  const size_t first_fragment_end =
      minio::kSaltBytes + 1 + nonce.size() + (16U << 10U) + kAeadTagBytes;
  for (const size_t size : {static_cast<size_t>(hash % body.size()), first_fragment_end})
    DRUMLIN_CHECK(size >= body.size() || !minio::decrypt_body(key, body.substr(0, size)).ok());
  DRUMLIN_CHECK(!minio::decrypt_body(key, body + 'x').ok());
  body[hash % body.size()] ^= 1;
  DRUMLIN_CHECK(!minio::decrypt_body(key, body).ok());
}

}  // namespace

// An algorithm, a padding in KiB, and a text that is taken for a target and for each kind of body.
void minio_admin(std::string_view input) {
  Source source(input);
  const auto algorithm = static_cast<minio::BodyAlgorithm>(source.below(3));
  const size_t padding = source.below(40) << 10U;
  const std::string_view text = source.rest();
  DRUMLIN_CHECK_EQ(minio::admin_command_of(text).find('?'), std::string_view::npos);
  check_admin_documents(text);

  // Deriving a key would take most of the time.
  const std::string key(kAeadKeyBytes, 'k');
  check_admin_encryption({{std::string(minio::kSaltBytes, 's'), algorithm}, key},
                         std::string(text) + std::string(padding, ' '));
  const auto parameters = minio::key_parameters_of(text);
  if (is_accepted(parameters)) DRUMLIN_CHECK(!minio::decrypt_body({*parameters, key}, text).ok());
}

}  // namespace drumlin::fuzz
