#include "shard/apply.h"

#include "shard/codec.h"
#include "shard/read.h"

namespace drumlin::shard {

Result<Reply> apply(Context& c, const PutRegistry& put) {
  DRUMLIN_ASSIGN(const auto stored, c.read<StoredRegistry>(c.keys.registry(), "registry"));
  Reply reply;
  if ((stored ? stored->version : 0) == put.expected) {
    c.write(c.keys.registry(), put.next);
  } else {
    reply.code = Code::kAborted;
  }
  return reply;
}

Result<std::string> answer(const Source& from, const GetRegistry& get) {
  DRUMLIN_ASSIGN(auto stored,
                 read_value<StoredRegistry>(from.view, from.keys.registry(), "registry"));
  StoredRegistry out = std::move(stored).value_or(StoredRegistry());
  if (out.version <= get.known) out.bytes.clear();
  return encode_value(out);
}

Result<StoredRegistry> decode_stored_registry(std::string_view bytes) {
  return decode_value<StoredRegistry>(bytes, "registry");
}

}  // namespace drumlin::shard
