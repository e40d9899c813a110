#include "sim/rigs/wal/inspection.h"

#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "wal/explain.h"
#include "wal/format.h"

namespace drumlin::sim {
namespace {

using ShownEntries = std::set<std::pair<uint64_t, uint64_t>>;  // group and index

// From a line such as "  @64  group 2  index 7  term 3  command, 5 bytes".
void add_entry(const std::string& line, ShownEntries& shown) {
  std::istringstream in(line);
  std::string offset;
  std::string group_word;
  std::string index_word;
  uint64_t group = 0;
  uint64_t index = 0;
  if (in >> offset >> group_word >> group >> index_word >> index && index_word == "index")
    shown.emplace(group, index);
}

void inspect_file(const std::string& path, std::string bytes, ShownEntries& shown,
                  Findings& findings) {
  bool has_records = false;
  const Status sound = wal::explain(bytes, {}, [&](const std::string& line) {
    has_records = has_records || line.starts_with("  @");
    add_entry(line, shown);
  });
  findings.require(sound.ok(), path, " is sound, but explained as: ", sound.to_string());
  // In the first batch or slot, or else in the header. Both are behind the magic number.
  const bool is_votes = path.starts_with("hardstate");
  bytes.at(has_records || is_votes ? wal::kFileHeaderBytes + 12 : 12) ^= 1;
  const Status damaged = wal::explain(bytes, {}, [](const std::string& /*line*/) {});
  findings.require(damaged.is(Code::kCorrupt), path,
                   " has a flipped bit, but is explained as: ", damaged.to_string());
}

}  // namespace

void inspect_files(const SimDisk& disk, const std::string& directory, const GroupLogs& logs,
                   Findings& findings) {
  std::vector<std::string> paths = {"superblock", "hardstate.a", "hardstate.b"};
  if (const auto files = disk.list(directory); files.ok()) {
    for (const DirEntry& file : *files) {
      if (file.name.starts_with("wal-")) paths.push_back(directory + "/" + file.name);
    }
  }
  ShownEntries shown;
  for (const std::string& path : paths) {
    std::string bytes = disk.cache_read(path, 0, size_t{64} << 20);
    if (!bytes.empty()) inspect_file(path, std::move(bytes), shown, findings);
  }
  for (const auto& [group, log] : logs.all()) {
    for (size_t i = 0; i < log.entries.size(); ++i) {
      findings.require(shown.contains({group.value(), log.first.value() + i}), "entry ",
                       log.first.value() + i, " of group ", group.value(), " is not explained");
    }
  }
}

}  // namespace drumlin::sim
