// Facts: what one node knows about itself and its cluster at one moment. They state, and do not
// judge. The defaults are those of a node on which all is well.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "drives/drive_set.h"
#include "membership/secret_change.h"
#include "node/machine.h"
#include "placement/registry.h"
#include "raft/membership.h"
#include "replica/coding/report.h"
#include "replica/disk/space.h"
#include "replica/repair/faulty_files.h"
#include "replica/time/time_bounds.h"
#include "site/figures.h"
#include "store/objects.h"
#include "store/remotes.h"

namespace drumlin::node::health {

// A replica on this node.
struct ReplicaFacts {
  NodeId leader = {};  // 0: none is known
  bool down = false;   // as Group::is_down()
  std::string loss = {};
  size_t copies = 0;  // complete ones, if this node leads; 0: it does not, or does not know yet
  bool below_level = false;  // the shard's feature level is below that of this release
  std::string migration = {};
  bool set_aside = false;          // as LifeCycle::set_aside()
  raft::Membership members = {};   // by its own log
  bool may_have_fragments = true;  // its feature level allows coding
  bool level_held_back = false;  // it is `below_level` because of a member that is older, or may be
};

// A data drive.
struct DriveFacts {
  std::string path;
  std::string id;  // as commands take it
  drives::DriveEntry::State state = drives::DriveEntry::State::kActive;
  std::string problem = {};
  uint64_t file_system = 0;
  uint64_t other_node = 0;  // as in DriveEntry
};

struct Facts {
  NodeId self;
  std::string host;  // node.host
  // Never null when the facts are judged. That of a running node changes at any wait.
  const placement::Registry* registry = nullptr;
  std::map<uint32_t, ReplicaFacts> replicas;  // by shard
  // The shards in which the registry names it as a voter, and of which its new disk has nothing.
  std::set<uint32_t> on_former_disk;
  MachineDrives machine;  // none unless the server was started on several directories

  // The start.
  bool disk_admitted = true;
  std::string waits_for;  // as PeerDisks::waits_for()
  std::string peer_address;
  bool takes_part = true;
  std::optional<uint32_t> feature_limit;  // cluster.features, if it is below this release's level
  NodeId former_peer;                     // as PeerDisks::former_peer()
  bool first_boot = false;                // of this data directory
  std::optional<std::string> setup_pending;  // with the error of the last attempt, if any

  // The other nodes.
  placement::Nodes away;                // this node has no connection to them,
  placement::Nodes long_away;           // and to these for longer than an election takes
  placement::Nodes small_packets_only;  // of `away`: their handshakes succeed
  // For a node without a replica of shard 0: whether a leader of it has answered lately.
  bool catalogue_answers = true;
  std::string catalogue_copy_problem;  // as CatalogueCopy::why_outdated()
  std::string settings_differ;         // as Agreement::differs()
  bool settings_tie = false;           // it is differs_from_as_many() instead
  std::set<NodeId> other_access;       // as Agreement::with_other_access_settings()
  std::set<NodeId> other_key_ring;     // as Agreement::with_other_key_ring()
  Duration clock_ahead{};              // of the median of all clocks
  std::optional<replica::TimeBounds::Step> clock_step;
  bool clocks_agree = true;  // false: the nodes that answer have no unambiguous median

  // Changes of secrets.
  membership::SecretChange cluster_secret;
  membership::SecretChange root_key;
  placement::Nodes with_one_secret_only;  // as Agreement::with_one_secret_only()
  bool new_access_key_is_taken = false;

  // Storage.
  replica::Space::Level space = replica::Space::Level::kPlenty;
  DiskSpace disk;
  std::string hanging_disk;       // the data directory, while DiskHealth::hangs()
  bool short_for_bodies = false;  // as Space::short_for_bodies()
  std::vector<DriveFacts> drives;
  DiskSpace drive_space;  // of the active data drives, without their reserves
  bool copies_in_files = true;
  bool packs = false;                        // packing is on
  std::string without_sound_state;           // as Completeness::without_sound_state()
  std::optional<std::string> damaged_store;  // why it is still kept
  std::string store_damage;                  // of the store in use, as kv::Upkeep::damage()
  bool has_last_copy = false;                // as replica::has_last_copy()
  bool fetches_bodies = false;               // or has not looked yet which it lacks
  uint64_t bodies_to_fetch = 0;
  Duration bodies_missing_for{};  // the oldest of all
  uint64_t bodies_given_up = 0;   // no replica that answered has all their chunks
  uint64_t bodies_on_absent_drives = 0;
  uint64_t bodies_overdue = 0;     // they wait for a node that does not answer, or for space
  uint64_t stray_shards = 0;       // as replica::Collector::shards_with_stray_copies()
  bool awaits_repair = false;      // as Repair::awaits_repair()
  bool awaits_scrub = false;       // as DamageRecord::awaits_scrub()
  bool has_unrepairable = false;   // as Repair::has_unrepairable()
  replica::FaultyFiles files;      // as Repair::faulty_files()
  replica::CodingReport coding;    // of the shards that this node leads,
  bool coding_of_cluster = false;  // or of all
  std::string packing_problem;     // as ReplicaSet::packing_blockage()
  Duration packing_blocked_for{};

  // Services.
  std::string audit_error;                   // of the last write of the audit file
  bool audit_refuses = false;                // as audit::Log::failing()
  std::optional<Duration> certificate_left;  // negative: it has expired
  bool key_server_down = false;              // as transit::Client::is_down()
  bool key_server_token_expires = false;
  std::vector<std::string> open_roles;              // as iam::open_roles()
  std::vector<store::NarrowBucket> narrow_buckets;  // as of a minute ago
  // The same, of the oldest change that a backup has not saved. Only one node measures it.
  Duration backup_lag{};

  // A second site, as of about a second ago.
  site::Figures site;
  std::string site_peer;  // its first URL
  std::string site_problem;
  std::vector<std::string> unfenced_copies;  // as Site::unfenced_copies()

  std::vector<store::RemoteState> remotes;  // as of some seconds ago
};

}  // namespace drumlin::node::health
