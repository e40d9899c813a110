#include "sim/faults/storage_operator.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"
#include "sim/check/stored_bodies.h"

namespace drumlin::sim {
namespace {

using DriveState = drives::DriveEntry::State;
using DriveTask = api::ChangeDrive::Task;

constexpr Duration kCodingRetryDelay = 300ms;
constexpr Duration kDriveRoundInterval = 1500ms;

const drives::DriveEntry* entry_with(const std::vector<drives::DrivePtr>& known, uint64_t id) {
  const auto found =
      std::ranges::find_if(known, [id](const drives::DrivePtr& drive) { return drive->id == id; });
  return found == known.end() ? nullptr : found->get();
}

// A node looks for its missing drives under the paths that it knows.
bool needs_adding(const std::vector<drives::DrivePtr>& known, uint64_t id,
                  const std::string& path) {
  const drives::DriveEntry* const entry = entry_with(known, id);
  if (entry == nullptr || entry->state() == DriveState::kFailed) return true;
  return entry->state() == DriveState::kMissing &&
         std::ranges::none_of(known, [&](const drives::DrivePtr& drive) {
           return drive->path == path && drive->state() != DriveState::kFailed;
         });
}

}  // namespace

StorageOperator::StorageOperator(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), cluster_(cluster), commands_(cluster.nodes()) {
  if (plan.uses_capacity() && plan.kv != KvEngine::kMemory && plan.oracle == 0) look_after_all();
}

bool StorageOperator::done() const {
  return std::ranges::all_of(commands_, [](const auto& command) { return command.expired(); });
}

bool StorageOperator::command(uint32_t node, std::function<void(node::Node::Parts&)> action) {
  if (!cluster_.takes_commands(node) || is_busy(node)) return false;
  const auto running = std::make_shared<int>();
  commands_.at(node - 1) = running;
  cluster_.machine(node).runtime().spawn(
      "operator",
      [running, act = std::move(action), &parts = cluster_.node(node)->parts()] { act(parts); });
  return true;
}

bool StorageOperator::change_drive(uint32_t node, DriveTask task, std::string drive) {
  return command(node, [request = api::ChangeDrive{task, std::move(drive)}](auto& parts) {
    parts.admin->answer(request).status().ignore();  // the next round sees what has become of it
  });
}

void StorageOperator::choose_coding(const Fault& fault) {
  try_coding(fault, fault.a, ++choices_);
}

void StorageOperator::try_coding(const Fault& fault, uint32_t node, uint64_t choice) {
  if (choice != choices_) return;
  const api::ChangeCoding request{fault.b == 0   ? "off"
                                  : fault.b == 2 ? "2+2"
                                  : fault.b == 4 ? "4+2"
                                                 : "8+3",
                                  fault.c != 0};
  // One command at a time, so that an earlier choice seldom overtakes a later one.
  if (done()) {
    command(node, [this, request, choice](node::Node::Parts& parts) {
      if (!parts.admin->answer(request).ok()) return;
      world_.counters().effective("coding");
      if (choice == choices_) ++choices_;
    });
  }
  world_.at(world_.now() + kCodingRetryDelay, [this, fault, node, choice] {
    try_coding(fault, 1 + node % cluster_.nodes(), choice);
  });
}

void StorageOperator::choose_packing(const Fault& fault) {
  try_packing(fault, fault.a, ++packing_choices_);
}

void StorageOperator::try_packing(const Fault& fault, uint32_t node, uint64_t choice) {
  if (choice != packing_choices_) return;
  if (done()) {
    command(node, [this, fault, choice](node::Node::Parts& parts) {
      const bool on = fault.b != 0;
      if (!parts.admin->answer(api::ChangePacking{on, on && fault.c == 1}).ok()) return;
      world_.counters().effective("packing");
      if (choice == packing_choices_) ++packing_choices_;
      if (fault.c == 2) parts.admin->answer(api::CompactSegments{1}).status().ignore();
    });
  }
  world_.at(world_.now() + kCodingRetryDelay, [this, fault, node, choice] {
    try_packing(fault, 1 + node % cluster_.nodes(), choice);
  });
}

// Without `force` the node would give up a drive that it cannot use, as if forced.
bool StorageOperator::remove(uint32_t node, uint64_t id, bool force) {
  if (!cluster_.takes_commands(node)) return false;
  const drives::DriveEntry* const entry =
      entry_with(cluster_.node(node)->parts().data->drives->all(), id);
  if (entry == nullptr || !(force || entry->usable())) return false;
  return change_drive(node, force ? DriveTask::kForceRemove : DriveTask::kRemove,
                      fmt::format("{:016x}", id));
}

void StorageOperator::look_after_all() {
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    if (cluster_.takes_commands(node)) look_after(node);
  }
  world_.at(world_.now() + kDriveRoundInterval, [this] { look_after_all(); });
}

bool StorageOperator::still_exists(uint32_t node, uint64_t id) const {
  const auto is_it = [id](const DevicePtr& device) {
    const auto label = device == nullptr ? std::nullopt : label_on(device->disk);
    return label && label->id == id;
  };
  for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
    if (is_it(cluster_.machine(node).drives().in(bay))) return true;
  }
  return std::ranges::any_of(
      awaited_, [&](const auto& each) { return each.first == node && is_it(each.second.lock()); });
}

void StorageOperator::look_after(uint32_t node) {
  const std::vector<drives::DrivePtr> known = cluster_.node(node)->parts().data->drives->all();
  for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
    const DevicePtr device = cluster_.machine(node).drives().in(bay);
    if (device == nullptr || device->broken || device->stalled_until > world_.now()) continue;
    const std::string path = DataDrives::path_of(bay);
    const auto label = label_on(device->disk);
    if (label) std::erase(to_add_, device);
    if (label ? needs_adding(known, label->id, path) : std::ranges::count(to_add_, device) > 0) {
      cluster_.machine(node).drives().trouble_until(world_.now());
      change_drive(node, DriveTask::kAdd, path);
    }
  }
  for (const drives::DrivePtr& drive : known) {
    if (drive->id != 0 && drive->queue == nullptr && !still_exists(node, drive->id))
      change_drive(node, DriveTask::kRemove, fmt::format("{:016x}", drive->id));
  }
}

}  // namespace drumlin::sim
