#include "server/launcher/launcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <utility>

#include "base/format/archive.h"
#include "base/text/text.h"
#include "host/host.h"
#include "host/operator.h"
#include "host/system.h"
#include "server/config/directories.h"
#include "server/config/drive_settings.h"
#include "server/config/local_dir.h"
#include "server/daemon.h"
#include "server/launcher/drive_watchers.h"
#include "server/launcher/node_link.h"
#include "server/launcher/start_plan.h"
#include "server/launcher/supervisor.h"
#include "server/version.h"

namespace drumlin::server {
namespace {

constexpr Duration kStartRound = 20ms;
constexpr Duration kRound = 100ms;
constexpr Duration kDriveTimeout = 5s;  // for drives that have not answered
constexpr Duration kStopMargin = 20s;   // beyond limits.stop_timeout_ms
constexpr int kUsageExitCode = 2;
constexpr int kSignalExitCode = 128;  // plus the signal's number

void tell_operator(const std::string& text) {
  host::write_stderr("drumlin: " + text);
}

int fail_launcher(const Status& why) {
  tell_operator(why.message());
  return why.is(Code::kInvalidArgument) ? kUsageExitCode : 1;
}

std::string explain_exit(int code) {
  if (code == 0) return {};
  if (code == host::kHaltedExitCode) return "it has halted, and the log says why";
  return code > kSignalExitCode ? fmt::format("signal {}", code - kSignalExitCode)
                                : fmt::format("exit code {}", code);
}

// The service's file names node.data, and a new, empty store would look like the loss of that one.
Status check_no_single_node(const Settings& given) {
  const std::string& data = given.data_dir;
  if (!given.given.contains("node.data") ||
      !(host::is_file(data + "/superblock") || is_local_node(data))) {
    return {};
  }
  return bad_input(fmt::format(
      "node.data = {} holds a store, which a server on several directories does not use. If it "
      "has objects, copy them with `drumlin export` and `import`. Then remove that setting",
      data));
}

std::string welcome_text(const Settings& common, const std::string& label_path, bool is_first,
                         bool has_stored_keys) {
  const node::Config& config = common.config;
  const std::string s3 = local_url(common, config.s3_port);
  const std::string api = local_url(common, config.machine_api_port);
  std::string out = fmt::format(
      "S3     {0}\nAPI    {1}   (health, metrics, status)\nWeb    {1}/console/\n", s3, api);
  if (!has_stored_keys) {
    out += "Keys   those that were given for this start\n";
  } else if (!is_first) {
    out += fmt::format("Keys   in {}, and on each other drive\n", label_path);
  } else {
    out += fmt::format(
        "Keys   access key {0}\n       secret key {1}\n       made now, and kept in {2}\n\n"
        "Try, in another terminal:\n\n  env -u AWS_PROFILE -u AWS_SESSION_TOKEN "
        "AWS_ACCESS_KEY_ID={0} AWS_SECRET_ACCESS_KEY={1} AWS_DEFAULT_REGION={3} aws "
        "--endpoint-url {4} s3 mb s3://first\n\n",
        config.access_key, config.secret_key, label_path, shell_word(config.region), s3);
  }
  return out + "Ready. Ctrl-C ends the server.\n";
}

class Launcher final : Supervisor::Actions {
 public:
  explicit Launcher(const Settings& given)
      : given_(given),
        watchers_(given.directories),
        probes_(given.directories.size()),
        nodes_(given.directories.size()) {}

  int run() {
    const Result<StartPlan> plan = await_plan();
    if (stop_signal_ != 0) return 0;
    if (!plan.ok()) return fail_launcher(plan.status());
    if (const Status read = read_common(*plan); !read.ok()) return fail_launcher(read);
    const int checked = check_in_subprocess(*plan);
    if (checked != 0 || stop_signal_ != 0) return checked;
    const Status labelled = label_new_drives(*plan);
    if (stop_signal_ != 0) return 0;
    if (!labelled.ok()) return fail_launcher(labelled);
    return supervise(*plan);
  }

 private:
  struct NodeProcess {
    std::optional<host::Subprocess> process;
    std::optional<node::MachineView> sent;
    std::string why_failed;
  };

  void print(const std::string& text) const {
    if (given_.quiet) return;
    (void)std::fputs(text.c_str(), stdout);
    (void)std::fflush(stdout);
  }

  // Waits, and collects the probes. Time in which this process was paused does not count, so that
  // it is not held against the others.
  Duration next_round(Duration wait, Supervisor* supervisor = nullptr) {
    const host::ParentSignals::Received received = signals_.next(wait);
    if (received.stop != 0) stop_signal_ = received.stop;
    for (const NodeProcess& each : nodes_) {
      if (received.hangup && each.process) each.process->send_hangup();
    }
    const Instant now = host::monotonic_now();
    const Duration elapsed = std::min<Duration>(now - std::exchange(last_round_, now), 2 * wait);
    for (size_t i = 0; i < probes_.size() && stop_signal_ == 0; ++i) {
      std::optional<DriveProbe> probe = watchers_.poll(i, elapsed);
      if (!probe) continue;
      if (supervisor != nullptr) supervisor->on_probe(i, *probe);
      probes_[i] = std::move(probe);
    }
    return elapsed;
  }

  Result<StartPlan> await_plan() {
    for (Duration waited{}; stop_signal_ == 0;) {
      const bool was_patient = waited < kDriveTimeout;
      waited += next_round(kStartRound);
      const bool is_patient = waited < kDriveTimeout;
      DRUMLIN_ASSIGN(std::optional<StartPlan> plan, plan_start(given_, probes_, is_patient));
      if (plan) return std::move(*plan);
      for (size_t i = 0; i < probes_.size() && was_patient && !is_patient; ++i) {
        if (!probes_[i]) tell_operator("waiting for the drive " + given_.directories[i]);
      }
    }
    return Status(Code::kCancelled);
  }

  Status read_common(const StartPlan& plan) {
    if (!plan.first_nodes.empty()) DRUMLIN_TRY(check_no_single_node(given_));
    DRUMLIN_ASSIGN(common_, machine_settings(given_, plan.record));
    return fit_to_process(common_, common_.config);
  }

  // The check needs threads, which this process must not have. At later starts, a node's own ports
  // may be held by a predecessor that hangs on its drive, and the others can serve without it.
  int check_in_subprocess(const StartPlan& plan) {
    const node::Config& config = common_.config;
    std::vector<uint16_t> ports = {config.s3_port, config.machine_api_port};
    for (const node::Member& member : config.members) {
      if (!plan.first_nodes.empty()) ports.insert(ports.end(), {member.peer.port, member.api.port});
    }
    auto check = host::Subprocess::start(
        [&](const host::MessagePipe&) { return check_files_and_ports(config, ports); });
    if (!check.ok()) return fail_launcher(check.status());
    while (stop_signal_ == 0) {
      if (const std::optional<int> code = check->poll()) return *code;
      next_round(kStartRound);
    }
    return 0;
  }

  Status label_new_drives(const StartPlan& plan) {
    const auto label_of = [&](size_t i) {
      return DriveLabel{plan.record, plan.first_nodes[i]}.encode();
    };
    const auto probe_of = [&](size_t i) { return probes_[i].value_or(DriveProbe()); };
    for (size_t i = 0; i < plan.first_nodes.size(); ++i) {
      if (!probe_of(i).has_label) watchers_.write_label(i, {label_of(i), probe_of(i)});
    }
    for (size_t i = 0; i < plan.first_nodes.size() && stop_signal_ == 0;) {
      const DriveProbe probe = probe_of(i);
      if (!probe.write_error.empty()) return {Code::kIo, probe.write_error};
      if (!probe.has_label) {
        next_round(kStartRound);
        continue;
      }
      const auto label = DriveLabel::decode(probe.label);
      if (!label.ok() || label->machine.id != plan.record.id ||
          label->node != plan.first_nodes[i]) {
        return {Code::kFailedPrecondition, given_.directories[i] +
                                               " was labelled by another server meanwhile, or is "
                                               "named twice"};
      }
      ++i;
    }
    return {};
  }

  int supervise(const StartPlan& plan) {
    const MachineRecord record = with_given_secrets(plan.record, given_);
    print(fmt::format("Drumlin {}, {} drives: {}\n", kVersion, record.places.size(),
                      join(given_.directories, " ")));
    if (host::stderr_is_terminal()) print("Logs   in .drumlin/data.log on each drive\n");
    warn_of_shared_file_systems();
    const std::string& file = given_.config_file;
    Supervisor supervisor({given_.directories, record,
                           file.empty() ? "" : " --config " + shell_word(plain_path(file))},
                          *this);
    for (size_t i = 0; i < probes_.size(); ++i) {
      if (const std::optional<DriveProbe>& probe = probes_[i]) supervisor.on_probe(i, *probe);
    }
    Duration elapsed{};
    for (bool has_welcomed = false; stop_signal_ == 0 && supervisor.check().ok();) {
      supervisor.step(elapsed);
      send_views(supervisor);
      if (supervisor.was_ready() && !std::exchange(has_welcomed, true))
        print(welcome_text(common_, label_in_use(), !plan.first_nodes.empty(),
                           !record.access_key.empty()));
      elapsed = next_round(has_welcomed ? kRound : kStartRound, &supervisor);
      receive_from_nodes(supervisor);
    }
    if (stop_signal_ != 0) return stop_nodes();
    supervisor.tell_changes();
    const int failed = fail_launcher(supervisor.check());
    stop_nodes();
    return failed;
  }

  void warn_of_shared_file_systems() const {
    std::map<uint64_t, std::vector<std::string>> paths;
    for (size_t i = 0; i < probes_.size(); ++i) {
      const std::optional<DriveProbe>& probe = probes_[i];
      if (probe && probe->has_label) paths[probe->file_system].push_back(given_.directories[i]);
    }
    for (const auto& [file_system, sharing] : paths) {
      if (sharing.size() == 1) continue;
      tell_operator("warning: " + join(sharing, " ") +
                    " are on one file system, so the loss of that disk loses data");
    }
  }

  [[nodiscard]] std::string label_in_use() const {
    const auto runs = [](const NodeProcess& each) { return each.process.has_value(); };
    const auto index = static_cast<size_t>(std::ranges::find_if(nodes_, runs) - nodes_.begin());
    return drive_label_path(given_.directories.at(index));
  }

  void send_views(const Supervisor& supervisor) {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      NodeProcess& own = nodes_[i];
      if (!own.process) continue;
      node::MachineView view = supervisor.view_for(i);
      if (view != own.sent && own.process->pipe().send(encode_plain(view)))
        own.sent = std::move(view);
    }
  }

  void receive_from_nodes(Supervisor& supervisor) {
    std::erase_if(abandoned_, [](host::Subprocess& each) { return each.poll().has_value(); });
    for (size_t i = 0; i < nodes_.size(); ++i) {
      NodeProcess& own = nodes_[i];
      if (!own.process) {
        if (!own.why_failed.empty()) supervisor.on_exit(i, std::exchange(own.why_failed, {}));
        continue;
      }
      // First, so that all messages of a node that has ended are read.
      const std::optional<int> code = own.process->poll();
      while (const std::optional<std::string> bytes = own.process->pipe().receive()) {
        const NodeMessage message = decode_plain<NodeMessage>(*bytes, "a node's message").value();
        if (message.kind == NodeMessage::Kind::kReport)
          supervisor.on_report(i, node::Fitness{message.fitness}, message.listens_on_api);
        if (message.kind == NodeMessage::Kind::kFormat) supervisor.on_format_request(message.node);
        if (message.kind == NodeMessage::Kind::kFailure) own.why_failed = message.why;
      }
      // A signal to the whole group has ended it, and stop_nodes() looks at its exit code.
      if (!code || stop_signal_ != 0) continue;
      supervisor.on_exit(i, own.why_failed.empty() ? explain_exit(*code) : own.why_failed);
      own = {};
    }
  }

  int stop_nodes() {
    stop_signal_ = 0;
    for (const NodeProcess& each : nodes_) {
      if (each.process) each.process->ask_to_stop();
    }
    const Instant limit = host::monotonic_now() + common_.config.limits.stop_timeout + kStopMargin;
    const auto runs = [](NodeProcess& each) { return each.process && !each.process->poll(); };
    while (std::ranges::any_of(nodes_, runs) && host::monotonic_now() < limit) {
      const int second = signals_.next(kStartRound).stop;
      if (second == 0) continue;
      for (size_t i = 0; i < nodes_.size(); ++i)
        kill_node(i);
      return kSignalExitCode + second;
    }
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if (!runs(nodes_[i])) continue;
      tell_operator("the node on the drive " + given_.directories[i] + " hangs, and is killed");
      kill_node(i);
    }
    return 0;
  }

  void start_node(size_t drive, NodeId node) override {
    const std::string& directory = given_.directories.at(drive);
    auto started = host::Subprocess::start([&](const host::MessagePipe& launcher) {
      NodeLink link(launcher);
      // The drive may have been unmounted since its probe, and the node would fill the mount point.
      const auto label = read_drive_label(directory);
      if (!label.ok()) return link.fail(label.status());
      if (label->node != node) return link.fail({Code::kAborted, "the drive has changed"});
      const Settings own = node_settings(common_, directory, node);
      const Status ended = run_node(own, own.config, &link);
      if (!ended.is(Code::kRefused)) return ended.ok() ? 0 : link.fail(ended);
      tell_operator(directory + ": " + ended.message());
      return link.fail({Code::kRefused,
                        "the others refuse this drive, as if it was replaced or is an older copy: "
                        "mount the present one"});
    });
    if (started.ok()) {
      nodes_[drive].process = std::move(*started);
    } else {
      nodes_[drive].why_failed = started.status().message();
    }
  }
  void stop_node(size_t drive) override {
    if (const auto& process = nodes_.at(drive).process) process->ask_to_stop();
  }
  void kill_node(size_t drive) override {
    if (auto& process = nodes_.at(drive).process) process->kill();
  }
  void abandon_node(size_t drive) override {
    if (auto& process = nodes_.at(drive).process) abandoned_.push_back(std::move(*process));
    nodes_[drive] = {};
  }
  void write_label(size_t drive, const LabelOrder& order) override {
    watchers_.write_label(drive, order);
  }
  void say(const std::string& text) override { tell_operator(text); }

  const Settings& given_;
  const host::ParentSignals signals_;
  DriveWatchers watchers_;
  std::vector<std::optional<DriveProbe>> probes_;
  std::vector<NodeProcess> nodes_;
  std::vector<host::Subprocess> abandoned_;
  Settings common_;
  Instant last_round_ = host::monotonic_now();
  int stop_signal_ = 0;
};

}  // namespace

int run_launcher(const Settings& given) {
  return Launcher(given).run();
}

int check_launcher(const Settings& given) {
  const auto plan = plan_start(
      given, std::vector<std::optional<DriveProbe>>(given.directories.size(), DriveProbe()), false);
  if (plan.is(Code::kInvalidArgument)) return fail_launcher(plan.status());
  Result<Settings> common = machine_settings(given, new_machine_record(given));
  if (!common.ok()) return fail_launcher(common.status());
  if (const Status fits = fit_to_process(*common, common->config); !fits.ok())
    return fail_launcher(fits);
  if (const int failed = check_files_and_ports(common->config, {}); failed != 0) return failed;
  (void)std::fputs(kValidConfiguration, stdout);
  return 0;
}

}  // namespace drumlin::server
