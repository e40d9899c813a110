#include "sim/check/stored_bodies.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "node/parts.h"
#include "replica/chunks/copy_store.h"
#include "shard/coding/rows.h"
#include "shard/coding/types.h"
#include "shard/large/codec.h"
#include "shard/read_value.h"

namespace drumlin::sim {
namespace {

std::vector<DirEntry> entries_in(const SimDisk& disk, std::string_view directory) {
  auto entries = disk.list(directory);
  return entries.ok() ? std::move(*entries) : std::vector<DirEntry>();
}

// The geometry is computed here once more, so that a mistake in the product's is noticed.
drives::Content fragment_content(const shard::LargeBody& body, const shard::StripeSet& set,
                                 uint32_t slot) {
  const uint64_t data = set.scheme.data;
  const uint64_t stripe_bytes = data * body.chunk_bytes;
  const uint64_t rest = body.size % stripe_bytes;
  drives::Content out{
      body.size / stripe_bytes * body.chunk_bytes + (rest + data - 1) / data, body.chunk_bytes, {}};
  const size_t cells = body.coding.crcs.size() / set.scheme.slots();
  for (size_t cell = 0; cell < cells; ++cell)
    out.crcs.push_back(body.coding.crcs[set.column_of(body.number, slot) * cells + cell]);
  return out;
}

}  // namespace

std::optional<ShardBodies> ShardBodies::of(Cluster& cluster, uint32_t shard) {
  const shard::Keys keys(shard, 1);
  const auto rows = cluster.newest_rows(GroupId(shard), keys.all());
  if (rows == nullptr) return std::nullopt;
  ShardBodies out{shard, shard::read_stripes(*rows, keys).value(), {}, {}, {}};
  const auto note_live = [&](Reader /*key*/, const shard::LargeBody& body) {
    out.live.emplace(body.number, body);
    return Status();
  };
  const auto note_retired = [&](Reader /*key*/, const shard::RetiredBody& row) {
    out.retired.push_back(row.body);
    return Status();
  };
  const auto note_draft = [&](Reader key, const shard::Draft& /*draft*/) {
    out.drafts.insert(key.u64_be());
    return Status();
  };
  DRUMLIN_CHECK_OK(shard::each_row<shard::Draft>(*rows, keys.drafts(), note_draft));
  DRUMLIN_CHECK_OK(shard::each_row<shard::LargeBody>(*rows, keys.large_bodies(), note_live));
  DRUMLIN_CHECK_OK(shard::each_row<shard::RetiredBody>(*rows, keys.all_retired(), note_retired));
  return out;
}

const shard::StripeSet& ShardBodies::set_of(const shard::LargeBody& body) const {
  const shard::StripeSet* const set = stripes.find(body.coding.set);
  DRUMLIN_CHECK(set != nullptr, "a coded body has no stripe set");
  return *set;
}

std::optional<drives::Content> ShardBodies::content_of(const drives::FileId& id) const {
  const auto is_meant = [&](const shard::LargeBody& body) {
    return body.number == id.body && body.coding.attempt == id.attempt;
  };
  const auto alive = live.find(id.body);
  const auto former = std::ranges::find_if(retired, is_meant);
  const shard::LargeBody* const body = alive != live.end() && is_meant(alive->second)
                                           ? &alive->second
                                       : former != retired.end() ? &*former
                                                                 : nullptr;
  if (body == nullptr) return std::nullopt;
  if (id.is_copy()) return drives::Content{body->size, body->chunk_bytes, body->crcs};
  const shard::StripeSet& set = set_of(*body);
  if (id.slot >= set.slots.size()) return std::nullopt;
  const shard::Slot& slot = set.slots[id.slot];
  if (id.assignment != slot.holder.number && id.assignment != slot.successor.number)
    return std::nullopt;
  return fragment_content(*body, set, id.slot);
}

std::vector<StoredFile> body_files_on(const SimDisk& disk) {
  std::vector<StoredFile> out;
  for (const DirEntry& directory : entries_in(disk, drives::kBodyDirectory)) {
    const auto shard = static_cast<uint32_t>(parse_unsigned(directory.name).value());
    for (const DirEntry& file : entries_in(disk, drives::directory_of(shard))) {
      std::string_view name = file.name;
      const bool partial = name.ends_with(drives::kPartialSuffix);
      if (partial) name.remove_suffix(drives::kPartialSuffix.size());
      out.push_back({&disk, drives::FileId::of_name(shard, name).value(),
                     drives::directory_of(shard) + "/" + file.name, file.size_bytes, partial});
    }
  }
  return out;
}

std::optional<drives::Label> label_on(const SimDisk& disk) {
  const auto label = drives::Label::decode(disk.cache_read(drives::kLabelFile, 0, SIZE_MAX));
  return label.ok() ? std::optional(*label) : std::nullopt;
}

std::vector<const SimDisk*> disks_of(const Machine& machine) {
  std::vector<const SimDisk*> out = {&machine.disk()};
  for (const DevicePtr& device : machine.drives().working()) {
    if (!device->disk.cache_read(drives::kLabelFile, 0, 1).empty()) out.push_back(&device->disk);
  }
  return out;
}

std::map<uint64_t, uint64_t> copies_on(const Machine& machine, uint32_t shard) {
  std::map<uint64_t, uint64_t> out;
  for (const SimDisk* disk : disks_of(machine)) {
    const auto files = disk->list(drives::directory_of(shard));
    for (const DirEntry& file : files.ok() ? *files : std::vector<DirEntry>()) {
      const auto id = drives::FileId::of_name(shard, file.name);
      if (id && id->is_copy()) out.emplace(id->body, file.size_bytes);
    }
  }
  return out;
}

std::optional<std::string> read_intact(const SimDisk& disk, const drives::FileId& id,
                                       const drives::Content& content) {
  const std::string path = id.path();
  std::string bytes = disk.platter_read(path, 0, SIZE_MAX);
  if (bytes.size() <= content.size || !content.sound() || !disk.durable(path, 0, bytes.size()))
    return std::nullopt;
  const auto trailer = drives::Trailer::decode(std::string_view(bytes).substr(content.size));
  if (!trailer.ok() || trailer->id != id || trailer->content != content) return std::nullopt;
  bytes.resize(content.size);
  for (uint32_t chunk = 0; chunk < content.crcs.size(); ++chunk) {
    const auto part = std::string_view(bytes).substr(content.offset_of(chunk), content.chunk_bytes);
    if (crc32c(part) != content.crcs[chunk]) return std::nullopt;
  }
  return bytes;
}

std::optional<std::string> read_intact(const Machine& machine, const drives::FileId& id,
                                       const drives::Content& content, const SimDisk* except) {
  for (const SimDisk* disk : disks_of(machine)) {
    if (disk == except) continue;
    if (auto bytes = read_intact(*disk, id, content)) return bytes;
  }
  return std::nullopt;
}

bool has_enough_fragments(Cluster& cluster, const ShardBodies& bodies,
                          const shard::LargeBody& body) {
  const shard::StripeSet& set = bodies.set_of(body);
  uint32_t intact = 0;
  for (uint32_t slot = 0; slot < set.slots.size() && intact < set.scheme.data; ++slot) {
    const shard::Assignment& holder = set.slots[slot].holder;
    const drives::FileId id = bodies.fragment(body, slot, holder.number);
    const Machine& machine = cluster.machine(static_cast<uint32_t>(holder.node));
    if (read_intact(machine, id, bodies.content_of(id).value())) ++intact;
  }
  return intact == set.scheme.data;
}

bool has_rows_of(Cluster& cluster, uint32_t node, const drives::FileId& id) {
  if (!cluster.running(node) || !cluster.takes_part(node)) return false;
  bool has = false;
  cluster.machine(node).look([&] {
    const auto view = cluster.node(node)->parts().data->kv->snapshot(kv::Access::kBlocking);
    const auto bodies = replica::bodies_with_rows(*view, id.shard);
    has = bodies.ok() && bodies->contains(id.body);
  });
  return has;
}

bool would_lose_entry(Cluster& cluster, NodeId node, GroupId group, LogIndex index) {
  const auto number = static_cast<uint32_t>(node.value());
  if (cluster.node(number) == nullptr || !cluster.running(number)) return false;
  const auto place = cluster.node(number)->parts().data->wal->locate(group, index);
  return place &&
         !cluster.machine(number).disk().durable(place->file, place->offset, place->length);
}

}  // namespace drumlin::sim
