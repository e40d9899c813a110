#include "node/agreement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "replica/transport/wire.h"

namespace drumlin::node {
namespace {

// Short, as the shards of a new cluster serve no newer features before all nodes have answered.
constexpr Duration kSettingsPollInterval = 100ms;
constexpr Duration kSettingsTimeout = 2s;

}  // namespace

Agreement::Agreement(Runtime& runtime, observe::Observer observer, const Config& config,
                     const PeerSet& peers, std::function<uint64_t(NodeId)> run)
    : runtime_(runtime),
      observer_(observer),
      self_(config.id),
      peers_(peers),
      run_(std::move(run)) {
  set_own(config);
}

void Agreement::set_own(const Config& config) {
  ours_.clear();
  std::string root;
  Writer writer(root);
  writer.bytes("root key");
  writer.bytes(config.access_key);
  writer.bytes(config.secret_key);
  mine_ = {config.region, std::string(as_view(hmac_sha256(config.cluster_secret, root)))};
  Writer out(ours_);
  out.bytes(mine_.region);
  out.bytes(mine_.root_key);
  out.u32(config.feature_level);
}

void Agreement::hear(NodeId node, std::string_view theirs) {
  levels_.erase(node);  // the node may run another release now
  Reader in(theirs);
  Values values;
  values.region = in.bytes();
  values.root_key = in.bytes();
  if (!in.ok()) return;
  levels_[node] = in.remaining() >= sizeof(uint32_t)
                      ? in.u32()
                      : 0;  // a later release may append further fields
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
  by_value[mine_.*field].push_back(self_.value());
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
  const rpc::Peer* const peer = peers_.find(node);
  const bool runs = peer != nullptr && peer->connected(rpc::Lane::kBulk);
  if (!runs || !current) return std::nullopt;
  return level != levels_.end() ? level->second : 0;
}

std::string Agreement::differs() const {
  return differs_from(1);
}

std::string Agreement::differs_from(size_t more) const {
  const std::string region = differing(&Values::region, "node.region is another", more);
  const std::string key =
      differing(&Values::root_key, "auth.access_key or auth.secret_key is another", more);
  return region + (region.empty() || key.empty() ? "" : "; ") + key;
}

void Agreement::run(Cancellation& stop) {
  do {
    std::erase_if(others_, [this](const auto& each) { return peers_.find(each.first) == nullptr; });
    for (rpc::Peer* const peer : peers_.all()) {
      const uint64_t run = run_(peer->node());
      if (!peer->connected(rpc::Lane::kBulk) || asked_[peer->node()] == run) continue;
      const auto answer =
          peer->call(replica::kSettings, {}, after(runtime_.clock(), kSettingsTimeout));
      if (stop.cancelled()) return;
      if (answer.ok()) hear(peer->node(), answer->view());
      // Release 7975b42 does not know the request.
      if (answer.is(Code::kUnsupported)) levels_.erase(peer->node());
      if (answer.ok() || answer.is(Code::kUnsupported)) asked_[peer->node()] = run;
    }
  } while (runtime_.sleep_for(kSettingsPollInterval, &stop).ok());
}

}  // namespace drumlin::node
