#include "store/undelivered.h"

#include <fmt/format.h>

#include <utility>

namespace drumlin::store {
namespace {

constexpr Duration kUndeliveredKept = 14 * 24h;

}  // namespace

std::string change_id_prefix(const shard::BucketRecord& bucket) {
  return fmt::format("{:x}-{:x}-", unix_nanos(bucket.created), bucket.incarnation);
}

std::string change_id(const shard::BucketRecord& bucket, const Delivery& of,
                      const shard::Event& event) {
  if (event.origin.version != 0) {
    return fmt::format("{}{:02x}-{:014x}-{:04x}", change_id_prefix(bucket), of.receipt.partition,
                       event.origin.version, event.origin.number);
  }
  return fmt::format("{}{:02x}-{:012x}{}", change_id_prefix(bucket), of.receipt.partition,
                     event.serial, of.site_epoch == 0 ? "" : fmt::format("-{:x}", of.site_epoch));
}

Status keep_undelivered(Store& store, const std::string& key, std::string entry, const Call& call) {
  PutObject put{kUndelivered, key, {}, Blob(std::move(entry)), {}};
  put.attributes.ttl_ms = static_cast<uint64_t>(to_ms(kUndeliveredKept));
  Status stored = store.ask(put, call).status();
  if (!stored.is(Code::kNotFound)) return stored;
  stored = store.ask(CreateBucket{kUndelivered, 1}, call).status();
  return stored.ok() || stored.is(Code::kAlreadyExists) ? store.ask(put, call).status() : stored;
}

}  // namespace drumlin::store
