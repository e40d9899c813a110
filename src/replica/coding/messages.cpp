#include "replica/coding/messages.h"

#include <algorithm>

#include "base/codec.h"

namespace drumlin::replica {

uint64_t HolderEpochs::of(uint32_t shard) const {
  const auto found = std::ranges::lower_bound(added, std::pair(shard, uint64_t{0}));
  return base + (found != added.end() && found->first == shard ? found->second : 0);
}

Rope encode_cell(const StoreCell& cell, const Blob& bytes) {
  std::string head;
  Writer(head).bytes(shard::encode_value(cell));
  return {head, bytes};
}

Result<std::pair<StoreCell, Blob>> decode_cell(const Blob& request) {
  Reader in(request.view());
  DRUMLIN_ASSIGN(const StoreCell cell, shard::decode_value<StoreCell>(in.bytes(), "cell"));
  return std::pair(cell, request.share(in.rest()));
}

Result<HolderEpochs> ask_epochs(const NodeCalls& nodes, NodeId node, Instant deadline) {
  DRUMLIN_ASSIGN(const Blob answer, nodes.call(node, kHolderEpochs, Rope(), deadline));
  return shard::decode_value<HolderEpochs>(answer.view(), "epochs");
}

Result<GotLayout> decode_layout(std::string_view answer) {
  DRUMLIN_ASSIGN(GotLayout out, shard::decode_value<GotLayout>(answer, "layout"));
  const shard::LargeBody& body = out.layout.body;
  if (!body.coded() || !out.layout.set.fits(body, body.coding.crcs))
    return Status(Code::kCorrupt, "malformed layout");
  return out;
}

}  // namespace drumlin::replica
