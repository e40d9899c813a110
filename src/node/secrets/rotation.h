// Rotation: this node's part in a change of the cluster's secret or of root's key (decision 86).
//
// The operator gives each node the new secret. It never travels between nodes, because a removed
// node, which knows the old one, could pose as a member.
#pragma once

#include <memory>

#include "identity/root_keys.h"
#include "membership/agreement.h"
#include "membership/local_registry.h"
#include "node/node.h"
#include "store/store.h"

namespace drumlin::node {

class Rotation {
 public:
  struct Parts : LocalNode {
    membership::LocalRegistry& registry;
    const membership::Agreement& agreement;
    store::Store& router;
  };
  explicit Rotation(const Parts& parts);

  // Spawns a fiber, if there is a change to follow. It ends with the node.
  void start();

  const std::shared_ptr<identity::RootKeys>& root_keys() const { return root_keys_; }
  // Whether a user has a key with the name in auth.new_access_key.
  bool new_access_key_is_taken() const { return root_keys_->new_name_is_taken().value_or(false); }

 private:
  void follow_root_key();
  void replace_stored_secrets();

  const Parts parts_;
  const std::shared_ptr<identity::RootKeys> root_keys_;
};

}  // namespace drumlin::node
