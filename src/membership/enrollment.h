// Enrollment: what the superblock holds of the cluster. A founder has none until the cluster has a
// registry (first_disks.h); until then its configuration describes the cluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "base/status.h"
#include "node/config/config.h"
#include "placement/registry.h"

namespace drumlin::membership {

using node::Config;
using node::Member;

struct Enrollment {
  placement::Registry registry;  // the newest that this node has seen
  bool joined = false;           // it is no founder, or its disk replaces one by a join
  bool resets_members = false;   // `force-new-cluster` has run, and the node has not started since
  // These apply unless the configuration has its own. A founder has at most the secret.
  std::string secret;
  std::string access_key;
  std::string secret_key;
  std::string region;
  // Config::id_of_founders() at the last start, by which the next one notices wrong settings. Empty
  // once the nodes are about to change, as the settings need not describe the cluster then.
  std::string settings_id = {};
  // Of a cluster whose first registry named disks; empty in older ones. The table of shards does
  // not tell these, because a founder may have had no replica.
  placement::Nodes founders = {};

  std::string encode() const;
  // kCorrupt, kUnsupported.
  static Result<Enrollment> decode(std::string_view bytes);
};

// The founders of each shard.
placement::ShardTable planned_table(const Config& config);

placement::NodeAddress address_of(const Member& member);

// The nodes of the registry. The addresses in `listed` take precedence.
std::vector<Member> members_of(const placement::Registry& registry,
                               const std::vector<Member>& listed);

// The configuration of node `id`, which has this enrollment. `founders`: the encoded table.
// kFailedPrecondition: `given` describes another node or cluster.
Result<Config> enrolled_config(const Config& given, NodeId id, std::string founders,
                               std::string enrollment);

}  // namespace drumlin::membership
