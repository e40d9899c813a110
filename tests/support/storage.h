// What lies below replicas, for tests that drive one without a node: a log and hard states on a
// disk in memory, bodies in the kv. Needs tests/wal/machine.cpp and tests/wal/fake_disk.cpp.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "bodies/api/body_store.h"
#include "replica/services.h"
#include "tests/support/map_kv.h"
#include "tests/wal/machine.h"
#include "wal/hardstate.h"
#include "wal/superblock.h"
#include "wal/wal.h"

namespace drumlin::test {

// A body is one value; checksums are not its affair.
class MapBodies final : public bodies::BodyStore {
 public:
  static std::string key(const bodies::BodyKey& id) {
    return "body/" + std::to_string(id.shard) + "/" + std::to_string(id.generation) + "/" +
           std::to_string(id.index) + "/" + std::to_string(id.n);
  }
  Status put(const bodies::BodyKey& id, const Blob& bytes, kv::Batch& batch) override {
    batch.put(key(id), {}, bytes);
    return {};
  }
  Status drop(const bodies::BodyKey& id, uint64_t /*size*/, kv::Batch& batch) override {
    batch.remove(key(id));
    return {};
  }
  Result<bool> has(const bodies::BodyKey& id, const kv::View& view) const override {
    DRUMLIN_ASSIGN(const auto bytes, view.get(key(id)));
    return bytes.has_value();
  }
  Result<Blob> read(const bodies::BodyKey& id, uint64_t first, uint64_t count,
                    const kv::View& view) const override {
    DRUMLIN_ASSIGN(const auto bytes, view.get(key(id)));
    if (!bytes) return Status(Code::kNotFound, "no body");
    if (first >= bytes->size()) return Blob();
    return Blob(bytes->substr(first, count));
  }
  Result<Blob> collect(const bodies::BodyKey& /*id*/,
                       const Candidates& /*candidates*/) const override {
    return Status(Code::kNotFound, "no pieces");
  }
};

class Storage {
 public:
  explicit Storage(wal::Wal::Options options = {}, uint32_t groups = 1) {
    options.idle_marker = Duration::max();  // time runs on to the last timer here
    machine_.run([&] {
      wal_ = *wal::Wal::open(machine_, machine_.observer(), options,
                             [](const auto&, const auto&) { return Status(); });
      hard_states_ = *wal::HardStateStore::open(machine_, machine_.observer(), {}, groups);
      superblock_ = *wal::SuperblockStore::format(machine_, machine_.observer(), {});
    });
  }
  wal::Wal& wal() { return *wal_; }
  wal::SuperblockStore& superblock() { return *superblock_; }
  wal::test::FakeDisk& disk() { return machine_.disk(); }
  // What is under way to the disk is durable after it.
  void settle() {
    machine_.run([] {});
  }
  // The same, and `body` is called after so long.
  void meanwhile(Duration d, const std::function<void()>& body) {
    machine_.run([&] {
      machine_.sleep_for(d).ignore();
      body();
    });
  }
  replica::Services services(Runtime& runtime, observe::Observer observer,
                             replica::Options options = {}) {
    rpc::Nodes& nodes = nodes_.emplace_back(runtime, options.self);
    return {runtime, observer,     *wal_, *hard_states_, kv,     bodies,
            nullptr, *superblock_, nodes, cluster,       options};
  }

  replica::ClusterView cluster;
  MapKv kv;
  MapBodies bodies;

 private:
  std::deque<rpc::Nodes> nodes_;
  wal::test::Machine machine_;
  std::unique_ptr<wal::Wal> wal_;
  std::unique_ptr<wal::HardStateStore> hard_states_;
  std::unique_ptr<wal::SuperblockStore> superblock_;
};

}  // namespace drumlin::test
