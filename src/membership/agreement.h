// Agreement: compares the settings and feature levels of the nodes.
//
// Some settings must be the same on all nodes, or clients get different answers from them. Nodes
// exchange these settings; a node that differs from most logs it, and is not ready. They also
// exchange the feature levels that they support (shard/features.h), and digests of their secrets,
// which show how far a change of these has come.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "membership/local_node.h"
#include "membership/secret_change.h"

namespace drumlin::membership {

// What a node reports of its configuration.
struct NodeSettings {
  std::string region;
  std::string root_key;    // a digest under the cluster's secret; ours, if we share a key
  std::string owner = {};  // root's canonical id
  HeldSecret cluster_secret = {};
  HeldSecret root = {};
  bool one_secret_only = false;  // its release reports only region, root key and level
  std::string access = {};       // empty for the defaults, which earlier releases have
  uint32_t level = 0;
  bool reports_key_ring = true;  // earlier releases do not
  std::string key_ring = {};     // as encryption::Ring::fingerprint()

  void fields(auto& a) {
    a(region, root_key);
    if (a.more()) a(level);
    one_secret_only = !a.more(!one_secret_only);
    if (!one_secret_only)
      a(owner, cluster_secret.current, cluster_secret.next, root.current, root.next, access);
    reports_key_ring = a.more(reports_key_ring && !one_secret_only);
    if (reports_key_ring) a(key_ring);
  }
};
struct GetSettings {
  static constexpr rpc::Kind kKind{.number = 16,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = NodeSettings;
};

class Agreement {
 public:
  // All arguments must outlive it. `run`: returns the last known run of another node. (The boot
  // counter is not enough: after a disk replacement the new disk may have the same one.)
  Agreement(Runtime& runtime, observe::Observer observer, const Config& config, rpc::Nodes& nodes,
            std::function<uint64_t(NodeId)> run);

  // Asks every other node once in each of its runs, until `stop`, in a fiber of its own.
  void run(Cancellation& stop);
  // After a change of the secret, which a single node gets before it grows.
  void set_own(const Config& config);
  void set_key_ring(std::string fingerprint) { mine_.key_ring = std::move(fingerprint); }
  const NodeSettings& ours() const { return mine_; }
  // Takes a node's answer.
  void hear(NodeId node, NodeSettings values);
  // The highest feature level that the node serves; nothing if it is down, or has not reported one
  // since its last start.
  std::optional<uint32_t> level_of(NodeId node) const;
  // Describes settings that differ from those of most nodes. Empty: no known difference.
  std::string differs() const;
  // The same if at least as many nodes share another value. After a tie either side may be wrong.
  std::string differs_from_as_many() const { return differs_from(0); }
  // The nodes with other values of auth.strict, auth.own_keys or auth.account_id. These are changed
  // node by node, so a difference must not keep a node from serving.
  std::set<NodeId> with_other_access_settings() const;
  // The nodes with another key ring, which is changed node by node too.
  std::set<NodeId> with_other_key_ring() const;

  // By what each node has said last.
  SecretChange cluster_secret_change() const {
    return change_of(held(&NodeSettings::cluster_secret));
  }
  SecretChange root_key_change() const { return change_of(held(&NodeSettings::root)); }
  // The nodes whose release cannot accept a second secret.
  std::set<NodeId> with_one_secret_only() const;
  // Whether our current secret and root key are the current ones of all other nodes.
  bool confirms_secrets() const;

 private:
  // What an earlier release holds, as far as its `root_key` shows.
  void infer_secrets(NodeSettings& values) const;
  HeldSecrets held(HeldSecret NodeSettings::*which) const;
  // Describes a value that other nodes share, if they outnumber the nodes with our value by at
  // least `more`.
  template <typename Field>
  std::string differing(Field field, const std::string& what, size_t more) const;
  std::string differs_from(size_t more) const;

  Runtime& runtime_;
  observe::Observer observer_;
  const rpc::Nodes& nodes_;
  const std::function<uint64_t(NodeId)> run_;
  std::map<NodeId, uint64_t> asked_;  // the run in which each node was asked
  NodeSettings mine_;
  std::map<std::string, NodeSettings>
      by_root_key_;  // `owner` and `root` of a node with one of our keys
  std::map<NodeId, NodeSettings> others_;
  std::map<NodeId, uint32_t> levels_;
  std::string logged_;  // the last logged difference
};

}  // namespace drumlin::membership
