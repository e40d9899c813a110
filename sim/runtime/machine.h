// Machine: one simulated computer: power, disks, an address, and at most one process at a time.
//
// kill(), power_off() and boot() may be called from anywhere on the reactor (event handlers,
// on_exit, outside the loop). A death takes effect at once: the process's fibers run no more,
// running() is false, and boot() may follow. The world's loop unwinds the fibers right after the
// current event or fiber.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/strong_id.h"
#include "base/time.h"
#include "runtime/runtime.h"
#include "sim/runtime/data_drives.h"
#include "sim/runtime/disk.h"
#include "sim/runtime/event.h"
#include "sim/runtime/trace.h"

namespace drumlin::sim {

class Process;
class World;

enum class Exit : uint8_t {
  kReturned,  // main returned
  kHalted,    // Runtime::halt
  kKilled,    // page cache survives, peers get resets
  kPowerOff,  // only the platter survives, peers get no reset
};

class Machine {
 public:
  Machine(World& world, NodeId id, Host& host, const DiskModel& disk);
  ~Machine();
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  NodeId id() const { return id_; }
  const std::string& ip() const { return host_.ip; }  // "10.0.0.<id>", until it moves
  SimDisk& disk() { return disk_; }
  const SimDisk& disk() const { return disk_; }
  DataDrives& drives() { return drives_; }
  const DataDrives& drives() const { return drives_; }
  // For observe::Observer.
  observe::TraceSink& trace_sink() { return trace_; }

  // Starts a process whose first fiber runs `main`, and switches the power on if necessary. When
  // main returns, the process ends with all its fibers. REQUIRES: !running().
  void boot(std::function<void(Runtime&)> main);
  bool running() const { return process_ != nullptr; }
  const Host& host() const { return host_; }
  // Whether a fault delays the process now: a pause, or a slow processor.
  bool slow(Instant now) const {
    return host_.pause_fault_until > now || host_.event_cost > Duration(0);
  }
  // Whether it refuses new connections now.
  bool refuses(Instant now) const { return host_.refuses_until > now; }
  bool powered() const { return host_.up; }
  uint64_t boots() const { return boots_; }
  uint64_t power_cycles() const { return power_cycles_; }
  Runtime& runtime();  // REQUIRES: running(). For starting more fibers in it.
  // Lets a checker read the state of the process without delaying it. REQUIRES: running().
  void look(const std::function<void()>& reading);

  void kill();       // no effect unless running
  void power_off();  // also works without a process; no effect if already off
  // The process dies when the k-th disk call from now (k >= 1) has taken effect, before its caller
  // gets the result. Stays armed over restarts; k = 0 disarms.
  void crash_at_io(uint64_t k, bool power);
  uint64_t ios() const { return ios_; }  // disk calls that took effect since the world began
  // The process gets no timers, bytes or completions until `d` from now. Its kernel still answers.
  void pause(Duration d);
  // Sets the error of the wall clock to `offset`, and its drift to `drift_ppm` (negative: it loses
  // time). Monotonic time is not affected. Counts as a fault unless both are zero.
  void set_clock(Duration offset, int32_t drift_ppm);
  Duration wall_error() const;
  // The smallest and largest error of the wall clock since then.
  // Errors above `limit` are left out.
  std::pair<Duration, Duration> wall_errors(Instant since, Duration limit = Duration::max()) const;
  uint64_t clock_changes() const { return clocks_before_.size(); }
  int32_t drift_ppm() const { return host_.wall.drift_ppm; }
  // Each event of the process takes this long from now on; 0: normal.
  void set_event_cost(Duration cost);
  // Gives the machine another address: see SimNetwork::move(). REQUIRES: !running().
  void move(bool refuses);
  // Each gets the other's address. REQUIRES: neither runs.
  void exchange_addresses(Machine& other);
  // New connections are refused until then.
  void refuse_until(Instant until, bool lacks_sockets = false);
  // Whether a disk call has failed since the start of the process.
  bool felt_disk_error() const { return disk_.errors() > errors_at_boot_; }

  const std::string& halt_reason() const {
    return halt_reason_;
  }  // why the last process halted; "" if it did not
  // Called after the process has ended in any way. The callback may call boot(), unless the machine
  // runs again.
  void on_exit(std::function<void(Exit)> callback) { on_exit_ = std::move(callback); }

  // -- For the runtime.
  void io_completed();
  void halted(std::string_view reason) { halt_reason_ = reason; }
  std::unique_ptr<Process> release();  // the dead process, which the world must unwind and delete
  bool owns(const Process& process) const { return process_.get() == &process; }
  void buried(Exit how);

 private:
  World& world_;
  NodeId id_;
  Host& host_;
  SimDisk disk_;
  DataDrives drives_;
  MachineTrace trace_;
  std::unique_ptr<Process> process_;
  std::function<void(Exit)> on_exit_;
  std::string halt_reason_;
  uint64_t boots_ = 0;
  uint64_t power_cycles_ = 0;
  uint64_t ios_ = 0;
  uint64_t crash_in_ = 0;
  bool crash_power_ = false;
  uint64_t errors_at_boot_ = 0;
  std::vector<WallClock> clocks_before_;  // earlier settings of the clock
};

}  // namespace drumlin::sim
