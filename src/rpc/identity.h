// Identities that nodes present to each other.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "runtime/runtime.h"

namespace drumlin::rpc {

using ClusterId = std::array<unsigned char, 16>;

// Position of a disk: how much durable data it has. The numbers decrease only if the disk has lost
// synced data.
struct DiskPosition {
  uint64_t lsn = 0;    // the log is durable up to here
  uint64_t votes = 0;  // number of durable changes of hard state
  bool operator==(const DiskPosition&) const = default;
};

// Makes TLS of a stream of the first reactor, under a key that both sides know. Does not yield.
using Encrypt = std::function<std::unique_ptr<Stream>(
    Runtime& reactor, std::unique_ptr<Stream> below, std::string key, bool accepting)>;

// Our identity. Only the first registry changes it.
struct Identity {
  ClusterId cluster_id{};
  NodeId node;
  uint64_t incarnation = 0;  // of our disk: drawn once, when it was formatted
  uint64_t boot = 0;         // counts the starts of this node on this disk
  // Random number of this process; tells two runs with the same boot counter apart.
  uint64_t run = 0;
  // Runs of the previous boots on this disk, the latest first, as many as are recorded. A restored
  // disk that was restarted often may have the expected boot counter, but not these runs.
  std::vector<uint64_t> earlier_runs;
  DiskPosition found;         // position when this boot began
  std::string secret;         // cluster.secret; empty: frames carry checksums but no MAC
  Encrypt encrypt = nullptr;  // null: connections are not encrypted
  // While the secret is being changed: preferred with peers that have it too. Empty: none.
  std::string new_secret = {};
  // The founders derive the cluster's id from the secret, so a peer may know it by one of these.
  std::vector<ClusterId> other_cluster_ids = {};
};

// What a node says of its place in the cluster. Releases up to 0.2.0 say nothing.
struct Standing {
  enum class Disk : uint8_t { kUnknown, kFresh, kMember };  // a fresh one has never taken part
  Disk disk = Disk::kUnknown;
  uint64_t registry = 0;  // the version of its copy; 0: that names no disks
  bool operator==(const Standing&) const = default;
};

// A peer as its handshake presents it.
struct PeerIdentity {
  NodeId node;
  uint64_t incarnation = 0;
  uint64_t boot = 0;
  uint64_t run = 0;
  std::vector<uint64_t> earlier_runs;
  DiskPosition found;  // when the boot began: no earlier boot was ever further. Wal::found()
  DiskPosition disk;   // at the time of the handshake
  Standing standing = {};
  bool operator==(const PeerIdentity&) const = default;
};

// The decision about a peer that wants to connect.
struct Judgement {
  Status status;
  // Refused because a later boot of the same disk is recorded here: the peer must stop.
  bool outdated = false;
};

// Decides which peers are accepted; asked in every handshake, after the peer has proven the secret.
class PeerAdmission {
 public:
  virtual ~PeerAdmission() = default;
  // The present position of our own disk. Does not yield.
  virtual DiskPosition position() const = 0;
  virtual Standing standing() const { return {}; }  // our own; does not yield
  // Non-OK (kRefused) if the cluster has no such node. Does not yield.
  virtual Status check_member(NodeId node) const = 0;
  // kRefused if we know the peer with another disk, or a later boot of this one. If it returns OK,
  // the peer's incarnation, boot and run are durable here. May yield.
  virtual Judgement admit(const PeerIdentity& peer) = 0;
  // False once a later boot of the peer was admitted: messages of this boot are dropped, and its
  // connections are closed. Asked for every frame. Does not yield.
  virtual bool current(const PeerIdentity& peer) const = 0;
  // The peer reports the present position of its disk. Does not yield.
  virtual void advanced(NodeId peer, const DiskPosition& disk) = 0;
  // A connection from the peer has ended. Does not yield.
  virtual void parted(NodeId peer) = 0;
  // The peer has durably recorded our incarnation, boot and run. May yield.
  virtual void recorded_by(NodeId peer) = 0;
  // The peer refuses this node: wrong cluster, wiped disk, second node with the same id, version.
  // `why` is kNotFound if another node has answered at the peer's address.
  // `outdated`: it has proven the secret, and that it knows a later boot of our disk. May yield.
  virtual void refused_by(NodeId peer, const Status& why, bool outdated) = 0;
  // A dialer has asked for our node id, but expects another cluster or another disk here. It has
  // proven nothing. Does not yield.
  virtual void mistaken_by(NodeId /*dialer*/) {}
};

}  // namespace drumlin::rpc
