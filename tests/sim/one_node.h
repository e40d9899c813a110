// One replica of two: a whole node on a simulated disk that loses power at any call. The test is the other
// replica, and leads. What the node must hold after each entry is known from the same commands, applied in
// memory.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/node.h"
#include "node/parts.h"
#include "raft/types.h"
#include "replica/transport/wire.h"
#include "shard/command.h"
#include "shard/shard.h"
#include "sim/rocksdb/rocksdb.h"
#include "tests/sim/harness.h"
#include "tests/support/map_kv.h"

namespace drumlin::sim::test {

constexpr uint32_t kShards = 2;
const NodeId kSelf{1};
const NodeId kLeader{2};
const Term kTerm{1};

// A shard after each of its first entries: a bucket, then objects that come, are replaced and go, in a session.
class Story {
 public:
  Story(uint32_t shard, uint64_t entries) : number_(shard), shard_(shard, 1) {
    states_.push_back({kv_.state(), shard_.digest(kv_).value()});
    for (uint64_t i = 1; i <= entries; ++i)
      apply(i);
  }
  uint32_t shard() const { return number_; }
  const raft::Entry& entry(uint64_t index) const { return entries_.at(index - 1); }
  shard::Digest digest(uint64_t index) const { return states_.at(index).digest; }
  std::vector<replica::SnapshotPart::Row> rows(uint64_t index) const {
    std::vector<replica::SnapshotPart::Row> out;
    const std::string prefix = shard::Keys(number_, 1).all();
    for (const auto& [key, value] : states_.at(index).rows)
      out.push_back({key.substr(prefix.size()), value});
    return out;
  }

 private:
  struct State {
    drumlin::test::MapKv::Map rows;
    shard::Digest digest;
  };
  static shard::Command command(uint64_t index, const std::string& body) {
    shard::Command out;
    out.log_time = WallTime(std::chrono::seconds(index));
    out.session = {7, 1, index, index > 4 ? index - 4 : 0};
    const std::string key = "key " + std::to_string(index % 7);
    if (index == 1) {
      out.payload = shard::InstallRow{"b", 1, 1};
    } else if (index % 5 == 0) {
      out.payload = shard::Delete{"b", 1, 1, key};
    } else {
      out.payload = shard::Put{"b", 1, 1, key, {}, body};
    }
    return out;
  }
  void apply(uint64_t index) {
    const std::string bytes =
        shard::encode(command(index, pattern(1000 + 100 * (index % 9), index)));
    entries_.push_back({kTerm, LogIndex(index), raft::EntryKind::kCommand, Blob(bytes)});
    kv::Batch batch;
    const auto applied = shard_.apply(kv_, batch, LogIndex(index), kTerm, bytes);
    DRUMLIN_CHECK_OK(applied.status());
    for (const shard::BodyEffect& effect : applied->bodies) {
      const bodies::BodyKey key{effect.id.shard, 1, effect.id.index, effect.id.ordinal};
      DRUMLIN_CHECK_OK(effect.put ? bodies_.put(key, Blob(std::string(effect.bytes)), batch)
                                  : bodies_.drop(key, effect.size, batch));
    }
    DRUMLIN_CHECK_OK(kv_.write(batch, kv::Access::kBlocking));
    shard_.commit_applied();
    states_.push_back({kv_.state(), shard_.digest(kv_).value()});
  }

  const uint32_t number_;
  drumlin::test::MapKv kv_;
  bodies::KvBodyStore bodies_;
  shard::Shard shard_;
  std::vector<raft::Entry> entries_;
  std::vector<State> states_;
};

using DiskImage = std::shared_ptr<const Inode>;

class OneNode {
 public:
  // `fate` decides what becomes of unsynced changes when the power goes; up to then all runs are the same.
  OneNode(const DiskImage& disk, uint64_t fate)
      : world_(1, plain()), machine_(world_.add_machine(kSelf)) {
    if (disk != nullptr) machine_.disk().replace(disk);
    for (uint64_t i = 0; i < fate; ++i)
      machine_.disk().power_cut();  // takes nothing here: its chance is another each time
  }
  // All fibers are unwound while what they use is still there.
  ~OneNode() {
    machine_.crash_at_io(0, false);
    machine_.power_off();
    world_.run_for(1ms);
  }
  OneNode(const OneNode&) = delete;
  OneNode& operator=(const OneNode&) = delete;

  // Until it takes part.
  void boot() {
    machine_.boot([this](Runtime& runtime) { main(runtime); });
    ASSERT_TRUE(world_.run_until(
        [this] { return !machine_.running() || (node_ != nullptr && parts().fronts != nullptr); },
        world_.now() + 1min));
    ASSERT_TRUE(machine_.running()) << machine_.halt_reason() << ended_.to_string();
    parts().replicas->admit();  // as if the other node had recorded this disk
  }
  // `body` runs on a fiber of the node, to its end. False if the node was gone before that.
  bool run(const std::function<void()>& body) {
    bool done = false;
    machine_.runtime().spawn("test", [&] {
      body();
      done = true;
    });
    EXPECT_TRUE(
        world_.run_until([&] { return done || !machine_.running(); }, world_.now() + 10min));
    EXPECT_EQ(machine_.halt_reason(), "");
    return done;
  }
  // The same, and the power goes when the `at`-th disk call from now has taken effect, or at the end.
  bool run_and_cut(uint64_t at, const std::function<void()>& body) {
    machine_.crash_at_io(at, /*power=*/true);
    const bool done = run(body);
    machine_.crash_at_io(0, false);
    machine_.power_off();
    world_.run_for(1ms);
    return done;
  }
  void stop_in_order() {
    run([this] { stop_.cancel(); });
    ASSERT_TRUE(world_.run_until([this] { return !machine_.running(); }, world_.now() + 1min));
    ASSERT_TRUE(ended_.ok()) << ended_.to_string();
  }

  // On a fiber of the node from here on.

  // Entries (from, to] of a shard, committed, one after the other: each is durable and applied before the next.
  void append(const Story& story, uint64_t from, uint64_t to) {
    for (uint64_t i = from + 1; i <= to; ++i) {
      say(story.shard(), i - 1, {story.entry(i)}, i);
      replica::Group& told = group(story.shard());
      while (told.core().durable() < LogIndex(i) || told.applied() < LogIndex(i))
        pause();
    }
  }
  // What the node has up to `index` is committed.
  void commit(uint32_t shard, uint64_t index) {
    say(shard, index, {}, index);
    while (group(shard).applied() < LogIndex(index))
      pause();
  }
  void pause() { machine_.runtime().sleep_for(1ms).ignore(); }
  replica::Group& group(uint32_t shard) { return *parts().replicas->group(shard); }
  node::Node::Parts& parts() { return node_->parts(); }
  DiskImage image() const { return machine_.disk().image(); }
  uint64_t reached(std::string_view probe) {
    const auto found = world_.chaos().probes().find(probe);
    return found == world_.chaos().probes().end() ? 0 : found->second;
  }

 private:
  void say(uint32_t shard, uint64_t previous, std::vector<raft::Entry> entries, uint64_t commit) {
    raft::Message message;
    message.type = raft::MessageType::kAppend;
    message.from = kLeader;
    message.to = kSelf;
    // After a torn tail the node follows only the leader of a later term.
    message.term = std::max(kTerm, group(shard).core().damage().term + 1);
    message.index = LogIndex(previous);
    message.log_term = previous == 0 ? Term() : kTerm;
    message.commit = LogIndex(commit);
    message.entries = std::move(entries);
    std::vector<replica::GroupMessage> batch;
    batch.push_back({GroupId(shard), std::move(message)});
    parts().nodes.on_message(kLeader, replica::kRaftBulk, replica::encode_batch(batch).joined());
  }
  static node::Config config() {
    node::Config out;
    out.id = kSelf;
    out.listen = "10.0.0.1";
    out.cluster_secret = "between us";
    out.shards = kShards;
    out.access_key = "ACCESSKEY";
    out.secret_key = "a secret key";
    out.kv_path = "kv";
    out.kv_write_buffer_bytes = 64 << 10;
    out.kv_cache_bytes = 64 << 10;
    out.kv_row_cache_bytes = 4 << 10;
    out.kv_flush_wal_bytes = 16 << 10;
    out.wal_segment_bytes = out.wal_retain_bytes = 6 << 10;
    out.wal_max_bytes = 64 << 10;
    out.reserve_bytes = 1 << 20;
    out.log_level = "error";
    for (const NodeId id : {kSelf, kLeader}) {
      const std::string ip = "10.0.0." + id.to_string();
      out.members.push_back({id, {ip, out.peer_port}, {ip, out.s3_port}, {ip, out.api_port}});
    }
    DRUMLIN_CHECK_OK(out.validate());
    return out;
  }
  void main(Runtime& runtime) {
    node::Hooks hooks;
    hooks.open_rocksdb = [&runtime](const kv::RocksOptions& options) {
      return open_rocksdb(runtime, options);
    };
    node::Node node(runtime, config(), std::move(hooks));
    // Also when the fiber is unwound.
    struct Current {
      Current(node::Node*& slot, node::Node& node) : slot_(slot) { slot_ = &node; }
      ~Current() { slot_ = nullptr; }
      node::Node*& slot_;
    };
    const Current current(node_, node);
    ended_ = node.run(stop_);
  }

  World world_;
  Machine& machine_;
  node::Node* node_ = nullptr;  // while it runs
  Cancellation stop_;
  Status ended_;
};

}  // namespace drumlin::sim::test
