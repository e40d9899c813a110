#include "kv/rocksdb/file_formats.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::kv {
namespace {

// Types of writes, in tables and in logs.
constexpr uint8_t kDeletion = 0;
constexpr uint8_t kValue = 1;

// Seven bits in each byte, the lowest first. A reader that fails returns 0, which ends the loop.
uint64_t varint(Reader& in) {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const uint8_t byte = in.u8();
    value |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) break;
  }
  return value;
}

// --- Tables
//
// A block: entries, u32 offset of each restart point, u32 number of restart points, u8 compression,
// u32 checksum. An entry: varints for the length of the prefix shared with the previous key, of the
// rest of the key and of the value, then the key's rest and the value. The first entry is a restart
// point.

constexpr size_t kMaxEntries = 4096;  // a block of 8 KiB has fewer
constexpr size_t kMaxKeyBytes = 8192;
constexpr size_t kRestartInterval = 16;
constexpr size_t kKeySuffixBytes = 8;  // u8 type, u56 sequence number

// The size of the block, if its entries end at `end` and it has this many restart points.
std::optional<size_t> block_size(std::string_view bytes, size_t end, size_t restarts) {
  Reader in(bytes.substr(end));
  if (in.u32() != 0) return std::nullopt;
  in.raw(4 * (restarts - 1));
  if (in.u32() != restarts) return std::nullopt;
  const size_t covered = end + in.position();
  const uint8_t compression = in.u8();
  const uint32_t checksum = in.u32();
  if (!in.ok() || compression != 0) return std::nullopt;
  if (checksum != static_cast<uint32_t>(xxh3(bytes.substr(0, covered)))) return std::nullopt;
  return end + in.position();
}

struct BlockEntry {
  std::string key;
  std::string_view value;
};

TableBlock block_of(std::vector<BlockEntry> entries, size_t bytes) {
  TableBlock block{bytes, {}, {}};
  for (BlockEntry& entry : entries) {
    if (entry.key == "rocksdb.data.size") {
      Reader value(entry.value);
      block.data_size = varint(value);
    }
    const size_t length = entry.key.size() - kKeySuffixBytes;
    const auto suffix = load_le<uint64_t>(entry.key.data() + length);
    const auto type = static_cast<uint8_t>(suffix);
    if (type != kValue && type != kDeletion) continue;  // the key is the name of a property
    entry.key.resize(length);
    StoredRow& row = block.rows.emplace_back(StoredRow{std::move(entry.key), suffix >> 8, {}});
    if (type == kValue) row.value.emplace(entry.value);
  }
  return block;
}

// --- Logs
//
// Blocks of 32 KiB hold fragments: u32 masked crc32c of what follows the length, u16 length, u8
// type, bytes. No fragment begins in the last 6 bytes of a block.

constexpr size_t kLogBlockBytes = 32 * 1024;
constexpr size_t kFragmentHeaderBytes = 7;

struct Fragment {
  enum Type : char { kWhole = 1, kFirst = 2, kMiddle = 3, kLast = 4 };
  char type = 0;
  std::string_view bytes;
  size_t end = 0;  // in the file

  bool begins_record() const { return type == kWhole || type == kFirst; }
  bool ends_record() const { return type == kWhole || type == kLast; }
};

// The fragment at the offset, or after the padding there.
std::optional<Fragment> fragment_at(std::string_view log, size_t at) {
  const auto rest_of_block = [&] { return kLogBlockBytes - at % kLogBlockBytes; };
  if (rest_of_block() < kFragmentHeaderBytes) at += rest_of_block();
  const std::string_view block = log.substr(std::min(at, log.size()), rest_of_block());
  if (block.size() < kFragmentHeaderBytes) return std::nullopt;
  const size_t length = load_le<uint16_t>(block.data() + 4);
  const char type = block[6];
  if (type < Fragment::kWhole || type > Fragment::kLast) return std::nullopt;
  if (kFragmentHeaderBytes + length > block.size()) return std::nullopt;
  const uint32_t sum = crc32c(block.substr(6, 1 + length));
  const uint32_t masked = ((sum >> 15) | (sum << 17)) + 0xa282ead8U;
  if (load_le<uint32_t>(block.data()) != masked) return std::nullopt;
  return Fragment{type, block.substr(kFragmentHeaderBytes, length),
                  at + kFragmentHeaderBytes + length};
}

template <typename Visit>
void each_intact_record(std::string_view log, const Visit& visit) {
  std::string record;
  bool intact = false;  // whether `record` has all fragments since its first
  for (size_t at = 0; at < log.size();) {
    const auto fragment = fragment_at(log, at);
    at = fragment ? fragment->end : at + 1;
    intact = fragment && (intact || fragment->begins_record());
    if (!intact) continue;
    if (fragment->begins_record()) record.clear();
    record += fragment->bytes;
    if (!fragment->ends_record()) continue;
    visit(record);
    intact = false;
  }
}

// A record of a log: u64 sequence number of its first write, u32 number of writes, and for each
// its type, key and value, both after a varint with their length.
void add_writes(std::string_view record, std::vector<StoredRow>& rows) {
  Reader in(record);
  uint64_t sequence = in.u64();
  for (uint32_t left = in.u32(); left > 0; --left) {
    const uint8_t type = in.u8();
    StoredRow row{std::string(in.raw(varint(in))), sequence++, {}};
    if (type == kValue) row.value.emplace(in.raw(varint(in)));
    if (!in.ok() || (type != kValue && type != kDeletion)) return;
    rows.push_back(std::move(row));
  }
}

// --- MANIFEST
//
// It has the framing of a log. A record is a list of fields, each after a varint with its tag.

constexpr uint64_t kTagComparator = 1;
constexpr uint64_t kTagLogNumber = 2;
constexpr uint64_t kTagRemovedTable = 6;
constexpr uint64_t kTagAddedTable = 103;
constexpr std::array<uint64_t, 5> kTagsOfOneNumber = {3, 4, 9, 10, 203};
constexpr uint64_t kTagBitOfIgnorableBytes = 1U << 13U;

// Returns the number of the table.
uint64_t read_added_table(Reader& in) {
  constexpr uint64_t kLastAttribute = 1;
  varint(in);  // level
  const uint64_t number = varint(in);
  varint(in);          // size
  in.raw(varint(in));  // first key
  in.raw(varint(in));  // last key
  varint(in);          // lowest sequence number
  varint(in);          // highest sequence number
  while (in.ok() && varint(in) != kLastAttribute)
    in.raw(varint(in));
  return number;
}

// A record with an unknown tag is ignored, as it might add a table again.
void add_edit(std::string_view record, ObsoleteFiles& obsolete) {
  ObsoleteFiles found;
  std::set<uint64_t> added;
  Reader in(record);
  while (in.ok() && !in.done()) {
    const uint64_t tag = varint(in);
    if (tag == kTagLogNumber) {
      found.logs_below = varint(in);
    } else if (tag == kTagRemovedTable) {
      varint(in);  // level
      found.tables.insert(varint(in));
    } else if (tag == kTagAddedTable) {
      added.insert(read_added_table(in));
    } else if (std::ranges::count(kTagsOfOneNumber, tag) != 0) {
      varint(in);
    } else if (tag == kTagComparator || (tag & kTagBitOfIgnorableBytes) != 0) {
      in.raw(varint(in));
    } else {
      return;
    }
  }
  if (!in.ok()) return;
  obsolete.logs_below = std::max(obsolete.logs_below, found.logs_below);
  for (const uint64_t table : found.tables) {
    if (!added.contains(table)) obsolete.tables.insert(table);  // else it moves to another level
  }
}

}  // namespace

void add_obsolete_files(std::string_view manifest, ObsoleteFiles& obsolete) {
  each_intact_record(manifest, [&](std::string_view record) { add_edit(record, obsolete); });
}

std::optional<TableBlock> decode_table_block(std::string_view bytes) {
  Reader in(bytes);
  std::vector<BlockEntry> entries;
  while (entries.size() < kMaxEntries) {
    const std::string_view before = entries.empty() ? std::string_view() : entries.back().key;
    const uint64_t shared = varint(in);
    const uint64_t own = varint(in);
    const uint64_t value_bytes = varint(in);
    if (shared > before.size() || own > kMaxKeyBytes) break;
    if (shared + own < kKeySuffixBytes || shared + own > kMaxKeyBytes) break;
    BlockEntry entry{std::string(before.substr(0, shared)).append(in.raw(own)), {}};
    entry.value = in.raw(value_bytes);
    if (!in.ok()) break;
    entries.push_back(std::move(entry));
    const size_t restarts = (entries.size() + kRestartInterval - 1) / kRestartInterval;
    auto size = block_size(bytes, in.position(), restarts);
    if (!size) size = block_size(bytes, in.position(), 1);  // as in the properties block
    if (size) return block_of(std::move(entries), *size);
  }
  return std::nullopt;
}

std::vector<StoredRow> rows_in_log(std::string_view log) {
  std::vector<StoredRow> rows;
  each_intact_record(log, [&](std::string_view record) { add_writes(record, rows); });
  return rows;
}

size_t whole_records(std::string_view log) {
  size_t whole = 0;
  for (auto fragment = fragment_at(log, 0); fragment; fragment = fragment_at(log, fragment->end)) {
    if (fragment->ends_record()) whole = fragment->end;
  }
  return whole;
}

}  // namespace drumlin::kv
