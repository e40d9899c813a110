// One node of a cluster with data gets a key ring, a key server, an audit webhook and a declared
// set-up. Then its ring is rotated, and finally replaced by a wrong one. See "Encryption" in
// docs/S3.md.
#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "sim/cluster/node_hooks.h"
#include "sim/runtime/process.h"
#include "sim/workload/drills/drill_operator.h"
#include "sim/workload/drills/mock_services.h"
#include "sim/workload/names.h"

namespace drumlin::sim {
namespace {

std::string ring_line(std::string_view name, std::string_view material) {
  return fmt::format("{} {}\n", name, base64_encode(as_view(sha256(material))));
}

class ServicesDrill {
 public:
  explicit ServicesDrill(DrillOperator& client)
      : client_(client),
        node_(client.rng.pick(client.nodes)),
        other_(node_ == client.nodes.front() ? client.nodes.back() : client.nodes.front()),
        config_(client.cluster.edit_config(node_)),
        bytes_(client.rng.log_uniform(1, 40'000)),
        services_(MockServices::start(client.runtime, kPort, client.rng.stream("services"))) {}

  void run() {
    client_.await([&] { return client_.s3(node_, "PUT", "/vault").ok() || exists(); }, "no bucket");
    write(200, "own", kByRing);
    write_before_key_server();
    add_services();
    check_setup();
    // A node with a ring still needs the cluster's own key for older objects.
    read("own");
    write(200, "old", kByRing);
    read("old");
    rename_earlier_object();
    check_key_server();
    check_other_node();
    check_recent_log();
    client_.await([&] { return has_text(services_->audit_lines, R"("resource":"vault/named")"); },
                  "the audit webhook lacks a change");
    rotate_ring();
    use_wrong_settings();
  }

 private:
  using Mode = MockServices::Mode;
  static constexpr uint16_t kPort = 8200;
  static constexpr std::string_view kByRing = "AES256";
  static constexpr std::string_view kByServer = "aws:kms";
  static constexpr std::string_view kWebhookToken = "token-of-the-audit-webhook";

  bool exists() const { return client_.last.code == "BucketAlreadyOwnedByYou"; }

  void write(int status, const std::string& key, std::string_view encryption,
             std::string_view key_id = {}) {
    http::Headers headers;
    headers.append("x-amz-server-side-encryption", encryption);
    if (!key_id.empty()) headers.append("x-amz-server-side-encryption-aws-kms-key-id", key_id);
    client_.expect_s3(status, node_, "PUT", "/vault/" + key, body_of(key, bytes_), headers);
  }
  void read(const std::string& key) {
    client_.expect_s3(200, node_, "GET", "/vault/" + key);
    client_.require(client_.last.body == body_of(key, bytes_), "an object has other bytes");
  }
  void lacks_key(uint32_t node, const std::string& key) {
    client_.expect_s3(400, node, "GET", "/vault/" + key);
    client_.require(client_.last.code == "KMS.NotFoundException", "a missing key is not named");
  }

  void write_before_key_server() {
    http::Headers headers;
    headers.append("x-amz-server-side-encryption", kByServer);
    headers.append("x-amz-server-side-encryption-aws-kms-key-id", MockServices::kUnknownKey);
    client_.expect_s3(200, node_, "PUT", "/vault/earlier", "text", headers);
  }

  // The object stays with the ring, because the server has no key of its name.
  void rename_earlier_object() {
    http::Headers headers;
    headers.append("x-amz-rename-source", "/vault/earlier");
    client_.await(
        [&] {
          client_.s3(node_, "PUT", "/vault/renamed?renameObject", {}, headers);
          client_.require(!client_.last.code.starts_with("KMS."), "a rename asks the key server");
          return client_.s3(node_, "GET", "/vault/renamed").body == "text";
        },
        "an object from before the key server cannot be renamed");
  }

  void add_services() {
    const std::string address =
        fmt::format("{}:{}", static_cast<Process&>(client_.runtime).host().ip, kPort);
    config_.key_file = file_with(ring_line("old", "old"));
    config_.transit_url = "http://" + address + "/v1/transit";
    config_.transit_token_file = file_with(MockServices::kToken);
    config_.audit_webhook = fmt::format("http://{}/audit token={}", address, kWebhookToken);
    config_.own_keys = !config_.own_keys;
    config_.log_level = "info";
    // The proxy of the environment may be meant for other programs, and must not stop the node.
    config_.client_variables["HTTPS_PROXY"] =
        (client_.rng.chance(1, 2) ? "http://" : "socks5://") + address;
    client_.restart(node_);
  }

  void check_setup() {
    const auto said_ready = [&] {
      return client_.world.chaos().probes().contains("sim.said_ready");
    };
    client_.await(
        [&] {
          client_.api(node_, "GET", "/health/ready");
          client_.require(!client_.last.ok() && !said_ready(),
                          "ready before the set-up is applied");
          return has_text(client_.last.body, kSetupError);
        },
        "readiness does not name the error of the set-up");
    client_.await(said_ready, "the node never announces that it is ready");
    client_.expect_api(200, node_, "GET", "/health/ready");
  }

  void check_key_server() {
    write(200, "default", kByServer);
    write(200, "named", kByServer, "another");
    write(400, "named", kByServer, MockServices::kUnknownKey);
    for (const Mode mode : {Mode::kSealed, Mode::kReturnsOtherKeys}) {
      services_->mode = mode;
      client_.expect_s3(503, node_, "GET", "/vault/default");
      client_.require(has_text(client_.last.body, "key server"), "the key server is not named");
    }
    services_->mode = Mode::kDenies;
    lacks_key(node_, "default");
    write(400, "default", kByServer);
    client_.expect_s3(200, node_, "HEAD", "/vault/default");
    read("old");
    services_->mode = Mode::kSound;
    read("default");
    read("named");
    client_.require(!client_.condition(node_, "key_server_token_expires").empty(),
                    "no warning of a token that expires");
  }

  void check_other_node() {
    if (other_ == node_) return;
    lacks_key(other_, "old");
    lacks_key(other_, "default");
    client_.await([&] { return !client_.condition(other_, "access_settings_differ").empty(); },
                  "no warning of another auth.own_keys");
  }

  void check_recent_log() {
    node::Node& node = *client_.cluster.node(node_);
    client_.cluster.machine(node_).runtime().spawn("signal", [&node] { node.reload(); });
    client_.json(node_, "GET", "/v1/health/bundle");
    const std::string& bundle = client_.last.body;
    client_.require(has_text(bundle, "no certificate to reload"), "the bundle lacks a log line");
    client_.require(!has_text(bundle, kWebhookToken), "the bundle has the token of a webhook");
  }

  void rotate_ring() {
    config_.key_file = file_with(ring_line("new", "new") + ring_line("old", "old"));
    config_.audit_webhook.clear();
    client_.restart(node_);
    // Without an audit log, the file would count as a leak.
    client_.cluster.machine(node_).disk().remove("audit.head").ignore();
    write(200, "new", kByRing);
    for (const char* const key : {"own", "old", "new", "named"})
      read(key);
  }

  void use_wrong_settings() {
    config_.key_file = file_with(ring_line("new", "mistyped"));
    config_.transit_url = config_.transit_token_file = "";
    config_.access_key = client_.keys.access_key;
    config_.secret_key = client_.keys.secret_key = "a mistyped secret key";
    client_.restart(node_);
    lacks_key(node_, "old");
    lacks_key(node_, "new");
    read("own");
    // Of two nodes that differ, either may be wrong.
    if (client_.nodes.size() < 3) return;
    client_.await(
        [&] {
          return has_text(client_.api(node_, "GET", "/health/ready").body, "auth.secret_key");
        },
        "readiness does not name a key of root that differs from that of the other nodes");
  }

  DrillOperator& client_;
  const uint32_t node_;
  const uint32_t other_;  // the same, if there is no other
  node::Config& config_;
  const size_t bytes_;  // of each object
  const std::shared_ptr<MockServices> services_;
};

}  // namespace

void services_drill(DrillOperator& client) {
  ServicesDrill(client).run();
}

}  // namespace drumlin::sim
