#include "replica/coding/messages.h"

#include <algorithm>

#include "base/codec.h"
#include "drives/body_file.h"
#include "runtime/fan_out.h"

namespace drumlin::replica {

uint64_t HolderEpochs::of(uint32_t shard) const {
  const auto found = std::ranges::lower_bound(added, std::pair(shard, uint64_t{0}));
  return base + (found != added.end() && found->first == shard ? found->second : 0);
}

Rope encode(const StoreCell& cell) {
  std::string head;
  Writer(head).bytes(encode_value(cell));
  return {head, cell.bytes};
}

Result<StoreCell> StoreCell::decode(const Blob& request) {
  Reader in(request.view());
  DRUMLIN_ASSIGN(StoreCell cell, decode_value<StoreCell>(in.bytes(), "cell"));
  cell.bytes = request.share(in.rest());
  return cell;
}

// Two drives of a node may have a file of the same name.
bool ListedFragments::has(const shard::StripeSet& set, const shard::LargeBody& body) const {
  const auto found =
      std::ranges::equal_range(fragments, std::pair(body.number, body.coding.attempt));
  if (found.empty() || file_bytes.size() != fragments.size()) return !found.empty();
  const coding::Geometry geometry = set.geometry_of(body);
  const auto first = file_bytes.begin() + (found.begin() - fragments.begin());
  return *std::max_element(first, first + std::ssize(found)) >=
         drives::file_bytes(geometry.fragment_bytes(), geometry.chunk_bytes);
}

Result<ListedFragments> list_fragments(const rpc::Nodes& nodes, NodeId node, ListFragments request,
                                       Instant deadline) {
  ListedFragments out;
  do {
    DRUMLIN_ASSIGN(const auto page, nodes.call(node, request, deadline));
    if (request.from_body == 0) out.epoch = page.epoch;
    out.fragments.insert(out.fragments.end(), page.fragments.begin(), page.fragments.end());
    out.file_bytes.insert(out.file_bytes.end(), page.file_bytes.begin(), page.file_bytes.end());
    request.from_body = page.next_body;
  } while (request.from_body != 0);
  return out;
}

StrayFragments find_strays(Runtime& runtime, const rpc::Nodes& nodes, std::vector<uint64_t> among,
                           FindStrays request, Instant deadline) {
  std::erase_if(among, [&](uint64_t node) { return !nodes.connected(NodeId(node)); });
  const auto ask = [&nodes, among, request, deadline](size_t i) -> Result<FoundStrays> {
    FoundStrays all;
    FindStrays next = request;
    do {
      DRUMLIN_ASSIGN(const auto page, nodes.call(NodeId(among[i]), next, deadline));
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

}  // namespace drumlin::replica
