#include "replica/repair/damage_record.h"

#include <utility>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "drives/body_files.h"
#include "drives/labels.h"

namespace drumlin::replica {
namespace {

constexpr Duration kDamageRecordInterval = 500ms;
constexpr size_t kMaxRecordedDamage = 256;  // pieces, and as many files

// Returns whether all have fitted.
template <typename Item>
bool add_to_record(const std::set<Item>& found, std::set<Item>& listed) {
  for (const Item& item : found) {
    if (listed.size() >= kMaxRecordedDamage && !listed.contains(item)) return false;
    listed.insert(item);
  }
  return true;
}

}  // namespace

std::string DamageRecord::Entries::encode() const {
  std::string bytes;
  Writer out(bytes);
  out.u8(needs_scrub ? 1 : 0);
  out.u32(static_cast<uint32_t>(pieces.size()));
  for (const std::string& key : pieces)
    out.bytes(key);
  out.u32(static_cast<uint32_t>(files.size()));
  for (const drives::FileId& id : files) {
    out.u32(id.shard);
    out.u64(id.body);
    out.u64(id.attempt);
    out.u32(id.slot);
    out.u64(id.assignment);
  }
  out.u32(crc32c(bytes));
  return bytes;
}

std::optional<DamageRecord::Entries> DamageRecord::Entries::decode(std::string_view bytes) {
  Reader in(bytes);
  Entries out;
  out.needs_scrub = in.u8() != 0;
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left)
    out.pieces.emplace(in.bytes());
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left)
    out.files.insert(drives::FileId{in.u32(), in.u64(), in.u64(), in.u32(), in.u64()});
  if (out.encode() != bytes) return std::nullopt;
  return out;
}

Status DamageRecord::load() {
  Runtime& runtime = services_.runtime;
  const Result<std::string> bytes =
      runtime.offload([&] { return drives::read_small_file(runtime.disk().blocking(), kFile); });
  if (bytes.is(Code::kPermissionDenied) || bytes.is(Code::kExhausted)) return bytes.status();
  if (!bytes.ok() && !bytes.is(Code::kCorrupt)) return {};
  const std::optional<Entries> entries = bytes.ok() ? Entries::decode(*bytes) : std::nullopt;
  unchecked_ = entries.value_or(Entries());
  if (!entries) unchecked_.needs_scrub = true;
  saved_ = unchecked_;
  repair_.set_rechecking(!unchecked_.pieces.empty() || !unchecked_.files.empty());
  return {};
}

void DamageRecord::run(Cancellation& stop) {
  const uint64_t scrub = unchecked_.needs_scrub ? scrub_.begin() : 0;
  check_pieces();
  do {
    check_files(stop);
    repair_.set_rechecking(false);
    if (scrub_.last().number >= scrub) unchecked_.needs_scrub = false;
    save();
  } while (services_.runtime.sleep_for(kDamageRecordInterval, &stop).ok());
  save();
}

// The kv notes each damaged value for Repair.
void DamageRecord::check_pieces() {
  if (unchecked_.pieces.empty()) return;
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  services_.runtime.offload([&] {
    for (const std::string& key : unchecked_.pieces)
      (void)view->get(key);
  });
  unchecked_.pieces.clear();
}

// A file whose drive is away stays unchecked.
void DamageRecord::check_files(Cancellation& stop) {
  const auto unless_stopped = [&stop](uint64_t /*bytes*/) {
    return stop.cancelled() ? Status(Code::kCancelled) : Status();
  };
  for (const drives::FileId& id : std::set(unchecked_.files)) {
    if (stop.cancelled()) return;
    const Status read = services_.files->verify(id, unless_stopped);
    if (read.ok() || read.is(Code::kCorrupt) || read.is(Code::kNotFound))
      unchecked_.files.erase(id);
  }
}

DamageRecord::Entries DamageRecord::current() const {
  Entries out = unchecked_;
  const bool has_all_pieces = add_to_record(repair_.damaged_pieces(), out.pieces);
  const bool has_all_files = add_to_record(services_.files->damaged(), out.files);
  const bool has_unlisted = repair_.has_absent() || !services_.kv.upkeep().damage().ok();
  if (!has_all_pieces || !has_all_files || has_unlisted) out.needs_scrub = true;
  return out;
}

// After a failure, as on a full disk, the next call tries again.
void DamageRecord::save() {
  Entries entries = current();
  if (entries == saved_) return;
  Runtime& runtime = services_.runtime;
  const Status done = runtime.offload([&]() -> Status {
    BlockingDisk& disk = runtime.disk().blocking();
    if (entries != Entries()) return drives::write_small_file(disk, kFile, entries.encode());
    const Status removed = disk.remove(kFile);
    return removed.is(Code::kNotFound) ? Status() : removed;
  });
  if (done.ok()) saved_ = std::move(entries);
}

}  // namespace drumlin::replica
