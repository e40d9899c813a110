// A node's drives in memory, which tests can damage, fail, stall, move and restart.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/hash/digest.h"
#include "drives/body_files.h"
#include "drives/relocation.h"
#include "tests/bodies/memory_disk.h"
#include "tests/support/world.h"

namespace drumlin::drives::test {

// The content of one directory.
class Device final : public BlockingDisk {
 public:
  Result<std::unique_ptr<BlockingFile>> open(std::string_view path, OpenMode mode) override {
    if (is_full) return Status(Code::kNoSpace, "disk full");
    if (is_read_only && mode != OpenMode::kRead)
      return Status(Code::kPermissionDenied, "read-only");
    return memory.open(path, mode);
  }
  Status rename(std::string_view from, std::string_view to) override {
    auto file = memory.files.extract(std::string(from));
    if (file.empty()) return {Code::kNotFound, "not there"};
    memory.files[std::string(to)] = file.mapped();
    return {};
  }
  Status remove(std::string_view path) override { return memory.remove(path); }
  Status create_dir(std::string_view /*path*/) override { return {}; }
  Status sync_dir(std::string_view /*path*/) override {
    if (std::exchange(lacks_a_descriptor, false)) return {Code::kExhausted, "too many open files"};
    ++directory_syncs;
    return {};
  }
  Result<std::vector<DirEntry>> list(std::string_view path) override {
    if (path == unlistable) return Status(Code::kIo, "an inode cannot be read");
    if (!path.empty()) listed = true;
    if (!path.empty()) return memory.list(path);
    std::vector<DirEntry> out;
    for (const auto& [name, bytes] : memory.files)
      out.push_back({name, false, bytes->size()});
    return out;
  }
  Result<DiskSpace> space() override { return room; }

  size_t body_files() const {
    return static_cast<size_t>(std::ranges::count_if(
        memory.files, [](const auto& file) { return file.first.starts_with(kBodyDirectory); }));
  }

  bodies::MemoryDisk memory;
  DiskSpace room{uint64_t{1} << 40, uint64_t{1} << 40};
  Instant stalled_until{};
  std::optional<std::string> unlistable;  // a directory
  Duration time_to_list{};
  bool is_full = false;  // no file can be opened
  bool is_read_only = false;
  bool lacks_a_descriptor = false;  // for the next sync of a directory
  size_t directory_syncs = 0;
  bool listed = false;  // by the present job
};

class Machine final : public Disk {
 public:
  explicit Machine(Runtime& runtime) : runtime_(runtime) {
    mounts[""] = std::make_shared<Device>();
  }
  Result<std::shared_ptr<Drive>> drive(std::string_view path) override {
    return std::shared_ptr<Drive>(std::make_shared<Mount>(*this, std::string(path)));
  }
  Result<std::unique_ptr<File>> open(std::string_view, OpenMode) override { DRUMLIN_UNREACHABLE(); }
  Status rename(std::string_view, std::string_view) override { DRUMLIN_UNREACHABLE(); }
  Status remove(std::string_view) override { DRUMLIN_UNREACHABLE(); }
  Status create_dir(std::string_view) override { DRUMLIN_UNREACHABLE(); }
  Status sync_dir(std::string_view) override { DRUMLIN_UNREACHABLE(); }
  Result<std::vector<DirEntry>> list(std::string_view) override { DRUMLIN_UNREACHABLE(); }
  Result<DiskSpace> space() override { DRUMLIN_UNREACHABLE(); }
  BlockingDisk& blocking() override { DRUMLIN_UNREACHABLE(); }
  std::string root() const override { return "data"; }

  std::map<std::string, std::shared_ptr<Device>> mounts;

 private:
  class Mount final : public Drive {
   public:
    Mount(Machine& machine, const std::string& path)
        : runtime_(machine.runtime_),
          device_(machine.mounts.contains(path) ? machine.mounts[path] : nullptr) {}
    void run(std::function<void()> job) override {
      runtime_.sleep_for(1ms).ignore();
      if (device_ != nullptr) runtime_.sleep_until(device_->stalled_until).ignore();
      job();
      if (device_ != nullptr && std::exchange(device_->listed, false))
        runtime_.sleep_for(device_->time_to_list).ignore();
    }
    Result<uint64_t> mount() override {
      if (device_ == nullptr) return Status(Code::kNotFound, "no such directory");
      return 1;
    }
    BlockingDisk& disk() override { return *device_; }

   private:
    Runtime& runtime_;
    const std::shared_ptr<Device> device_;
  };

  Runtime& runtime_;
};

// Draws different ids for the labels.
class NodeRuntime final : public Runtime {
 public:
  explicit NodeRuntime(drumlin::test::World& world) : world_(world) {}
  Scheduler& scheduler() override { return world_.scheduler(); }
  Domain& domain() override { return world_.domain(); }
  Clock& clock() override { return world_.clock(); }
  Network& network() override { return world_.network(); }
  Disk& disk() override { return machine; }
  const Rng& random() override { return world_.random(); }
  void secure_random(std::span<char> into) override {
    std::ranges::generate(into, [this] { return static_cast<char>(rng_.next()); });
  }
  void run_job(std::function<void()> job) override { job(); }
  [[noreturn]] void halt(std::string_view reason) override { DRUMLIN_UNREACHABLE(reason); }
  std::string boot_id() override { return "boot"; }

  Machine machine{*this};

 private:
  drumlin::test::World& world_;
  Rng rng_{7};
};

class DrivesTest : public testing::Test {
 protected:
  static constexpr uint32_t kChunk = 2 * kPieceBytes + 100;
  static constexpr uint32_t kShards = 2;

  // Runs `body` in a node with these configured drives.
  void run(const std::vector<std::string>& paths, const std::function<void()>& body) {
    Cancellation stop;
    std::optional<Relocation> relocation;
    world.run([&] {
      DriveSet::Options options{paths, 1, incarnation};
      options.max_partial_files = max_partial_files;
      options.has_last_copies = [this] { return has_last_copies; };
      set = DriveSet::open(runtime, world.observer(), options).value();
      files.emplace(runtime, world.observer(), *set);
      relocation.emplace(runtime, *files, kShards, [](uint64_t /*bytes*/) { return Status(); });
      runtime.spawn("drives", [&] { set->run(stop); });
      runtime.spawn("relocation", [&] { relocation->run(stop); });
      body();
      stop.cancel();
    });
    files.reset();
    set.reset();
  }
  void wait(Duration time) { runtime.sleep_for(time).ignore(); }
  Device& device(const std::string& path) {
    std::shared_ptr<Device>& mounted = runtime.machine.mounts[path];
    if (mounted == nullptr) mounted = std::make_shared<Device>();
    return *mounted;
  }
  std::string state_of(const std::string& path) const {
    std::string out;
    for (const DrivePtr& drive : set->all()) {
      if (drive->path == path) out += name_of(drive->state());
    }
    return out;
  }

  static FileId id_of(uint64_t body) {
    return {static_cast<uint32_t>(body % kShards), body, 0, 0, 0};
  }
  static std::string bytes_of(uint64_t body, size_t size = 1000) {
    return bodies::noise(size, body);
  }
  static Content content_of(std::string_view bytes) {
    Content out{bytes.size(), kChunk, {}};
    for (size_t at = 0; at < bytes.size(); at += kChunk)
      out.crcs.push_back(crc32c(bytes.substr(at, kChunk)));
    return out;
  }
  Status write(const FileId& id, const std::string& bytes, uint32_t number) {
    const Blob chunk(bytes.substr(size_t{number} * kChunk, kChunk));
    return files->write(id, kChunk, number, chunk.crc32c(), chunk);
  }
  // The last chunk first.
  Status store(const FileId& id, const std::string& bytes) {
    const Content content = content_of(bytes);
    for (auto number = static_cast<uint32_t>(content.crcs.size()); number-- > 0;)
      DRUMLIN_TRY(write(id, bytes, number));
    return files->finish(id, content);
  }
  void store_bodies(uint64_t first, uint64_t end) {
    for (uint64_t body = first; body < end; ++body)
      ASSERT_TRUE(store(id_of(body), bytes_of(body)).ok()) << body;
  }
  size_t readable(uint64_t first, uint64_t end) {
    size_t out = 0;
    for (uint64_t body = first; body < end; ++body) {
      const Result<Blob> read = files->read(id_of(body), 0, 0, kChunk);
      if (read.ok() && read->view() == bytes_of(body)) ++out;
    }
    return out;
  }

  drumlin::test::World world;
  NodeRuntime runtime{world};
  uint64_t incarnation = 5;
  size_t max_partial_files = SIZE_MAX;
  bool has_last_copies = false;
  std::unique_ptr<DriveSet> set;
  std::optional<BodyFiles> files;
};

}  // namespace drumlin::drives::test
