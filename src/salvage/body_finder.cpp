#include "salvage/body_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "base/hash/digest.h"
#include "bodies/log/format.h"
#include "runtime/read_file.h"
#include "salvage/access.h"
#include "salvage/reconcile.h"
#include "shard/command.h"
#include "shard/site/items.h"
#include "wal/salvage.h"

namespace drumlin::salvage {
namespace {

using bodies::KvBodyStore;

struct LoggedWrite {
  uint64_t incarnation;
  std::string key;
  std::string etag;  // values of namespaces have none
  std::string_view body;
};

// A standby's log has the bodies in these commands.
void add_staged_writes(const shard::Stage& stage, std::vector<LoggedWrite>& writes) {
  for (const shard::SiteItem& item : stage.items) {
    if (!item.value || shard::kind_of_item(item.name) != shard::ItemKind::kVersion) continue;
    const auto name = shard::VersionName::parse(item.name);
    const auto version = shard::VersionItem::decode(*item.value, name.id);
    if (version.ok())
      writes.push_back(
          {name.incarnation, name.key, version->kept.object.attributes.etag, item.bytes});
  }
}

// The owner's body in a logged command. Refused operations take no ordinal, so the ordinal only
// excludes the first writes. If several bodies fit, the command does not say which one was stored.
std::optional<Blob> body_in(const Result<std::string>& bytes, const Owner& owner) {
  const auto command = bytes.ok() ? shard::decode_command(*bytes) : bytes.status();
  if (!command.ok()) return std::nullopt;
  std::vector<LoggedWrite> writes;
  const auto add = [&](const auto& put) {
    writes.push_back({put.incarnation, put.key, put.attributes.etag, put.body});
  };
  if (const shard::Put* put = shard::put_of(command->payload)) add(*put);
  if (const auto* stage = get_if<shard::Stage>(&command->payload))
    add_staged_writes(*stage, writes);
  command->payload.visit([&](const auto& payload) {
    if constexpr (requires { payload.operations; }) {
      for (const shard::Operation& op : payload.operations) {
        if (op.kind == shard::Operation::Kind::kPut && op.large.empty()) add(op);
      }
    }
  });
  std::vector<LoggedWrite> fitting;
  for (size_t i = owner.body.ordinal; i < writes.size(); ++i) {
    const bool same_key = writes[i].key == owner.key || writes.size() == 1;
    if (same_key && writes[i].body.size() == owner.size) fitting.push_back(writes[i]);
  }
  // These need not match, because the owner may be a copy that shares the body.
  const auto prefer = [&](const auto& matches) {
    if (std::ranges::any_of(fitting, matches)) std::erase_if(fitting, std::not_fn(matches));
  };
  prefer([&](const LoggedWrite& each) { return each.etag == owner.etag; });
  prefer([&](const LoggedWrite& each) { return each.incarnation == owner.incarnation; });
  const auto differs = [&](const LoggedWrite& each) { return each.body != fitting.front().body; };
  if (fitting.empty() || std::ranges::any_of(fitting, differs)) return std::nullopt;
  return Blob(std::string(fitting.front().body));
}

// Empty if the directory does not exist.
Result<std::vector<DirEntry>> entries_of(BlockingDisk& disk, const std::string& directory) {
  auto entries = disk.list(directory);
  if (entries.is(Code::kNotFound)) return std::vector<DirEntry>();
  return entries;
}

}  // namespace

BodyFinder::BodyName BodyFinder::name_of(const bodies::BodyKey& body) {
  return {body.shard, body.generation == bodies::BodyKey::kChunks, body.index};
}

const BodyFinder::Places& BodyFinder::places_of(const bodies::BodyKey& body) const {
  const auto places = wanted_.find(name_of(body));
  return places == wanted_.end() ? nowhere_ : places->second;
}

std::optional<Blob> BodyFinder::missed(const bodies::BodyKey& body) {
  wanted_.try_emplace(name_of(body));
  ++misses_;
  return std::nullopt;
}

void BodyFinder::note_obstacle(const Status& status) {
  if (obstacle_.ok()) obstacle_ = obstacle_in(status);
}

// Truncated at the end of the file; empty if the file cannot be read.
std::string BodyFinder::read_part(const FileName& name, uint64_t offset, uint64_t length) {
  const auto file = name.disk->open(name.path, OpenMode::kRead);
  note_obstacle(file.status());
  if (!file.ok()) return {};
  std::string bytes(length, '\0');
  const auto got = read_again(**file, offset, bytes);
  bytes.resize(got.ok() ? *got : 0);
  return bytes;
}

std::optional<Blob> BodyFinder::assemble(const bodies::BodyKey& body, Records records) {
  const auto on_read = [this](const Status& status) { note_obstacle(status); };
  const auto offer = [&](const bodies::PieceKey& piece, const KvBodyStore::Accept& accept) {
    for (const DataDirectory& directory : directories_) {
      if (directory.stores->offer(piece, accept, on_read)) return true;
    }
    if (records == Records::kNone) return false;
    const auto is_accepted = [&](const auto& found) {
      const Record& record = found.second;
      auto value = record.data.read();
      note_obstacle(value.status());
      if (value.ok() && record.codec != bodies::Codec::kNone) {
        value = bodies::decompress_up_to(record.codec, *value,
                                         KvBodyStore::kHeaderBytes + KvBodyStore::kPieceBytes);
      }
      return value.ok() && accept(*value);
    };
    const auto [first, last] = places_of(body).pieces.equal_range({body.n, piece.piece});
    const std::ranges::subrange all(first, last);
    return records == Records::kOldest
               ? std::ranges::any_of(all, is_accepted)
               : std::ranges::any_of(all | std::views::reverse, is_accepted);
  };
  auto bytes = KvBodyStore::assemble(body, offer);
  if (!bytes.ok()) return std::nullopt;
  return std::move(*bytes);
}

std::optional<Blob> BodyFinder::logged_body(const FileSpan& command, const Owner& owner) {
  const Result<std::string> bytes = command.read();
  note_obstacle(bytes.status());
  return body_in(bytes, owner);
}

bool BodyFinder::contradicts_rows(const bodies::BodyKey& key, const Blob& bytes) const {
  kv::Batch pieces;
  DRUMLIN_CHECK_OK(KvBodyStore().put(key, bytes, pieces));
  for (uint32_t piece = 0; piece < pieces.changes().size(); ++piece) {
    const std::string value = pieces.changes()[piece].value->joined();
    std::vector<bool> matches;
    for (const DataDirectory& directory : directories_)
      matches.append_range(directory.stores->compare_with_rows({key, piece}, value));
    if (!matches.empty() && !std::ranges::contains(matches, true)) return true;
  }
  return false;
}

// Not every ETag is the MD5 of the stored bytes. Without that, the last one that was written has
// replaced the others.
std::optional<Blob> BodyFinder::searched_body(const bodies::BodyKey& key, const Owner& owner) {
  std::vector<Blob> found;
  const auto add = [&](std::optional<Blob> body) {
    if (body && body->size() == owner.size && !contradicts_rows(key, *body))
      found.push_back(std::move(*body));
  };
  const Places& places = places_of(key);
  if (!places.pieces.empty()) {
    add(assemble(key, Records::kNewest));
    add(assemble(key, Records::kOldest));
  }
  for (const FileSpan& command : places.commands | std::views::reverse)
    add(logged_body(command, owner));
  if (found.empty()) return std::nullopt;
  const auto exact =
      std::ranges::find(found, owner.etag, [](const Blob& each) { return hex(md5(each.view())); });
  return exact == found.end() ? found.front() : *exact;
}

std::optional<Blob> BodyFinder::inline_body(const Owner& owner, const ShardLog& log) {
  const bodies::BodyKey key{owner.body.shard, ShardRows::kGeneration, owner.body.index,
                            owner.body.ordinal};
  if (auto body = assemble(key, Records::kNone); body && body->size() == owner.size) return body;
  if (const auto entry = log.entries.find(LogIndex(key.index)); entry != log.entries.end()) {
    if (auto body = logged_body(entry->second.command, owner)) return body;
  }
  if (auto body = searched_body(key, owner)) return body;
  // A body with its own file had its checksums in its rows. An encrypted body is checked when it is
  // decrypted.
  for (const FileName& file : places_of(key).files) {
    std::string bytes = read_part(file, 0, owner.size);
    const bool checked = owner.sealed ? key.n == 0 : hex(md5(bytes)) == owner.etag;
    if (checked && bytes.size() == owner.size) return Blob(std::move(bytes));
  }
  return missed(key);
}

BodyFinder::Files BodyFinder::files_of(std::span<const DataDirectory> directories, uint32_t shard,
                                       uint64_t body) {
  Files out;
  for (const DataDirectory& directory : directories) {
    std::vector<BlockingDisk*> disks = directory.drives;
    disks.push_back(directory.disk);
    for (BlockingDisk* const disk : disks) {
      auto file = drives::FileReader::open(*disk, {shard, body, 0, 0, 0});
      note_obstacle(file.status());
      if (file.ok()) out.push_back(std::move(*file));
    }
  }
  return out;
}

Result<Blob> BodyFinder::read_chunk(const drives::FileReader& file, const shard::LargeBody& body,
                                    uint32_t number) const {
  const uint64_t offset = uint64_t{number} * body.chunk_bytes;
  const auto size = static_cast<uint32_t>(std::min<uint64_t>(body.chunk_bytes, body.size - offset));
  return file.read_expected(offset, size, body.crcs[number], buffers_);
}

bool BodyFinder::has_own_file(uint32_t shard, const shard::LargeBody& body) {
  const auto is_intact = [&](const auto& file) {
    for (uint32_t number = 0; number < body.crcs.size(); ++number) {
      if (!read_chunk(*file, body, number).ok()) return false;
    }
    return true;
  };
  return std::ranges::any_of(files_of(std::span(directories_).first(1), shard, body.number),
                             is_intact);
}

std::optional<Blob> BodyFinder::chunk(uint32_t shard, const shard::LargeBody& body,
                                      uint32_t number) {
  const bodies::BodyKey key{shard, bodies::BodyKey::kChunks, body.number, number};
  for (const auto& file : files_of(directories_, shard, body.number)) {
    if (auto bytes = read_chunk(*file, body, number); bytes.ok()) return std::move(*bytes);
  }
  if (auto bytes = assemble(key); bytes && bytes->crc32c() == body.crcs[number]) return bytes;
  const uint64_t offset = uint64_t{number} * body.chunk_bytes;
  const uint64_t length = std::min<uint64_t>(body.chunk_bytes, body.size - offset);
  for (const FileName& file : places_of(key).files) {
    // An encrypted chunk is longer than the usual ones, and has a file of its own.
    for (const uint64_t at : {offset, uint64_t{0}}) {
      std::string bytes = read_part(file, at, length);
      if (crc32c(bytes) == body.crcs[number]) return Blob(std::move(bytes));
    }
  }
  return missed(key);
}

std::optional<shard::LargeBody> BodyFinder::describe(uint32_t shard, uint64_t number, uint64_t size,
                                                     bool sealed) {
  for (const auto& file : files_of(directories_, shard, number)) {
    if (!file->trailer()) continue;
    const drives::Content& content = file->trailer()->content;
    shard::LargeBody described{number, content.size, content.chunk_bytes, content.crcs};
    if (size == kUnknownSize || described.clear_size(sealed) == size) return described;
  }
  if (size == kUnknownSize) return std::nullopt;
  shard::LargeBody body{number, 0, 0, {}};
  while (body.clear_size(sealed) < size) {
    const bodies::BodyKey key{shard, bodies::BodyKey::kChunks, number,
                              static_cast<uint32_t>(body.crcs.size())};
    const std::optional<Blob> chunk = assemble(key);
    if (!chunk || chunk->empty()) {
      (void)missed(key);
      return std::nullopt;
    }
    if (body.crcs.empty()) body.chunk_bytes = static_cast<uint32_t>(chunk->size());
    body.size += chunk->size();
    body.crcs.push_back(chunk->crc32c());
  }
  if (!body.sound() || body.clear_size(sealed) != size) return std::nullopt;
  return body;
}

Status BodyFinder::search_files() {
  for (const DataDirectory& directory : directories_) {
    BlockingDisk& disk = *directory.disk;
    DRUMLIN_ASSIGN(std::vector<DirEntry> segments, entries_of(disk, "segments"));
    std::ranges::sort(segments, {}, &DirEntry::name);  // which is the order of their age
    for (const DirEntry& segment : segments) {
      if (!segment.is_directory) DRUMLIN_TRY(search_segment(disk, "segments/" + segment.name));
    }
    DRUMLIN_TRY(search_own_files(disk));
  }
  return {};
}

Status BodyFinder::search_segment(BlockingDisk& disk, const std::string& path) {
  const auto file = std::make_shared<const FileName>(FileName{&disk, path});
  DRUMLIN_ASSIGN(const std::string bytes, read_damaged_file(disk, path));
  if (path.ends_with(".wal")) {
    const Status read = wal::each_intact_record(bytes, [&](const wal::Record& record, size_t at) {
      const auto shard = static_cast<uint32_t>(record.group.value());
      const auto places = wanted_.find({shard, false, record.index.value()});
      if (places != wanted_.end())
        places->second.commands.emplace_back(file, at, record.data.view());
    });
    return read.is(Code::kCorrupt) ? Status() : read;
  }
  const auto header = bodies::decode_file_header(bytes);
  if (!header.ok()) return header.is(Code::kCorrupt) ? Status() : header.status();
  const auto note = [&](size_t at, const bodies::RecordHeader& record, std::string_view data) {
    const auto piece = bodies::PieceKey::decode(record.key);
    const auto places = piece ? wanted_.find(name_of(piece->body)) : wanted_.end();
    if (places == wanted_.end()) return;
    const FileSpan span(file, at + bodies::kRecordHeaderBytes + record.key.size(), data);
    places->second.pieces.emplace(std::pair(piece->body.n, piece->piece),
                                  Record{span, record.codec});
  };
  bodies::each_record(bytes, *header, note);
  return {};
}

// The names of these files are described in docs/formats/file.md.
Status BodyFinder::search_own_files(BlockingDisk& disk) {
  std::map<std::string, Places*> by_name;
  for (auto& [body, places] : wanted_) {
    const auto& [shard, large, number] = body;
    by_name.emplace(large ? fmt::format("{}.{}.large", shard, shard::body_name(number))
                          : fmt::format("{}.{}", shard, number),
                    &places);
  }
  DRUMLIN_ASSIGN(const std::vector<DirEntry> buckets, entries_of(disk, "bodies"));
  for (const DirEntry& bucket : buckets) {
    if (!bucket.is_directory || bucket.name == "lost+found") continue;
    DRUMLIN_ASSIGN(const std::vector<DirEntry> files, disk.list("bodies/" + bucket.name));
    for (const DirEntry& file : files) {
      const std::string name = file.name.substr(file.name.rfind('@') + 1);
      const size_t large = name.find(".large");
      const size_t end = large != std::string::npos ? large + std::string_view(".large").size()
                                                    : name.find_first_of(".~", name.find('.') + 1);
      const auto places = by_name.find(name.substr(0, end));
      if (places == by_name.end()) continue;
      places->second->files.push_back({&disk, fmt::format("bodies/{}/{}", bucket.name, file.name)});
    }
  }
  return {};
}

}  // namespace drumlin::salvage
