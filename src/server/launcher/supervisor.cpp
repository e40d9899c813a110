#include "server/launcher/supervisor.h"

#include <algorithm>
#include <map>
#include <utility>

#include "observe/log.h"

namespace drumlin::server {
namespace {

using node::Fitness;

constexpr Duration kFirstPause = 500ms;
constexpr Duration kLongestPause = 30s;
constexpr Duration kStableAfter = 1min;  // a node that has run so long starts again quickly
constexpr Duration kLabelRetry = 1min;
constexpr Duration kStaleReport = 3s;

bool is_same_directory(const DriveProbe& a, const DriveProbe& b) {
  return a.file_system == b.file_system && a.inode == b.inode;
}

}  // namespace

Supervisor::Supervisor(Options options, Actions& actions)
    : record_(std::move(options.record)),
      command_flags_(std::move(options.command_flags)),
      actions_(actions) {
  for (std::string& path : options.paths)
    drives_.push_back({std::move(path)});
}

void Supervisor::on_probe(size_t drive, DriveProbe probe) {
  Drive& own = drives_.at(drive);
  const auto label = DriveLabel::decode(probe.label);
  const bool is_own = label.ok() && label->machine.id == record_.id &&
                      label->machine.places.size() == record_.places.size();
  own.has_lost_data = is_own && label->is_used && !probe.has_store();
  const bool may_run = is_own && !own.has_lost_data;
  // The failures of another disk say nothing about this one.
  if (may_run && (!own.label || !own.probe || !is_same_directory(*own.probe, probe))) {
    own.failure.clear();
    own.pause = own.next_start = own.next_label_update = {};
  }
  own.label = may_run ? std::optional(*label) : std::nullopt;
  own.other_machine = label.ok() && !is_own ? label->machine.id : "";
  own.probe = std::move(probe);
  own.probed_at = now_;
  own.is_probed_since_exit = true;
}

void Supervisor::on_report(size_t drive, Fitness fitness, bool listens_on_api) {
  Drive& own = drives_.at(drive);
  if (!own.process) return;
  own.process->fitness = fitness;
  own.process->listens_on_api = listens_on_api;
  own.process->reported_at = now_;
  own.process->silence = {};
  if (fitness == Fitness::kReady) own.failure.clear();
}

void Supervisor::on_exit(size_t drive, const std::string& why) {
  Drive& own = drives_.at(drive);
  if (!own.process) return;
  if (now_ - own.process->started_at > kStableAfter) own.pause = {};
  own.pause = std::clamp(2 * own.pause, kFirstPause, kLongestPause);
  own.next_start = now_ + own.pause;
  if (!own.process->stopped_at) own.failure = why;
  own.process.reset();
  own.is_probed_since_exit = false;
}

void Supervisor::on_format_request(NodeId node) {
  describe_all();
  for (size_t i = 0; i < drives_.size(); ++i) {
    const Drive& own = drives_[i];
    if (described_[i].node != node || !described_[i].may_be_formatted || !own.probe) continue;
    actions_.say("the drive " + own.path + " replaces the lost one, and is filled now");
    actions_.write_label(i, {DriveLabel{record_, node}.encode(), *own.probe});
  }
}

void Supervisor::step(Duration elapsed) {
  now_ += elapsed;
  for (size_t i = 0; i < drives_.size(); ++i) {
    check_process(i, elapsed);
    start_if_due(i);
  }
  choose_api_node();
  for (size_t i = 0; i < drives_.size(); ++i)
    update_label(i);
  tell_changes();
}

void Supervisor::tell_changes() {
  describe_all();
  for (size_t i = 0; i < drives_.size(); ++i) {
    const node::MachineDrive& now = described_[i];
    const std::string text = now.problem.empty() ? "" : now.problem + ": " + now.remedy;
    if (std::exchange(drives_[i].last_said, now.problem) == now.problem) continue;
    actions_.say(text.empty() ? "the drive " + now.path + " is in use again" : text);
  }
}

void Supervisor::check_process(size_t index, Duration elapsed) {
  Drive& own = drives_[index];
  if (!own.process || !own.probe) return;
  Process& process = *own.process;
  // One that is stuck in the kernel must not keep a new drive from starting. On the old drive, its
  // lock keeps a successor out.
  if (process.killed_at) {
    if (now_ - *process.killed_at < kMaxKillTime) return;
    actions_.abandon_node(index);
    on_exit(index, "it hangs on its drive");
    return;
  }
  const DriveProbe& now = *own.probe;
  if (!process.drive.has_store()) process.drive.store_inode = now.store_inode;
  // Open files stay writable after their drive is emptied or unmounted. The node must be stopped,
  // or it would acknowledge writes that no mounted drive holds.
  const bool is_gone = now.error.empty() && (!own.label || own.label->node != process.node ||
                                             !is_same_directory(now, process.drive) ||
                                             now.store_inode != process.drive.store_inode);
  if (is_gone && !process.stopped_at) {
    process.stopped_at = now_;
    actions_.stop_node(index);
  }
  // The kernel gives a stuck node its share of the connections until it dies. If no node reports,
  // the whole machine is too busy.
  if (best_fitness() != Fitness::kNotServing) process.silence += elapsed;
  const bool is_stuck =
      process.fitness != Fitness::kNotServing && process.silence > kMaxNodeSilence;
  if (is_stuck || (process.stopped_at && now_ - *process.stopped_at > kMaxStopTime)) {
    process.killed_at = now_;
    actions_.kill_node(index);
  }
}

void Supervisor::start_if_due(size_t index) {
  Drive& own = drives_[index];
  if (own.process || !own.label || !own.probe || now_ < own.next_start ||
      !own.is_probed_since_exit || drive_running(own.label->node) != nullptr) {
    return;
  }
  own.process = Process{own.label->node, *own.probe, now_};
  actions_.start_node(index, own.label->node);
}

// Only a node that is ready has shown that the cluster takes this disk and these secrets.
void Supervisor::update_label(size_t index) {
  Drive& own = drives_[index];
  if (!own.label || !own.probe || fitness_of(own) != Fitness::kReady) return;
  record_.places.at(own.label->node.value() - 1) = {observe::json_safe(own.path),
                                                    own.probe->is_mount_point};
  const auto is_starting = [&](const Drive& each) {
    return each.process && fitness_of(each) != Fitness::kReady &&
           now_ - each.process->started_at < kStaleReport;
  };
  const DriveLabel wanted{record_, own.label->node, /*is_used=*/true};
  if (*own.label == wanted || now_ < own.next_label_update ||
      std::ranges::any_of(drives_, is_starting)) {
    return;
  }
  own.next_label_update = now_ + kLabelRetry;
  actions_.write_label(index, {wanted.encode(), *own.probe});
}

// One node at a time, so that metrics and commands that poll see the same node each time.
void Supervisor::choose_api_node() {
  const Fitness best = best_fitness();
  if (best == Fitness::kNotServing) return;
  if (!api_drive_ || fitness_of(drives_[*api_drive_]) != best) {
    const auto found =
        std::ranges::find(drives_, best, [this](const Drive& each) { return fitness_of(each); });
    api_drive_ = static_cast<size_t>(found - drives_.begin());
  }
  const auto listens = [](const Drive& each) {
    return each.process && each.process->listens_on_api;
  };
  was_ready_ = was_ready_ || (best == Fitness::kReady && listens(drives_[*api_drive_]) &&
                              std::ranges::count_if(drives_, listens) == 1);
}

Fitness Supervisor::fitness_of(const Drive& drive) const {
  const std::optional<Process>& process = drive.process;
  if (!process || process->stopped_at || now_ - process->reported_at > kStaleReport)
    return Fitness::kNotServing;
  return process->fitness;
}

Fitness Supervisor::best_fitness() const {
  Fitness out = Fitness::kNotServing;
  for (const Drive& each : drives_)
    out = std::max(out, fitness_of(each));
  return out;
}

const Supervisor::Drive* Supervisor::drive_running(NodeId node) const {
  const auto found = std::ranges::find_if(
      drives_, [&](const Drive& each) { return each.process && each.process->node == node; });
  return found == drives_.end() ? nullptr : &*found;
}

node::MachineView Supervisor::view_for(size_t drive) const {
  const Drive& own = drives_.at(drive);
  node::MachineView out{described_};
  if (!own.process || own.process->stopped_at || !api_drive_) return out;
  // By its last report, so that a pause of the whole machine closes no port.
  out.serves_s3 = own.process->fitness >= std::max(best_fitness(), Fitness::kDiskHangs);
  // The former node keeps the port until the next one has it, so that no connection is refused.
  const std::optional<Process>& next = drives_[*api_drive_].process;
  out.serves_api =
      *api_drive_ == drive || (own.process->listens_on_api && !(next && next->listens_on_api));
  return out;
}

Status Supervisor::check() const {
  std::map<std::string, size_t> foreign;
  for (const Drive& each : drives_) {
    if (!each.other_machine.empty() && 2 * ++foreign[each.other_machine] > drives_.size()) {
      return {Code::kAborted,
              "most directories now have the drives of another server, which were not mounted at "
              "the start: start again. cluster.may_found = false prevents a start without them"};
    }
    if (each.label && each.label->machine.access_key.empty() && !record_.access_key.empty()) {
      return {Code::kAborted, "the drive " + each.path +
                                  " shows that the stored keys were retired: start again with the "
                                  "present ones"};
    }
  }
  const auto may_serve = [](const Drive& each) { return each.label && each.failure.empty(); };
  if (was_ready_ || std::ranges::any_of(drives_, may_serve)) return {};
  return {Code::kUnavailable, "no drive could start its node"};
}

}  // namespace drumlin::server
