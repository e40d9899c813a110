#include "router/objects/encryptor.h"

#include <algorithm>
#include <utility>

#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "router/objects/own_key.h"
#include "runtime/run_cpu.h"
#include "shard/buckets/namespaces.h"
#include "shard/features.h"
#include "shard/recovery/own_key.h"

namespace drumlin::router {
namespace {

constexpr std::string_view kOwnKey = shard::kOwnKeyName;  // also its name in seals
static_assert(kKeysBucket == shard::kOwnKeyBucket);
constexpr Duration kOwnKeyTimeout = 2s;

std::optional<encryption::BucketDefault> default_of(const shard::BucketRecord& bucket) {
  const std::string_view text = bucket.setting(shard::kEncryptionItem);
  return text.empty() ? std::nullopt : std::optional(encryption::BucketDefault::decode(text));
}

Status missing_key(std::string_view why) {
  return {Code::kFailedPrecondition, Reason::kNoEncryptionKey, why};
}

Status lost(const Status& status) {
  return status.is(Code::kNotFound) ? missing_key(status.message()) : status;
}

Result<std::string> wrapping_key(const encryption::Ring& ring, const encryption::Seal& seal,
                                 std::string_view customer_key) {
  if (seal.kind == encryption::Kind::kCustomer) return std::string(customer_key);
  auto key = ring.wrapping_key(seal.wrapper, seal.kind, seal.name);
  return key.ok() ? std::move(key) : Result<std::string>(lost(key.status()));
}

Result<std::string> unwrap_with(const encryption::Ring& ring, const encryption::Seal& seal,
                                std::string_view customer_key) {
  DRUMLIN_ASSIGN(const std::string key, wrapping_key(ring, seal, customer_key));
  const auto data_key = encryption::unwrap(key, seal.wrapped);
  if (data_key) return *data_key;
  return missing_key("the key \"" + seal.wrapper +
                     "\" of the key ring is not the one that the object "
                     "was encrypted with");
}

}  // namespace

// Creates the cluster's key on first use. If its bucket has no key, another node may be about to
// store one, or to put back the one that the cluster has lost (node/recovery/catalogue_copy.h).
Status Encryptor::load(Instant deadline) {
  if (!own_.empty()) return {};
  const Instant now = runtime_.clock().now();
  const Instant timeout = now + std::min<Duration>(kOwnKeyTimeout, (deadline - now) / 2);
  auto key = read_own_key(store_, deadline);
  while (key.ok() && !*key && runtime_.clock().now() < timeout) {
    DRUMLIN_TRY(runtime_.sleep_for(kOwnKeyTimeout / 20));
    key = read_own_key(store_, deadline);
  }
  if (!key.ok() && !key.is(Code::kNotFound)) return key.status();
  DRUMLIN_ASSIGN(std::string stored,
                 key.ok() && *key
                     ? Result<std::string>(std::move(**key))
                     : offer_own_key(store_, runtime_.secure_bytes(kAeadKeyBytes), deadline));
  if (own_.empty()) own_.add(std::string(kOwnKey), std::move(stored));
  return {};
}

void Encryptor::forget_own_key() {
  if (!own_.empty()) own_.remove_last();
}

Result<Encryptor::Sealing> Encryptor::begin_on_server(encryption::Seal seal, Instant deadline) {
  if (seal.name.empty()) seal.name = server_->default_key();
  DRUMLIN_ASSIGN(encryption::KeyServer::DataKey key, server_->generate(seal.name, deadline));
  seal.wrapper = encryption::kByServer;
  seal.wrapped = std::move(key.wrapped);
  seal.check = encryption::key_check(key.plain);
  return Sealing{std::move(key.plain), encode(seal)};
}

Result<std::string> Encryptor::open_on_server(const encryption::Seal& seal, Instant deadline) {
  if (server_ == nullptr) {
    return missing_key(
        "the key \"" + seal.name +
        "\" of this object is on a key server: set encryption.transit_url on all nodes");
  }
  DRUMLIN_ASSIGN(std::string key, server_->unwrap(seal.name, seal.wrapped, deadline));
  // A part that is encrypted with a wrong key could never be read.
  if (seal.check.empty() || seal.check == encryption::key_check(key)) return key;
  return encryption::key_server_error(
      Code::kUnavailable, "returned another data key than this object was encrypted with");
}

encryption::EncryptionRequest Encryptor::default_for(const shard::BucketRecord& bucket) const {
  if (const auto of_bucket = default_of(bucket)) {
    return {of_bucket->kind, of_bucket->name, {}, of_bucket->has_bucket_key};
  }
  encryption::EncryptionRequest out;
  // Not for namespaces: one of them holds the cluster's own key.
  if (encrypts_ && !shard::is_namespace(bucket.name)) out.kind = encryption::Kind::kRing;
  return out;
}

bool Encryptor::matches_default(const shard::BucketRecord& bucket, std::string_view seal) const {
  const encryption::EncryptionRequest usual = default_for(bucket);
  if (!usual.kind) return true;
  if (seal.empty()) return false;
  const auto has = encryption::decode(seal);
  return has.ok() && has->kind == *usual.kind && has->name == usual.name;
}

Result<bool> Encryptor::may_extend(const shard::BucketRecord& bucket, std::string_view seal) const {
  if (seal.empty()) return !default_for(bucket).kind;
  DRUMLIN_ASSIGN(const encryption::Seal has, encryption::decode(seal));
  const auto of_bucket = default_of(bucket);
  if (has.kind == encryption::Kind::kCustomer && of_bucket && of_bucket->blocks_customer_keys)
    return encryption::customer_keys_blocked();
  return true;
}

Result<Encryptor::Sealing> Encryptor::begin(const shard::BucketRecord& bucket,
                                            const encryption::EncryptionRequest& requested,
                                            Instant deadline) {
  if (requested.kind == encryption::Kind::kCustomer) {
    const auto of_bucket = default_of(bucket);
    if (of_bucket && of_bucket->blocks_customer_keys) return encryption::customer_keys_blocked();
  }
  const encryption::EncryptionRequest usual = default_for(bucket);
  const encryption::EncryptionRequest& wanted =
      requested.kind && !(requested.after_default && usual.kind) ? requested : usual;
  if (!wanted.kind) return Sealing{};
  encryption::Seal seal;
  seal.kind = *wanted.kind;
  seal.name = wanted.name;
  seal.context = wanted.context;
  seal.has_bucket_key = seal.kind == encryption::Kind::kNamed &&
                        requested.has_bucket_key.value_or(usual.has_bucket_key.value_or(false));
  if (seal.kind == encryption::Kind::kNamed && server_ != nullptr && !wanted.by_ring) {
    return begin_on_server(std::move(seal), deadline);
  }
  const encryption::Ring& ring = ring_.empty() ? own_ : ring_;
  if (seal.kind == encryption::Kind::kCustomer) {
    seal.wrapper = encryption::key_digest(wanted.customer_key);
  } else {
    if (ring.empty()) DRUMLIN_TRY(load(deadline));
    seal.wrapper = ring.newest();
  }
  DRUMLIN_ASSIGN(const std::string key, wrapping_key(ring, seal, wanted.customer_key));
  Sealing out{runtime_.secure_bytes(kAeadKeyBytes), {}};
  seal.wrapped =
      levels_.all_serve(shard::kDerivedWrappingKeys)
          ? encryption::wrap(key, runtime_.secure_bytes(encryption::kSaltBytes), out.data_key)
          : encryption::wrap_directly(key, runtime_.secure_bytes(kAeadNonceBytes), out.data_key);
  out.seal = encode(seal);
  return out;
}

Result<Encryptor::Sealing> Encryptor::join(const std::string& seal,
                                           const encryption::EncryptionRequest& requested,
                                           Instant deadline) {
  if (seal.empty()) return Sealing{};
  DRUMLIN_ASSIGN(const encryption::Seal known, encryption::decode(seal));
  DRUMLIN_ASSIGN(std::string key, open(known, requested.customer_key, deadline));
  return Sealing{std::move(key), seal};
}

Status Encryptor::seal(const shard::BucketRecord& bucket,
                       const encryption::EncryptionRequest& requested, std::string& seal,
                       Blob& body, Instant deadline) {
  if (!seal.empty()) return {};
  DRUMLIN_ASSIGN(const Sealing sealing, begin(bucket, requested, deadline));
  if (sealing.data_key.empty()) return {};
  DRUMLIN_ASSIGN(encryption::Seal with_tag, encryption::decode(sealing.seal));
  run_cpu(runtime_, body.size(), [&] {
    body = Blob(encryption::encrypt_whole(sealing.data_key, body.view(), with_tag.tag));
  });
  seal = encode(with_tag);
  return {};
}

Result<std::string> Encryptor::open(const encryption::Seal& seal, std::string_view customer_key,
                                    Instant deadline) {
  if (seal.wrapper == encryption::kByServer) return open_on_server(seal, deadline);
  const bool by_customer = seal.kind == encryption::Kind::kCustomer;
  if (by_customer && (customer_key.size() != kAeadKeyBytes ||
                      encryption::key_digest(customer_key) != seal.wrapper)) {
    return Status(Code::kPermissionDenied, "the client's key is not the one of the object");
  }
  // A key of the ring may have the name of the cluster's own, so both are tried.
  if (seal.wrapper != kOwnKey || !ring_.empty()) {
    auto data_key = unwrap_with(ring_, seal, customer_key);
    if (data_key.ok() || seal.wrapper != kOwnKey) return data_key;
  }
  // A read must not create the key: a new one would keep a backup from bringing the lost one back.
  if (own_.empty()) {
    auto own = read_own_key(store_, deadline);
    if (!own.ok() && !own.is(Code::kNotFound)) return own.status();
    if (!own.ok() || !*own) {
      return missing_key(
          "the cluster has lost its own key: before any object is encrypted, restore a bucket from "
          "a backup, which brings the key back");
    }
    if (own_.empty()) own_.add(std::string(kOwnKey), std::move(**own));
  }
  return unwrap_with(own_, seal, {});
}

Status Encryptor::decrypt(const store::GetObject& request, Instant deadline,
                          store::GotObject& out) {
  DRUMLIN_ASSIGN(const encryption::Seal seal, encryption::decode(out.object.attributes.seal));
  Blob body = std::move(out.body);
  if (seal.kind == encryption::Kind::kCustomer &&
      (request.customer_key.empty() ||
       encryption::key_digest(request.customer_key) != seal.wrapper)) {
    out.locked = true;
    return {};
  }
  if (!request.with_body || request.only_parts) return {};
  DRUMLIN_ASSIGN(const std::string key, open(seal, request.customer_key, deadline));
  if (!out.parts.empty()) out.data_key = key;
  const ByteRange::Extent extent = request.range.resolve(out.object.size);
  out.first = extent.first;
  if (out.body_left_out || extent.count == 0) return {};
  std::optional<std::string> plain;
  run_cpu(runtime_, body.size(),
          [&] { plain = encryption::decrypt_whole(key, body.view(), seal.tag); });
  if (!plain) return {Code::kCorrupt, "the object does not fit the tag that it was encrypted with"};
  out.body = extent.count == plain->size() ? Blob(std::move(*plain))
                                           : Blob(plain->substr(extent.first, extent.count));
  return {};
}

}  // namespace drumlin::router
