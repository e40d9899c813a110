#include "node/recovery/offline_drives.h"

#include <set>

#include "drives/labels.h"

namespace drumlin::node {

Result<OfflineDrives> OfflineDrives::open(Runtime& runtime, const Config& config) {
  std::set<std::string> paths(config.drives.begin(), config.drives.end());
  const auto table = runtime.offload(
      [&] { return drives::read_small_file(runtime.disk().blocking(), drives::kTableFile); });
  const auto rows = table.ok() ? drives::decode_table(*table) : table.status();
  auto missing = rows.ok() ? *rows : std::vector<drives::TableRow>();
  for (const drives::TableRow& row : missing)
    paths.insert(row.path);
  OfflineDrives out;
  for (const std::string& path : paths) {
    DRUMLIN_ASSIGN(const std::shared_ptr<Drive> drive, runtime.disk().drive(path));
    Status mounted;
    drive->run([&] { mounted = drive->mount().status(); });
    if (!mounted.ok()) continue;
    out.disks.push_back(&out.opened.emplace_back(drive)->disk());
    Result<std::string> text = Status(Code::kCancelled);
    drive->run([&] { text = drives::read_small_file(drive->disk(), drives::kLabelFile); });
    const auto label = text.ok() ? drives::Label::decode(*text) : text.status();
    std::erase_if(missing, [&](const auto& row) { return label.ok() && label->id == row.id; });
  }
  for (const drives::TableRow& row : missing)
    out.missing.push_back(row.path);
  return out;
}

}  // namespace drumlin::node
