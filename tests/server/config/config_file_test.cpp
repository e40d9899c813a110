// server: the configuration from file, environment and flags.
#include "server/config/config_file.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace drumlin::server {
namespace {

std::string refusal(std::string_view text) {
  Settings settings;
  const Status status = apply_toml(text, "drumlin.toml", settings);
  EXPECT_EQ(status.code(), Code::kInvalidArgument) << text;
  return status.message();
}

TEST(ConfigFile, SizesAndTimesTakeAUnitInEverySource) {
  Settings settings;
  std::vector<std::string> unknown;
  ASSERT_TRUE(apply_toml("[limits]\nbody_bytes_in_flight = \"256MiB\"", "file", settings).ok());
  ASSERT_TRUE(
      apply_environment({{"DRUMLIN_CLUSTER_DEAD_AFTER_MS", "1h30m"}}, settings, unknown).ok());
  ASSERT_TRUE(apply_setting("limits.scrub_bytes_per_s", "1.5 MB/s", settings).ok());
  EXPECT_EQ(settings.config.limits.body_bytes_in_flight, 256U << 20U);
  EXPECT_EQ(settings.config.dead_after, 90min);
  EXPECT_EQ(settings.config.limits.scrub_bytes_per_s, 1'500'000U);
  for (const auto& [text, us] : {std::pair("250", 250U), std::pair("250us", 250U),
                                 std::pair("0.4ms", 400U), std::pair("1s5ms", 1'005'000U)}) {
    ASSERT_TRUE(apply_setting("storage.group_commit_wait_us", text, settings).ok()) << text;
    EXPECT_EQ(settings.config.wal_gather_us, us);
  }
}

TEST(ConfigFile, EverySizeAndTimeTakesAUnit) {
  for (const std::string& name : setting_names()) {
    Settings settings;
    if (name.ends_with("_days")) {
      EXPECT_TRUE(apply_setting(name, "7d", settings).ok()) << name;
      EXPECT_EQ(describe(settings).at(name), "7") << name;
    }
    const bool is_size = name.find("bytes") != std::string::npos;
    if (!is_size && !name.ends_with("_ms")) continue;
    EXPECT_TRUE(apply_setting(name, is_size ? "2KiB" : "2s", settings).ok()) << name;
    EXPECT_EQ(describe(settings).at(name), is_size ? "2048" : "2000") << name;
    EXPECT_FALSE(apply_setting(name, is_size ? "2s" : "2KiB", settings).ok()) << name;
  }
}

TEST(ConfigFile, AnInvalidAmountIsAnsweredWithWhatIsWanted) {
  Settings settings;
  const auto said = [&](const char* name, const char* value) {
    return apply_setting(name, value, settings).message();
  };
  EXPECT_EQ(said("storage.chunk_bytes", "4GiB"),
            "storage.chunk_bytes: \"4GiB\" is no size of up to 4294967295 bytes: give bytes, or a "
            "number with a unit, such as 64MiB or 1.5GB");
  EXPECT_EQ(said("timers.scrub_ms", "50d"),
            "timers.scrub_ms: \"50d\" is no time of up to 49d17h2m47s295ms: give milliseconds, or "
            "use the units d, h, m, s and ms, as in 30s or 1h30m");
  EXPECT_EQ(said("cluster.shards", "1k"),
            "cluster.shards: \"1k\" is no number from 0 to 4294967295");
  for (const char* text : {"", "MiB", "-1MiB", "1.5", "1MiB/s", "9EiB"})
    EXPECT_NE(said("storage.segment_bytes", text), "") << text;
  for (const char* text : {"", "s", "-1s", "1.5", "0.5ms", "5 minutes"})
    EXPECT_NE(said("limits.request_timeout_ms", text), "") << text;
  for (const char* text : {"", "us", "ms", "0.5us", "2h"})
    EXPECT_NE(said("storage.group_commit_wait_us", text), "") << text;
}

TEST(ConfigFile, AnOriginForBucketsLosesItsSlash) {
  Settings settings;
  settings.config.access_key = "root";
  settings.config.secret_key = "long enough";
  ASSERT_TRUE(apply_setting("server.bucket_cors_origins", "https://*.example/", settings).ok());
  ASSERT_TRUE(settings.config.validate().ok());
  EXPECT_EQ(settings.config.bucket_cors_origins, std::vector<std::string>{"https://*.example"});
}

TEST(ConfigFile, ReadsEverySection) {
  Settings settings;
  const Status status = apply_toml(R"(
[node]
id = 2
data = "/var/lib/drumlin"
listen = "10.1.2.3"
region = "eu-north-1"
[ports]
s3 = 9100
api = 9101
peer = 9102
[cluster]
name = "hill"
secret = "s3cret"
shards = 16
nodes = [
  {id = 1, peer = "10.1.2.2:9102"},
  {id = 2, peer = "10.1.2.3:9102", s3 = "10.1.2.3:9100", api = "[::1]:9101"},
]
[tls]
certificate = "/etc/cert.pem"
key = "/etc/key.pem"
[auth]
access_key = "access"
secret_key = "longenough"
metrics_token = "for the metrics"
[storage]
kv = "memory"
wal_segment_bytes = 1048576
[limits]
request_timeout_ms = 2500
[timers]
tick_ms = 20
election_ticks_min = 10
[log]
level = "debug"
)",
                                   "drumlin.toml", settings);
  ASSERT_TRUE(status.ok()) << status.message();
  const node::Config& config = settings.config;
  EXPECT_EQ(config.id, NodeId(2));
  EXPECT_EQ(settings.data_dir, "/var/lib/drumlin");
  EXPECT_EQ(config.listen, "10.1.2.3");
  EXPECT_EQ(config.region, "eu-north-1");
  EXPECT_EQ(config.s3_port, 9100);
  EXPECT_EQ(config.api_port, 9101);
  EXPECT_EQ(config.peer_port, 9102);
  EXPECT_EQ(config.cluster_name, "hill");
  EXPECT_EQ(config.cluster_secret, "s3cret");
  EXPECT_EQ(config.shards, 16u);
  EXPECT_EQ(config.tls_certificate, "/etc/cert.pem");
  EXPECT_EQ(config.tls_key, "/etc/key.pem");
  EXPECT_EQ(config.access_key, "access");
  EXPECT_EQ(config.secret_key, "longenough");
  EXPECT_EQ(config.metrics_token, "for the metrics");
  EXPECT_EQ(config.kv_engine, "memory");
  EXPECT_EQ(config.wal_segment_bytes, 1048576u);
  EXPECT_EQ(config.limits.request_timeout, 2500ms);
  EXPECT_EQ(config.timers.tick, 20ms);
  EXPECT_EQ(config.timers.election_ticks_min, 10u);
  EXPECT_EQ(config.log_level, "debug");
  ASSERT_EQ(config.members.size(), 2u);
  EXPECT_EQ(config.members[0].id, NodeId(1));
  EXPECT_EQ(config.members[0].peer, (Endpoint{"10.1.2.2", 9102}));
  EXPECT_EQ(config.members[0].s3, Endpoint());
  EXPECT_EQ(config.members[1].api, (Endpoint{"::1", 9101}));
}

TEST(ConfigFile, KeepsWhatIsNotNamed) {
  Settings settings;
  ASSERT_TRUE(apply_toml("", "drumlin.toml", settings).ok());
  ASSERT_TRUE(apply_toml("[ports]\ns3 = 9100\n", "drumlin.toml", settings).ok());
  EXPECT_EQ(settings.config.s3_port, 9100);
  EXPECT_EQ(settings.config.api_port, node::Config().api_port);
  EXPECT_EQ(settings.data_dir, Settings().data_dir);
}

TEST(ConfigFile, Lists) {
  Settings settings;
  const std::vector<std::string> two = {"s3.example.com", "localhost"};
  ASSERT_TRUE(apply_toml("[server]\ndomains = [\"s3.example.com\", \"localhost\"]\n",
                         "drumlin.toml", settings)
                  .ok());
  EXPECT_EQ(settings.config.domains, two);
  Settings again;
  ASSERT_TRUE(apply_toml(to_toml(settings), "again.toml", again).ok());
  EXPECT_EQ(again.config.domains, two);
  ASSERT_TRUE(apply_setting("server.domains", "localhost", settings).ok());
  EXPECT_EQ(settings.config.domains, std::vector<std::string>{"localhost"});
  ASSERT_TRUE(apply_setting("server.domains", " s3.example.com , localhost", settings).ok());
  EXPECT_EQ(settings.config.domains, two);
  ASSERT_TRUE(apply_toml("[server]\ndomains = []\n", "drumlin.toml", settings).ok());
  EXPECT_TRUE(settings.config.domains.empty());
  EXPECT_EQ(refusal("[server]\ndomains = [1]\n"),
            "drumlin.toml:2: server.domains: must be a list of texts without commas");
  settings.config.access_key = "access";
  settings.config.secret_key = "longenough";
  for (const char* wrong : {"*.example.com", "s3.example.com:9000", "10.1.2.3", "a..b"}) {
    settings.config.domains = {wrong};
    EXPECT_EQ(settings.config.validate().message(),
              "server.domains: \"" + std::string(wrong) + "\" is no host name");
  }
}

TEST(ConfigFile, NodesAsTables) {
  Settings settings;
  const Status status = apply_toml(
      "[[cluster.nodes]]\nid = 7\npeer = \"127.0.0.1:1\"\n"
      "[[cluster.nodes]]\nid = 8\npeer = \"127.0.0.1:2\"\n",
      "drumlin.toml", settings);
  ASSERT_TRUE(status.ok()) << status.message();
  ASSERT_EQ(settings.config.members.size(), 2u);
  EXPECT_EQ(settings.config.members[1].id, NodeId(8));
}

TEST(ConfigFile, NamesWhatItDoesNotKnowWithFileAndLine) {
  EXPECT_EQ(refusal("[ports]\ns3 = 1\nhttps = 2\n"),
            "drumlin.toml:3: unknown setting \"ports.https\"");
  EXPECT_EQ(refusal("\n[lgo]\nlevel = \"info\"\n"),
            "drumlin.toml:2: unknown section \"lgo\"; did you mean log?");
  EXPECT_EQ(refusal("[lgo]\n"), "drumlin.toml:1: unknown section \"lgo\"; did you mean log?")
      << "empty, but a mistake";
  EXPECT_EQ(refusal("[node]\n[node.deep]\nx = 1\n"),
            "drumlin.toml:2: unknown section \"node.deep\"");
  EXPECT_EQ(refusal("\nid = 1\n"), "drumlin.toml:2: \"id\" belongs into a [section]");
  EXPECT_EQ(refusal("[cluster]\nnodes = [{id = 1, peer = \"127.0.0.1:1\", pear = 2}]\n"),
            "drumlin.toml:2: cluster.nodes: unknown key \"pear\"; did you mean peer?");
}

TEST(ConfigFile, NamesBadValuesWithFileAndLine) {
  EXPECT_EQ(refusal("[ports]\ns3 = 65536\n"),
            "drumlin.toml:2: ports.s3: \"65536\" is no number from 0 to 65535");
  EXPECT_EQ(refusal("[ports]\ns3 = -1\n"),
            "drumlin.toml:2: ports.s3: \"-1\" is no number from 0 to 65535");
  EXPECT_EQ(refusal("[ports]\ns3 = true\n"),
            "drumlin.toml:2: ports.s3: \"true\" is no number from 0 to 65535");
  EXPECT_EQ(refusal("[node]\nregion = 2026-01-01\n"),
            "drumlin.toml:2: node.region: must be one text or number");
  EXPECT_EQ(refusal("[node]\nlisten = [\"a\"]\n"),
            "drumlin.toml:2: node.listen: must be one text or number");
  EXPECT_EQ(refusal("[cluster]\nnodes = 3\n"),
            "drumlin.toml:2: cluster.nodes: must be a list of tables");
  EXPECT_EQ(refusal("[cluster]\nnodes = [{id = 0, peer = \"127.0.0.1:1\"}]\n"),
            "drumlin.toml:2: cluster.nodes: every node needs an id of 1 or more");
  EXPECT_EQ(refusal("[cluster]\nnodes = [{id = 1}]\n"),
            "drumlin.toml:2: cluster.nodes: every node needs \"peer\"");
  EXPECT_EQ(refusal("[cluster]\nnodes = [{id = 1, peer = \"nowhere\"}]\n"),
            "drumlin.toml:2: not an address HOST:PORT: nowhere");
  EXPECT_TRUE(refusal("[node]\nid = \n").starts_with("drumlin.toml:2: ")) << "no TOML at all";
  EXPECT_TRUE(refusal("[node\n").starts_with("drumlin.toml:1: "));
}

TEST(ConfigFile, Environment) {
  Settings settings;
  ASSERT_TRUE(apply_toml("[ports]\ns3 = 9100\napi = 9200\n", "drumlin.toml", settings).ok());
  std::vector<std::string> unknown;
  const Status status = apply_environment({{"DRUMLIN_PORTS_S3", "9300"},
                                           {"DRUMLIN_LIMITS_REQUEST_TIMEOUT_MS", "7"},
                                           {"DRUMLIN_NODE_DATA", "/data"},
                                           {"DRUM", "roll"},
                                           {"PATH", "/bin"}},
                                          settings, unknown);
  ASSERT_TRUE(status.ok()) << status.message();
  EXPECT_EQ(settings.config.s3_port, 9300) << "the environment wins";
  EXPECT_EQ(settings.config.api_port, 9200);
  EXPECT_EQ(settings.config.limits.request_timeout, 7ms);
  EXPECT_EQ(settings.data_dir, "/data");

  EXPECT_TRUE(unknown.empty());
  EXPECT_EQ(apply_environment({{"DRUMLIN_PORTS_S3", "x"}}, settings, unknown).message(),
            "DRUMLIN_PORTS_S3: \"x\" is no number from 0 to 65535");
}

// What Kubernetes sets beside a service called drumlin, and a misspelt setting.
TEST(ConfigFile, NamesVariablesThatAreNoSettingAndGoesOn) {
  Settings settings;
  std::vector<std::string> unknown;
  const Status status = apply_environment({{"DRUMLIN_PORT", "tcp://10.0.0.1:9000"},
                                           {"DRUMLIN_PORT_S3", "1"},
                                           {"DRUMLIN_PORTS_S3", "9300"},
                                           {"DRUMLIN_SERVICE_HOST", "10.0.0.1"}},
                                          settings, unknown);
  ASSERT_TRUE(status.ok()) << status.message();
  EXPECT_EQ(unknown,
            (std::vector<std::string>{"DRUMLIN_PORT", "DRUMLIN_PORT_S3", "DRUMLIN_SERVICE_HOST"}));
  EXPECT_EQ(settings.config.s3_port, 9300) << "the others still count";
}

TEST(ConfigFile, Flags) {
  Settings settings;
  EXPECT_TRUE(apply_setting("auth.secret_key", "a=b,c", settings).ok());
  EXPECT_EQ(settings.config.secret_key, "a=b,c");
  EXPECT_EQ(apply_setting("auth.secret", "x", settings).to_string(),
            "invalid_argument: unknown setting \"auth.secret\"");
  EXPECT_EQ(apply_setting("cluster.shards", "", settings).to_string(),
            "invalid_argument: cluster.shards: \"\" is no number from 0 to 4294967295");
  EXPECT_EQ(settings.config.shards, node::Config().shards) << "untouched";
}

TEST(ConfigFile, DescribesEverythingButSecrets) {
  Settings settings;
  settings.config.cluster_secret = "hidden-one";
  settings.config.secret_key = "hidden-two";
  settings.config.metrics_token = "hidden-three";
  const auto described = describe(settings);
  EXPECT_EQ(described.at("ports.s3"), "9000");
  EXPECT_EQ(described.at("node.id"), "1");
  EXPECT_EQ(described.at("node.listen"), "\"127.0.0.1\"");
  EXPECT_EQ(described.at("timers.tick_ms"), "50");
  EXPECT_EQ(described.count("auth.secret_key"), 1u);
  EXPECT_EQ(described.count("cluster.secret"), 1u);
  for (const auto& [name, value] : described) {
    EXPECT_EQ(value.find("hidden"), std::string::npos) << name;
    EXPECT_NE(value, "") << name;
  }
}

TEST(ConfigFile, WhatItDescribesItTakes) {
  Settings odd;
  odd.config.region = "\"quoted\" \\ and\nbroken\x01";
  const auto described = describe(odd);
  Settings settings;
  std::string text;
  for (const auto& [name, value] : described) {
    if (value == "\"...\"") continue;
    const size_t dot = name.find('.');
    text += "[" + name.substr(0, dot) + "]\n" + name.substr(dot + 1) + " = " + value + "\n";
    const Status status = apply_toml(text, "drumlin.toml", settings);
    EXPECT_TRUE(status.ok()) << status.message();
    text.clear();
  }
  EXPECT_EQ(describe(settings), described);
}

}  // namespace
}  // namespace drumlin::server
