// The cluster's secret and root's key are changed together, as docs/SECRETS.md says. After each
// restart, health must name the next step, and each node must accept exactly the keys that it has.
#include <fmt/format.h>

#include <optional>
#include <set>
#include <span>

#include "node/health/condition.h"
#include "sim/workload/drills/drill_operator.h"

namespace drumlin::sim {
namespace {

class SecretsDrill {
 public:
  explicit SecretsDrill(DrillOperator& client) : client_(client), order_(client.nodes) {
    client.rng.shuffle(order_);
    const uint64_t halves = client.rng.below(3);
    if (halves != 0) new_key_.access_key = "SUCCESSOR";
    if (halves != 1) new_key_.secret_key = "the next secret key";
  }

  void run() {
    const std::string owner = owner_id();
    client_.await([&] { return client_.api(order_[0], "PUT", "/v1/kv/rotated").ok(); },
                  "no namespace");
    first_round();
    if (order_.size() > 1 && client_.rng.chance(1, 2)) use_both_keys_in_an_outage();
    client_.keys = new_key_;
    second_round();
    forget_settings();
    client_.require(owner_id() == owner, "root's owner ID has changed");
    client_.world.chaos().reached("sim.root_key_changed");
  }

 private:
  static constexpr std::string_view kNewSecret = "the secret after the drill";

  std::string owner_id() {
    client_.expect_s3(200, order_.back(), "GET", "/");
    return xml_elements(client_.last.body, "ID").at(0);
  }

  // The nodes from this place in the order on, as conditions name them.
  std::string nodes_from(size_t first) const {
    std::set<NodeId> nodes;
    for (size_t i = first; i < order_.size(); ++i)
      nodes.insert(NodeId(order_[i]));
    return node::health::nodes_text(nodes);
  }

  void await_advice(uint32_t node, const std::string& advice) {
    for (const char* const id : {"cluster_secret_changing", "root_key_changing"}) {
      client_.await([&] { return has_text(client_.condition(node, id), advice); },
                    fmt::format("{} does not say \"{}\"", id, advice));
    }
  }

  void check_key(uint32_t node, const auth::Credentials& key, bool works) {
    const auth::Credentials usual = std::exchange(client_.keys, key);
    client_.expect_api(works ? 200 : 401, node, "GET", "/v1/status");
    client_.expect_s3(works ? 200 : 403, node, "GET", "/");
    client_.keys = usual;
  }

  // Nodes of neighbouring steps must work together.
  void write_and_read(uint32_t node) {
    const std::string value = std::to_string(writes_++);
    client_.expect_api(204, node, "PUT", "/v1/kv/rotated/key", value);
    client_.expect_api(200, client_.rng.pick(order_), "GET", "/v1/kv/rotated/key");
    client_.require(client_.last.body == value, "a read does not see the last write");
  }

  void add_new_values(uint32_t node, std::string_view typo) {
    node::Config& config = client_.cluster.edit_config(node);
    config.new_cluster_secret = std::string(kNewSecret).append(typo);
    config.new_secret_key = new_key_.secret_key + std::string(typo);
    if (new_key_.access_key == old_key_.access_key) return;
    config.new_access_key = new_key_.access_key;
    config.first_access_key = old_key_.access_key;
  }

  void first_round() {
    for (size_t i = 0; i < order_.size(); ++i) {
      const uint32_t node = order_[i];
      const bool is_last = i + 1 == order_.size();
      check_key(node, new_key_, false);
      if (i == 1 && client_.rng.chance(1, 4)) {
        add_new_values(node, "!");
        client_.restart(node);
        await_advice(order_[0], "differs between");
      }
      add_new_values(node, "");
      client_.stop(node);
      if (i == 0 && !is_last && !client_.is_dispensable(order_.back(), node)) {
        client_.require(client_.api(order_.back(), "GET", "/health/can-stop").status == 503,
                        "a node may stop although a shard would lose its majority");
      }
      if (is_last && i > 0 && client_.rng.chance(1, 4)) {
        client_.restart(order_[0]);
        await_advice(order_[0], "no answer from " + nodes_from(i));
      }
      client_.start(node);
      if (i == 0) client_.expect_api(200, node, "GET", "/health/caught-up");
      await_advice(order_[0], is_last ? "step 2 of 2 on " + nodes_from(0) + ":"
                                      : "step 1 of 2 on " + nodes_from(i + 1) + ":");
      check_key(node, old_key_, true);
      check_key(node, new_key_, true);
      write_and_read(node);
    }
  }

  // Root's key is for emergencies, so neither may wait for shard 0.
  void use_both_keys_in_an_outage() {
    const auto others = std::span(order_).subspan(1);
    for (const uint32_t node : others)
      client_.stop(node);
    client_.pause(1s);  // until the table of users is outdated
    const auto time_with = [&](const auth::Credentials& key) {
      client_.keys = key;
      const Instant asked = client_.world.now();
      const bool is_served = client_.api(order_[0], "GET", "/v1/status").ok();
      return is_served ? std::optional(client_.world.now() - asked) : std::nullopt;
    };
    const auto with_new = time_with(new_key_);
    const auto with_old = time_with(old_key_);
    // A request's timeout is 4 s.
    client_.require(!with_new || !with_old || *with_new < *with_old + 3s,
                    "root's new key waits for shard 0");
    for (const uint32_t node : others)
      client_.start(node);
    write_and_read(order_[0]);
  }

  void second_round() {
    for (size_t i = 0; i < order_.size(); ++i) {
      const uint32_t node = order_[i];
      await_advice(order_.back(), "step 2 of 2 on " + nodes_from(i) + ":");
      node::Config& config = client_.cluster.edit_config(node);
      config.cluster_secret = std::exchange(config.new_cluster_secret, {});
      config.access_key = new_key_.access_key;
      config.secret_key = new_key_.secret_key;
      config.new_access_key = config.new_secret_key = "";
      client_.restart(node);
      check_key(node, old_key_, false);
      write_and_read(node);
    }
    client_.await(
        [&] {
          client_.json(order_[0], "GET", "/v1/health");
          return !has_text(client_.last.body, "_changing") &&
                 !has_text(client_.last.body, "settings_differ");
        },
        "health still reports a change of secrets");
  }

  // A node that has joined keeps the new values in its data directory.
  void forget_settings() {
    const uint32_t node = client_.nodes.back();
    node::Config& config = client_.cluster.edit_config(node);
    if (!config.joins) return;
    client_.pause(1s);  // until it has heard from all nodes
    config.cluster_secret = config.access_key = config.secret_key = config.first_access_key = "";
    client_.restart(node);
    check_key(node, old_key_, false);
    write_and_read(node);
  }

  DrillOperator& client_;
  std::vector<uint32_t> order_;
  const auth::Credentials old_key_ = client_.keys;
  auth::Credentials new_key_ = client_.keys;
  uint32_t writes_ = 0;
};

}  // namespace

void secrets_drill(DrillOperator& client) {
  SecretsDrill(client).run();
}

}  // namespace drumlin::sim
