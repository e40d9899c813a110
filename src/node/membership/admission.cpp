// The parts of a node that get it into a cluster, and encrypt its connections there.
#include "node/membership/join.h"
#include "node/parts.h"
#include "node/recovery/commit_file.h"
#include "tls/stream.h"

namespace drumlin::node {
namespace {

constexpr Duration kLookForCopies = 5s;

// How long a start waits until all other nodes have recorded it. Then it takes part without the
// answers of some.
constexpr Duration kIntroduction = 1s;

}  // namespace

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

// For a disk that has taken part before: waits until the other nodes have admitted this run.
void Node::Parts::take_part() {
  peer_disks->await_recorded(kIntroduction, failed);
  if (!failed.cancelled()) replicas->admit();
}

// For a fresh disk that all others have recorded.
void Node::Parts::join() {
  // A new node does not replace a lost disk.
  while (!failed.cancelled() &&
         registry->get().nodes.at(config.id).state == placement::NodeRecord::State::kJoining) {
    runtime.sleep_for(health::kStartPollInterval, &failed).ignore();
  }
  if (failed.cancelled() || registry->get().nodes.at(config.id).incarnation == identity.incarnation)
    return;
  std::optional<LostDiskBounds> found = replacement->lost_disk_bounds(failed);
  // The orderly stop in progress must see either all changes or none.
  if (failed.cancelled()) return;
  if (!found) {
    peer_disks->join();
    return;
  }
  lost_disk = std::move(found);
  observer.log.warn("node", "this disk replaces a lost one: restarting to restore its shards",
                    {{"boot_of_lost_disk", lost_disk->boot}});
  runtime.probe("node.disk_replaced");
  failed.cancel();
}

// Waits until all copies that were lost with a replaced disk are restored.
void Node::Parts::await_copies() {
  while (superblock->get().others_lack) {
    if (!runtime.sleep_for(kLookForCopies, &failed).ok()) return;
    if (replacement->copies().incomplete > 0) continue;
    const Status written =
        superblock->change([](wal::Superblock& block) { block.others_lack = false; });
    if (!written.ok()) runtime.halt("the superblock cannot be written: " + written.to_string());
    runtime.probe("node.copies_complete");
    observer.log.info("node", "every shard has all its copies again", {});
  }
}

void Node::Parts::start_membership() {
  runtime.spawn("copies", [this] { await_copies(); });
  runtime.spawn("records of peers", [this] { peer_disks->keep_records(failed); });
  runtime.spawn("registry", [this] { registry->run(failed); });
  runtime.spawn("controller", [this] { controller->run(failed); });
  runtime.spawn("addresses", [this] { address_book.run(failed); });
  runtime.spawn("catalogue copy", [this] { catalogue_copy.run(failed); });
  runtime.spawn("commits", [this] { record_commits(*this, failed); });
  admit_if_due();
}

}  // namespace drumlin::node
