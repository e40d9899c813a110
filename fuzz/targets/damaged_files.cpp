// The readers that salvage uses on damaged files: RocksDB's tables and logs, and files of our log.
#include <string>

#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "fuzz/targets/targets.h"
#include "kv/rocksdb/file_formats.h"
#include "wal/salvage.h"

namespace drumlin::fuzz {
namespace {

// A fuzzer cannot guess checksums, so these two add them.
std::string as_table_block(std::string_view entries) {
  std::string block(entries);
  Writer out(block);
  out.u32(0);
  out.u32(1);
  const auto checksum = static_cast<uint32_t>(xxh3(block));
  out.u8(0);
  out.u32(checksum);
  return block;
}

std::string as_rocksdb_log(std::string_view record) {
  const std::string typed = '\x01' + std::string(record.substr(0, 30'000));
  const uint32_t sum = crc32c(typed);
  std::string log;
  Writer out(log);
  out.u32(((sum >> 15) | (sum << 17)) + 0xa282ead8U);
  out.u16(static_cast<uint16_t>(typed.size() - 1));
  out.raw(typed);
  return log;
}

}  // namespace

void damaged_files(std::string_view input) {
  for (const std::string& bytes : {std::string(input), as_table_block(input)}) {
    const auto block = kv::decode_table_block(bytes);
    DRUMLIN_CHECK(!block || (block->bytes > 0 && block->bytes <= bytes.size()));
  }
  const std::string log = as_rocksdb_log(input);
  DRUMLIN_CHECK_EQ(kv::whole_records(log), log.size());
  DRUMLIN_CHECK_LE(kv::whole_records(input), input.size());
  DRUMLIN_CHECK_GE(kv::rows_in_log("damage" + log).size(), kv::rows_in_log(log).size());
  DRUMLIN_CHECK_LE(kv::rows_in_log(input).size(), input.size());
  kv::ObsoleteFiles obsolete;
  kv::add_obsolete_files(log, obsolete);
  DRUMLIN_CHECK_LE(obsolete.tables.size(), log.size());
  const auto check = [&](const wal::Record& record, size_t at) {
    DRUMLIN_CHECK(input.substr(at, record.data.size()) == record.data.view());
  };
  const Status read = wal::each_intact_record(input, check);
  DRUMLIN_CHECK(read.ok() || read.is(Code::kCorrupt) || read.is(Code::kUnsupported));
}

}  // namespace drumlin::fuzz
