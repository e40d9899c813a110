// The conditions under which a node cannot serve requests, or soon will not.
#include <fmt/format.h>

#include <algorithm>

#include "node/health/rules.h"
#include "placement/disks.h"
#include "placement/restart_rules.h"
#include "raft/quorum.h"

namespace drumlin::node::health {
namespace {

constexpr bool kNotReady = true;
constexpr Duration kCertificateWarning = std::chrono::hours(14 * 24);

void starting(const Facts& facts, Findings& out) {
  const char* const effect = "this node serves no requests yet";
  if (facts.disk_admitted) {
    if (facts.takes_part) return;
    out.push_back({"starting: waiting for the other nodes", effect, "wait a second", kNotReady});
    return;
  }
  const auto own = facts.registry->nodes.find(facts.self);
  if (own != facts.registry->nodes.end() &&
      (own->second.state == placement::NodeRecord::State::kJoining ||
       facts.registry->names_disks)) {
    out.push_back({fmt::format("joining: the leader of shard 0 has not reached this node at {} yet",
                               facts.peer_address),
                   effect,
                   "open its peer port, or correct node.advertise; `drumlin admin doctor` on "
                   "another node shows whether shard 0 is down",
                   kNotReady});
    return;
  }
  out.push_back(
      {facts.waits_for.empty() ? "first start: asking the other nodes whether this one may join"
                               : "first start: waiting for " + facts.waits_for,
       effect,
       "start all nodes with equal [cluster] sections, and open their peer ports. If this "
       "node has run before, its data directory was empty: mount its disk",
       kNotReady});
}

// After a restart the node may hold what clients have stored in its new cluster, so it stays ready.
void expected_elsewhere(const Facts& facts, Findings& out) {
  if (facts.former_peer == NodeId()) return;
  out.push_back(
      {fmt::format("this node is a cluster of its own, but node {} of another cluster expects its "
                   "node {} at this address",
                   facts.former_peer.value(), facts.self.value()),
       "the buckets and users of that cluster are missing on this node",
       fmt::format("stop this node, and start it on its own data directory. Only if that is lost "
                   "for good: `drumlin admin replace {0}` on node {1}, and then join with an empty "
                   "directory and `--set node.id={0}`. If that cluster is obsolete, stop its nodes",
                   facts.self.value(), facts.former_peer.value()),
       facts.first_boot});
}

// Replicas without a state are briefly interim leaders, so such shards may seem to have leaders.
void no_sound_state(const Facts& facts, Findings& out) {
  if (facts.without_sound_state.empty()) return;
  out.push_back({facts.without_sound_state, "requests for these shards get 503",
                 "keep all disks; stop all nodes, and run `drumlin admin salvage` on each",
                 kNotReady});
}

// The registry learns of a move only after it, and not at all while shard 0 is down.
raft::Membership members_of(const Facts& facts, uint32_t shard) {
  const auto own = facts.replicas.find(shard);
  if (own != facts.replicas.end() && !own->second.set_aside && !own->second.members.voters.empty())
    return own->second.members;
  return {facts.registry->shards[shard].voters, {}, {}};
}

// After a loss of entries, any holder of a moving shard may be a voter, and elections need it.
placement::Nodes absent_voters(const Facts& facts, uint32_t shard) {
  raft::Membership members = members_of(facts, shard);
  const placement::ShardRecord& record = facts.registry->shards[shard];
  const auto own = facts.replicas.find(shard);
  if (record.moving && own != facts.replicas.end() && !own->second.loss.empty())
    members.voters.insert(record.holders.begin(), record.holders.end());
  placement::Nodes out;
  for (const NodeId node : facts.away) {
    if (members.votes(node)) out.insert(node);
  }
  return out;
}

// How many more voters a majority needs, of those that this node does not reach.
size_t voters_short(const Facts& facts, uint32_t shard) {
  const auto own = facts.replicas.find(shard);
  const bool cannot_vote =
      own != facts.replicas.end() ? own->second.set_aside : facts.on_former_disk.contains(shard);
  const auto short_in = [&](const placement::Nodes& voters) -> size_t {
    if (voters.empty()) return 0;
    const auto present = static_cast<size_t>(std::ranges::count_if(voters, [&](NodeId node) {
      return !facts.away.contains(node) && !(cannot_vote && node == facts.self);
    }));
    return raft::majority_of(voters.size()) - std::min(raft::majority_of(voters.size()), present);
  };
  const raft::Membership members = members_of(facts, shard);
  return std::max(short_in(members.voters), short_in(members.outgoing));
}

// The voters whose disks are retired, if the others are no majority.
placement::Nodes missed_disks(const Facts& facts, uint32_t shard) {
  if (facts.on_former_disk.contains(shard)) return {facts.self};
  const raft::Membership members = members_of(facts, shard);
  placement::Nodes out;
  const auto remains = [&](NodeId node) {
    if (!placement::is_retired(*facts.registry, node, members.disk_of(node))) return true;
    out.insert(node);
    return false;
  };
  return !facts.replicas.contains(shard) || members.has_quorum(remains) ? placement::Nodes() : out;
}

// A node that has no replica of a shard judges it by its connections.
bool is_shard_down(const Facts& facts, uint32_t shard) {
  if (!facts.disk_admitted) return false;  // the first start is a condition of its own
  const auto own = facts.replicas.find(shard);
  if (own != facts.replicas.end() && !own->second.set_aside) return own->second.down;
  return voters_short(facts, shard) > 0 || (shard == 0 && !facts.catalogue_answers);
}

// Why some shards have no leader.
class Outage {
 public:
  explicit Outage(const Facts& facts) : facts_(facts) {}

  void add(uint32_t shard) {
    ++shards_;
    const placement::Nodes absent = absent_voters(facts_, shard);
    const size_t lacking = voters_short(facts_, shard);
    // One more node is enough only if all shards miss the same nodes.
    one_is_enough_ = one_is_enough_ && lacking <= 1 && (shards_ == 1 || absent == needed_);
    needed_.insert(absent.begin(), absent.end());
    retired_.merge(missed_disks(facts_, shard));
    all_lack_majority_ = all_lack_majority_ && lacking > 0;
    const raft::Membership members = members_of(facts_, shard);
    if (removed_.empty()) {
      removed_ = placement::removed_voters(*facts_.registry, members.voters, members.outgoing);
      with_removed_ = shard;
    }
    const auto own = facts_.replicas.find(shard);
    if (own == facts_.replicas.end() || own->second.loss.empty()) return;
    if (!with_loss_) with_loss_ = shard;
    one_is_enough_ = false;  // a replica that has lost entries needs the votes of all
  }

  size_t shards() const { return shards_; }
  bool all_lack_majority() const { return all_lack_majority_; }

  std::string reason() const {
    if (!needed_.empty()) {
      return fmt::format("{} {}{}", shards_ == 1 ? "it needs" : "they need",
                         one_is_enough_ && needed_.size() > 1 ? "one of " : "",
                         nodes_text(needed_));
    }
    if (!retired_.empty()) return "the former disks of " + nodes_text(retired_) + " were needed";
    if (!removed_.empty()) return "a log still names the removed " + nodes_text(removed_);
    if (with_loss_) return "replicas have lost entries";
    return shards_ == 1 ? "it elects a leader" : "they elect leaders";
  }

  std::string next() const {
    if (!needed_.empty() && !facts_.machine.empty()) {
      return fmt::format(
          "bring back one of the drives {0}. Only if all of them are lost for good: mount empty "
          "ones, and run `drumlin admin replace {0}`, with the --data or --config of this command. "
          "If that would lose data, it says which, and "
          "then takes `--accept-loss`",
          drive_paths(facts_, facts_.away));
    }
    // `replace` needs the consent of every node that it does not name, and a drain needs leaders.
    if (!needed_.empty()) {
      return fmt::format(
          "start {0}, or repair the network; if all addresses have changed, restart the others "
          "with `--join` and this node's. Only if the disks of {1} are lost for good: `drumlin "
          "admin replace {2}`. If that would lose data, it says which, and then takes `drumlin "
          "admin replace {2} --accept-loss`",
          nodes_text(needed_), nodes_text(facts_.away), nodes_arguments(facts_.away));
    }
    if (!retired_.empty()) {
      return fmt::format(
          "these are lost for good, but `drumlin admin replace {}` was interrupted: repeat it{}",
          nodes_arguments(retired_), retired_.contains(facts_.self) ? " on another node" : "");
    }
    if (!removed_.empty()) {
      return fmt::format(
          "wait a minute, as other replicas may know of the removal. If this lasts, `drumlin admin "
          "recover --shard {}` on this node says what going on without these voters costs",
          with_removed_);
    }
    if (!with_loss_) {
      return "an election takes seconds; if this lasts, `drumlin admin doctor` shows what the "
             "other nodes lack";
    }
    if (const auto members = members_of(facts_, *with_loss_); members.voters.size() == 1) {
      if (members.learners.empty())
        return "stop this node, and run `drumlin admin salvage`, which deletes nothing";
      return "if this lasts, stop all nodes, and run `drumlin admin salvage` on the one that "
             "votes, "
             "with --from DIR for the others' data directories, or with --accept-loss if those "
             "are gone";
    }
    return fmt::format(
        "wait a minute, as other replicas may have the entries. If this lasts, `drumlin admin "
        "recover --shard {}` on a node that names the shard says what going on without them costs",
        *with_loss_);
  }

 private:
  const Facts& facts_;
  size_t shards_ = 0;
  placement::Nodes needed_;
  placement::Nodes retired_;
  placement::Nodes removed_;  // that the shard `with_removed_` counts as voters
  uint32_t with_removed_ = 0;
  bool one_is_enough_ = true;
  bool all_lack_majority_ = true;
  std::optional<uint32_t> with_loss_;
};

// Heartbeats arrive on the connections that the leaders have opened, so the replicas notice
// nothing. But requests leave on those of this node.
void leaders_unreachable(const Facts& facts, Findings& out) {
  placement::Nodes leaders;
  size_t shards = 0;
  for (const auto& [shard, own] : facts.replicas) {
    if (!facts.long_away.contains(own.leader)) continue;
    leaders.insert(own.leader);
    ++shards;
  }
  if (shards == 0) return;
  out.push_back({fmt::format("this node hears {}, but cannot connect to {}: the leaders of {} are "
                             "out of its reach",
                             nodes_text(leaders), leaders.size() == 1 ? "it" : "them",
                             counted(shards, "shard", "shards")),
                 "requests to this node for these shards get 503",
                 "allow its outgoing connections to the peer ports, and check the addresses that "
                 "`drumlin admin status` shows",
                 kNotReady});
}

void shards_down(const Facts& facts, Findings& out) {
  const size_t shards = facts.registry->shards.size();
  Outage outage(facts);
  for (uint32_t shard = 0; shard < shards; ++shard) {
    if (is_shard_down(facts, shard)) outage.add(shard);
  }
  if (outage.shards() == 0) return;
  // On the larger side of the cluster no other node serves more, so load balancers must keep it.
  const bool serves_the_rest = outage.all_lack_majority() && outage.shards() < shards &&
                               2 * facts.away.size() <= facts.registry->nodes.size() &&
                               !is_shard_down(facts, 0);
  out.push_back({fmt::format("{} of {} shards {} down: {}", outage.shards(), shards,
                             outage.shards() == 1 ? "is" : "are", outage.reason()),
                 "requests for their keys get 503, and so do listings that include them",
                 outage.next(), !serves_the_rest});
}

void catalogue_down(const Facts& facts, Findings& out) {
  if (facts.registry->shards.empty() || !is_shard_down(facts, 0)) return;
  Outage outage(facts);
  outage.add(0);
  out.push_back({"shard 0, which has the users and buckets, is down: " + outage.reason(),
                 "every request of a user gets 503; root can use only buckets that a node knows",
                 outage.next(), kNotReady});
}

void settings_differ(const Facts& facts, Findings& out) {
  if (facts.settings_differ.empty()) return;
  out.push_back({facts.settings_differ,
                 "this node refuses requests that the others accept, and may accept some that they "
                 "refuse, such as those with a retired key of root",
                 facts.settings_tie
                     ? "correct the setting where it is wrong, and restart those nodes"
                     : "correct the setting, and restart this node",
                 !facts.settings_tie});
}

std::string nodes_text(const std::set<NodeId>& set) {
  std::vector<uint64_t> nodes;
  nodes.reserve(set.size());
  for (const NodeId node : set)
    nodes.push_back(node.value());
  return fmt::format("node{} {}", nodes.size() == 1 ? "" : "s", fmt::join(nodes, ", "));
}

void key_rings_differ(const Facts& facts, Findings& out) {
  if (facts.other_key_ring.empty()) return;
  out.push_back(
      {"encryption.key_file has other keys here than on " + nodes_text(facts.other_key_ring),
       "an object that one node has encrypted may not be readable through another",
       "give all nodes one file with all these keys, and restart them one at a time"});
}

void access_settings_differ(const Facts& facts, Findings& out) {
  if (facts.other_access.empty()) return;
  out.push_back({"auth.strict, auth.own_keys or auth.account_id is another here than on " +
                     nodes_text(facts.other_access),
                 "a request that one node refuses may succeed on another",
                 "give all nodes the same values, and restart them one at a time"});
}

constexpr const char* kRepairAuditFile =
    "make room for audit.file, or repair its disk; the node then goes on by itself";

void audit_file_failing(const Facts& facts, Findings& out) {
  if (!facts.audit_refuses) return;
  out.push_back({"the audit file cannot be written: " +
                     (facts.audit_error.empty() ? "its disk is too slow" : facts.audit_error),
                 "every change through this node gets 503; reads work", kRepairAuditFile,
                 kNotReady});
}

void audit_entries_at_risk(const Facts& facts, Findings& out) {
  if (facts.audit_refuses || facts.audit_error.empty()) return;
  out.push_back({"the audit file cannot be written: " + facts.audit_error,
                 "none, but their requests may not be recorded", kRepairAuditFile});
}

void setup_pending(const Facts& facts, Findings& out) {
  if (!facts.setup_pending) return;
  const bool failed = !facts.setup_pending->empty();
  out.push_back({failed ? "the declared set-up is not applied: " + *facts.setup_pending
                        : "applying the declared set-up",
                 "its buckets and users may be missing",
                 failed ? "correct setup.file, and restart this node" : "wait", kNotReady});
}

constexpr const char* kRenewCertificate =
    "replace tls.certificate and tls.key, and send the node SIGHUP";

// The node stays ready: a proxy in front of it may not check the date.
void certificate_expired(const Facts& facts, Findings& out) {
  if (!facts.certificate_left || *facts.certificate_left > Duration(0)) return;
  out.push_back({"the TLS certificate has expired", "clients refuse to connect to this node",
                 kRenewCertificate});
}

void certificate_expires(const Facts& facts, Findings& out) {
  const Duration left = facts.certificate_left.value_or(kCertificateWarning);
  if (left <= Duration(0) || left >= kCertificateWarning) return;
  const auto days = static_cast<uint64_t>(left / std::chrono::hours(24)) + 1;
  out.push_back({"the TLS certificate expires within " + counted(days, "day", "days"),
                 "none until then", kRenewCertificate});
}

// The node stays ready: it serves all other objects, and the other nodes use the same server.
void key_server_down(const Facts& facts, Findings& out) {
  if (!facts.key_server_down) return;
  out.push_back({"the key server cannot be reached, or is sealed",
                 "reads and writes of objects with SSE-KMS get 503",
                 "check the key server, encryption.transit_url and encryption.transit_ca_file; the "
                 "node's log has the cause. The node asks again within a minute"});
}

void key_server_token_expires(const Facts& facts, Findings& out) {
  if (!facts.key_server_token_expires) return;
  out.push_back({"the token for the key server is about to expire, or has expired",
                 "objects with SSE-KMS can then be neither read nor written",
                 "renew the token, or put a new one into encryption.transit_token_file"});
}

// The node cannot know the schedule. The limit leaves room for one that skips weekends.
void backup_stale(const Facts& facts, Findings& out) {
  if (facts.backup_lag < 4 * 24h) return;
  out.push_back(
      {fmt::format("a backup has not saved the changes of {} days", facts.backup_lag / 24h),
       "none, but the cluster keeps these changes for it, and a restore would lack them",
       "`drumlin admin consumers` names it. Run it, or end it with `drumlin backup --stop`"});
}

void roles_open_to_all(const Facts& facts, Findings& out) {
  constexpr size_t kMaxNamesShown = 5;
  if (facts.open_roles.empty()) return;
  std::vector<std::string> names = facts.open_roles;
  if (names.size() > kMaxNamesShown) {
    names.resize(kMaxNamesShown);
    names.emplace_back("...");
  }
  out.push_back(
      {fmt::format("any customer of a public identity provider can assume {}: {}",
                   counted(facts.open_roles.size(), "role", "roles"), fmt::join(names, ", ")),
       "strangers can get the rights of such a role",
       "add a condition on PROVIDER:sub with `aws iam update-assume-role-policy`"});
}

constexpr Rule kServiceRules[] = {
    {"starting", Severity::kCritical, starting},
    {"expected_elsewhere", Severity::kCritical, expected_elsewhere},
    {"no_sound_state", Severity::kCritical, no_sound_state},
    {"leaders_unreachable", Severity::kCritical, leaders_unreachable},
    {"shards_down", Severity::kCritical, shards_down},
    {"catalogue_down", Severity::kCritical, catalogue_down},
    {"settings_differ", Severity::kCritical, settings_differ},
    {"audit_file_failing", Severity::kCritical, audit_file_failing},
    {"setup_pending", Severity::kCritical, setup_pending},
    {"certificate_expired", Severity::kCritical, certificate_expired},
    {"key_server_down", Severity::kCritical, key_server_down},
    {"audit_entries_at_risk", Severity::kWarning, audit_entries_at_risk},
    {"certificate_expires", Severity::kWarning, certificate_expires},
    {"key_server_token_expires", Severity::kWarning, key_server_token_expires},
    {"access_settings_differ", Severity::kWarning, access_settings_differ},
    {"key_rings_differ", Severity::kWarning, key_rings_differ},
    {"roles_open_to_all", Severity::kWarning, roles_open_to_all},
    {"backup_stale", Severity::kNotice, backup_stale},
};

}  // namespace

std::span<const Rule> service_rules() {
  return kServiceRules;
}

}  // namespace drumlin::node::health
