// What the simulated disks hold of large bodies, and what the committed rows say that they should
// hold. No node is asked, and no simulated time passes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "drives/body_file.h"
#include "drives/labels.h"
#include "shard/coding/types.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// The large bodies of a shard after its newest applied entry.
struct ShardBodies {
  uint32_t shard = 0;
  shard::Stripes stripes;
  std::map<uint64_t, shard::LargeBody> live;
  std::vector<shard::LargeBody> retired;
  std::set<uint64_t> drafts;

  // Nothing: the rows are not known (MemoryChecker::newest_rows()).
  static std::optional<ShardBodies> of(Cluster& cluster, uint32_t shard);

  // REQUIRES: the body is coded.
  const shard::StripeSet& set_of(const shard::LargeBody& body) const;
  drives::FileId fragment(const shard::LargeBody& body, uint32_t slot, uint64_t assignment) const {
    return {shard, body.number, body.coding.attempt, slot, assignment};
  }
  // What the file must hold. Nothing: no body, live or retired, has such a file.
  std::optional<drives::Content> content_of(const drives::FileId& id) const;
};

struct StoredFile {
  const SimDisk* disk = nullptr;
  drives::FileId id;
  std::string path;
  uint64_t bytes = 0;
  bool partial = false;
};
// In the directories of all shards.
std::vector<StoredFile> body_files_on(const SimDisk& disk);
std::optional<drives::Label> label_on(const SimDisk& disk);
// The system drive, and then the working data drives that have a label.
std::vector<const SimDisk*> disks_of(const Machine& machine);
// The sizes of the shard's whole copies on these, by body.
std::map<uint64_t, uint64_t> copies_on(const Machine& machine, uint32_t shard);

// The content's bytes, if the file has them with the right trailer, and would survive a power cut.
std::optional<std::string> read_intact(const SimDisk& disk, const drives::FileId& id,
                                       const drives::Content& content);
// The same from any disk of the machine but `except`.
std::optional<std::string> read_intact(const Machine& machine, const drives::FileId& id,
                                       const drives::Content& content,
                                       const SimDisk* except = nullptr);
// Whether the holders of a coded body have enough intact fragments to decode it.
bool has_enough_fragments(Cluster& cluster, const ShardBodies& bodies,
                          const shard::LargeBody& body);
// A replica that does not know yet that all nodes support files keeps copies in rows. False if the
// node does not run.
bool has_rows_of(Cluster& cluster, uint32_t node, const drives::FileId& id);
// Whether the node runs, and a power cut would take this entry from its log.
bool would_lose_entry(Cluster& cluster, NodeId node, GroupId group, LogIndex index);

}  // namespace drumlin::sim
