#include "router/objects/own_key.h"

#include <utility>

#include "base/hash/aead.h"
#include "shard/recovery/own_key.h"

namespace drumlin::router {
namespace {

store::Call call_of_root(auth::Action action, Instant deadline) {
  return {deadline, {auth::Principal::root(), action}};
}

}  // namespace

Result<std::optional<std::string>> read_own_key(store::Store& store, Instant deadline) {
  store::GetObject get{
      std::string(shard::kOwnKeyBucket), std::string(shard::kOwnKeyName), true, {}, kAeadKeyBytes};
  DRUMLIN_ASSIGN(const store::GotObject got,
                 store.ask(std::move(get), call_of_root("s3:GetObject", deadline)));
  if (!got.found) return std::optional<std::string>();
  if (got.body.size() != kAeadKeyBytes)
    return Status(Code::kCorrupt, "the cluster's own key for encryption is damaged");
  return std::optional<std::string>(got.body.view());
}

// If several nodes race, the first write wins.
Result<std::string> offer_own_key(store::Store& store, const std::string& candidate,
                                  Instant deadline) {
  const std::string bucket(shard::kOwnKeyBucket);
  for (int round = 0; round < 2; ++round) {
    auto key = read_own_key(store, deadline);
    if (key.ok() && *key) return std::move(**key);
    if (!key.ok() && !key.is(Code::kNotFound)) return key.status();
    if (!key.ok()) {
      const Status made =
          store.ask(store::CreateBucket{bucket, 1}, call_of_root("kv:CreateNamespace", deadline))
              .status();
      if (!made.ok() && !made.is(Code::kAlreadyExists)) return made;
    }
    store::PutObject put{
        bucket, std::string(shard::kOwnKeyName), {}, Blob(std::string(candidate)), {}};
    put.terms.when.absent = true;
    DRUMLIN_TRY(store.ask(std::move(put), call_of_root("s3:PutObject", deadline)).status());
  }
  return Status(Code::kUnavailable, "the cluster's own key for encryption could not be made");
}

}  // namespace drumlin::router
