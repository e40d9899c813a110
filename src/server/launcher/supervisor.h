// Supervisor: decides on which drives a node runs, which nodes serve the shared ports, and what
// operators are told about each drive. Pure: the launcher passes it events, and carries out its
// actions.
//
// It labels a drive only when a node asks for that. An empty directory may be a mount point whose
// drive will return, and only an operator knows that the old drive is lost.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/machine.h"
#include "server/launcher/drive_probe.h"

namespace drumlin::server {

class Supervisor {
 public:
  // `drive` is always an index into the paths.
  class Actions {
   public:
    virtual ~Actions() = default;
    virtual void start_node(size_t drive, NodeId node) = 0;
    virtual void stop_node(size_t drive) = 0;
    virtual void kill_node(size_t drive) = 0;
    // No further events come from that process.
    virtual void abandon_node(size_t drive) = 0;
    virtual void write_label(size_t drive, const LabelOrder& order) = 0;
    virtual void say(const std::string& text) = 0;
  };
  struct Options {
    std::vector<std::string> paths;
    MachineRecord record;  // the labels are brought up to this once the server is ready
    // What `drumlin admin` needs to find this server. Empty: --data with a drive that works.
    std::string command_flags = {};
  };
  static constexpr Duration kMaxDriveSilence = 10s;
  static constexpr Duration kMaxNodeSilence = 15s;
  static constexpr Duration kMaxStopTime = 10s;  // of a node whose drive is gone
  static constexpr Duration kMaxKillTime = 3s;

  // `actions` must outlive it.
  Supervisor(Options options, Actions& actions);

  void on_probe(size_t drive, DriveProbe probe);
  void on_report(size_t drive, node::Fitness fitness, bool listens_on_api);
  // `why`: empty if it has ended in order.
  void on_exit(size_t drive, const std::string& why);
  void on_format_request(NodeId node);
  // Lets that much time pass, and acts.
  void step(Duration elapsed);
  // Only says what has become of the drives since the last step.
  void tell_changes();

  // For the node on that drive.
  [[nodiscard]] node::MachineView view_for(size_t drive) const;
  // Whether clients have been served at any time.
  [[nodiscard]] bool was_ready() const { return was_ready_; }
  // An error if the server must end: all nodes have failed before that, so the cause is not one
  // drive; or drives that were mounted late show that it has started with the wrong record.
  [[nodiscard]] Status check() const;

 private:
  struct Process {
    NodeId node;
    DriveProbe drive;  // as it was when it first had the node's data
    Duration started_at{};
    node::Fitness fitness = node::Fitness::kNotServing;
    bool listens_on_api = false;
    Duration reported_at{};
    Duration silence{};  // since then, while other nodes reported
    std::optional<Duration> stopped_at = {};
    std::optional<Duration> killed_at = {};
  };
  struct Drive {
    std::string path;
    std::optional<DriveProbe> probe = {};
    Duration probed_at{};
    std::optional<DriveLabel> label = {};  // only if it is of this machine
    bool has_lost_data = false;            // then it counts as having no label
    std::string other_machine = {};        // the id in a foreign label
    std::optional<Process> process = {};
    std::string failure = {};  // of its last process, until another one serves
    Duration pause{};          // after the last failure
    Duration next_start{};
    bool is_probed_since_exit = true;
    Duration next_label_update{};
    std::string last_said = {};
  };

  void check_process(size_t index, Duration elapsed);
  void start_if_due(size_t index);
  void update_label(size_t index);
  void choose_api_node();
  [[nodiscard]] node::Fitness fitness_of(const Drive& drive) const;
  [[nodiscard]] node::Fitness best_fitness() const;
  [[nodiscard]] const Drive* drive_running(NodeId node) const;
  [[nodiscard]] std::vector<NodeId> assign_nodes() const;
  [[nodiscard]] node::MachineDrive describe(const Drive& drive, NodeId node) const;
  [[nodiscard]] node::MachineDrive describe_unlabelled(const Drive& drive, NodeId node) const;
  [[nodiscard]] bool lacks_its_mount(const Drive& drive, NodeId node) const;
  [[nodiscard]] std::string replace_command(const Drive& drive) const;
  void describe_all();

  MachineRecord record_;
  const std::string command_flags_;
  Actions& actions_;
  std::vector<Drive> drives_;
  node::MachineDrives described_;  // first one for each of drives_
  Duration now_{};
  std::optional<size_t> api_drive_;
  bool was_ready_ = false;
};

}  // namespace drumlin::server
