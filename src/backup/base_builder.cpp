#include "backup/base_builder.h"
#include <fmt/format.h>
#include <algorithm>
#include <iterator>
#include <utility>

namespace drumlin::backup {
namespace {

constexpr size_t kVersionsPerPage = 500;

// Copying a pack for a few unneeded bytes would rewrite most of the backup in each prune. Small
// packs are always merged, because frequent cuts leave very many.
bool is_worth_copying(uint64_t size, uint64_t needed, size_t pack_bytes) {
  return needed < size - size / 5 || size < pack_bytes / 8;
}

}  // namespace

Status BaseBuilder::plan(const Cuts& cuts, uint64_t number) {
  DRUMLIN_ASSIGN(base_.manifest, read_cut(files_, cuts, number));
  std::set<uint64_t> runs;
  DRUMLIN_TRY(collect_pages(cuts, runs));
  Manifest& manifest = base_.manifest;
  manifest.records = manifest.bytes = manifest.lost = 0;
  std::map<PackId, uint64_t> needed_bytes;
  const auto count = [&](std::vector<SavedVersion> versions) {
    manifest.records += versions.size();
    for (const SavedVersion& saved : versions) {
      for (const Extent& extent : saved.bytes) {
        needed_bytes[extent.pack_id()] += extent.size;
        manifest.bytes += extent.size;
      }
    }
    if (!versions.empty()) written_bytes_ += encode_page({std::move(versions)}).size();
    return Status();
  };
  for (const SavedBucket& bucket : manifest.buckets) {
    for (const SavedPartition& partition : bucket.partitions) {
      manifest.lost += partition.lost.size();
      DRUMLIN_TRY(each_range(partition.pages, count));
    }
  }
  return choose_packs(needed_bytes, std::move(runs));
}

// Goes back through the cuts, and also finds the runs that have written them.
Status BaseBuilder::collect_pages(const Cuts& cuts, std::set<uint64_t>& runs) {
  std::vector<SavedBucket>& buckets = base_.manifest.buckets;
  for (SavedBucket& bucket : buckets) {
    bucket.full = false;
    for (SavedPartition& partition : bucket.partitions)
      partition.pages.clear();
  }
  for (uint64_t number = base_.manifest.number; number >= cuts.first; --number) {
    const auto cut = read_cut(files_, cuts, number);
    // A damaged cut that nothing depends on must not prevent its own removal.
    if (cut.is(Code::kCorrupt) && std::ranges::all_of(buckets, &SavedBucket::full)) continue;
    DRUMLIN_TRY(cut.status());
    runs.merge(cut->runs());
    for (SavedBucket& bucket : buckets) {
      if (bucket.full) continue;
      const SavedBucket* const saved = cut->find(bucket.record.name);
      if (saved == nullptr || saved->record.created != bucket.record.created ||
          saved->partitions.size() != bucket.partitions.size() ||
          (number == cuts.first && !saved->full)) {
        return {Code::kCorrupt, fmt::format("cut {} is of another backup than cut {}", number,
                                            base_.manifest.number)};
      }
      for (size_t i = 0; i < saved->partitions.size(); ++i) {
        const std::vector<Extent>& pages = saved->partitions[i].pages;
        std::copy(pages.rbegin(), pages.rend(), std::back_inserter(bucket.partitions[i].pages));
      }
      bucket.full = saved->full;
    }
  }
  for (SavedBucket& bucket : buckets) {
    for (SavedPartition& partition : bucket.partitions)
      std::ranges::reverse(partition.pages);
  }
  if (!cuts.base) return {};
  const auto old = read_base(files_, *cuts.base);
  if (old.ok()) runs.insert(old->runs.begin(), old->runs.end());
  return old.is(Code::kCorrupt) ? Status() : old.status();
}

Status BaseBuilder::each_range(const std::vector<Extent>& pages, const RangeReplay::Visit& visit) {
  const auto read = [&](size_t number) { return read_page(files_, pages[number]); };
  return RangeReplay{pages.size(), read, versions_at_once_}.run(visit);
}

Status BaseBuilder::choose_packs(const std::map<PackId, uint64_t>& needed_bytes,
                                 std::set<uint64_t> runs) {
  using Kind = FileName::Kind;
  std::map<PackId, uint64_t> sizes;
  std::set<uint64_t> with_files;
  for (const Kind kind : {Kind::kPack, Kind::kRunMarker, Kind::kPruneMarker}) {
    DRUMLIN_ASSIGN(const auto listed, list_files(files_, kind));
    for (const StoredFile& file : listed) {
      with_files.insert(file.name.run);
      if (kind == Kind::kPack && !file.temporary) sizes[pack_id_of(file.name)] = file.size;
    }
  }
  for (const auto& [pack, needed] : needed_bytes) {
    const auto size = sizes.find(pack);
    if (size == sizes.end()) return damaged_file(pack_file(pack), "missing");
    if (size->second < needed) return damaged_file(pack_file(pack), "truncated");
    runs.insert(pack.first);
    if (is_worth_copying(size->second, needed, pack_bytes_)) {
      copied_.insert(pack);
      written_bytes_ += needed;
    } else {
      base_.packs.push_back(pack);
    }
  }
  std::ranges::set_intersection(runs, with_files, std::back_inserter(base_.runs));
  return {};
}

// Keeps the order of the bodies, so that a restore can still read neighbours in one request.
Status BaseBuilder::copy_bodies(std::vector<SavedVersion>& versions, PackWriter& packs) {
  std::map<PackId, std::vector<Extent*>> by_pack;
  for (SavedVersion& saved : versions) {
    for (Extent& extent : saved.bytes) {
      if (copied_.contains(extent.pack_id())) by_pack[extent.pack_id()].push_back(&extent);
    }
  }
  for (auto& [pack, extents] : by_pack) {
    std::ranges::sort(extents,
                      [](const Extent* a, const Extent* b) { return a->offset < b->offset; });
    // A range may need only a few bodies of the pack, so wide gaps are not read.
    for (size_t next = 0; next < extents.size();) {
      std::vector<Extent> old{*extents[next]};
      for (size_t i = next + 1; i < extents.size(); ++i) {
        if (extents[i]->offset > old.back().offset + old.back().size + pack_bytes_ / 8) break;
        old.push_back(*extents[i]);
      }
      DRUMLIN_ASSIGN(const auto bodies, read_with_gaps(files_, old));
      for (const std::string& body : bodies) {
        DRUMLIN_ASSIGN(*extents[next], packs.add(body));
        ++next;
      }
    }
  }
  return {};
}

Status BaseBuilder::write_range(std::vector<SavedVersion> versions, PackWriter& packs,
                                SavedPartition& to) {
  DRUMLIN_TRY(copy_bodies(versions, packs));
  Page page;
  for (size_t i = 0; i < versions.size(); ++i) {
    page.versions.push_back(std::move(versions[i]));
    if (page.versions.size() < kVersionsPerPage && i + 1 < versions.size()) continue;
    DRUMLIN_ASSIGN(const Extent extent, packs.add(std::exchange(page, {})));
    to.pages.push_back(extent);
  }
  return {};
}

Status BaseBuilder::write_packs(uint64_t run, uint64_t* copied_bytes) {
  PackWriter packs(files_, run, {}, pack_bytes_);
  for (SavedBucket& bucket : base_.manifest.buckets) {
    for (SavedPartition& partition : bucket.partitions) {
      const auto write = [&](std::vector<SavedVersion> versions) {
        const Status written = write_range(std::move(versions), packs, partition);
        if (copied_bytes != nullptr) *copied_bytes = packs.added_bytes();
        return written;
      };
      DRUMLIN_TRY(each_range(std::exchange(partition.pages, {}), write));
    }
  }
  DRUMLIN_TRY(packs.flush());
  for (uint32_t pack = 0; pack < packs.packs(); ++pack)
    base_.packs.emplace_back(run, pack);
  base_.runs.push_back(run);
  written_bytes_ = packs.added_bytes();
  return {};
}

}  // namespace drumlin::backup
