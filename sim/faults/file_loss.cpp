#include "sim/faults/file_loss.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "bodies/keys/piece_key.h"
#include "node/parts.h"
#include "sim/faults/body_damage.h"

namespace drumlin::sim {
namespace {

constexpr Duration kLossPoll = 50ms;

void add_files_in(const SimDisk& disk, const std::string& directory,
                  std::vector<std::string>& out) {
  const auto entries = disk.list(directory);
  if (!entries.ok()) return;
  for (const DirEntry& entry : *entries) {
    const std::string path = directory + "/" + entry.name;
    entry.is_directory ? add_files_in(disk, path, out) : out.push_back(path);
  }
}

// What an operator does has reached the platter before the node goes on.
void make_durable(SimDisk& disk, const std::string& path) {
  if (const auto file = disk.open(path, OpenMode::kRead); file.ok())
    (*file)->file.make_durable((*file)->file.mark());
  if (const auto parent = disk.directory(path.substr(0, path.rfind('/'))); parent.ok())
    (*parent)->dir.make_durable((*parent)->dir.mark());
}

void forbid_new_body_files(World& world, const SimDisk& disk, Duration time) {
  const auto shards = disk.list("large");
  if (!shards.ok()) return;
  for (const DirEntry& shard : *shards) {
    const auto found = disk.directory("large/" + shard.name);
    if (!found.ok()) continue;
    (*found)->forbidden = true;
    world.at(world.now() + time, [directory = *found] { directory->forbidden = false; });
  }
}

// Why the first such value cannot be read. Empty: all can. Blocks.
std::string first_lost_value(const kv::View& view) {
  for (const auto cursor = view.cursor({}, {}); cursor->valid(); cursor->next()) {
    if (!bodies::PieceKey::is_piece(cursor->key())) continue;
    if (const auto value = view.get(cursor->key()); value.is(Code::kCorrupt))
      return value.status().message();
  }
  return {};
}

}  // namespace

FileLoss::FileLoss(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster) {
  cluster_.add_condition([this](Cluster::Nodes present) {
    std::string why;
    for (const auto& [node, victim] : victims_) {
      if (why.empty() && Cluster::holds(present, node)) why = why_not_at_rest(node);
    }
    return why;
  });
}

void FileLoss::strike(const Fault& fault) {
  const auto kind = static_cast<RotForm>(fault.d);
  Machine& machine = cluster_.machine(fault.a);
  SimDisk& disk = machine.disk();
  world_.counters().injected("rot");
  if (plan_.nodes < 3) return;
  std::vector<std::string> paths;
  add_files_in(disk, "segments", paths);
  add_files_in(disk, "bodies", paths);
  if (kind == RotForm::kForbid) add_files_in(disk, "large", paths);
  // Such a file is also one of the log, whose damage is another fault.
  if (kind == RotForm::kTruncate || kind == RotForm::kForbid)
    std::erase_if(paths, [&](const std::string& path) { return is_in_log(disk, path); });
  Rng rng = world_.stream(fmt::format("lose files/{}/{}", fault.a, fault.b));
  rng.shuffle(paths);
  paths.resize(std::min(paths.size(), static_cast<size_t>(std::max<int64_t>(fault.c, 1))));
  if (paths.empty()) return;
  const bool is_first = !victims_.contains(fault.a);
  Victim& victim = victims_[fault.a];
  const Duration forbidden_for = rng.duration_between(200ms, 12s);
  if (kind == RotForm::kForbid) forbid_new_body_files(world_, disk, forbidden_for);
  for (const std::string& path : paths) {
    const std::string content = disk.cache_read(path, 0, SIZE_MAX);
    // Another disk may give the same names to other files.
    const bool keeps_name = path.starts_with("segments/") && plan_.oracle == 0 &&
                            std::ranges::none_of(plan_.faults, &Fault::swaps_a_disk);
    if (kind == RotForm::kForbid) {
      const std::shared_ptr<Inode> file = disk.open(path, OpenMode::kRead).value();
      file->forbidden = true;
      world_.at(world_.now() + forbidden_for, [file] { file->forbidden = false; });
    } else if (kind == RotForm::kTruncate) {
      disk.truncate(*disk.open(path, OpenMode::kRead).value(), rng.below(content.size() + 1))
          .ignore();
      // A running node may write behind the cut.
      victim.may_have_gap = victim.may_have_gap || machine.running();
    } else {
      if (keeps_name) victim.removed.insert(path);
      // A file that still grows would return without its end.
      if (keeps_name && kind == RotForm::kMoveAway && !machine.running())
        victim.away[path] = content;
      disk.remove(path).ignore();
      cluster_.file_taken_away(fault.a, path);
    }
    make_durable(disk, path);
    world_.event(nullptr, "rot", machine.id().value(), content.size(), path);
  }
  victim.starts = machine.boots();
  victim.judged = false;
  world_.counters().effective("rot");
  cluster_.damaged(fault.a);
  if (is_first) watch(fault.a);
}

void FileLoss::watch(uint32_t node) {
  Victim& victim = victims_.at(node);
  Machine& machine = cluster_.machine(node);
  SimDisk& disk = machine.disk();
  for (const std::string& path : victim.removed) {
    cluster_.verdict().evaluated("files");
    if (!disk.open(path, OpenMode::kRead).ok()) continue;
    cluster_.verdict().safety(
        "files",
        fmt::format("node {} has made a new {}, which the return of the old one would overwrite",
                    node, path));
  }
  if (!machine.running() && machine.boots() > victim.starts) {
    for (const auto& [path, content] : std::exchange(victim.away, {})) {
      const auto file = disk.open(path, OpenMode::kCreate);
      if (!file.ok()) continue;
      disk.write(**file, 0, content).ignore();  // a full disk leaves a short file
      make_durable(disk, path);
      victim.removed.erase(path);
      world_.chaos().reached("sim.file_returned");
    }
  }
  check_values(node, victim);
  world_.at(world_.now() + kLossPoll, [this, node] { watch(node); });
}

std::string FileLoss::why_not_at_rest(uint32_t node) const {
  if (!cluster_.takes_part(node)) return {};
  const replica::FaultyFiles files = cluster_.node(node)->parts().replicas->repair().faulty_files();
  return files.none() ? "" : fmt::format("node {} lacks files: {}", node, files.lost.text());
}

// As soon as the node approves, because scrubs and readers soon repair what it has overlooked.
void FileLoss::check_values(uint32_t node, Victim& victim) {
  Machine& machine = cluster_.machine(node);
  if (victim.judged || !machine.running() || machine.boots() == victim.starts ||
      !cluster_.takes_part(node) || !why_not_at_rest(node).empty())
    return;
  victim.judged = true;
  const node::Node::Parts& parts = cluster_.node(node)->parts();
  // Flipped bits are found only by reads, also those of the drills of two sites.
  const auto flips_bits = [](const Fault& fault) {
    return fault.kind == FaultKind::kRot && fault.d == 0;
  };
  if (victim.may_have_gap || std::ranges::any_of(plan_.faults, flips_bits) ||
      cluster_.site() != 0 || !plan_.steps.empty())
    return;
  std::string lost;
  machine.look([&] { lost = first_lost_value(*parts.data->kv->snapshot(kv::Access::kBlocking)); });
  cluster_.verdict().evaluated("files");
  if (!lost.empty()) {
    cluster_.verdict().safety(
        "files", fmt::format("node {} says that it lacks no file, but: {}", node, lost));
  }
}

}  // namespace drumlin::sim
