#include "sim/runtime/disk_calls.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/hash/digest.h"
#include "sim/runtime/machine.h"
#include "sim/runtime/parked.h"
#include "sim/runtime/process.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {
namespace {

Status dead() {
  return {Code::kIo, "the machine is dead"};
}

// The disk that the calls of a process go to.
struct Target {
  Process& process;
  DevicePtr device = nullptr;  // null: the system drive
  uint64_t removals = 0;       // of the device, when it was mounted

  SimDisk& disk() const { return device == nullptr ? process.machine()->disk() : device->disk; }
  bool is_gone() const {
    return device != nullptr && (device->broken || device->removals != removals);
  }
  bool is_cold() const { return device != nullptr && device->job_time != Duration(0); }
};

// The end of every call, in both interfaces: fault, effect, trace, and an armed death at the k-th
// call. `failed` is the effect of a fault; Effect returns a Status or a Result.
template <typename Effect, typename Failed>
auto finish(const Target& target, const IoCall& call, const Effect& effect, const Failed& failed)
    -> decltype(effect()) {
  Process& process = target.process;
  Machine& machine = *process.machine();
  if (target.is_gone()) return Status(Code::kIo, "input/output error");
  const Status fault = target.disk().fault(call);
  if (process.dead()) return dead();  // the hook may kill the process
  if (!fault.ok()) {
    failed();
    process.world().event(&process.host(), "disk.error", call.offset, call.length, call.path);
    return fault;
  }
  auto result = effect();
  process.world().event(&process.host(), io_name(call.kind), call.offset, call.length, call.path,
                        call.content);
  if (result.ok()) machine.io_completed();
  return result;
}

// A call in progress, on its fiber's stack. Its event belongs to the kernel, not to the process.
template <typename Body>
class Pending final : public Event {
 public:
  Pending(Process& process, const Body& body)
      : Event(nullptr), process_(process), body_(body), parked_(process.world(), process.host()) {}

  auto run(const IoCall& call) {
    World& world = process_.world();
    kind_ = call.kind;
    world.arm(*this, world.now() + process_.machine()->disk().latency(call, world.now()));
    (void)parked_.wait();
    world.scheduler().after_wait({kDiskSite, world.scheduler().current_name().c_str()});
    return *std::move(result_);
  }

  void fire() override {
    if (process_.dead()) return;
    const Instant held_until = process_.machine()->disk().held_until(kind_);
    if (held_until > process_.world().now()) {
      process_.world().arm(*this, held_until);
      return;
    }
    result_.emplace(body_());
    parked_.wake();  // no effect if the process has died in the call
  }

 private:
  Process& process_;
  const Body& body_;
  Parked parked_;
  IoKind kind_ = IoKind::kRead;
  std::optional<decltype(std::declval<const Body&>()())> result_;
};

struct Yielding {
  using FileFace = File;
  template <typename Body>
  static auto call(const Target& target, const IoCall& call, const Body& body) {
    target.process.require_alive();
    return Pending<Body>(target.process, body).run(call);
  }
};

struct Blocking {
  using FileFace = BlockingFile;
  template <typename Body>
  static auto call(const Target& target, const IoCall& call, const Body& body) -> decltype(body()) {
    Process& process = target.process;
    if (process.dead()) return dead();
    if (!process.is_in_job() && changes_the_disk(call.kind)) process.probe("sim.reactor_wrote");
    process.charge(target.disk().latency(call, process.busy_until()));
    auto result = body();
    if (process.dead()) return dead();  // a dead process does not get the result of its last call
    return result;
  }
};

template <typename Face>
class SimFile final : public Face::FileFace {
 public:
  SimFile(Target target, std::shared_ptr<Inode> inode, std::string_view path, bool writable)
      : target_(std::move(target)), inode_(std::move(inode)), path_(path), writable_(writable) {}

  Result<size_t> read_at(uint64_t offset, std::span<char> into) override {
    return call({IoKind::kRead, path_, offset, into.size()},
                [&]() -> Result<size_t> { return inode_->file.read(offset, into); });
  }
  bool read_cached(uint64_t offset, std::span<char> into) override {
    Process& process = target_.process;
    if (process.dead() || target_.is_gone() || process.buggify("disk.not_cached")) return false;
    if (target_.is_cold()) return false;
    return inode_->file.read(offset, into) == into.size();
  }
  Status write_at(uint64_t offset, std::string_view bytes) override {
    if (!writable_) return read_only();
    return call(
        {IoKind::kWrite, path_, offset, bytes.size(), xxh3(bytes)},
        [&] { return disk().write(*inode_, offset, bytes); },
        [&] { disk().write_in_part(*inode_, offset, bytes); });
  }
  Status sync() override {
    const uint64_t mark = inode_->file.mark();
    return call(
        {IoKind::kSync, path_},
        [&] {
          inode_->file.make_durable(mark);
          return Status();
        },
        [&] { disk().fail_sync(*inode_, mark); });
  }
  Status truncate(uint64_t size) override {
    if (!writable_) return read_only();
    return call({IoKind::kTruncate, path_, size}, [&] { return disk().truncate(*inode_, size); });
  }
  Status preallocate(uint64_t size) override {
    if (!writable_) return read_only();
    return call({IoKind::kPreallocate, path_, size},
                [&] { return disk().preallocate(*inode_, size); });
  }
  Result<uint64_t> size() override {
    return call({IoKind::kSize, path_}, [&]() -> Result<uint64_t> { return inode_->file.size(); });
  }
  // No two paths of a simulated machine lead to one directory, so only the names matter.
  Result<FileIdentity> identity() override {
    return FileIdentity{.names = inode_->linked ? 2U : 1U};
  }
  Status drop_cache() override {
    return call({IoKind::kDropCache, path_}, [&] {
      if (inode_->file.drop_cache()) target_.process.probe("disk.cache_differed");
      return Status();
    });
  }

 private:
  template <typename Effect>
  auto call(const IoCall& io, const Effect& effect) {
    return call(io, effect, [] {});
  }
  template <typename Effect, typename Failed>
  auto call(const IoCall& io, const Effect& effect, const Failed& failed) {
    return Face::call(target_, io, [&] { return finish(target_, io, effect, failed); });
  }
  SimDisk& disk() { return target_.disk(); }
  Status read_only() const { return {Code::kPermissionDenied, "open for reading: " + path_}; }

  const Target target_;
  std::shared_ptr<Inode> inode_;
  std::string path_;
  bool writable_;
};

template <typename Face, typename DiskFace>
class Calls : public DiskFace {
 public:
  using FilePtr = std::unique_ptr<typename Face::FileFace>;

  explicit Calls(Target target) : target_(std::move(target)) {}

  Result<FilePtr> open(std::string_view path, OpenMode mode) override {
    return call({IoKind::kOpen, path}, [&]() -> Result<FilePtr> {
      if (mode == OpenMode::kCreateNew && path.contains('/')) {
        const auto parent = disk().directory(path.substr(0, path.rfind('/')));
        if (parent.ok() && parent.value()->forbidden) {
          target_.process.probe("sim.directory_forbidden");
          return Status(Code::kPermissionDenied, Reason::kForbiddenPath,
                        "permission denied: " + std::string(path));
        }
      }
      DRUMLIN_ASSIGN(auto inode, disk().open(path, mode));
      if (inode->forbidden) {
        target_.process.probe("sim.file_forbidden");
        return Status(Code::kPermissionDenied, "permission denied: " + std::string(path));
      }
      return FilePtr(std::make_unique<SimFile<Face>>(target_, std::move(inode), path,
                                                     mode != OpenMode::kRead));
    });
  }
  Status rename(std::string_view from, std::string_view to) override {
    return call({IoKind::kRename, from}, [&] { return disk().rename(from, to); });
  }
  Status remove(std::string_view path) override {
    return call({IoKind::kRemove, path}, [&] { return disk().remove(path); });
  }
  Status create_dir(std::string_view path) override {
    return call({IoKind::kCreateDir, path}, [&] { return disk().create_dir(path); });
  }
  Status sync_dir(std::string_view path) override {
    // Only changes from before the call are synced; a directory that was created since has none.
    const auto before = disk().directory(path);
    const uint64_t mark = before.ok() ? before.value()->dir.mark() : 0;
    return call({IoKind::kSyncDir, path}, [&]() -> Status {
      if (!before.ok()) return before.status();
      before.value()->dir.make_durable(mark);
      return {};
    });
  }
  Result<std::vector<DirEntry>> list(std::string_view path) override {
    return call({IoKind::kList, path}, [&] { return disk().list(path); });
  }
  Result<DiskSpace> space() override {
    return call({IoKind::kSpace, ""}, [&]() -> Result<DiskSpace> {
      return DiskSpace{disk().free_bytes(), disk().total_bytes(), disk().limited_by_inodes()};
    });
  }

 protected:
  template <typename Effect>
  auto call(const IoCall& io, const Effect& effect) {
    return Face::call(target_, io, [&] { return finish(target_, io, effect, [] {}); });
  }
  SimDisk& disk() { return target_.disk(); }

  const Target target_;
};

class JobDisk final : public Calls<Blocking, BlockingDisk> {
 public:
  using Calls::Calls;
  Status link(std::string_view from, std::string_view to) override {
    return call({IoKind::kLink, from}, [&] { return disk().link(from, to); });
  }
};

// The data directory. Its jobs run like any other.
class SystemDrive final : public Drive {
 public:
  explicit SystemDrive(Process& process) : process_(process), disk_(Target{process}) {}
  void run(std::function<void()> job) override { process_.offload(std::move(job)); }
  Result<uint64_t> mount() override { return 0; }
  BlockingDisk& disk() override { return disk_; }

 private:
  Process& process_;
  JobDisk disk_;
};

// A directory on one of the machine's data drives.
class DataDrive final : public Drive {
 public:
  DataDrive(Process& process, std::string_view path) : process_(process), path_(path) {}

  // A stall holds every other job before its effect, and all of them after it.
  void run(std::function<void()> job) override {
    if (++jobs_ % 2 == 0) wait_for_device();
    if (device_ != nullptr && device_->job_time != Duration(0)) {
      process_.require_alive();
      World& world = process_.world();
      (void)Parked(world, process_.host()).wait(world.now() + device_->job_time);
    }
    process_.offload(std::move(job));
    wait_for_device();
  }
  Result<uint64_t> mount() override {
    if (process_.dead()) return dead();
    const Machine& machine = *process_.machine();
    const DevicePtr device = machine.drives().at(path_);
    if (device == nullptr) return Status(Code::kNotFound, "no such directory: " + path_);
    if (device->broken) return Status(Code::kIo, "input/output error");
    if (!device->lock.expired() && device->locked_in_boot == machine.boots())
      return Status(Code::kFailedPrecondition, path_ + " is in use");
    device_ = device;
    disk_ = std::make_shared<JobDisk>(Target{process_, device, device->removals});
    device->lock = disk_;
    device->locked_in_boot = machine.boots();
    return device->number;
  }
  BlockingDisk& disk() override { return *disk_; }

 private:
  // In steps, because a stall may end early. It does when the device dies or is taken out.
  void wait_for_device() {
    constexpr Duration kStep = 100ms;
    process_.require_alive();
    World& world = process_.world();
    const DevicePtr device = device_ != nullptr ? device_ : process_.machine()->drives().at(path_);
    const uint64_t removals = device == nullptr ? 0 : device->removals;
    while (device != nullptr && device->stalled_until > world.now() && !device->broken &&
           device->removals == removals)
      (void)Parked(world, process_.host())
          .wait(std::min(device->stalled_until, world.now() + kStep));
  }

  Process& process_;
  const std::string path_;
  DevicePtr device_;  // null until it is mounted, like the next
  std::shared_ptr<JobDisk> disk_;
  uint64_t jobs_ = 0;
};

class FiberDisk final : public Calls<Yielding, Disk> {
 public:
  explicit FiberDisk(Process& process) : Calls(Target{process}), blocking_(Target{process}) {}
  BlockingDisk& blocking() override { return blocking_; }
  Result<std::shared_ptr<Drive>> drive(std::string_view path) override {
    if (path.empty()) return std::shared_ptr<Drive>(std::make_shared<SystemDrive>(target_.process));
    return std::shared_ptr<Drive>(std::make_shared<DataDrive>(target_.process, path));
  }
  std::string root() const override { return target_.process.host().name; }

 private:
  JobDisk blocking_;
};

}  // namespace

DiskFaces::DiskFaces(Process& process) : disk_(std::make_unique<FiberDisk>(process)) {}

DiskFaces::~DiskFaces() = default;

Disk& DiskFaces::disk() {
  return *disk_;
}

}  // namespace drumlin::sim
