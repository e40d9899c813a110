#include "backup/files.h"
#include <fmt/format.h>
#include <algorithm>
#include <iterator>
#include <utility>
#include "backup/protocol_codec.h"
#include "base/hash/digest.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::backup {

namespace {

// A directory's file is written under its name, followed by this and six characters.
constexpr std::string_view kTemporaryMark = ".tmp-";

std::string manifest_file(uint64_t number) {
  return FileName{FileName::Kind::kCut, number}.text();
}

Result<std::string> read_needed(Medium& medium, const std::string& name, uint64_t offset,
                                uint64_t size) {
  auto bytes = medium.read(name, offset, size);
  if (bytes.is(Code::kNotFound)) return damaged_file(name, "missing");
  return bytes;
}

Result<uint64_t> find_last_cut(Medium& medium, uint64_t there) {
  for (uint64_t step = 1; step > 0;) {
    DRUMLIN_ASSIGN(const bool found, reaches(medium, there + step));
    if (found) there += step;
    step = found ? 2 * step : step / 2;
  }
  return there;
}

Result<std::set<uint64_t>> list_manifests(Medium& medium) {
  DRUMLIN_ASSIGN(const auto files, list_files(medium, FileName::Kind::kCut));
  std::set<uint64_t> out;
  for (const StoredFile& file : files) {
    if (!file.temporary) out.insert(file.name.number);
  }
  return out;
}

// find_last_cut() takes several missing manifests in a row for the end of the backup.
Status look_beyond_gaps(Medium& medium, Cuts& cuts) {
  DRUMLIN_ASSIGN(const auto listed, list_manifests(medium));
  if (!listed.empty()) cuts.last = std::max(cuts.last, *listed.rbegin());
  for (uint64_t number = cuts.last; number > (cuts.base ? cuts.first : 0); --number) {
    if (listed.contains(number)) continue;
    // A listing may lack a file that was created meanwhile.
    const Status read = read_needed(medium, manifest_file(number), 0, 1).status();
    if (read.ok()) continue;
    if (!read.is(Code::kCorrupt)) return read;
    cuts.missing = number;
    break;
  }
  return {};
}

Result<std::string> read_checksummed(Medium& medium, const std::string& name) {
  DRUMLIN_ASSIGN(const std::string bytes, read_needed(medium, name, 0, UINT64_MAX));
  Reader in(bytes);
  const uint64_t hash = in.u64();
  const std::string_view value = in.rest();
  if (!in.ok() || hash != xxh3(value)) return damaged_file(name, "damaged");
  return std::string(value);
}

Status write_checksummed(Medium& medium, const std::string& name, const std::string& value) {
  std::string bytes;
  Writer(bytes).u64(xxh3(value));
  return medium.create(name, bytes + value);
}

}  // namespace

bool is_extended(const Version& shorter, const Version& longer) {
  const auto same = [](const shard::ObjectPart& a, const shard::ObjectPart& b) {
    return a.body == b.body && a.size == b.size;
  };
  const std::vector<shard::ObjectPart>& parts = shorter.parts;
  return !parts.empty() && parts.size() < longer.parts.size() && shorter.object.size > 0 &&
         shorter.key == longer.key &&
         shorter.object.attributes.seal == longer.object.attributes.seal &&
         std::equal(parts.begin(), parts.end(), longer.parts.begin(), same);
}

void join_parts(SavedVersion former, SavedVersion& append) {
  Version& version = append.version;
  DRUMLIN_CHECK(version.extends == former.version.object.body);
  std::vector<shard::ObjectPart>& parts = former.version.parts;
  if (parts.size() == 1 && parts.front().number == 0) parts.front().number = 1;
  std::ranges::move(version.parts, std::back_inserter(parts));
  std::ranges::copy(append.bytes, std::back_inserter(former.bytes));
  version.parts = std::move(parts);
  version.extends = former.version.extends;
  append.bytes = std::move(former.bytes);
  if (version.lost.empty()) version.lost = std::move(former.version.lost);
  if (!version.lost.empty()) append.bytes.clear();
}

void split_parts(SavedVersion& shorter, SavedVersion& longer) {
  const Version& version = shorter.version;
  ptrdiff_t chunks = 0;
  for (const shard::ObjectPart& part : version.parts)
    chunks += std::ssize(chunk_sizes(part, !version.object.attributes.seal.empty()));
  DRUMLIN_CHECK_LE(chunks, std::ssize(longer.bytes));
  shorter.bytes =
      std::exchange(longer.bytes, std::vector(longer.bytes.begin() + chunks, longer.bytes.end()));
  shorter.bytes.resize(static_cast<size_t>(chunks));
  std::vector<shard::ObjectPart>& parts = longer.version.parts;
  parts = std::vector(parts.begin() + std::ssize(version.parts), parts.end());
  longer.version.extends = version.object.body;
}

std::string pack_file(PackId pack) {
  return FileName{FileName::Kind::kPack, pack.second, pack.first}.text();
}

PackId pack_id_of(const FileName& pack) {
  return {pack.run, static_cast<uint32_t>(pack.number)};
}

std::string encode_page(const Page& page) {
  return encode_value(page);
}

Status damaged_file(const std::string& name, std::string_view how) {
  return {Code::kCorrupt,
          fmt::format("the file {} of the backup is {}: use another copy, or a cut before it", name,
                      how)};
}

std::set<uint64_t> Manifest::runs() const {
  std::set<uint64_t> out;
  for (const SavedBucket& bucket : buckets) {
    for (const SavedPartition& partition : bucket.partitions) {
      for (const Extent& page : partition.pages)
        out.insert(page.run);
    }
  }
  return out;
}

const SavedBucket* Manifest::find(std::string_view bucket) const {
  const auto at =
      std::partition_point(buckets.begin(), buckets.end(),
                           [&](const SavedBucket& each) { return each.record.name < bucket; });
  return at != buckets.end() && at->record.name == bucket ? &*at : nullptr;
}

std::string display_name(std::string_view bucket) {
  if (shard::is_namespace(bucket))
    return fmt::format("namespace \"{}\"", shard::namespace_of_bucket(bucket));
  return fmt::format("bucket \"{}\"", bucket);
}

std::string describe_lost(std::string_view bucket, const Version& version) {
  return fmt::format("{} in {} ({})", describe(version), display_name(bucket), version.lost);
}

std::vector<uint64_t> chunk_sizes(const shard::ObjectPart& part, bool sealed) {
  const uint64_t tag = sealed ? shard::kSealTagBytes : 0;
  std::vector<uint64_t> out;
  for (uint64_t at = 0; at < part.size && part.chunk_bytes > tag; at += part.chunk_bytes - tag)
    out.push_back(std::min<uint64_t>(part.chunk_bytes, part.size - at + tag));
  return out;
}

Result<std::vector<StoredFile>> list_files(Medium& medium, FileName::Kind kind) {
  DRUMLIN_ASSIGN(auto entries, medium.list(std::string(name_prefix(kind))));
  std::vector<StoredFile> out;
  for (Medium::Entry& entry : entries) {
    const size_t mark = entry.name.find(kTemporaryMark);
    const bool temporary = mark != std::string::npos;
    if (temporary && entry.name.size() != mark + kTemporaryMark.size() + 6) continue;
    if (const auto name = parse_file_name(std::string_view(entry.name).substr(0, mark)))
      out.push_back({*name, std::move(entry.name), entry.size, temporary});
  }
  return out;
}

Result<std::optional<FileName>> newest_base(Medium& medium) {
  DRUMLIN_ASSIGN(const auto bases, list_files(medium, FileName::Kind::kBase));
  std::optional<FileName> out;
  for (const StoredFile& base : bases) {
    if (!base.temporary && (!out || precedes(*out, base.name))) out = base.name;
  }
  return out;
}

Result<bool> reaches(Medium& medium, uint64_t number) {
  for (const uint64_t each : {number, number + 1}) {
    const auto first = medium.read(manifest_file(each), 0, 1);
    if (first.ok() || first.is(Code::kCorrupt)) return true;
    if (!first.is(Code::kNotFound)) return first.status();
  }
  return false;
}

Result<Cuts> read_cuts(Medium& medium) {
  Cuts out;
  DRUMLIN_ASSIGN(out.base, newest_base(medium));
  for (;;) {
    out.first = out.base ? out.base->first_cut : 1;
    DRUMLIN_ASSIGN(out.last, find_last_cut(medium, out.base ? out.first : 0));
    out.missing = 0;
    // A pruned backup that has lost its base must not pass for an empty one.
    const Status complete =
        out.last == 0 ? check_no_cut_is_missing(medium, 1) : look_beyond_gaps(medium, out);
    // If a prune has ended meanwhile, it may have deleted the manifests that were probed.
    DRUMLIN_ASSIGN(const auto base, newest_base(medium));
    if (std::exchange(out.base, base) != base) continue;
    if (complete.is(Code::kCorrupt)) {
      return Status(Code::kCorrupt,
                    "the backup lacks its first cuts, and has no file in bases/ that replaces "
                    "them: use another copy");
    }
    DRUMLIN_TRY(complete);
    return out;
  }
}

Status check_no_cut_is_missing(Medium& medium, uint64_t first) {
  DRUMLIN_ASSIGN(const auto numbers, list_manifests(medium));
  for (uint64_t number = first; !numbers.empty() && number < *numbers.rbegin(); ++number) {
    // A listing may lack a file that was created meanwhile.
    if (!numbers.contains(number))
      DRUMLIN_TRY(read_needed(medium, manifest_file(number), 0, 1).status());
  }
  return {};
}

Result<uint64_t> last_cut_until(Medium& medium, const Cuts& cuts, WallTime time) {
  uint64_t low = cuts.first;
  for (uint64_t high = cuts.last; low < high;) {
    const uint64_t middle = (low + high + 1) / 2;
    uint64_t number = middle;
    auto manifest = read_manifest(medium, number);
    while (manifest.is(Code::kCorrupt) && number < high)
      manifest = read_manifest(medium, ++number);
    if (!manifest.is(Code::kCorrupt)) DRUMLIN_TRY(manifest.status());
    manifest.ok()&& manifest->time <= time ? low = number : high = middle - 1;
  }
  return low;
}

Result<Manifest> read_cut(Medium& medium, const Cuts& cuts, uint64_t number) {
  if (!cuts.base || number != cuts.first) return read_manifest(medium, number);
  DRUMLIN_ASSIGN(Base base, read_base(medium, *cuts.base));
  return std::move(base.manifest);
}

Result<Manifest> read_manifest(Medium& medium, uint64_t number) {
  const std::string name = manifest_file(number);
  DRUMLIN_ASSIGN(const std::string value, read_checksummed(medium, name));
  DRUMLIN_ASSIGN(Manifest out, decode_value<Manifest>(value, "manifest of a backup"));
  if (out.number != number) return damaged_file(name, "that of another cut");
  return out;
}

Status write_manifest(Medium& medium, const Manifest& manifest) {
  Status written =
      write_checksummed(medium, manifest_file(manifest.number), encode_value(manifest));
  if (written.ok()) {
    // The name is also free if another process has added that cut and a prune has removed it.
    DRUMLIN_ASSIGN(const auto base, newest_base(medium));
    if (!base || base->first_cut <= manifest.number) return {};
  } else if (!written.is(Code::kAlreadyExists)) {
    return written;
  }
  return {Code::kAlreadyExists, "another process writes to the same backup: run one at a time"};
}

Result<Base> read_base(Medium& medium, const FileName& name) {
  DRUMLIN_ASSIGN(const std::string value, read_checksummed(medium, name.text()));
  DRUMLIN_ASSIGN(Base out, decode_value<Base>(value, "base of a backup"));
  if (out.manifest.number != name.first_cut || std::ranges::count(out.runs, name.run) == 0)
    return damaged_file(name.text(), "that of another prune");
  return out;
}

Status write_base(Medium& medium, const FileName& name, const Base& base) {
  return write_checksummed(medium, name.text(), encode_value(base));
}

Result<std::vector<std::string>> read_with_gaps(Medium& medium,
                                                const std::vector<Extent>& extents) {
  const std::string name = pack_file(extents.front().pack_id());
  const uint64_t begin = extents.front().offset;
  const uint64_t size = extents.back().offset + extents.back().size - begin;
  DRUMLIN_ASSIGN(const std::string bytes, read_needed(medium, name, begin, size));
  std::vector<std::string> out;
  for (const Extent& each : extents) {
    Reader in(bytes);
    in.raw(each.offset - begin);
    if (xxh3(out.emplace_back(in.raw(each.size))) != each.hash || !in.ok())
      return damaged_file(name, "damaged");
  }
  return out;
}

Result<std::vector<std::string>> read_extents(Medium& medium, const std::vector<Extent>& extents) {
  std::vector<std::string> out;
  while (out.size() < extents.size()) {
    const Extent& first = extents[out.size()];
    uint64_t size = 0;
    size_t end = out.size();
    for (; end < extents.size(); size += extents[end++].size) {
      const Extent& next = extents[end];
      if (next.run != first.run || next.pack != first.pack || next.offset != first.offset + size)
        break;
    }
    const std::string name = pack_file(first.pack_id());
    DRUMLIN_ASSIGN(const std::string bytes, read_needed(medium, name, first.offset, size));
    for (Reader in(bytes); out.size() < end;) {
      const Extent& each = extents[out.size()];
      if (xxh3(out.emplace_back(in.raw(each.size))) != each.hash || !in.ok())
        return damaged_file(name, "damaged");
    }
  }
  return out;
}

Result<Page> read_page(Medium& medium, const Extent& extent) {
  DRUMLIN_ASSIGN(const auto bytes, read_extents(medium, {extent}));
  return decode_value<Page>(bytes.front(), "page of a backup");
}

Status verify(Medium& medium, const Manifest& manifest) {
  std::vector<Extent> extents;  // of one pack
  const auto verify_page = [&](const Extent& where) -> Status {
    DRUMLIN_ASSIGN(const Page page, read_page(medium, where));
    for (const SavedVersion& saved : page.versions) {
      for (const Extent& extent : saved.bytes) {
        if (!extents.empty() && extents.back().pack_id() != extent.pack_id()) {
          DRUMLIN_TRY(read_extents(medium, std::exchange(extents, {})).status());
        }
        extents.push_back(extent);
      }
    }
    return {};
  };
  for (const SavedBucket& bucket : manifest.buckets) {
    for (const SavedPartition& partition : bucket.partitions) {
      for (const Extent& page : partition.pages)
        DRUMLIN_TRY(verify_page(page));
    }
  }
  return read_extents(medium, extents).status();
}

Status visit_cuts(Medium& medium, bool verify_each,
                  const std::function<void(const Manifest&)>& visit) {
  DRUMLIN_ASSIGN(Cuts cuts, read_cuts(medium));
  if (cuts.last == 0)
    return {Code::kNotFound, "the backup has no cut: its first run has not ended"};
  uint64_t next = 0;
  const auto visit_rest = [&]() -> Status {
    for (next = std::max(next, cuts.first); next <= cuts.last; ++next) {
      DRUMLIN_ASSIGN(const Manifest cut, read_cut(medium, cuts, next));
      if (verify_each) DRUMLIN_TRY(verify(medium, cut).with_context(fmt::format("cut {}", next)));
      visit(cut);
    }
    if (!verify_each) return {};
    // The next run needs the latest manifest, even if a base replaces it for restores.
    return read_manifest(medium, cuts.last).status();
  };
  for (;;) {
    Status visited = visit_rest();
    if (!visited.is(Code::kCorrupt)) return visited;
    DRUMLIN_ASSIGN(const Cuts now, read_cuts(medium));
    if (now.base == cuts.base) return visited;
    cuts = now;
  }
}

Result<Extent> PackWriter::add(std::string_view bytes) {
  DRUMLIN_TRY(failed_);
  const Extent out{run_, pack_, bytes_.size(), bytes.size(), xxh3(bytes)};
  bytes_.append(bytes);
  added_bytes_ += bytes.size();
  if (bytes_.size() >= pack_bytes_) DRUMLIN_TRY(flush());
  return out;
}

Result<Extent> PackWriter::add(const Page& page) {
  return add(encode_page(page));
}

Status PackWriter::flush() {
  if (bytes_.empty()) return failed_;
  const std::string name = pack_file({run_, pack_++});
  const std::string bytes = std::exchange(bytes_, {});
  // Other fibers may be creating the marker too.
  Status written = marker_.empty() ? Status() : medium_.create(std::string(marker_), {});
  if (written.ok() || written.is(Code::kAlreadyExists)) {
    marker_.clear();
    written = medium_.create(name, bytes);
  }
  if (failed_.ok()) failed_ = written;
  return failed_;
}

}  // namespace drumlin::backup
