// The parts of a node that get it into a cluster, and encrypt its connections there.
#include "node/membership/join.h"
#include "node/parts.h"
#include "tls/stream.h"

namespace drumlin::node {

Result<bool> looks_for_cluster(Runtime& runtime, const Config& config) {
  if (config.joins) return true;
  if (config.join.empty() || config.enrolled || config.members.size() != 1) return false;
  DRUMLIN_ASSIGN(const auto block, wal::SuperblockStore::read(runtime));
  return !block.has_value();
}

// A sole founder may have lost its disk after its cluster has grown. It then joins that cluster as
// a new node, instead of founding a second one.
Status Node::Parts::find_cluster(Cancellation& stop) {
  // The name in cluster.join may also stand for this node, which must not wait for itself.
  peer_listener->close();
  if (!config.joins && !finds_cluster(runtime, config, stop)) {
    joined = config;
    joined->join.clear();
    return {};
  }
  if (!config.joins) config.id = NodeId();
  DRUMLIN_ASSIGN(joined, request_join(*this, stop));
  return {};
}

std::unique_ptr<Stream> Node::Parts::encrypt(Runtime& reactor, std::unique_ptr<Stream> below,
                                             std::string key, bool accepting) {
  // OpenSSL keeps state for each thread that uses a context, so each reactor has its own. That of
  // another reactor ends there, with its last connection.
  const std::span<Runtime* const> others = runtime.other_reactors();
  const auto other = static_cast<size_t>(std::ranges::find(others, &reactor) - others.begin());
  auto context = &reactor == &runtime ? peer_tls : other_peer_tls.at(other).lock();
  if (context == nullptr) context = tls::Context::shared_key(reactor);
  if (&reactor == &runtime) {
    peer_tls = context;
  } else {
    other_peer_tls[other] = context;
  }
  reactor.probe("rpc.encrypted");
  return tls::shared_key_stream(reactor, context, std::move(key), accepting, std::move(below));
}

// The registry records the disk of a new node, so that a join does not wait for all others.
void Node::Parts::admit_if_due() {
  if (peer_disks->admitted() || failed.cancelled()) return;
  if (registry->get().nodes.at(config.id).incarnation == identity.incarnation) {
    peer_disks->join();
  } else {
    peer_disks->admit_if_complete();
  }
}

}  // namespace drumlin::node
