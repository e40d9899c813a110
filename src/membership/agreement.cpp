#include "membership/agreement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "auth/principal.h"
#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::membership {
namespace {

// Short, as the shards of a new cluster serve no newer features before all nodes have answered.
constexpr Duration kSettingsPollInterval = 100ms;
constexpr Duration kSettingsTimeout = 2s;

std::string digest_of_root_key(const std::string& under, const auth::Credentials& key) {
  std::string bytes;
  Writer writer(bytes);
  writer.bytes("root key");
  writer.bytes(key.access_key);
  writer.bytes(key.secret_key);
  return std::string(as_view(hmac_sha256(under, bytes)));
}

std::string digest_of_cluster_secret(const std::string& secret) {
  return std::string(as_view(hmac_sha256(secret, "drumlin digest of the secret")));
}

}  // namespace

Agreement::Agreement(Runtime& runtime, observe::Observer observer, const Config& config,
                     rpc::Nodes& nodes, std::function<uint64_t(NodeId)> run)
    : runtime_(runtime), observer_(observer), nodes_(nodes), run_(std::move(run)) {
  set_own(config);
  nodes.serve<GetSettings>([this](const GetSettings&) { return mine_; });
}

void Agreement::set_own(const Config& config) {
  const std::vector<std::string> secrets = config.cluster_secrets();
  const std::vector<auth::Credentials> keys = config.root_keys();
  const std::string key_ring = mine_.key_ring;
  mine_ = {config.region,
           digest_of_root_key(config.cluster_secret, keys.front()),
           auth::canonical_user_id(0, config.owner_key()),
           {digest_of_cluster_secret(secrets.front())},
           {digest_of_root_key({}, keys.front())}};
  if (secrets.size() > 1) mine_.cluster_secret.next = digest_of_cluster_secret(secrets.back());
  if (keys.size() > 1) mine_.root.next = digest_of_root_key({}, keys.back());
  mine_.access = std::string(config.strict ? "strict " : "") +
                 (config.own_keys ? "own_keys " : "") + config.account_id;
  by_root_key_.clear();
  for (const auth::Credentials& key : keys) {
    NodeSettings& values = by_root_key_[digest_of_root_key(config.cluster_secret, key)];
    values.owner = auth::canonical_user_id(0, key.access_key);
    values.root = {digest_of_root_key({}, key)};
  }
  mine_.level = config.feature_level;
  mine_.key_ring = key_ring;
}

void Agreement::infer_secrets(NodeSettings& values) const {
  values.cluster_secret = {mine_.cluster_secret.current};
  const auto known = by_root_key_.find(values.root_key);
  if (known == by_root_key_.end()) return;
  values.owner = known->second.owner;
  values.root = known->second.root;
}

void Agreement::hear(NodeId node, NodeSettings values) {
  if (values.one_secret_only) infer_secrets(values);
  levels_[node] = values.level;
  // Only one of the two differences is reported: another access key also gives another owner.
  if (values.root.shares_one_with(mine_.root)) {
    values.root_key = mine_.root_key;
  } else {
    values.owner = mine_.owner;
    // Peers with one key of root count together, also while their cluster secrets differ.
    for (const auto& [other, known] : others_) {
      if (other != node && values.root.shares_one_with(known.root) &&
          known.root_key != mine_.root_key) {
        values.root_key = known.root_key;
      }
    }
  }
  others_[node] = std::move(values);
  const std::string differs = differs_from(0);  // two nodes that differ: either may be wrong
  if (differs == logged_) return;
  logged_ = differs;
  if (differs.empty()) {
    observer_.log.info("node", "the settings of all nodes agree now", {});
  } else {
    observer_.log.error("node", "settings differ between nodes", {{"what", differs}});
  }
}

template <typename Field>
std::string Agreement::differing(Field field, const std::string& what, size_t more) const {
  std::map<std::string, std::vector<uint64_t>> by_value;
  by_value[mine_.*field].push_back(nodes_.self().value());
  for (const auto& [node, values] : others_)
    by_value[values.*field].push_back(node.value());
  const auto& same = by_value.at(mine_.*field);
  for (const auto& [value, nodes] : by_value) {
    if (value != mine_.*field && nodes.size() >= same.size() + more) {
      return fmt::format("{} here than on node{} {}", what, nodes.size() == 1 ? "" : "s",
                         fmt::join(nodes, ", "));
    }
  }
  return {};
}

std::optional<uint32_t> Agreement::level_of(NodeId node) const {
  const auto level = levels_.find(node);
  const auto asked = asked_.find(node);
  const bool current = asked != asked_.end() && asked->second == run_(node);
  // A stopped peer may return with another release.
  if (!nodes_.connected(node, rpc::Lane::kBulk) || !current) return std::nullopt;
  return level != levels_.end() ? level->second : 0;
}

std::string Agreement::differs() const {
  return differs_from(1);
}

std::string Agreement::differs_from(size_t more) const {
  std::vector<std::string> found{
      differing(&NodeSettings::region, "node.region is another", more),
      differing(&NodeSettings::root_key, "auth.access_key or auth.secret_key is another", more),
      differing(&NodeSettings::owner, "root's owner ID (auth.first_access_key) is another", more)};
  std::erase(found, "");
  return fmt::format("{}", fmt::join(found, "; "));
}

std::set<NodeId> Agreement::with_other_access_settings() const {
  std::set<NodeId> out;
  for (const auto& [node, values] : others_) {
    if (values.access != mine_.access) out.insert(node);
  }
  return out;
}

std::set<NodeId> Agreement::with_other_key_ring() const {
  std::set<NodeId> out;
  for (const auto& [node, values] : others_) {
    if (values.reports_key_ring && values.key_ring != mine_.key_ring) out.insert(node);
  }
  return out;
}

HeldSecrets Agreement::held(HeldSecret NodeSettings::*which) const {
  HeldSecrets out{{nodes_.self(), mine_.*which}};
  for (const NodeId node : nodes_.peers()) {
    const auto heard = others_.find(node);
    out[node] = heard == others_.end() ? std::nullopt : std::optional(heard->second.*which);
  }
  return out;
}

std::set<NodeId> Agreement::with_one_secret_only() const {
  std::set<NodeId> out;
  for (const auto& [node, values] : others_) {
    if (values.one_secret_only) out.insert(node);
  }
  return out;
}

bool Agreement::confirms_secrets() const {
  return std::ranges::all_of(nodes_.peers(), [this](NodeId node) {
    const auto heard = others_.find(node);
    return heard != others_.end() &&
           heard->second.cluster_secret.current == mine_.cluster_secret.current &&
           heard->second.root.current == mine_.root.current;
  });
}

void Agreement::run(Cancellation& stop) {
  do {
    std::erase_if(others_, [this](const auto& each) { return !nodes_.is_peer(each.first); });
    for (const NodeId node : nodes_.peers()) {
      const uint64_t run = run_(node);
      if (!nodes_.connected(node, rpc::Lane::kBulk) || asked_[node] == run) continue;
      auto answer = nodes_.call(node, GetSettings{}, after(runtime_.clock(), kSettingsTimeout));
      if (stop.cancelled()) return;
      // Release 7975b42 does not know the request.
      const bool has_none = answer.is(Code::kUnsupported) || answer.is(Code::kCorrupt);
      if (has_none) levels_.erase(node);
      if (answer.ok() || has_none) asked_[node] = run;
      if (answer.ok()) hear(node, std::move(*answer));
    }
  } while (runtime_.sleep_for(kSettingsPollInterval, &stop).ok());
}

}  // namespace drumlin::membership
