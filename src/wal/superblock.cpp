// The payload, after the copy's header: 16 bytes cluster id, u64 node, u64 incarnation, u64 boot
// counter, u8 clean, u8 admitted, then with u32 lengths: boot id, kv engine, shard table, outdated; u32
// number of runs and u64 each; u32 number of peers and for each, ascending, u64 node and the five u64 of
// LastSeen; u32 number of losses and for each, ascending, u32 group, u64 mark, u8 cause, u64 known term,
// u64 known index, with u32 length: where; u8 kv damaged; u8 loose. In version 3 also: u32 number of retired
// disks and for each, by node, u64 node, u64 incarnation, u64 boot; then u8 others lack.
#include "wal/superblock.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/codec.h"
#include "base/concurrency/no_yield.h"
#include "base/hash/digest.h"
#include "runtime/read_again.h"
#include "wal/explain.h"

namespace drumlin::wal {
namespace {

constexpr std::string_view kSuperblockMagic = "DrSB";
// The later one only where it is needed: what has no retired disks can still be opened by earlier builds.
constexpr uint32_t kSuperblockVersion = 2;
constexpr uint32_t kSuperblockVersionWithRetired = 3;
constexpr uint32_t kSuperblockVersionWithEnrollment = 4;
constexpr uint8_t kCleanAndAllApplied = 2;  // releases up to 0.2.0 read it as 1
constexpr size_t kHeaderBytes = 32;
constexpr size_t kSector = 4096;

struct SuperblockCopy {
  uint64_t sequence = 0;
  uint32_t version = 0;
  std::string payload;
  bool operator==(const SuperblockCopy&) const = default;
};

struct Payload {
  uint32_t version = 0;
  std::string bytes;
};

Payload encode_fields(const Superblock& s, bool with_places) {
  std::string bytes;
  Writer out(bytes);
  out.raw(as_view(s.cluster_id));
  out.u64(s.node.value());
  out.u64(s.incarnation);
  out.u64(s.boot_counter);
  out.u8(!s.clean ? 0 : s.all_applied ? kCleanAndAllApplied : 1);
  out.u8(s.admitted ? 1 : 0);
  out.bytes(s.boot_id);
  out.bytes(s.kv_engine);
  out.bytes(s.shard_table);
  out.bytes(s.outdated);
  out.u32(static_cast<uint32_t>(s.runs.size()));
  for (const uint64_t run : s.runs)
    out.u64(run);
  out.u32(static_cast<uint32_t>(s.peers.size()));
  for (const auto& [node, seen] : s.peers) {
    out.u64(node.value());
    out.u64(seen.incarnation);
    out.u64(seen.boot);
    out.u64(seen.run);
    out.u64(seen.lsn);
    out.u64(seen.votes);
  }
  out.u32(static_cast<uint32_t>(s.losses.size()));
  for (const auto& [group, loss] : s.losses) {
    out.u32(static_cast<uint32_t>(group.value()));
    out.u64(loss.mark);
    out.u8(static_cast<uint8_t>(loss.cause));
    out.u64(loss.known_term.value());
    out.u64(loss.known_index.value());
    out.bytes(with_places ? std::string_view(loss.where) : std::string_view());
  }
  out.u8(s.kv_damaged ? 1 : 0);
  out.u8(s.loose ? 1 : 0);
  if (s.retired.empty() && s.enrollment.empty()) return {kSuperblockVersion, std::move(bytes)};
  size_t disks = 0;
  for (const auto& [node, retired] : s.retired)
    disks += retired.size();
  out.u32(static_cast<uint32_t>(disks));
  for (const auto& [node, retired] : s.retired) {
    for (const Retired& disk : retired) {
      out.u64(node.value());
      out.u64(disk.incarnation);
      out.u64(disk.boot);
    }
  }
  out.u8(s.others_lack ? 1 : 0);
  if (s.enrollment.empty()) return {kSuperblockVersionWithRetired, std::move(bytes)};
  out.bytes(s.enrollment);
  return {kSuperblockVersionWithEnrollment, std::move(bytes)};
}

// The places of losses are only for people, and with many shards they are the largest part.
Payload encode_payload(const Superblock& s) {
  Payload whole = encode_fields(s, /*with_places=*/true);
  if (whole.bytes.size() <= SuperblockStore::kCopyBytes - kHeaderBytes) return whole;
  return encode_fields(s, /*with_places=*/false);
}

Result<Superblock> decode_payload(uint32_t version, std::string_view bytes) {
  Reader in(bytes);
  Superblock s;
  const std::string_view id = in.raw(s.cluster_id.size());
  std::copy(id.begin(), id.end(), s.cluster_id.begin());
  s.node = NodeId(in.u64());
  s.incarnation = in.u64();
  s.boot_counter = in.u64();
  const uint8_t clean = in.u8();
  s.clean = clean != 0;
  s.all_applied = clean == kCleanAndAllApplied;
  s.admitted = in.u8() != 0;
  s.boot_id = in.bytes();
  s.kv_engine = in.bytes();
  s.shard_table = in.bytes();
  s.outdated = in.bytes();
  const uint32_t runs = in.u32();
  for (uint32_t i = 0; i < runs && in.ok(); ++i)
    s.runs.push_back(in.u64());
  const uint32_t peers = in.u32();
  for (uint32_t i = 0; i < peers && in.ok(); ++i) {
    const NodeId node(in.u64());
    LastSeen& seen = s.peers[node];
    seen.incarnation = in.u64();
    seen.boot = in.u64();
    seen.run = in.u64();
    seen.lsn = in.u64();
    seen.votes = in.u64();
  }
  const uint32_t losses = in.u32();
  for (uint32_t i = 0; i < losses && in.ok(); ++i) {
    const GroupId group(in.u32());
    Loss& loss = s.losses[group];
    loss.mark = in.u64();
    loss.cause = static_cast<Loss::Cause>(in.u8());
    if (loss.cause > Loss::Cause::kGivenUp) loss.cause = Loss::Cause::kHole;
    loss.known_term = Term(in.u64());
    loss.known_index = LogIndex(in.u64());
    loss.where = in.bytes();
    if (loss.where == Loss::kNewDiskText) loss.cause = Loss::Cause::kNewDisk;
    if (loss.where == Loss::kSetAsideText) loss.cause = Loss::Cause::kSetAside;
  }
  s.kv_damaged = in.u8() != 0;
  s.loose = in.u8() != 0;
  const uint32_t retired = version >= kSuperblockVersionWithRetired ? in.u32() : 0;
  for (uint32_t i = 0; i < retired && in.ok(); ++i) {
    const NodeId node(in.u64());
    const uint64_t incarnation = in.u64();
    s.retired[node].push_back({incarnation, in.u64()});
  }
  if (version >= kSuperblockVersionWithRetired) s.others_lack = in.u8() != 0;
  if (version >= kSuperblockVersionWithEnrollment) s.enrollment = in.bytes();
  if (!in.done()) return Status(Code::kCorrupt, "superblock: its content does not parse");
  return s;
}

// Padded to whole sectors.
std::string encode_copy(uint32_t number, uint64_t sequence, const Payload& payload) {
  std::string bytes(kSuperblockMagic);
  Writer out(bytes);
  out.u32(0);
  out.u32(payload.version);
  out.u32(number);
  out.u64(sequence);
  out.u32(static_cast<uint32_t>(payload.bytes.size()));
  out.u32(0);
  out.raw(payload.bytes);
  store_le(bytes.data() + 4, crc32c(std::string_view(bytes).substr(8)));
  bytes.resize((bytes.size() + kSector - 1) / kSector * kSector, '\0');
  return bytes;
}

std::optional<SuperblockCopy> decode_copy(std::string_view bytes, uint32_t number) {
  if (bytes.size() < kHeaderBytes) return std::nullopt;
  Reader in(bytes);
  if (in.raw(4) != kSuperblockMagic) return std::nullopt;
  const uint32_t crc = in.u32();
  SuperblockCopy copy;
  copy.version = in.u32();
  const uint32_t own_number = in.u32();
  copy.sequence = in.u64();
  const uint32_t length = in.u32();
  if (own_number != number || length > bytes.size() - kHeaderBytes) return std::nullopt;
  if (crc != crc32c(bytes.substr(8, kHeaderBytes - 8 + length))) return std::nullopt;
  copy.payload = bytes.substr(kHeaderBytes, length);
  return copy;
}

using Copies = std::array<std::optional<SuperblockCopy>, SuperblockStore::kCopies>;

Copies copies_in(std::string_view file) {
  constexpr uint64_t kBytes = SuperblockStore::kCopyBytes;
  Copies copies;
  for (uint32_t i = 0; i < SuperblockStore::kCopies && i * kBytes < file.size(); ++i)
    copies[i] = decode_copy(file.substr(i * kBytes, kBytes), i);
  return copies;
}

// What the disk holds: what an earlier life could not sync may look clean in the cache.
Result<Copies> read_copies(File& file) {
  DRUMLIN_TRY(file.sync());
  DRUMLIN_TRY(file.drop_cache());
  Copies copies;
  std::string bytes(SuperblockStore::kCopyBytes, '\0');
  Status refused;
  uint32_t read = 0;
  for (uint32_t i = 0; i < SuperblockStore::kCopies; ++i) {
    const auto got = read_again(file, i * SuperblockStore::kCopyBytes, bytes);
    if (!got.ok()) {
      refused = got.status();
      continue;
    }
    ++read;
    copies[i] = decode_copy(std::string_view(bytes).substr(0, *got), i);
  }
  if (read < 2) return refused;  // that is no bad sector
  return copies;
}

// The copy of the highest sequence that two or more slots agree on.
Result<SuperblockCopy> choose(const Copies& copies) {
  const SuperblockCopy* best = nullptr;
  size_t sound = 0;
  for (const std::optional<SuperblockCopy>& copy : copies) {
    if (!copy) continue;
    ++sound;
    const auto equal = std::count(copies.begin(), copies.end(), copy);
    if (equal >= 2 && (best == nullptr || copy->sequence > best->sequence)) best = &*copy;
  }
  if (best == nullptr) {
    return Status(Code::kCorrupt, "superblock: no two of its 4 copies agree (" +
                                      std::to_string(sound) +
                                      " have a good checksum). In a cluster this disk can be "
                                      "replaced: tell another node `drumlin admin replace`");
  }
  if (best->version < kSuperblockVersion || best->version > kSuperblockVersionWithEnrollment) {
    return Status(Code::kUnsupported,
                  "superblock version " + std::to_string(best->version) +
                      "; this build reads versions " + std::to_string(kSuperblockVersion) + " to " +
                      std::to_string(kSuperblockVersionWithEnrollment) +
                      " only: the data directory was made by another version of drumlin");
  }
  return *best;
}

}  // namespace

void Superblock::add_loss(GroupId group, Loss next) {
  const auto [found, is_first] = losses.try_emplace(group, next);
  if (is_first) return;
  Loss& loss = found->second;
  loss.mark = next.mark;
  // The end of the log is known only if it was known both times.
  const bool known = loss.known_index != LogIndex() && next.known_index != LogIndex();
  std::tie(loss.known_term, loss.known_index) =
      known ? std::max(std::pair(loss.known_term, loss.known_index),
                       std::pair(next.known_term, next.known_index))
            : std::pair(Term(), LogIndex());
  // Only an operator ends kSetAside, and a torn tail makes no other loss less certain.
  if (loss.cause == Loss::Cause::kSetAside || next.cause == Loss::Cause::kTornTail) return;
  loss.cause = next.cause;
  loss.where = std::move(next.where);
}

Result<Superblock> SuperblockStore::decode(std::string_view file) {
  DRUMLIN_ASSIGN(const SuperblockCopy chosen, choose(copies_in(file)));
  return decode_payload(chosen.version, chosen.payload);
}

Status explain_superblock(std::string_view bytes, const Lines& line) {
  const Copies copies = copies_in(bytes);
  for (uint32_t i = 0; i < SuperblockStore::kCopies; ++i) {
    const uint64_t offset = i * SuperblockStore::kCopyBytes;
    const std::string where = "@" + std::to_string(offset) + " copy " + std::to_string(i) + ": ";
    line(where + (copies[i] ? "change " + std::to_string(copies[i]->sequence) : "DAMAGED"));
  }
  DRUMLIN_ASSIGN(const SuperblockCopy chosen, choose(copies));
  DRUMLIN_ASSIGN(const Superblock s, decode_payload(chosen.version, chosen.payload));
  line("superblock: change " + std::to_string(chosen.sequence) + ", in which two copies agree");
  line("  cluster      " + hex(s.cluster_id));
  line("  node         " + s.node.to_string() + (s.admitted ? "" : ", not admitted yet"));
  line("  incarnation  " + std::to_string(s.incarnation));
  line("  boots        " + std::to_string(s.boot_counter) + ", the last on the machine's boot " +
       s.boot_id + (s.clean ? ", stopped in order" : ", not stopped in order"));
  if (!s.runs.empty()) {
    line("  run          " + std::to_string(s.runs.front()) + ", after " +
         std::to_string(s.runs.size() - 1) + " earlier ones that are remembered");
  }
  if (!s.outdated.empty()) line("  OUTDATED     " + s.outdated);
  line("  kv engine    " + s.kv_engine);
  line("  shard table  " + std::to_string(s.shard_table.size()) + " bytes");
  if (!s.enrollment.empty())
    line("  enrollment   " + std::to_string(s.enrollment.size()) + " bytes");
  for (const auto& [node, seen] : s.peers) {
    line("  peer " + node.to_string() + " was last seen as incarnation " +
         std::to_string(seen.incarnation) + ", boot " + std::to_string(seen.boot) + ", run " +
         std::to_string(seen.run) + ", durable up to record " + std::to_string(seen.lsn) +
         ", after " + std::to_string(seen.votes) + " votes and terms");
  }
  for (const auto& [group, loss] : s.losses) {
    line("  group " + group.to_string() +
         (loss.cause != Loss::Cause::kTornTail ? " has lost" : " may have lost") + " entries (" +
         loss.where + "), mark " + std::to_string(loss.mark) +
         (loss.known_index == LogIndex()
              ? ""
              : ": its log ended with entry " + loss.known_index.to_string()));
  }
  for (const auto& [node, retired] : s.retired) {
    for (const Retired& disk : retired) {
      line("  node " + node.to_string() + " has lost its disk of incarnation " +
           std::to_string(disk.incarnation) + ", last seen in boot " + std::to_string(disk.boot));
    }
  }
  if (s.all_applied) line("  the kv has applied all entries of the log");
  if (s.others_lack) line("  other nodes may lack copies of what is here");
  if (s.kv_damaged) line("  the kv is damaged: the next start sets it aside");
  const bool whole = std::all_of(copies.begin(), copies.end(),
                                 [&](const auto& copy) { return copy && *copy == chosen; });
  if (whole) return {};
  return {Code::kCorrupt, "not all copies are sound and alike: the next start repairs them"};
}

namespace {

// Writes the slots of one half, copies 0 and 1 or copies 2 and 3, that `wanted` names, and syncs.
Status write_half(File& file, uint32_t half, uint64_t sequence, const Payload& payload,
                  const std::array<bool, SuperblockStore::kCopies>& wanted) {
  for (uint32_t i = 2 * half; i < 2 * half + 2; ++i) {
    if (!wanted[i]) continue;
    DRUMLIN_TRY(file.write_at(i * SuperblockStore::kCopyBytes, encode_copy(i, sequence, payload)));
  }
  return file.sync();
}

constexpr std::array<bool, SuperblockStore::kCopies> kAll{true, true, true, true};

}  // namespace

SuperblockStore::SuperblockStore(Runtime& runtime, std::unique_ptr<File> file, Superblock current,
                                 uint64_t sequence)
    : runtime_(runtime),
      file_(std::move(file)),
      mutex_(runtime.scheduler(), runtime.clock()),
      current_(std::move(current)),
      sequence_(sequence) {}

Result<std::optional<Superblock>> SuperblockStore::read(Runtime& runtime) {
  Result<std::unique_ptr<File>> file = runtime.disk().open(kPath, OpenMode::kRead);
  if (file.is(Code::kNotFound)) return std::optional<Superblock>();
  if (!file.ok()) return file.status().with_context(kPath);
  DRUMLIN_ASSIGN(const Copies copies, read_copies(**file));
  DRUMLIN_ASSIGN(const SuperblockCopy chosen, choose(copies));
  DRUMLIN_ASSIGN(Superblock superblock, decode_payload(chosen.version, chosen.payload));
  return std::optional<Superblock>(std::move(superblock));
}

Result<std::unique_ptr<SuperblockStore>> SuperblockStore::open(Runtime& runtime,
                                                               observe::Observer observer) {
  DRUMLIN_ASSIGN(std::unique_ptr<File> file, runtime.disk().open(kPath, OpenMode::kReadWrite));
  DRUMLIN_ASSIGN(const Copies copies, read_copies(*file));
  DRUMLIN_ASSIGN(const SuperblockCopy chosen, choose(copies));
  DRUMLIN_ASSIGN(Superblock superblock, decode_payload(chosen.version, chosen.payload));
  // The copies that differ are written by halves, so that two good ones are on the platter at any time.
  DRUMLIN_TRY(runtime.disk().sync_dir(""));
  std::array<bool, kCopies> differs{};
  uint64_t repaired = 0;
  for (uint32_t i = 0; i < kCopies; ++i) {
    differs[i] = copies[i] != chosen;
    repaired += differs[i] ? 1 : 0;
  }
  if (repaired > 0) {
    runtime.probe("superblock.repaired");
    observer.log.warn("wal", "repaired copies of the superblock", {{"copies", repaired}});
    const Payload payload{chosen.version, chosen.payload};
    for (uint32_t half = 0; half < 2; ++half) {
      DRUMLIN_TRY(write_half(*file, half, chosen.sequence, payload, differs));
    }
  }
  return std::unique_ptr<SuperblockStore>(
      new SuperblockStore(runtime, std::move(file), std::move(superblock), chosen.sequence));
}

Result<std::unique_ptr<SuperblockStore>> SuperblockStore::format(Runtime& runtime,
                                                                 observe::Observer observer,
                                                                 Superblock first) {
  Disk& disk = runtime.disk();
  const Result<std::unique_ptr<File>> existing = disk.open(kPath, OpenMode::kRead);
  if (existing.ok()) return Status(Code::kAlreadyExists, "superblock: there is one already");
  if (!existing.is(Code::kNotFound)) return existing.status().with_context(kPath);
  const Payload payload = encode_payload(first);
  if (payload.bytes.size() > kCopyBytes - kHeaderBytes) {
    return Status(Code::kTooLarge,
                  "superblock: " + std::to_string(payload.bytes.size()) + " bytes");
  }
  // Made aside and renamed: a file under its own name is complete.
  const std::string aside = std::string(kPath) + ".new";
  DRUMLIN_ASSIGN(std::unique_ptr<File> file, disk.open(aside, OpenMode::kCreate));
  DRUMLIN_TRY(file->truncate(0));
  DRUMLIN_TRY(file->preallocate(kCopies * kCopyBytes));
  for (uint32_t half = 0; half < 2; ++half) {
    DRUMLIN_TRY(write_half(*file, half, 1, payload, kAll));
  }
  DRUMLIN_TRY(disk.rename(aside, kPath));
  DRUMLIN_TRY(disk.sync_dir(""));
  observer.log.info("wal", "made the superblock");
  return std::unique_ptr<SuperblockStore>(
      new SuperblockStore(runtime, std::move(file), std::move(first), 1));
}

Status SuperblockStore::update(Superblock next) {
  const Mutex::Guard guard(mutex_);
  return write(std::move(next));
}

Status SuperblockStore::change(const std::function<void(Superblock&)>& edit) {
  const Mutex::Guard guard(mutex_);
  Superblock next = current_;
  {
    const NoYield no_yield;
    edit(next);
  }
  return write(std::move(next));
}

Status SuperblockStore::write(Superblock next) {
  const Payload payload = encode_payload(next);
  if (payload.bytes.size() > kCopyBytes - kHeaderBytes) {
    return {Code::kTooLarge, "superblock: " + std::to_string(payload.bytes.size()) + " bytes"};
  }
  for (uint32_t half = 0; half < 2; ++half) {
    const Status status = write_half(*file_, half, sequence_ + 1, payload, kAll);
    if (!status.ok()) runtime_.halt("superblock: " + status.to_string());
  }
  ++sequence_;
  current_ = std::move(next);
  return {};
}

}  // namespace drumlin::wal
