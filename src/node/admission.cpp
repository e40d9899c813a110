// The steps of a start that get a node into its cluster.
#include "membership/join.h"
#include "node/admin/join_status.h"
#include "node/parts.h"
#include "node/recovery/commit_file.h"

namespace drumlin::node {
namespace {

constexpr Duration kLookForCopies = 5s;

// How long a start waits until all other nodes have recorded it. Then it takes part without the
// answers of some.
constexpr Duration kIntroduction = 1s;

}  // namespace

// A sole founder may have lost its disk after its cluster has grown. It then joins that cluster as
// a new node, instead of founding a second one.
Status Node::Parts::find_cluster(Cancellation& stop) {
  // The name in cluster.join may also stand for this node, which must not wait for itself.
  listeners.peer->close();
  if (!config.joins && !membership::finds_cluster(runtime, config, stop)) {
    joined = {config};
    joined->config.join.clear();
    return {};
  }
  if (!config.joins) config.id = NodeId();
  JoinStatus page(self, std::move(listeners.api), configured.tls.get());
  Result<membership::Joined> granted =
      membership::request_join(self, encrypt, configured.ring.fingerprint(), stop,
                               std::bind_front(&JoinStatus::attempt_failed, &page));
  page.stop();
  DRUMLIN_ASSIGN(joined, std::move(granted));
  return {};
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
  while (!failed.cancelled() && registry->get().is_joining(config.id)) {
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
                    {{"after_boot", lost_disk->boot}});
  runtime.probe("node.disk_replaced");
  failed.cancel();
}

// Waits until all copies that were lost with a replaced disk are restored.
void Node::Parts::await_copies() {
  while (data->superblock->get().others_lack) {
    if (!runtime.sleep_for(kLookForCopies, &failed).ok()) return;
    if (replacement->copies().incomplete > 0) continue;
    data->change_superblock([](wal::Superblock& block) { block.others_lack = false; });
    runtime.probe("node.copies_complete");
    observer.log.info("node", "every shard has all its copies again", {});
  }
}

void Node::Parts::start_membership() {
  runtime.spawn("copies", [this] { await_copies(); });
  runtime.spawn("records of peers", [this] { peer_disks->keep_records(failed); });
  runtime.spawn("disks of peers", [this] { disk_exchange->run(failed); });
  runtime.spawn("registry", [this] { updater->run(failed); });
  runtime.spawn("controller", [this] { controller->run(failed); });
  runtime.spawn("addresses", [this] { address_book->run(failed); });
  runtime.spawn("catalogue copy", [this] { catalogue_copy->run(failed); });
  runtime.spawn("commits", [this] { record_commits(self, replicas->groups()); });
  admit_if_due();
}

}  // namespace drumlin::node
