// server: a node's settings, read from the files in a directory.
#include "server/config/sources.h"

#include <gtest/gtest.h>

#include "host/files/data_dir.h"
#include "host/operator.h"
#include "server/config/local_dir.h"
#include "server/config/running_node.h"
#include "tests/host/fixture.h"

namespace drumlin::server {
namespace {

struct SourcesTest : ::testing::Test {
  std::string write(const std::string& name, std::string_view text) {
    std::string path = directory / name;
    EXPECT_TRUE(host::write_private_file(path, text, host::Existing::kReplace).ok());
    return path;
  }
  host::test::TempDir directory;
};

// Such files are older than host names in cluster.nodes.
TEST_F(SourcesTest, NodeOneMayCallItselfLocalhost) {
  Sources sources;
  sources.config_file = write("drumlin.toml", R"(
[cluster]
nodes = [{id = 1, peer = "localhost:9002"}, {id = 2, peer = "10.0.0.2:9002"}]
[auth]
access_key = "access"
secret_key = "long enough"
)");
  Settings settings;
  const Status read = read_settings(sources, Role::kNode, settings);
  ASSERT_TRUE(read.ok()) << read.message();
  EXPECT_EQ(settings.config.id, NodeId(1));
}

TEST_F(SourcesTest, ALocalNodeKeepsItsFixedSettings) {
  write("keys.json",
        R"({"access_key": "A", "secret_key": "long enough", "cluster_secret": "C", "nodes": 1})");
  write("node-1.toml", R"(
[node]
id = 3
[cluster]
name = "hill"
secret = "given once"
shards = 8
[storage]
kv = "file"
)");
  Settings given;
  given.data_dir = directory.path();
  const auto before = local_settings(given);
  ASSERT_TRUE(before.ok() && before->has_value());
  EXPECT_EQ((*before)->config.cluster_secret, "C") << "there are no data yet";

  write("node-1/superblock", "");
  const auto local = local_settings(given);
  ASSERT_TRUE(local.ok() && local->has_value());
  const node::Config& config = (*local)->config;
  EXPECT_EQ(config.id, NodeId(3));
  EXPECT_EQ(config.cluster_name, "hill");
  EXPECT_EQ(config.cluster_secret, "given once");
  EXPECT_EQ(config.shards, 8u);
  EXPECT_EQ(config.kv_engine, "file");
}

struct ClientSources : SourcesTest {
  // As a node that listens on all addresses, from port 7000.
  static host::DataDir run_node(const std::string& data) {
    Settings node;
    node.config.listen = "0.0.0.0";
    node.config.s3_port = 7000;
    node.config.api_port = 7001;
    node.config.peer_port = 7002;
    host::DataDir dir = host::open_data_dir(data).value();
    host::leave_note(dir, note_for_clients(node));
    return dir;
  }

  std::string asked(Sources sources = {}) {
    sources.data = directory.path();
    sources.set = {"auth.access_key=A", "auth.secret_key=long enough"};
    Settings settings;
    const Status read = read_settings(sources, Role::kClient, settings);
    EXPECT_TRUE(read.ok()) << read.message();
    if (!settings.no_node.ok()) return "nobody";
    return Endpoint{settings.config.listen, settings.config.api_port}.to_string();
  }
};

TEST_F(ClientSources, OnlyANodeThatRunsOnTheDirectoryIsAsked) {
  EXPECT_EQ(asked(), "nobody");
  {
    const host::DataDir running = run_node(directory.path());
    EXPECT_EQ(asked(), "0.0.0.0:7001");
  }
  EXPECT_EQ(asked(), "nobody");
  EXPECT_EQ(asked({.port = 8000}), "127.0.0.1:8001");
}

TEST_F(ClientSources, ALocalNodeIsFoundWithKeysOfOnesOwn) {
  const host::DataDir running = run_node(directory / "node-1");
  EXPECT_EQ(asked(), "0.0.0.0:7001");
}

TEST_F(ClientSources, AnotherAddressMeansAnotherNode) {
  const host::DataDir running = run_node(directory.path());
  EXPECT_EQ(asked({.listen = "127.0.0.1"}), "127.0.0.1:7001");
  EXPECT_EQ(asked({.listen = "192.0.2.1"}), "192.0.2.1:9001");
  EXPECT_EQ(asked({.port = 8000}), "127.0.0.1:8001");
}

TEST_F(ClientSources, AnUnmountedDriveDoesNotMeanTheNodeAtTheMachinesPort) {
  const std::string file = write("drumlin.toml", R"(
[node]
listen = "0.0.0.0"
directories = ["/mnt/d{1...4}"]
)");
  EXPECT_EQ(asked({.config_file = file}), "nobody");
}

TEST_F(ClientSources, ANodeOfAnEarlierReleaseIsAskedAtTheUsualPort) {
  const host::DataDir running = host::open_data_dir(directory.path()).value();
  EXPECT_EQ(asked(), "127.0.0.1:9001");
}

}  // namespace
}  // namespace drumlin::server
