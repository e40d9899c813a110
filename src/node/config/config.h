// The configuration of one node. server/ fills it from a TOML file, DRUMLIN_* environment variables
// and flags, in that order of increasing weight; the simulator fills it from a plan.
//
// Its fields are the rows of settings.inc.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "auth/credentials.h"
#include "base/status.h"
#include "base/strong_id.h"
#include "base/time.h"
#include "rpc/identity.h"
#include "runtime/network.h"
#include "shard/features.h"
#include "shard/packs/limits.h"

namespace drumlin::node {

inline constexpr size_t kObjectBytes = 8u << 20;  // the limit of an object's size, plus one byte

struct Member {
  NodeId id;
  Endpoint peer;  // address for other nodes
  Endpoint s3;    // for people: shown by `admin status`
  Endpoint api;
};

// Whether the host is an address, or "localhost", that only this machine can reach.
bool is_loopback(const std::string& host);
// Whether the host stands for all addresses of this machine.
bool is_wildcard(const std::string& host);

#define DRUMLIN_SETTING_FIELD(name, type, field, ...) type field{};

struct Limits {
  Limits();

#define LIMIT DRUMLIN_SETTING_FIELD
#include "node/config/settings.inc"

  // Not a setting: the file descriptors that S3 connections and watchers have together. 0: enough.
  size_t shared_files = 0;
  size_t partial_files = 2048;  // of large bodies and fragments that are being written

  // body_bytes_per_user, with its default resolved.
  size_t user_body_bytes() const;
};

struct Timers {
  Timers();

#define TIMER DRUMLIN_SETTING_FIELD
#include "node/config/settings.inc"
};

struct Config {
  Config();

#define SETTING DRUMLIN_SETTING_FIELD
#include "node/config/settings.inc"

  Limits limits;
  Timers timers;

  // Not settings.
  // The environment's variables for clients of other servers: *_PROXY and AWS_*.
  std::map<std::string, std::string> client_variables;
  std::string kv_path;  // directory of the engine's files on this machine (rocksdb)
  // Bodies stay in the log only while their entries are this percentage of it: wal::Wal::lend().
  uint32_t write_once_percent = 87;
  // Whether the replicas of a new cluster move by themselves. False for simulated plans whose
  // faults were chosen for the founders' table.
  bool moves_replicas = true;
  shard::PackLimits packs;
  // Otherwise the whole copies of large bodies are rows of the key-value store.
  bool keeps_copies_in_files() const {
    return kv_engine == "segment" && compression == "none";
  }
  // With `join`: this node asks for an id, which is node.id if that is not 0.
  bool joins = false;
  // Only for a node on one of several drives (node/machine.h): the API port of the whole machine.
  // Its peer port is then on loopback.
  uint16_t machine_api_port = 0;
  bool is_drive_of_machine() const {
    return machine_api_port != 0;
  }

  // What a node of a cluster that can change takes from its disk: see membership/enrollment.h.
  // `members` are then the present nodes.
  struct Enrolled {
    rpc::ClusterId cluster_id{};
    NodeId last_id;
    std::string founders;    // the encoded placement::ShardTable
    std::string enrollment;  // as in the superblock at the start
  };
  std::optional<Enrolled> enrolled;

  // kInvalidArgument with a message for the operator. Fills `members` when empty.
  Status validate();
  // The addresses of this node, whether or not it has an id yet.
  Member self() const;
  size_t replication() const {
    return members.size() < 3 ? members.size() : 3;
  }
  // Digest of the cluster's identity: name, secret, shards, node ids.
  rpc::ClusterId cluster_id() const;
  // That of a cluster that these nodes found with this secret.
  rpc::ClusterId id_of_founders(const std::string& secret,
                                const std::vector<Member>& founders) const;

  // The current one, and the new one if that is another.
  std::vector<std::string> cluster_secrets() const;
  std::vector<auth::Credentials> root_keys() const;
  // The access key from which root's owner ID derives.
  const std::string& owner_key() const {
    return first_access_key.empty() ? access_key : first_access_key;
  }
};

#undef DRUMLIN_SETTING_FIELD

}  // namespace drumlin::node
