#include "backup/save.h"
#include <fmt/format.h>
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <tuple>
#include "backup/header.h"
#include "backup/replay.h"
#include "backup/time/dates.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/remotes/remote.h"

namespace drumlin::backup {
namespace {

// A bucket that was created during the scan of the others needs its own scan, and then another cut.
constexpr int kMaxCuts = 20;

// Its marker lets a prune prove that the packs of an interrupted run are not needed.
PackWriter new_run(Runtime& runtime, Medium& medium, uint64_t cut, size_t pack_bytes) {
  const uint64_t run = runtime.secure_u64();
  return {medium, run, FileName{FileName::Kind::kRunMarker, cut, run}.text(), pack_bytes};
}

// A bucket whose last scan lies before a missing manifest cannot be restored from any later cut,
// until it is scanned again.
Result<Manifest> without_broken_buckets(Medium& medium, Manifest latest, uint64_t missing,
                                        const Report& report) {
  std::set<std::string> broken;
  for (const SavedBucket& bucket : latest.buckets)
    broken.insert(bucket.record.name);
  for (uint64_t number = latest.number; number > missing && !broken.empty(); --number) {
    const auto cut = read_manifest(medium, number);
    if (cut.is(Code::kCorrupt)) break;
    DRUMLIN_TRY(cut.status());
    for (const SavedBucket& bucket : cut->buckets) {
      if (bucket.full) broken.erase(bucket.record.name);
    }
  }
  if (!broken.empty() && report) {
    report(
        fmt::format("the manifest of cut {} is missing, so the cuts up to {} cannot be restored "
                    "completely: the "
                    "buckets that depend on it are copied completely again",
                    missing, latest.number));
  }
  std::erase_if(latest.buckets,
                [&](const SavedBucket& bucket) { return broken.contains(bucket.record.name); });
  return latest;
}

// What the next cut can build on; empty if there is no cut. It does not read the base, which a
// prune may replace at any time.
Result<Manifest> latest_manifest(Medium& medium, const SaveOptions& options) {
  if (options.previous_cut != 0) {
    DRUMLIN_ASSIGN(const bool is_followed, reaches(medium, options.previous_cut + 1));
    auto previous = read_manifest(medium, options.previous_cut);
    if (previous.ok() && !is_followed) return previous;
  }
  DRUMLIN_ASSIGN(Cuts cuts, read_cuts(medium));
  while (cuts.last > 0) {
    auto manifest = read_manifest(medium, cuts.last);
    if (manifest.ok() && cuts.missing != 0)
      return without_broken_buckets(medium, std::move(*manifest), cuts.missing, options.report);
    if (!manifest.is(Code::kCorrupt)) return manifest;
    // Another process may have added a cut, after which a prune has removed this one.
    const uint64_t tried = cuts.last;
    DRUMLIN_ASSIGN(cuts, read_cuts(medium));
    if (cuts.first <= tried) return manifest;
  }
  return Manifest();
}

bool is_enrolled(const shard::BucketRecord& bucket, const std::string& backup) {
  return !bucket.setting(std::string(shard::kBackupConsumer) + backup).empty();
}

std::vector<uint64_t> sizes_of_chunks(const Version& version, uint32_t part) {
  return chunk_sizes(version.parts[part], !version.object.attributes.seal.empty());
}

// The versions of a partition at the latest cut, ascending by key.
Result<std::vector<SavedVersion>> versions_at_last_cut(Medium& medium, const Cuts& cuts,
                                                       const Partition& of) {
  std::vector<Extent> pages;  // the latest first
  for (uint64_t number = cuts.last; number >= cuts.first; --number) {
    DRUMLIN_ASSIGN(const Manifest cut, read_cut(medium, cuts, number));
    const SavedBucket* const bucket = cut.find(of.bucket);
    if (bucket == nullptr || bucket->record.incarnation != of.incarnation ||
        of.number >= bucket->partitions.size())
      break;
    const std::vector<Extent>& added = bucket->partitions[of.number].pages;
    pages.insert(pages.end(), added.rbegin(), added.rend());
    if (bucket->full) break;
  }
  Replay replay;
  for (auto extent = pages.rbegin(); extent != pages.rend(); ++extent) {
    DRUMLIN_ASSIGN(Page page, read_page(medium, *extent));
    for (SavedVersion& change : page.versions)
      replay.apply(std::move(change));
  }
  return std::move(replay).take();
}

// A change of metadata keeps the body, but not the version.
bool has_same_bytes(const Version& a, const Version& b) {
  return a.object.body == b.object.body && a.object.size == b.object.size &&
         a.object.attributes.etag == b.object.attributes.etag &&
         a.object.attributes.seal == b.object.attributes.seal && a.parts == b.parts;
}

// Another server may have a bucket of the same name, with another backup. The header has a random
// name, so only this backup, or a copy of it, has the same one.
Result<bool> is_in_cluster(Node& node, Medium& medium, const BucketPlace& place) {
  DRUMLIN_ASSIGN(const Cut now, node.ask(TakeCut{/*only_catalogue=*/true}));
  const shard::BucketRecord* const bucket = find_named(now.buckets, place.bucket);
  if (bucket == nullptr) return false;
  const std::string key = place.prefix + kHeaderFile;
  const Partition partition{bucket->name, bucket->incarnation,
                            shard::partition_of(key, bucket->partitions)};
  const auto from_key = node.ask(Scan{partition, key, UINT64_MAX, /*takes_lost=*/true});
  if (from_key.is(Code::kAborted)) return false;  // the bucket was deleted
  DRUMLIN_TRY(from_key.status());
  DRUMLIN_ASSIGN(const std::string header, medium.read(kHeaderFile, 0, UINT64_MAX));
  const std::string etag = hex(as_view(md5(header)));
  return std::ranges::any_of(from_key->versions, [&](const Version& version) {
    return version.key == key && version.object.attributes.etag == etag;
  });
}

class Saver {
 public:
  // `options.place`: only if it is in the cluster.
  Saver(Node& node, Medium& medium, const SaveOptions& options, std::string name, Manifest before)
      : node_(node),
        medium_(medium),
        options_(options),
        name_(std::move(name)),
        packs_(new_run(node.runtime(), medium, before.number + 1, options.pack_bytes)) {
    manifest_.number = before.number + 1;
    time_before_ = before.time;
    date_before_ = before.date();
    chosen_before_ = before.only;
    manifest_.only = options.only.empty() ? before.only : options.only;
    for (SavedBucket& bucket : before.buckets) {
      bucket.full = false;
      for (SavedPartition& partition : bucket.partitions)
        partition.pages.clear();
      buckets_[bucket.record.name] = bucket;
    }
  }

  Result<Manifest> run() {
    DRUMLIN_ASSIGN(cut_, node_.ask(TakeCut{/*only_catalogue=*/true}));
    for (const std::string& name : options_.only) {
      const bool exists = std::ranges::count(cut_.buckets, name, &shard::BucketRecord::name) > 0;
      if (exists || buckets_.contains(name)) continue;
      // The command that ran before must go on saving the other buckets.
      if (std::ranges::count(chosen_before_, name) == 0)
        return Status(Code::kNotFound, "there is no " + display_name(name));
      if (options_.report) options_.report(display_name(name) + " does not exist any more");
    }
    for (const auto& [name, bucket] : buckets_) {
      if (!wanted(name) && options_.report)
        options_.report(display_name(name) + " is not chosen: it is in earlier cuts only");
    }
    DRUMLIN_TRY(retry_lost());
    for (int round = 0; round < kMaxCuts; ++round) {
      DRUMLIN_TRY(scan_new_buckets());
      DRUMLIN_ASSIGN(cut_, node_.ask(TakeCut{/*only_catalogue=*/false, /*takes_open=*/true}));
      DRUMLIN_ASSIGN(const bool complete, copy_changes());
      if (complete) return finish();
    }
    return Status(Code::kUnavailable,
                  "buckets are created, or their changes dropped, faster than they can be copied: "
                  "name the buckets to save, or raise changes.backup_bytes");
  }

 private:
  bool wanted(const std::string& bucket) const {
    if (shard::is_internal(bucket))
      return bucket == kOwnKeys || (bucket == shard::kRemotesBucket && manifest_.only.empty());
    return manifest_.only.empty() || std::ranges::count(manifest_.only, bucket) > 0;
  }

  // Otherwise each cut would save the files of the one before. Removals stay, because cuts of
  // earlier releases have such files.
  void leave_out_own_files(const Partition& from, std::vector<Version>& versions) const {
    const std::optional<BucketPlace>& place = options_.place;
    if (!place || from.bucket != place->bucket) return;
    std::erase_if(versions, [&](const Version& each) {
      if (each.what == Version::What::kRemoved || !each.key.starts_with(place->prefix))
        return false;
      const std::string_view name = std::string_view(each.key).substr(place->prefix.size());
      return name == kHeaderFile || parse_file_name(name).has_value();
    });
  }

  // Null if the bucket needs a scan. The creation time tells it from a bucket of another cluster.
  SavedBucket* saved(const shard::BucketRecord& record) {
    const auto found = buckets_.find(record.name);
    const bool same = found != buckets_.end() &&
                      found->second.record.incarnation == record.incarnation &&
                      found->second.record.created == record.created;
    return same ? &found->second : nullptr;
  }

  uint32_t shard_of(const Partition& of) const {
    return shard::shard_of_partition(of.bucket, of.number,
                                     static_cast<uint32_t>(cut_.applied.size()));
  }

  using Step = Status (Saver::*)(const Partition&, SavedBucket&);
  Status each_partition(SavedBucket& bucket, Step step) {
    Status failed;
    fan_out(node_.runtime(), "backup", bucket.partitions.size(), options_.parallel, [&](size_t i) {
      if (!failed.ok()) return;
      const Status done = (this->*step)(
          {bucket.record.name, bucket.record.incarnation, static_cast<uint32_t>(i)}, bucket);
      earlier_.erase({bucket.record.name, static_cast<uint32_t>(i)});
      if (failed.ok()) failed = done;
    });
    return failed.with_context(display_name(bucket.record.name));
  }

  Status scan_new_buckets() {
    for (const shard::BucketRecord& record : cut_.buckets) {
      if (!wanted(record.name) || saved(record) != nullptr) continue;
      const auto enrolment = node_.ask(Enrol{record.name, record.incarnation, name_});
      if (enrolment.is(Code::kAborted)) continue;  // the next cut shows whether it still exists
      DRUMLIN_TRY(enrolment.status());
      SavedBucket bucket{record, enrolment->id, true};
      for (const shard::FeedCursor& cursor : enrolment->cursors)
        bucket.partitions.push_back({cursor});
      const Status scanned = each_partition(bucket, &Saver::scan);
      if (scanned.is(Code::kAborted)) continue;
      DRUMLIN_TRY(scanned);
      buckets_[record.name] = std::move(bucket);
    }
    return {};
  }

  // Returns false if a bucket of the cut needs a scan first.
  Result<bool> copy_changes() {
    for (const shard::BucketRecord& record : cut_.buckets) {
      if (wanted(record.name) && saved(record) == nullptr) return false;
    }
    bool complete = true;
    for (const shard::BucketRecord& record : cut_.buckets) {
      if (!wanted(record.name)) continue;
      const Status copied = each_partition(*saved(record), &Saver::copy_log);
      if (copied.ok()) continue;
      // Earlier releases refuse a page with a damaged body. A scan does not need a replaced one.
      if (!copied.is(Code::kAborted) && !copied.is(Code::kCorrupt)) return copied;
      if (options_.report) options_.report(copied.message() + "; it is copied completely again");
      buckets_.erase(record.name);
      lost_and_gone_.erase(record.name);
      complete = false;
    }
    return complete;
  }

  Status scan(const Partition& from, SavedBucket& bucket) {
    SavedPartition& partition = bucket.partitions[from.number];
    // The newest version of a key comes first. One with several parts waits for the next, which
    // may have some of them.
    std::optional<SavedVersion> newer;
    for (Scan request{from, {}, 0, /*takes_lost=*/true};;) {
      DRUMLIN_ASSIGN(Scanned scanned, node_.ask(request));
      if (scanned.last_key.empty())
        return newer ? add_page({{std::move(*newer)}}, partition) : Status();
      leave_out_own_files(from, scanned.versions);
      Page page;
      for (Version& each : scanned.versions) {
        SavedVersion saved{std::move(each), {}};
        if (newer && is_extended(saved.version, newer->version)) {
          split_parts(saved, *newer);
        } else {
          DRUMLIN_TRY(store_version(from, saved, partition));
        }
        if (newer) page.versions.push_back(*std::exchange(newer, std::nullopt));
        const bool waits = saved.version.lost.empty() && saved.version.parts.size() > 1;
        waits ? void(newer = std::move(saved)) : page.versions.push_back(std::move(saved));
      }
      DRUMLIN_TRY(add_page(page, partition));
      request.after_key = scanned.last_key;
      request.after_rank = scanned.last_rank;
    }
  }

  Status copy_log(const Partition& from, SavedBucket& bucket) {
    SavedPartition& partition = bucket.partitions[from.number];
    // An earlier cut has all that existed at the cursor. A scan may have missed what has changed.
    const uint64_t has_bodies_after = bucket.full ? partition.cursor.index : 0;
    std::optional<shard::FeedCursor> late;  // beyond the cut
    for (;;) {
      ReadLog request{from,
                      name_,
                      bucket.id,
                      late.value_or(partition.cursor),
                      cut_.applied[shard_of(from)],
                      /*takes_lost=*/true};
      request.has_bodies_after = has_bodies_after;
      for (const LostVersion& lost : partition.lost) {
        if (!lost.version.parts.empty()) request.except_keys.push_back(lost.version.key);
      }
      if (late) request.cut = cut_.applied;
      DRUMLIN_ASSIGN(Logged page, node_.ask(request));
      if (page.changes.empty()) {
        if (!late) partition.cursor = page.through;  // behind notices, which are not saved
        if (late || std::ranges::count(cut_.open, shard_of(from)) == 0) return {};
        late = partition.cursor;
        continue;
      }
      leave_out_own_files(from, page.changes);
      DRUMLIN_TRY(store(from, std::move(page.changes), partition));
      (late ? *late : partition.cursor) = page.through;
    }
  }

  Status confirm(const Partition& of, SavedBucket& bucket) {
    return node_
        .ask(Confirm{of, name_, bucket.id, bucket.partitions[of.number].cursor,
                     cut_.settled[shard_of(of)]})
        .status();
  }

  Status store_bytes(std::string_view bytes, SavedVersion& to) {
    DRUMLIN_ASSIGN(const Extent extent, packs_.add(bytes));
    to.bytes.push_back(extent);
    manifest_.bytes += bytes.size();
    if (options_.copied_bytes != nullptr) *options_.copied_bytes = manifest_.bytes;
    return {};
  }

  // Returns the version as lost if the cluster has lost one of its chunks.
  Result<std::optional<LostVersion>> store_body(const Partition& from, SavedVersion& saved) {
    Version& version = saved.version;
    const std::string body = std::exchange(version.body, {});
    if (!version.lost.empty()) return std::optional(LostVersion{version});
    if (!body.empty()) DRUMLIN_TRY(store_bytes(body, saved));
    for (uint32_t part = 0; part < version.parts.size(); ++part) {
      const std::vector<uint64_t> sizes = sizes_of_chunks(version, part);
      for (uint32_t number = 0; number < sizes.size(); ++number) {
        const auto chunk =
            node_.ask(ReadChunk{from, version.parts[part].body, number, sizes[number]});
        if (chunk.is(Code::kCorrupt)) {
          version.lost = chunk.status().message();
          saved.bytes.clear();
          return std::optional(LostVersion{version, part, number});
        }
        DRUMLIN_TRY(explain_read_error(version, chunk.status()));
        DRUMLIN_TRY(store_bytes(chunk->bytes, saved));
      }
    }
    return std::optional<LostVersion>();
  }

  // Takes the bytes of a lost version from the last cut, if that has them. Otherwise a prune would
  // delete the only ones. They are copied, since a prune may move them at any time.
  Status rescue(const Partition& from, SavedVersion& to) {
    if (!earlier_cuts_) {
      DRUMLIN_ASSIGN(earlier_cuts_, read_cuts(medium_));
    }
    const Cuts cuts = *earlier_cuts_;
    Status copied = copy_from_cut(cuts, from, to);
    if (!copied.is(Code::kCorrupt)) return copied;
    to.bytes.clear();
    DRUMLIN_ASSIGN(const auto base, newest_base(medium_));
    if (base == cuts.base) return {};  // the backup has lost them too
    return {Code::kUnavailable, "the backup was pruned meanwhile: repeat the command"};
  }

  Status copy_from_cut(const Cuts& cuts, const Partition& from, SavedVersion& to) {
    const std::pair name(from.bucket, from.number);
    if (!earlier_.contains(name)) {
      DRUMLIN_ASSIGN(earlier_[name], versions_at_last_cut(medium_, cuts, from));
    }
    const auto key_of = [](const SavedVersion& each) -> const std::string& {
      return each.version.key;
    };
    const auto& earlier = earlier_[name];
    const std::span of_key(std::ranges::lower_bound(earlier, to.version.key, {}, key_of),
                           std::ranges::upper_bound(earlier, to.version.key, {}, key_of));
    SavedVersion old;
    for (SavedVersion each : of_key) {
      if (each.version.extends) join_parts(std::move(old), each);
      old = std::move(each);
      if (!old.version.lost.empty() || !has_same_bytes(old.version, to.version)) continue;
      for (const Extent& extent : old.bytes) {
        DRUMLIN_ASSIGN(const auto bytes, read_extents(medium_, {extent}));
        DRUMLIN_TRY(store_bytes(bytes.front(), to));
      }
      if (options_.report)
        options_.report("taken from the last cut, because the cluster has lost it: " +
                        describe_lost(from.bucket, to.version));
      to.version.lost.clear();
      break;
    }
    return {};
  }

  Status store_version(const Partition& from, SavedVersion& saved, SavedPartition& to) {
    const Version& version = saved.version;
    DRUMLIN_ASSIGN(auto lost, store_body(from, saved));
    // A lost version is tried again later, which needs all its parts.
    const auto of_key = [&](const LostVersion& each) {
      return each.version.key == version.key && !each.version.parts.empty();
    };
    if (version.extends && (lost || std::ranges::any_of(to.lost, of_key)))
      return {Code::kCorrupt, "the cluster has lost a part of " + describe(version)};
    if (lost) DRUMLIN_TRY(rescue(from, saved));
    if (version.lost.empty()) lost.reset();
    track_lost(from, version, std::move(lost), to.lost);
    return {};
  }

  Status store(const Partition& from, std::vector<Version> versions, SavedPartition& to) {
    Page page;
    for (Version& each : versions)
      DRUMLIN_TRY(
          store_version(from, page.versions.emplace_back(SavedVersion{std::move(each), {}}), to));
    return add_page(page, to);
  }

  Status add_page(const Page& page, SavedPartition& to) {
    if (page.versions.empty()) return {};
    manifest_.records += page.versions.size();
    DRUMLIN_ASSIGN(const Extent extent, packs_.add(page));
    to.pages.push_back(extent);
    return {};
  }

  // Applies a change to the list, as Replay does to all versions.
  void track_lost(const Partition& of, const Version& change, std::optional<LostVersion> lost,
                  std::vector<LostVersion>& list) {
    const auto name_of = [](const Version& each) { return std::tie(each.key, each.object.id); };
    auto at = std::ranges::partition_point(
        list, [&](const LostVersion& each) { return name_of(each.version) < name_of(change); });
    if (at != list.end() && name_of(at->version) == name_of(change)) {
      if (change.what == Version::What::kDescribed) {
        at->version.object = change.object;
        return;
      }
      // Without a time it is from a scan or an earlier cut, and no moment of this cut adds it.
      const bool is_same = change.what == Version::What::kObject &&
                           change.object.version == at->version.object.version;
      if (!is_same && at->version.time != WallTime())
        lost_and_gone_[of.bucket].push_back(std::move(at->version));
      at = list.erase(at);
    }
    if (lost) list.insert(at, std::move(*lost));
  }

  // Before the log is copied, so that later changes of these versions come after them.
  Status retry_lost() {
    for (const shard::BucketRecord& record : cut_.buckets) {
      if (wanted(record.name) && saved(record) != nullptr)
        DRUMLIN_TRY(each_partition(*saved(record), &Saver::retry_partition));
    }
    return {};
  }

  // The chunk that failed comes first, or each run would copy all before it again.
  Status probe(const Partition& from, const LostVersion& lost) {
    if (lost.part >= lost.version.parts.size()) return Status(Code::kCorrupt);
    const std::vector<uint64_t> sizes = sizes_of_chunks(lost.version, lost.part);
    if (lost.chunk >= sizes.size()) return Status(Code::kCorrupt);
    return node_
        .ask(ReadChunk{from, lost.version.parts[lost.part].body, lost.chunk, sizes[lost.chunk]})
        .status();
  }

  // A scan lists the versions of a key from the newest on. kCorrupt: the body is still lost.
  Status fetch_inline(const Partition& from, Version& version) {
    DRUMLIN_ASSIGN(Scanned page,
                   node_.ask(Scan{from, version.key, shard::rank_of(version.object) + 1,
                                  /*takes_lost=*/true}));
    for (Version& found : page.versions) {
      if (found.key != version.key || !found.lost.empty() || !has_same_bytes(found, version))
        continue;
      version.body = std::move(found.body);
      return {};
    }
    return Status(Code::kCorrupt);
  }

  Status retry_partition(const Partition& from, SavedBucket& bucket) {
    SavedPartition& partition = bucket.partitions[from.number];
    for (const LostVersion& lost : std::vector(partition.lost)) {
      if (!retries_lost_) break;
      Version again = lost.version;
      again.lost.clear();
      Status read = again.parts.empty() ? fetch_inline(from, again) : probe(from, lost);
      if (read.ok()) read = store(from, {std::move(again)}, partition);
      // Each such failure takes minutes.
      if (read.is(Code::kUnavailable)) retries_lost_ = false;
      const bool stays_lost =
          read.is(Code::kUnavailable) || read.is(Code::kCorrupt) || read.is(Code::kAborted);
      if (!stays_lost) DRUMLIN_TRY(read);
    }
    return {};
  }

  // The list keeps no dates of changes: a version that is saved later belongs to every moment.
  void count_lost() {
    const auto count = [&](const std::string& bucket, const Version& version,
                           std::string_view then) {
      ++manifest_.lost;
      if (options_.report)
        options_.report(fmt::format("not saved: {}; {}", describe_lost(bucket, version), then));
    };
    for (SavedBucket& bucket : manifest_.buckets) {
      for (const Version& version : lost_and_gone_[bucket.record.name])
        count(bucket.record.name, version, "it was deleted or replaced since");
      for (SavedPartition& partition : bucket.partitions) {
        for (LostVersion& lost : partition.lost) {
          count(bucket.record.name, lost.version, "it is still in the cluster");
          lost.version.time = {};
          lost.version.serial = 0;
          lost.version.batch.clear();
        }
      }
    }
  }

  Result<Manifest> finish() {
    set_date(manifest_, time_before_, date_before_, cut_.time);
    manifest_.earliest = cut_.earliest;
    manifest_.users = cut_.users;
    for (const shard::BucketRecord& record : cut_.buckets) {
      if (wanted(record.name)) manifest_.buckets.emplace_back(*saved(record)).record = record;
    }
    count_lost();
    DRUMLIN_TRY(packs_.flush());
    DRUMLIN_TRY(write_manifest(medium_, manifest_));
    const Status released = release();
    if (!released.ok() && options_.report) {
      options_.report("the cut is saved, but the cluster keeps its changes until the next one: " +
                      released.message());
    }
    return manifest_;
  }

  Status release() {
    for (const shard::BucketRecord& record : cut_.buckets) {
      if (wanted(record.name)) {
        DRUMLIN_TRY(each_partition(*saved(record), &Saver::confirm));
      } else if (is_enrolled(record, name_)) {
        DRUMLIN_TRY(node_.ask(Withdraw{record.name, name_}).status());
      }
    }
    return {};
  }

  Node& node_;
  Medium& medium_;
  const SaveOptions& options_;
  const std::string name_;
  PackWriter packs_;
  Manifest manifest_;
  WallTime time_before_{};
  WallTime date_before_{};
  std::vector<std::string> chosen_before_;
  Cut cut_;
  std::map<std::string, SavedBucket> buckets_;
  // By bucket: versions without bytes that were deleted or replaced after the last cut.
  std::map<std::string, std::vector<Version>> lost_and_gone_;
  bool retries_lost_ = true;
  // The versions at the last cut, of the partitions that are being copied and have lost some.
  std::map<std::pair<std::string, uint32_t>, std::vector<SavedVersion>> earlier_;
  std::optional<Cuts> earlier_cuts_;
};

}  // namespace

Result<Manifest> save(Node& node, Medium& medium, const SaveOptions& options) {
  DRUMLIN_ASSIGN(const OpenBackup backup,
                 OpenBackup::open_or_create(node.runtime(), medium, options.key));
  Medium& files = backup.files();
  DRUMLIN_ASSIGN(Manifest before, latest_manifest(files, options));
  SaveOptions checked = options;
  if (options.place) {
    DRUMLIN_ASSIGN(const bool inside, is_in_cluster(node, medium, *options.place));
    if (!inside) checked.place.reset();
  }
  return Saver(node, files, checked, backup.name(), std::move(before)).run();
}

Result<size_t> withdraw(Node& node, const std::string& backup) {
  DRUMLIN_ASSIGN(const Cut now, node.ask(TakeCut{/*only_catalogue=*/true}));
  size_t buckets = 0;
  for (const shard::BucketRecord& record : now.buckets) {
    if (!is_enrolled(record, backup)) continue;
    DRUMLIN_TRY(node.ask(Withdraw{record.name, backup}).status());
    ++buckets;
  }
  return buckets;
}

}  // namespace drumlin::backup
