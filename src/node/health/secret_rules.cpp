// The conditions of a change of the cluster's secret or of root's key. They name only nodes and
// settings.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/health/rules.h"

namespace drumlin::node::health {
namespace {

struct SecretWords {
  std::string_view what;
  std::string_view new_settings;
  std::string_view last_step;
  std::string_view effect;
};

Finding describe_change(const membership::SecretChange& change, const Facts& facts,
                        const SecretWords& words) {
  const auto finding = [&](const std::string& state, const std::string& next) {
    return Finding{fmt::format("{} is being changed: {}", words.what, state),
                   std::string(words.effect), next};
  };
  if (change.with_both.size() > 1) {
    std::vector<std::string> groups;
    groups.reserve(change.with_both.size());
    for (const placement::Nodes& nodes : change.with_both)
      groups.push_back(nodes_text(nodes));
    return finding(fmt::format("the new one differs between {}", fmt::join(groups, " and ")),
                   fmt::format("make {} equal, and restart the nodes that had a wrong value",
                               words.new_settings));
  }
  if (!change.without_new.empty()) {
    const std::string nodes = nodes_text(change.without_new);
    placement::Nodes outdated;
    for (const NodeId node : change.without_new) {
      if (facts.with_one_secret_only.contains(node)) outdated.insert(node);
    }
    return finding(
        "the new one is missing on " + nodes,
        fmt::format("{}step 1 of 2 on {}: set {}, and restart one node at a time",
                    outdated.empty() ? "" : "upgrade " + nodes_text(outdated) + ", then ", nodes,
                    words.new_settings));
  }
  if (!change.unknown.empty()) {
    const std::string nodes = nodes_text(change.unknown);
    return finding(
        "there is no answer from " + nodes,
        fmt::format("step 1 of 2 on {}: start it with {}, and with this release. If it stays away, "
                    "go on with step 2 on the others",
                    nodes, words.new_settings));
  }
  const std::string nodes = nodes_text(change.with_both.front());
  return finding(
      "all nodes have the new one, and the old one still works on " + nodes,
      fmt::format("step 2 of 2 on {}: {}, and restart one node at a time", nodes, words.last_step));
}

void cluster_secret_changing(const Facts& facts, Findings& out) {
  if (!facts.cluster_secret.in_progress()) return;
  out.push_back(describe_change(
      facts.cluster_secret, facts,
      {"the cluster's secret", "cluster.new_secret",
       "move the value of cluster.new_secret to cluster.secret", kClientsNoticeNothing}));
}

void root_key_changing(const Facts& facts, Findings& out) {
  if (facts.new_access_key_is_taken) {
    out.push_back({"root's key is being changed: a user has a key named like auth.new_access_key",
                   "root's new key does not work, and step 2 would lock that user out",
                   "choose another auth.new_access_key, or delete the user's key"});
  } else if (facts.root_key.in_progress()) {
    out.push_back(describe_change(
        facts.root_key, facts,
        {"root's key", "auth.new_access_key or auth.new_secret_key",
         "when clients have the new key and older sessions may end, move the new values to "
         "auth.access_key and auth.secret_key",
         "each node accepts only the keys that it has"}));
  }
}

constexpr Rule kSecretRules[] = {
    {"cluster_secret_changing", Severity::kNotice, cluster_secret_changing},
    {"root_key_changing", Severity::kNotice, root_key_changing},
};

}  // namespace

std::span<const Rule> secret_rules() {
  return kSecretRules;
}

}  // namespace drumlin::node::health
