// How far the change of a secret has come, from what each node holds (decision 86). Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/strong_id.h"

namespace drumlin::membership {

// Digests, which are equal on all nodes for equal secrets.
struct HeldSecret {
  std::string current;
  std::string next = {};  // empty: the node has no new one

  bool holds(const std::string& digest) const {
    return !digest.empty() && (digest == current || digest == next);
  }
  bool shares_one_with(const HeldSecret& other) const {
    return holds(other.current) || holds(other.next);
  }
};
// Of all nodes. Nothing: the node has not answered.
using HeldSecrets = std::map<NodeId, std::optional<HeldSecret>>;

struct SecretChange {
  // The nodes that accept two secrets, grouped by the new one. Several groups are a mistake, and
  // the sets below are then empty.
  std::vector<std::set<NodeId>> with_both;
  std::set<NodeId> with_only_new;
  std::set<NodeId> without_new;
  std::set<NodeId> unknown;

  bool in_progress() const { return !with_both.empty(); }
  // Whether what is issued must use the new secret: all nodes accept it, or some accept no other.
  bool uses_new() const {
    return with_both.size() == 1 &&
           (!with_only_new.empty() || (without_new.empty() && unknown.empty()));
  }
};

SecretChange change_of(const HeldSecrets& nodes);

}  // namespace drumlin::membership
