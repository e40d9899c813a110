// What the Supervisor tells operators about each drive.
#include <fmt/format.h>

#include <algorithm>

#include "base/search.h"
#include "observe/log.h"
#include "server/config/local_dir.h"
#include "server/launcher/supervisor.h"

namespace drumlin::server {

// By drive: the node that it has, or that it stands for. 0: that is not certain.
std::vector<NodeId> Supervisor::assign_nodes() const {
  std::vector<NodeId> out(drives_.size());
  const auto assign = [&](const auto& node_of) {
    for (size_t i = 0; i < drives_.size(); ++i) {
      const NodeId node = node_of(drives_[i]);
      if (out[i] == NodeId() && !contains(out, node)) out[i] = node;
    }
  };
  assign([](const Drive& each) { return each.process ? each.process->node : NodeId(); });
  assign([](const Drive& each) { return each.label ? each.label->node : NodeId(); });
  for (uint64_t node = 1; node <= record_.places.size(); ++node) {
    assign([&](const Drive& each) {
      const bool was_here = record_.places[node - 1].path == observe::json_safe(each.path);
      return !each.label && was_here ? NodeId(node) : NodeId();
    });
  }
  std::vector<NodeId> left;
  for (uint64_t node = 1; node <= record_.places.size(); ++node) {
    if (!contains(out, NodeId(node))) left.emplace_back(node);
  }
  if (left.size() == 1) assign([&](const Drive& each) { return each.label ? NodeId() : left[0]; });
  return out;
}

std::string Supervisor::replace_command(const Drive& drive) const {
  std::string flags = command_flags_;
  const auto works = [](const Drive& each) {
    return each.process && !each.process->stopped_at && each.failure.empty();
  };
  const auto other = std::ranges::find_if(
      drives_, [&](const Drive& each) { return &each != &drive && works(each); });
  if (flags.empty() && other != drives_.end()) flags = " --data " + shell_word(other->path);
  return fmt::format("`drumlin admin replace {}{}`", shell_word(drive.path), flags);
}

// At another path, a directory inside a new file system is fine, but not one beside the mount
// points of the other drives.
bool Supervisor::lacks_its_mount(const Drive& drive, NodeId node) const {
  if (node == NodeId() || !drive.probe || drive.probe->is_mount_point) return false;
  const MachineRecord::Place& place = record_.places.at(node.value() - 1);
  const auto is_mounted_there = [&](const Drive& each) {
    return each.probe && each.probe->is_mount_point &&
           each.probe->parent_file_system == drive.probe->file_system;
  };
  return place.is_mount_point && (place.path == observe::json_safe(drive.path) ||
                                  std::ranges::any_of(drives_, is_mounted_there));
}

node::MachineDrive Supervisor::describe_unlabelled(const Drive& drive, NodeId node) const {
  const DriveProbe& probe = drive.probe.value();  // NOLINT(bugprone-unchecked-optional-access)
  const std::string replace = replace_command(drive);
  const std::string if_lost = "Only if it is lost for good: mount an empty one, and run " + replace;
  const auto with = [&](const std::string& problem, const std::string& remedy) {
    return node::MachineDrive{drive.path, node, "the drive " + drive.path + " " + problem, remedy};
  };
  if (!probe.error.empty())
    return with("cannot be read: " + probe.error, "check the drive and its mount. " + if_lost);
  if (!drive.other_machine.empty() || probe.has_single_node)
    return with("belongs to another server", "mount the right drive. " + if_lost);
  if ((probe.has_label && !drive.has_lost_data) || probe.has_store()) {
    return with("cannot be used, because " + probe.why_no_label(),
                fmt::format("move {} away, and run {}", drive_home(drive.path), replace));
  }
  if (!probe.missing_mount.empty() || lacks_its_mount(drive, node))
    return with("is not mounted", "mount it. " + if_lost);
  if (!probe.exists)
    return with("does not exist", "mount it. " + if_lost + ", once that directory exists");
  if (node == NodeId()) {
    return with("is empty, and several drives are missing",
                "mount these, or give it the path of the drive that it replaces");
  }
  if (!probe.is_writable) {
    return with("is empty, and the server may not write to it",
                "mount the old drive; or give a new one to the server's user, and run " + replace);
  }
  const char* const emptiness = drive.has_lost_data ? "has lost its data" : "is empty";
  node::MachineDrive out =
      with(probe.write_error.empty() ? emptiness : "cannot be labelled: " + probe.write_error,
           "mount the old drive. Only if that is lost for good: " + replace);
  out.may_be_formatted = true;
  return out;
}

node::MachineDrive Supervisor::describe(const Drive& drive, NodeId node) const {
  node::MachineDrive out{drive.path, node};
  const std::string if_lost =
      ". Only if it is lost for good: mount an empty one, and run " + replace_command(drive);
  if (!drive.probe || now_ - drive.probed_at > kMaxDriveSilence) {
    out.problem = "the drive " + drive.path + " does not respond";
    out.remedy = "check it, and whether its file system is frozen" + if_lost;
    return out;
  }
  out.file_system = drive.probe->file_system;
  const bool only_errors = drive.process && !drive.process->stopped_at;
  if (!drive.label && !only_errors) return describe_unlabelled(drive, node);
  if (node == NodeId()) {
    out.problem = "the drive " + drive.path + " is a copy or a predecessor of another one";
    out.remedy = "mount the drive that belongs there";
  } else if (!drive.failure.empty()) {
    out.problem = "the node on the drive " + drive.path + " has failed (" + drive.failure + ")";
    out.remedy = "remove the cause; it is started again by itself" + if_lost;
  }
  return out;
}

void Supervisor::describe_all() {
  const std::vector<NodeId> nodes = assign_nodes();
  described_.clear();
  for (size_t i = 0; i < drives_.size(); ++i)
    described_.push_back(describe(drives_[i], nodes[i]));
  for (uint64_t node = 1; node <= record_.places.size(); ++node) {
    if (contains(nodes, NodeId(node))) continue;
    described_.push_back(
        {"", NodeId(node), "the drive that was at " + record_.places[node - 1].path + " is missing",
         "mount it, or an empty one in its place, and start the server with all directories"});
  }
}

}  // namespace drumlin::server
