// The files of a backup (docs/formats/backup.md). Only the first is ever changed.
//
//   drumlin-backup   see header.h
//   cuts/N           the manifest of cut N, from 1 on; written last
//   packs/RUN-N      bodies, and pages that list versions, one after the other
//   bases/...        the whole state at the first cut that a prune has kept
//
// A manifest has the checksums of its pages, and a page those of its bodies.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "backup/names.h"
#include "backup/protocol.h"
#include "runtime/runtime.h"

namespace drumlin::backup {

// A directory, or a prefix in a bucket. Calls yield, and may overlap. Errors name the file.
class Medium {
 public:
  struct Entry {
    std::string name;
    uint64_t size = 0;
  };

  virtual ~Medium() = default;
  // Durable on return. The file never exists in part. kAlreadyExists.
  virtual Status create(const std::string& name, std::string_view bytes) = 0;
  // Fewer bytes only at the end of the file. kNotFound.
  virtual Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) = 0;
  // As create(), but over an existing file.
  virtual Status replace(const std::string& name, std::string_view bytes) = 0;
  // OK if the file does not exist.
  virtual Status remove(const std::string& name) = 0;
  // The files whose names begin with `prefix`, in any order; those with a further '/' may be left
  // out. It has every file that exists throughout the call, and they are all durable.
  virtual Result<std::vector<Entry>> list(const std::string& prefix) = 0;
};

// Receives a line for the operator.
using Report = std::function<void(const std::string& line)>;

inline constexpr size_t kPackBytes = 8u << 20;
using PackId = std::pair<uint64_t, uint32_t>;  // run and number

// Bytes in a pack.
struct Extent {
  uint64_t run = 0;  // random, so that a run never collides with an interrupted one
  uint32_t pack = 0;
  uint64_t offset = 0;
  uint64_t size = 0;
  uint64_t hash = 0;  // XXH3

  PackId pack_id() const { return {run, pack}; }
  void fields(auto& a) { a(run, pack, offset, size, hash); }
};

struct SavedVersion {
  Version version;            // without `body`
  std::vector<Extent> bytes;  // the inline body, or each chunk of each part
  void fields(auto& a) { a(version, bytes); }
};
struct Page {
  std::vector<SavedVersion> versions;
  void fields(auto& a) { a(versions); }
};

// A version that exists in the cluster, and that the backup has without its bytes.
struct LostVersion {
  Version version;
  uint32_t part = 0;  // the chunk that could not be read: an index of version.parts, and its number
  uint32_t chunk = 0;

  // Only the codec compares them, with an empty list.
  bool operator==(const LostVersion& other) const {
    return version.key == other.version.key && version.object == other.version.object;
  }
  void fields(auto& a) { a(version, part, chunk); }
};

struct SavedPartition {
  shard::FeedCursor cursor;            // at the cut
  std::vector<Extent> pages = {};      // that this cut adds, in their order
  std::vector<LostVersion> lost = {};  // at the cut, ascending by key and id
  void fields(auto& a) {
    a(cursor, pages);
    a.required(128, "lost bodies", lost);
  }
};
struct SavedBucket {
  shard::BucketRecord record;
  uint64_t id = 0;    // Enrolment::id
  bool full = false;  // its pages begin with a scan; else they continue those of the cut before
  std::vector<SavedPartition> partitions = {};
  void fields(auto& a) { a(record, id, full, partitions); }
};
struct Manifest {
  uint64_t number = 0;
  WallTime time{};                // the latest date of this cut and all before it
  std::vector<std::string> only;  // the buckets that the backup is limited to; empty: all
  shard::GetUsersReply users;
  std::vector<SavedBucket> buckets;  // ascending by name
  uint64_t records = 0;              // versions and changes that this cut adds
  uint64_t bytes = 0;                // of their bodies
  // Versions without their bytes: those at the cut, and those that came and went since the last.
  uint64_t lost = 0;
  std::optional<WallTime> earliest = {};  // as in Cut
  // The cut's date, if `time` is that of an earlier cut. Releases up to 0.2.0 do not record it.
  std::optional<WallTime> own_date = {};

  WallTime date() const { return own_date.value_or(time); }
  const SavedBucket* find(std::string_view bucket) const;  // null: none
  std::set<uint64_t> runs() const;                         // whose packs have its pages
  void fields(auto& a) {
    a(number, time, only, users, buckets, records, bytes);
    a.added(1, lost);
    a.added(2, earliest);
    a.added(3, own_date);
  }
};

// Replaces all cuts up to and including that of its manifest.
struct Base {
  Manifest manifest;           // every bucket is `full`
  std::vector<PackId> packs;   // all that it needs
  std::vector<uint64_t> runs;  // of the cuts and prunes that it replaces, and its own
  void fields(auto& a) { a(manifest, packs, runs); }
};

// The cuts of a backup. `last` is 0 if there is none.
struct Cuts {
  uint64_t first = 1;
  uint64_t last = 0;
  std::optional<FileName> base = {};  // that replaces `first`, if the backup was pruned
  uint64_t missing = 0;  // the last cut whose manifest is missing and not replaced; 0: none
};

struct StoredFile {
  FileName name;
  std::string path;
  uint64_t size = 0;
  bool temporary = false;  // it is being written to get that name, or its writer was killed
};

// The namespace with the cluster's own key for encryption, which every backup has.
inline constexpr std::string_view kOwnKeys = "~.keys";
// For messages: `bucket "photos"` or `namespace "settings"`.
std::string display_name(std::string_view bucket);
// For messages: bucket, key and date of a version without bytes, and why it has none.
std::string describe_lost(std::string_view bucket, const Version& version);
// The size of each stored chunk of a part.
std::vector<uint64_t> chunk_sizes(const shard::ObjectPart& part, bool sealed);
// Whether `longer` is `shorter` with appended parts. REQUIRES: both list all their parts.
bool is_extended(const Version& shorter, const Version& longer);
// Makes `append` list the parts of `former` too. REQUIRES: it extends that version.
void join_parts(SavedVersion former, SavedVersion& append);
// The reverse: moves the first extents of `longer` to `shorter`. REQUIRES: is_extended().
void split_parts(SavedVersion& shorter, SavedVersion& longer);

std::string pack_file(PackId pack);
PackId pack_id_of(const FileName& pack);
std::string encode_page(const Page& page);
// kCorrupt. `how`: "missing", for example.
Status damaged_file(const std::string& name, std::string_view how);

// All of these yield. kCorrupt: a file is damaged or missing.
Result<std::vector<StoredFile>> list_files(Medium& medium, FileName::Kind kind);
Result<std::optional<FileName>> newest_base(Medium& medium);
// These two list all manifests.
Result<Cuts> read_cuts(Medium& medium);
Status check_no_cut_is_missing(Medium& medium, uint64_t first);
// The last cut up to that Manifest::time whose manifest is intact, or else the first.
// REQUIRES: there is a cut.
Result<uint64_t> last_cut_until(Medium& medium, const Cuts& cuts, WallTime time);
// The manifest to restore from: for the first cut of a pruned backup, that of the base.
Result<Manifest> read_cut(Medium& medium, const Cuts& cuts, uint64_t number);
// Whether that manifest exists, or the next: one lost file must not pass for the end of the backup.
Result<bool> reaches(Medium& medium, uint64_t number);
Result<Manifest> read_manifest(Medium& medium, uint64_t number);
Status write_manifest(Medium& medium, const Manifest& manifest);
Result<Base> read_base(Medium& medium, const FileName& name);
Status write_base(Medium& medium, const FileName& name, const Base& base);
Result<Page> read_page(Medium& medium, const Extent& extent);
// Adjacent extents are read in one request.
Result<std::vector<std::string>> read_extents(Medium& medium, const std::vector<Extent>& extents);
// One request. REQUIRES: at least one extent; all in one pack, in ascending order.
Result<std::vector<std::string>> read_with_gaps(Medium& medium, const std::vector<Extent>& extents);
// Reads all that a cut adds, and compares the checksums.
Status verify(Medium& medium, const Manifest& manifest);
// Visits the cuts in their order, except those that a prune removes meanwhile. kNotFound: none.
Status visit_cuts(Medium& medium, bool verify_each,
                  const std::function<void(const Manifest&)>& visit);

// Several fibers may use it at once.
class PackWriter {
 public:
  // `marker`, unless it is empty, names an empty file to create before the first pack.
  PackWriter(Medium& medium, uint64_t run, std::string marker = {}, size_t pack_bytes = kPackBytes)
      : medium_(medium), run_(run), pack_bytes_(pack_bytes), marker_(std::move(marker)) {}
  Result<Extent> add(std::string_view bytes);
  Result<Extent> add(const Page& page);
  // OK if all that was added is durable. REQUIRES: no add() is under way.
  Status flush();
  uint32_t packs() const { return pack_; }  // written, or being written
  uint64_t added_bytes() const { return added_bytes_; }

 private:
  Medium& medium_;
  const uint64_t run_;
  const size_t pack_bytes_;
  std::string marker_;  // empty once it exists
  uint32_t pack_ = 0;
  uint64_t added_bytes_ = 0;
  std::string bytes_;
  Status failed_;
};

}  // namespace drumlin::backup
