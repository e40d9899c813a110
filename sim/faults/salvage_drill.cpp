#include "sim/faults/salvage_drill.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "drives/body_file.h"
#include "node/parts.h"
#include "node/recovery/salvage.h"
#include "runtime/read_only_disk.h"
#include "shard/coding/rows.h"
#include "shard/large/parts.h"
#include "shard/large/rows.h"
#include "shard/packs/rows.h"
#include "shard/placement.h"
#include "shard/read_value.h"
#include "shard/recovery/own_key.h"
#include "sim/check/stored_bodies.h"
#include "sim/rocksdb/rocksdb.h"

namespace drumlin::sim {
namespace {

// The disk of another machine, as if it were mounted on this one. Reading it takes no time.
class MountedDisk final : public ReadOnlyDisk {
 public:
  explicit MountedDisk(SimDisk& disk) : disk_(disk) {}
  Result<std::vector<DirEntry>> list(std::string_view path) override { return disk_.list(path); }

 private:
  class File final : public BlockingFile {
   public:
    explicit File(std::shared_ptr<Inode> inode) : inode_(std::move(inode)) {}
    Result<size_t> read_at(uint64_t offset, std::span<char> into) override {
      return inode_->file.read(offset, into);
    }
    Result<uint64_t> size() override { return inode_->file.size(); }
    Status write_at(uint64_t, std::string_view) override { return refused("a file"); }
    Status truncate(uint64_t) override { return refused("a file"); }
    Status preallocate(uint64_t) override { return refused("a file"); }
    Status sync() override { return {}; }
    Status drop_cache() override { return {}; }

   private:
    std::shared_ptr<Inode> inode_;
  };
  Result<std::unique_ptr<BlockingFile>> open_to_read(std::string_view path) override {
    DRUMLIN_ASSIGN(auto inode, disk_.open(path, OpenMode::kRead));
    return std::unique_ptr<BlockingFile>(std::make_unique<File>(std::move(inode)));
  }

  SimDisk& disk_;
};

std::vector<const SimDisk*> disks_of(Cluster& cluster) {
  std::vector<const SimDisk*> disks;
  for (uint32_t node = 1; node <= cluster.nodes(); ++node)
    disks.push_back(&cluster.machine(node).disk());
  return disks;
}

// The prefixes of the keys of an object's pieces.
Result<std::vector<std::string>> pieces_of(const kv::View& view, const shard::Keys& keys,
                                           const shard::ObjectRecord& object) {
  using bodies::PieceKey;
  std::vector<std::string> out;
  if (object.body.kind == shard::BodyKind::kInline && object.body_bytes() > 0) {
    const uint32_t generation = Reader(keys.all().substr(PieceKey::kShardEnd)).u32_be();
    out.push_back(PieceKey::prefix(keys.shard(), generation, object.body.index));
    Writer(out.back()).u32_be(object.body.ordinal);
  }
  DRUMLIN_ASSIGN(const auto parts, shard::parts_of(view, keys, object.body, false));
  for (const shard::ObjectPart& part : parts) {
    if (part.body == 0) continue;
    out.push_back(PieceKey::prefix(keys.shard(), bodies::BodyKey::kChunks, part.body));
  }
  return out;
}

// The intact chunks in the file of a body's copy.
std::vector<std::string> chunks_in_file(const SimDisk& disk, uint32_t shard,
                                        const shard::LargeBody& body) {
  std::vector<std::string> out;
  const std::string path = drives::FileId{shard, body.number, 0, 0, 0}.path();
  const std::string bytes = disk.cache_read(path, 0, body.size);
  for (size_t at = 0; at < bytes.size(); at += body.chunk_bytes) {
    std::string chunk = bytes.substr(at, body.chunk_bytes);
    if (crc32c(chunk) == body.crcs[at / body.chunk_bytes]) out.push_back(std::move(chunk));
  }
  return out;
}

}  // namespace

SalvageDrill::SalvageDrill(World& world, const Plan& plan, Cluster& cluster, FaultDriver& faults)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      faults_(faults),
      rng_(world.stream("salvage drill")),
      copies_(cluster.verdict(), disks_of(cluster),
              *bodies::codec_named(cluster.config(1).compression)) {}

SalvageDrill::Objects SalvageDrill::objects_of(uint32_t shard, bool watch,
                                               std::set<std::string>& names) {
  const auto node = static_cast<uint32_t>(cluster_.replicas_of(shard).begin()->value());
  node::Node::Parts& parts = cluster_.node(node)->parts();
  const shard::Keys keys = parts.replicas->group(shard)->applier().keys();
  Objects objects;
  cluster_.machine(node).look([&] {
    const auto view = parts.data->kv->snapshot(kv::Access::kBlocking);
    const auto note_rules = [&](Reader, const shard::BucketRecord& bucket) {
      if (!bucket.setting(shard::kLifecycleItem).empty()) expiring_.insert(bucket.incarnation);
      return Status();
    };
    std::map<uint64_t, std::string> buckets;
    const auto note_name = [&](Reader name, const shard::BucketRow& row) {
      names.insert(buckets[row.incarnation] = name.rest());
      return Status();
    };
    const auto bytes_in_pieces = [&](const std::string& prefix, const std::string& name) {
      uint64_t bytes = 0;
      const auto piece = view->cursor(prefix, shard::Keys::after_prefix(prefix));
      for (; piece->valid() && !piece->value().empty(); piece->next()) {
        bytes += piece->value().size() - bodies::KvBodyStore::kHeaderBytes;
        if (watch) copies_.watch(name, piece->value());
      }
      return bytes;
    };
    const auto bytes_in_files = [&](const shard::LargeBody& body, const std::string& name) {
      uint64_t bytes = 0;
      const auto layout = shard::layout_of(*view, keys, body.number);
      if (layout.ok() && *layout) {
        const ShardBodies rows{shard, {{(*layout)->set}, 0, 0}, {{body.number, body}}, {}, {}};
        if (has_enough_fragments(cluster_, rows, body)) bytes += body.size;
      }
      for (const SimDisk* disk : disks_of(cluster_.machine(node))) {
        for (const std::string& chunk : chunks_in_file(*disk, shard, body)) {
          bytes += chunk.size();
          // LastCopyChecker sees only the deletions on system drives.
          if (watch && disk == &cluster_.machine(node).disk())
            copies_.watch(name, std::string(bodies::KvBodyStore::kHeaderBytes, '\0') + chunk);
        }
      }
      return bytes;
    };
    const auto note_object = [&](Reader key, const shard::ObjectRecord& record) -> Status {
      const std::string row(Reader(key).rest());
      const uint64_t incarnation = key.u64_be();
      if (expiring_.contains(incarnation) || record.expires != WallTime()) return {};
      Object& object = objects[row];
      object = {buckets[incarnation], std::string(key.rest()), record.attributes.etag, true};
      DRUMLIN_ASSIGN(const auto prefixes, pieces_of(*view, keys, record));
      uint64_t bytes = 0;
      const std::string name = object.bucket + "/" + object.key;
      for (const std::string& prefix : prefixes)
        bytes += bytes_in_pieces(prefix, name);
      DRUMLIN_ASSIGN(const auto large, shard::parts_of(*view, keys, record.body, false));
      for (const shard::ObjectPart& part : large) {
        DRUMLIN_ASSIGN(const auto body, shard::read_large_body(*view, keys, part.body));
        if (body) bytes += bytes_in_files(*body, name);
      }
      if (record.body.kind == shard::BodyKind::kInline) {
        DRUMLIN_ASSIGN(const auto member,
                       shard::read_member(*view, keys, shard::InlineId::of(record.body)));
        DRUMLIN_ASSIGN(const auto pack,
                       shard::read_large_body(*view, keys, member ? member->pack : 0));
        if (member && pack) {
          const std::string chunks =
              bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks, member->pack);
          if (bytes_in_pieces(chunks, name) + bytes_in_files(*pack, name) >= pack->size)
            bytes += member->size;
        }
      }
      object.readable = bytes >= record.body_bytes();  // more if it is encrypted
      return {};
    };
    DRUMLIN_CHECK_OK(shard::each_row<shard::BucketRecord>(*view, keys.records(), note_rules));
    DRUMLIN_CHECK_OK(shard::each_row<shard::BucketRow>(*view, keys.row(""), note_name));
    DRUMLIN_CHECK_OK(shard::each_row<shard::ObjectRecord>(*view, keys.all_objects(), note_object));
  });
  return objects;
}

void SalvageDrill::begin() {
  copies_.search_also([this] {
    std::vector<const SimDisk*> out;
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      for (const DevicePtr& device : cluster_.machine(node).drives().working())
        out.push_back(&device->disk);
    }
    return out;
  });
  std::set<std::string> buckets;
  for (uint32_t shard = 0; shard < plan_.shards; ++shard)
    before_.push_back(objects_of(shard, /*watch=*/true, buckets));
}

// Mostly the largest file. Nodes that had the same writes have similar files, so at the same
// relative offset the same rows are hit.
void SalvageDrill::damage(uint32_t node) {
  SimDisk& disk = cluster_.machine(node).disk();
  std::vector<DirEntry> files = disk.list("kv").value();
  std::erase_if(files, [](const DirEntry& file) { return file.size_bytes == 0; });
  Rng places = world_.stream("salvage drill/places");
  if (places.chance(1, 2)) places = places.stream(std::to_string(node));
  std::ranges::stable_sort(files, std::greater(), &DirEntry::size_bytes);
  for (uint32_t bit = 0; bit < plan_.damaged_bits; ++bit) {
    constexpr uint64_t kPlaces = 1'000'000;
    const DirEntry& file = files[places.chance(2, 3) ? 0 : places.below(kPlaces) % files.size()];
    disk.flip_bit("kv/" + file.name, file.size_bytes * places.below(kPlaces) / kPlaces,
                  static_cast<unsigned>(places.below(8)));
  }
  cluster_.damaged(node);
  world_.counters().both("damage_all");
}

// The nodes quarantine their stores when they find the damage, and may die meanwhile.
void SalvageDrill::let_nodes_try() {
  const Cluster::Nodes all = cluster_.everybody();
  for (uint64_t starts = rng_.below(3); starts > 0; --starts) {
    faults_.start(all);
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      if (!rng_.chance(1, 3)) continue;
      cluster_.machine(node).crash_at_io(rng_.log_uniform(1, 400), cluster_.may_lose_syncs(node));
    }
    world_.run_for(rng_.duration_between(1s, 10s));
    faults_.keep_down(all);
    faults_.cut_power(all);
    world_.run_for(100ms);
  }
}

bool SalvageDrill::salvage(uint32_t node, bool with_others) {
  std::vector<std::unique_ptr<MountedDisk>> disks;
  node::SalvageOptions options;
  for (uint32_t other = 1; with_others && other <= cluster_.nodes(); ++other) {
    if (other == node) continue;
    disks.push_back(std::make_unique<MountedDisk>(cluster_.machine(other).disk()));
    options.others.push_back({name_of_node(other), disks.back().get()});
  }
  // A salvage that dies before it reports may still have written something.
  options.on_loss = [this, node, with_others](const salvage::ShardReport& report) {
    const raft::Nodes replicas = cluster_.replicas_of(report.shard);
    if (!with_others && replicas.size() > 1 && replicas.contains(NodeId(node))) {
      cluster_.verdict().safety(
          "salvage",
          fmt::format("node {} gives up data of shard {} without the other replicas' disks", node,
                      report.shard));
    }
    losses_[report.shard].push_back(report.losses);
    world_.event(nullptr, "salvage", report.shard, 0, report.describe_losses());
    if (!report.exact) cluster_.salvaged_with_losses(GroupId(report.shard), report.applied);
    for (const std::string& note : report.losses.notes) {
      if (note.starts_with("rows contradict")) cluster_.verdict().safety("salvage", note);
    }
  };
  Machine& machine = cluster_.machine(node);
  std::optional<Result<node::Salvaged>> reports;
  for (bool dies = rng_.chance(1, 4); !reports; dies = false) {
    machine.crash_at_io(dies ? rng_.log_uniform(1, 1000) : 0, cluster_.may_lose_syncs(node));
    machine.boot([&](Runtime& runtime) {
      observe::Log log(runtime.clock(), NodeId(node), observe::Level::kInfo, nullptr);
      observe::Metrics metrics;
      node::Hooks hooks;
      hooks.open_rocksdb = [&](const kv::RocksOptions& how) { return open_rocksdb(runtime, how); };
      Cancellation never;
      auto done =
          node::salvage_node(runtime, {log, metrics}, cluster_.config(node), hooks, options, never);
      runtime.sleep_for(1ms).ignore();  // a process that has died must not report
      reports = std::move(done);
    });
    world_.run_until([&] { return !machine.running(); }, world_.now() + 1h);
    world_.run_for(10ms);
    DRUMLIN_CHECK(dies || reports.has_value(), "salvage has not ended");
  }
  machine.crash_at_io(0, false);
  if (!reports->ok()) {
    cluster_.verdict().crash(
        fmt::format("salvage of node {}: {}", node, reports->status().to_string()));
    return true;
  }
  return std::ranges::all_of((*reports)->shards, &salvage::ShardReport::written);
}

void SalvageDrill::damage_and_salvage() {
  const Cluster::Nodes all = cluster_.everybody();
  const uint32_t spared = cluster_.nodes() >= 3 && rng_.chance(1, 4)
                              ? static_cast<uint32_t>(rng_.between(1, cluster_.nodes()))
                              : 0;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    // The other checkers go by rows, which a salvage replaces.
    cluster_.machine(node).disk().remove_call_observers();
    cluster_.machine(node).disk().add_call_observer(
        [this, node](const IoCall& call) { copies_.before(node, call); });
    if (node == spared) continue;
    damaged_ |= 1U << (node - 1);
    damage(node);
  }
  let_nodes_try();
  std::vector<uint32_t> again;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    if (!salvage(node, /*with_others=*/rng_.chance(2, 3))) again.push_back(node);
  }
  for (const uint32_t node : again) {
    world_.chaos().reached("sim.salvage_needs_other_disks");
    if (!salvage(node, /*with_others=*/true)) {
      cluster_.verdict().safety("salvage", "a shard is left out although all disks were given");
    }
  }
  if (complete()) world_.chaos().reached("sim.salvaged_exactly");
  if (!complete()) world_.chaos().reached("sim.salvaged_with_losses");
  faults_.start(all);
}

bool SalvageDrill::complete() const {
  return losses_.empty();
}

bool SalvageDrill::was_reported(uint32_t shard, const Object& object, bool has_bucket) const {
  const auto any_report = [&](uint32_t of, const auto& mentions) {
    const auto reports = losses_.find(of);
    return reports != losses_.end() && std::ranges::any_of(reports->second, mentions);
  };
  // A salvage that finds the catalogue already rebuilt cannot know that buckets were lost with it.
  // The catalogue's own report has said so.
  const auto warns_of_buckets = [](const salvage::Losses& lost) {
    return std::ranges::any_of(lost.ranges, [](const auto& range) { return range.bucket.empty(); });
  };
  if (!has_bucket && losses_.contains(shard) &&
      (any_report(shard, warns_of_buckets) ||
       any_report(shard::kCatalogueShard, warns_of_buckets))) {
    return true;
  }
  const auto names_it = [&](const std::string& name) {
    return name.find("/" + object.key) != std::string::npos;
  };
  const auto has_it = [&](const salvage::LostRange& range) {
    return !range.bucket.empty() && range.bucket == object.bucket && object.key > range.after &&
           (range.before.empty() || object.key < range.before);
  };
  return any_report(shard, [&](const salvage::Losses& lost) {
    return lost.entries > 0 || std::ranges::any_of(lost.objects, names_it) ||
           std::ranges::any_of(lost.ranges, has_it);
  });
}

void SalvageDrill::judge() {
  Verdict& verdict = cluster_.verdict();
  for (uint32_t number = 0; number < cluster_.shards(); ++number) {
    const GroupId group(number);
    const raft::Nodes voters = cluster_.replicas_of(number);
    const auto shard = static_cast<uint32_t>(group.value());
    verdict.evaluated("salvage");
    const auto report = losses_.find(shard);
    const auto is_damaged = [this](NodeId node) {
      return Cluster::holds(damaged_, static_cast<uint32_t>(node.value()));
    };
    if (report != losses_.end() && !std::ranges::all_of(voters, is_damaged)) {
      verdict.safety("salvage",
                     fmt::format("shard {} has an undamaged replica, and a loss", shard));
    }
    std::set<std::string> buckets;
    Objects now = objects_of(shard, /*watch=*/false, buckets);
    for (const auto& [row, was] : before_[shard]) {
      const Object& is = now[row];
      if (is.readable && is.etag == was.etag) continue;
      // Nodes create the bucket of the cluster's own key again, in order to put their copy back.
      const bool has_bucket = buckets.contains(was.bucket) && was.bucket != shard::kOwnKeyBucket;
      if (was_reported(shard, was, has_bucket)) continue;
      verdict.safety("salvage", fmt::format("shard {}: {}/{} is {}, and salvage has not said so",
                                            shard, was.bucket, was.key,
                                            is.etag.empty() ? "gone"
                                            : is.readable   ? "another object"
                                                            : "unreadable"));
    }
  }
}

}  // namespace drumlin::sim
