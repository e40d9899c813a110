#include "store/request_digest.h"

#include <string>

#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::store {

shard::RequestDigest digest_of(const IdentifiedWrite& write, const shard::Precondition& when) {
  std::string all;
  Writer writer(all);
  const auto flag = [](bool b) { return static_cast<uint8_t>(b ? 1 : 0); };
  for (std::string_view each :
       {write.sender, write.id, write.method, write.bucket, write.key, write.content}) {
    writer.bytes(each);
  }
  writer.u8(flag(when.absent));
  writer.u8(flag(when.present));
  for (const std::string& tag : when.etags)
    writer.bytes(tag);
  writer.u8(flag(when.size.has_value()));
  writer.u64(when.size.value_or(0));
  writer.u8(flag(when.modified.has_value()));
  writer.i64(unix_nanos(when.modified.value_or(WallTime{})));
  for (const uint64_t version : when.versions)
    writer.u64(version);
  // Without them the digest is that of earlier releases: a retry may span an upgrade.
  for (const std::string& tag : when.other_than)
    writer.bytes(tag);
  if (when.created) writer.bytes("created " + std::to_string(*when.created));
  const Sha256Digest digest = sha256(all);
  Reader reader(as_view(digest));
  shard::RequestDigest out;
  out.high = reader.u64();
  out.low = reader.u64();
  return out;
}

}  // namespace drumlin::store
