#include "membership/secret_change.h"

#include <algorithm>

namespace drumlin::membership {

SecretChange change_of(const HeldSecrets& nodes) {
  std::map<std::string, std::set<NodeId>> by_next;
  for (const auto& [node, held] : nodes) {
    if (held && !held->next.empty()) by_next[held->next].insert(node);
  }
  SecretChange out;
  for (const auto& [digest, same] : by_next)
    out.with_both.push_back(same);
  // In the order of the digests, the groups would tell something about the secrets.
  std::sort(out.with_both.begin(), out.with_both.end());
  if (by_next.size() != 1) return out;
  const std::string& next = by_next.begin()->first;
  for (const auto& [node, held] : nodes) {
    if (!held) {
      out.unknown.insert(node);
    } else if (held->next.empty()) {
      (held->current == next ? out.with_only_new : out.without_new).insert(node);
    }
  }
  return out;
}

}  // namespace drumlin::membership
