// A node starts on a spare machine with wrong settings: to join, or on a copy of a member's disk.
// Each start must end with an error that names the cause, and change neither cluster nor disk.
#include <fmt/format.h>

#include "base/hash/digest.h"
#include "node/parts.h"
#include "sim/cluster/node_hooks.h"
#include "sim/rocksdb/rocksdb.h"
#include "sim/workload/drills/drill_operator.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

class RefusalsDrill {
 public:
  explicit RefusalsDrill(DrillOperator& client)
      : client_(client),
        member_(client.rng.pick(client.nodes)),
        in_effect_(client.cluster.node(member_)->parts().config),
        spare_(client.world.add_machine(NodeId(kSpareMachine))) {}

  void run() {
    const NodeId last_id = client_.cluster.registry().last_id;
    try_files_and_addresses();
    try_settings_of_joins();
    try_credentials();
    client_.require(client_.cluster.registry().last_id == last_id, "a refused join has got an id");
    try_disk_of_member();
  }

 private:
  using Config = node::Config;
  using Edit = std::function<void(Config&)>;
  static constexpr uint64_t kSpareMachine = 200;

  Config on_spare() const {
    Config config = client_.cluster.config(member_);
    config.listen = spare_.ip();
    config.drives.clear();
    config.join = config.join_token = "";
    config.compression = "none";
    config.cluster_secret = in_effect_.cluster_secret;
    config.access_key = in_effect_.access_key;
    config.secret_key = in_effect_.secret_key;
    return config;
  }

  Config of_new_node() const {
    Config config = on_spare();
    config.id = NodeId();
    config.members.clear();
    config.joins = true;
    config.join = client_.cluster.config(member_).self().peer.to_string();
    return config;
  }

  std::string superblock() const {
    return spare_.disk().cache_read(wal::SuperblockStore::kPath, 0, SIZE_MAX);
  }

  // `only_files`: Node::check_files() instead of a start.
  void refuse(Config config, const Edit& edit, std::string_view cause, bool only_files = false) {
    edit(config);
    DRUMLIN_CHECK_OK(config.validate());
    const std::string before = superblock();
    const auto ended = std::make_shared<std::optional<Status>>();
    const auto main = [config, ended, only_files](Runtime& runtime) {
      node::Hooks hooks;
      hooks.open_rocksdb = [&runtime](const auto& options) {
        return open_rocksdb(runtime, options);
      };
      add_daemon_hooks(runtime, config, hooks);
      node::Node node(runtime, config, std::move(hooks));
      Cancellation never;
      *ended = only_files ? node.check_files() : node.run(never);
    };
    client_.world.at(client_.world.now(), [&machine = spare_, main] { machine.boot(main); });
    client_.await([&] { return ended->has_value() && !spare_.running(); },
                  fmt::format("a start is not refused with \"{}\"", cause), 45s);
    const std::string error = (*ended)->to_string();
    client_.require(has_text(error, cause), fmt::format("not \"{}\", but {}", cause, error));
    client_.require(superblock() == before, "a refused start has changed the disk: " + error);
  }

  void refuse_join(const Edit& edit, std::string_view cause) { refuse(of_new_node(), edit, cause); }

  void try_files_and_addresses() {
    const auto refuse_file = [&](const Edit& edit, std::string_view cause) {
      refuse(of_new_node(), edit, cause, client_.rng.chance(1, 2));
    };
    refuse_file([](Config& c) { c.key_file = "/absent"; }, "encryption.key_file");
    refuse_file([](Config& c) { c.key_file = file_with("name short"); }, "encryption.key_file");
    refuse_file([](Config& c) { c.key_file = file_with("# empty"); }, "has no key");
    refuse_file([](Config& c) { c.tls_certificate = c.tls_key = "/absent"; }, "/absent");
    const std::string url = "https://" + spare_.ip();
    refuse_file([&](Config& c) { c.transit_url = url + "/v1/transit"; }, "transit_token_file");
    refuse_file(
        [&](Config& c) {
          c.webhooks = {"receiver " + url};
          c.webhook_ca_file = file_with("no certificate");
        },
        "notifications.ca_file");
    refuse_join([&](Config& c) { c.audit_webhook = url; }, "notifications.ca_file");
    refuse_join([&](Config& c) { c.listen = client_.cluster.machine(member_).ip(); }, "ports.s3");
    refuse_join([&](Config& c) { c.listen = name_of_node(member_); }, "no address of this machine");
  }

  void try_settings_of_joins() {
    const std::string ring = "name " + base64_encode(as_view(sha256("key")));
    refuse_join([this](Config& c) { c.feature_level = in_effect_.feature_level - 1; },
                "feature level");
    refuse_join([](Config& c) { c.kv_engine = "memory"; }, "cannot be filled");
    refuse_join([&](Config& c) { c.key_file = file_with(ring); }, "encryption.key_file differs");
    refuse_join([](Config& c) { c.secret_key += "!"; }, "auth.secret_key differs");
    refuse_join([](Config& c) { c.advertise = "127.0.0.1"; }, "not all nodes could reach");
    refuse_join([&](Config& c) { c.id = NodeId(member_); }, "is not free");
    // A sole founder with an empty disk must find the cluster, and not found another.
    refuse_join(
        [](Config& c) {
          c.id = NodeId(1);
          c.joins = false;
          c.region = "another";
        },
        "node.region differs");
  }

  void refuse_token(const std::string& token, std::string_view cause) {
    refuse_join(
        [&](Config& c) {
          c.join_token = token;
          c.cluster_secret = c.access_key = c.secret_key = "";
        },
        cause);
  }

  bool has_changed() const { return in_effect_.enrolled && !client_.cluster.registry().is_fixed(); }

  void try_credentials() {
    refuse_token("mistyped", "48 hexadecimal digits");
    for (const uint32_t node : client_.nodes) {
      const std::string& token = client_.cluster.config(node).join_token;
      if (token.empty()) continue;
      // A token is derived from the secret.
      refuse_token(token, client_.plan.has(FaultKind::kChangeSecret) ? "the token"
                                                                     : "was used or has expired");
    }
    // Only one of these, because the first takes half a minute, and the others a second. A token
    // would let replicas move.
    const uint64_t roll = client_.rng.below(has_changed() ? 16 : 11);
    if (roll == 0) {
      refuse_join([&](Config& c) { c.join = client_.cluster.s3(member_).to_string(); },
                  "peer port");
    } else if (roll <= 5) {
      refuse_join([](Config& c) { c.cluster_secret = "of another cluster"; },
                  "cluster.secret is not");
    } else if (roll <= 10) {
      refuse_token(std::string(48, '1'), "the token is not of this cluster");
    } else {
      const std::string target = "/v1/cluster/tokens?lifetime=1";
      const auto is_refused = [&](const S3Answer& answer) {
        return answer.status == 409 && answer.body.contains("leaves the time in doubt");
      };
      if (time_may_be_in_doubt(client_.cluster) && is_refused(client_.api(member_, "POST", target)))
        return;
      const boost::json::value made = client_.json(member_, "POST", target);
      client_.pause(1600ms);
      refuse_token(made.at("token").as_string().c_str(), "was used or has expired");
    }
  }

  void try_disk_of_member() {
    spare_.disk().replace(client_.cluster.machine(member_).disk().image());
    const auto refuse_start = [&](const Edit& edit, std::string_view cause) {
      refuse(on_spare(), edit, cause);
    };
    refuse_start(
        [](Config& c) {
          c.id = NodeId(kSpareMachine);
          c.members.clear();
        },
        fmt::format("belongs to node {},", member_));
    refuse_start([](Config& c) { c.kv_engine = c.kv_engine == "file" ? "rocksdb" : "file"; },
                 "was made with storage.kv");
    refuse_start([](Config& c) { c.new_access_key = c.first_access_key = "ANOTHER"; },
                 "auth.first_access_key");
    if (member_ > client_.plan.founders()) return;
    refuse_start([](Config& c) { ++c.shards; }, "cluster.shards");
    if (has_changed()) return;
    refuse_start([](Config& c) { c.cluster_secret = c.new_cluster_secret = "of another cluster"; },
                 "belongs to another cluster");
    refuse_join([](Config& /*c*/) {}, "only an empty one can join");
  }

  DrillOperator& client_;
  const uint32_t member_;
  const Config in_effect_;  // on the member
  Machine& spare_;
};

}  // namespace

void refusals_drill(DrillOperator& client) {
  RefusalsDrill(client).run();
}

}  // namespace drumlin::sim
