// The steps of a start that get a node into its cluster.
#include "membership/join.h"
#include "node/admin/join_status.h"
#include "node/parts.h"
#include "node/recovery/commit_file.h"
#include "placement/disks.h"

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

// A fresh disk takes part once the registry names it. Only at the first start of a cluster, and
// below the level of named disks, all others must record it instead.
void Node::Parts::admit_if_due() {
  if (peer_disks->admitted() || failed.cancelled()) return;
  const placement::NodeRecord* const own = registry->record_of_disk(identity.incarnation);
  if (own == nullptr) {
    peer_disks->admit_if_complete();
  } else if (identity.boot <= placement::first_boot_of(*own)) {
    restart_on_new_disk({placement::first_boot_of(*own), {}, /*stands_in=*/false});
  } else {
    replicas->set_disk(own->disk);
    peer_disks->join();
  }
}

// The next start has a boot counter above those of the lost disk.
void Node::Parts::restart_on_new_disk(LostDiskBounds bounds) {
  lost_disk = std::move(bounds);
  observer.log.warn("node", "this disk replaces a lost one: restarting to restore its shards",
                    {{"after_boot", lost_disk->boot}});
  runtime.probe("node.disk_replaced");
  failed.cancel();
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
  std::optional<LostDiskBounds> found = older_replacement->lost_disk_bounds(failed);
  // The orderly stop in progress must see either all changes or none.
  if (failed.cancelled() || peer_disks->awaits_registry()) return;
  if (found) {
    restart_on_new_disk(std::move(*found));
  } else if (config.may_found) {
    peer_disks->join();
  } else {
    not_wanted(
        {Code::kFailedPrecondition,
         "no other node has run with this one yet, and cluster.may_found is false. Mount the "
         "nodes' disks. To start a new cluster, remove that setting"});
  }
}

// Notes when all copies that were lost with a replaced disk are restored.
void Node::Parts::await_copies() {
  while (runtime.sleep_for(kLookForCopies, &failed).ok()) {
    if (!data->superblock->get().others_lack) continue;
    // Another disk may be retired during the count.
    const uint64_t version = registry->get().version;
    if (replacement->copies().incomplete > 0 || registry->get().version != version) continue;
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
  runtime.spawn("commits", [this] { record_commits(self, *services, replicas->groups()); });
  admit_if_due();
}

}  // namespace drumlin::node
