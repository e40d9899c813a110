#include "replica/coding/messages.h"

#include <algorithm>

#include "base/codec.h"
#include "runtime/fan_out.h"
#include "runtime/hedge.h"

namespace drumlin::replica {

uint64_t HolderEpochs::of(uint32_t shard) const {
  const auto found = std::ranges::lower_bound(added, std::pair(shard, uint64_t{0}));
  return base + (found != added.end() && found->first == shard ? found->second : 0);
}

Rope encode_cell(const StoreCell& cell, const Blob& bytes) {
  std::string head;
  Writer(head).bytes(encode_value(cell));
  return {head, bytes};
}

Result<std::pair<StoreCell, Blob>> decode_cell(const Blob& request) {
  Reader in(request.view());
  DRUMLIN_ASSIGN(const StoreCell cell, decode_value<StoreCell>(in.bytes(), "cell"));
  return std::pair(cell, request.share(in.rest()));
}

Result<HolderEpochs> ask_epochs(const NodeCalls& nodes, NodeId node, Instant deadline) {
  DRUMLIN_ASSIGN(const Blob answer, nodes.call(node, kHolderEpochs, Rope(), deadline));
  return decode_value<HolderEpochs>(answer.view(), "epochs");
}

Result<ListedFragments> list_fragments(const NodeCalls& nodes, NodeId node, ListFragments request,
                                       Instant deadline) {
  ListedFragments out;
  do {
    DRUMLIN_ASSIGN(const auto page,
                   ask_node<ListedFragments>(nodes, node, kListFragments, request, deadline));
    if (request.from_body == 0) out.epoch = page.epoch;
    out.fragments.insert(out.fragments.end(), page.fragments.begin(), page.fragments.end());
    request.from_body = page.next_body;
  } while (request.from_body != 0);
  return out;
}

StrayFragments find_strays(Runtime& runtime, const NodeCalls& nodes, std::vector<uint64_t> among,
                           FindStrays request, Instant deadline) {
  std::erase_if(among, [&](uint64_t node) { return !nodes.connected(NodeId(node)); });
  const auto ask = [&nodes, among, request, deadline](size_t i) -> Result<FoundStrays> {
    FoundStrays all;
    FindStrays next = request;
    do {
      DRUMLIN_ASSIGN(const auto page,
                     ask_node<FoundStrays>(nodes, NodeId(among[i]), kFindStrays, next, deadline));
      all.fragments.insert(all.fragments.end(), page.fragments.begin(), page.fragments.end());
      next.from_body = page.next_body;
    } while (next.from_body != 0);
    return all;
  };
  const auto answers = results_of(runtime, "find strays", among.size(), among.size(), ask);
  StrayFragments out;
  for (size_t i = 0; i < among.size(); ++i) {
    if (answers[i].ok()) {
      for (const shard::FragmentName& name : answers[i]->fragments)
        out.found.emplace_back(NodeId(among[i]), name);
    } else if (!answers[i].is(Code::kUnsupported)) {  // an earlier release keeps no strays
      out.silent.emplace_back(among[i]);
    }
  }
  return out;
}

Result<Blob> ask_leader(Runtime& runtime, const NodeCalls& nodes, std::vector<NodeId> replicas,
                        uint8_t kind, std::string request) {
  constexpr Duration kAskNextAfter = 1s;
  std::erase_if(replicas, [&](NodeId node) { return !nodes.connected(node); });
  const Instant deadline = after(runtime.clock(), kListingTimeout);
  Hedged<Result<Blob>> answers(
      runtime, "ask leader", replicas.size(), kAskNextAfter,
      [&nodes, replicas, kind, request = std::move(request), deadline](size_t i) {
        return nodes.call(replicas[i], kind, std::string(request), deadline);
      });
  Status failure(Code::kUnavailable, "it has no leader that can be reached");
  while (auto answer = answers.next()) {
    if (answer->ok()) return std::move(*answer);
    if (answer->is(Code::kUnsupported)) {
      failure = Status(Code::kUnsupported, "its leader may run an earlier release");
    } else if (!answer->is(Code::kNotLeader)) {
      failure = answer->status();
    }
  }
  return failure;
}

Result<GotLayout> decode_layout(std::string_view answer) {
  DRUMLIN_ASSIGN(GotLayout out, decode_value<GotLayout>(answer, "layout"));
  const shard::LargeBody& body = out.layout.body;
  if (!body.coded() || !out.layout.set.fits(body, body.coding.crcs))
    return Status(Code::kCorrupt, "malformed layout");
  return out;
}

}  // namespace drumlin::replica
