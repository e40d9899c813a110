#include "wal/format.h"

#include <algorithm>
#include <limits>

#include "base/check.h"
#include "base/codec.h"
#include "base/format/file_header.h"
#include "base/hash/digest.h"

namespace drumlin::wal {
namespace {

constexpr std::string_view kFileMagic = "DrWF";
constexpr std::string_view kBatchMagic = "DrW1";
constexpr uint32_t kFileVersion = 3;
constexpr size_t kHeaderRest = kFileHeaderBytes / 2 - 8;  // of a copy, behind magic and checksum
constexpr uint16_t kBatchVersion = 3;

uint32_t chained(uint64_t value, uint32_t seed = 0) {
  char bytes[8];
  store_le(bytes, value);
  return crc32c({bytes, sizeof bytes}, seed);
}
uint32_t batch_seed(uint64_t salt) {
  return chained(salt);
}
uint32_t record_seed(uint64_t salt, Lsn lsn, size_t offset) {
  return chained(offset, chained(lsn.value(), batch_seed(salt)));
}

void put_record(Rope& batch, const Record& record, uint32_t seed) {
  std::string& bytes = batch.own();
  Writer out(bytes);
  const size_t start = bytes.size();
  out.u32(0);  // checksum, below
  out.u32(static_cast<uint32_t>(record.group.value()));
  out.u8(record.kind);
  out.u64(record.term.value());
  out.u64(record.index.value());
  out.u32(static_cast<uint32_t>(record.data.size()));
  store_le(bytes.data() + start,
           record.data.crc32c(crc32c(std::string_view(bytes).substr(start + 4), seed)));
  batch.append(record.data);
}

Status corrupt(std::string why) {
  return {Code::kCorrupt, std::move(why)};
}

}  // namespace

std::string encode(const FileHeader& header) {
  std::string rest;
  Writer out(rest);
  out.u32(kFileVersion);
  out.u32(header.reused ? 1 : 0);
  out.u64(header.first.value());
  out.u64(header.salt);
  DRUMLIN_CHECK_EQ(rest.size(), kHeaderRest);
  return write_header_twice(kFileMagic, rest);
}

Result<FileHeader> decode_file_header(std::string_view bytes) {
  DRUMLIN_ASSIGN(const std::string_view rest, read_header_twice(bytes, kFileMagic, kHeaderRest));
  Reader in(rest);
  const uint32_t version = in.u32();
  if (version != kFileVersion) {
    return Status(Code::kUnsupported,
                  "log file version " + std::to_string(version) + "; this build reads version 3");
  }
  FileHeader header;
  const uint32_t reused = in.u32();
  if (reused > 1) return corrupt("impossible header of a log file");
  header.reused = reused == 1;
  header.first = Lsn(in.u64());
  header.salt = in.u64();
  return header;
}

BatchPlan::BatchPlan(std::vector<const Record*> batch_records) : records(std::move(batch_records)) {
  groups.reserve(records.size());
  for (const Record* record : records) {
    groups.push_back({record->group, 1, record->index, record->term});
    if (record->index == LogIndex()) groups.back().last_term = Term();
    length += record_bytes(*record);
  }
  std::stable_sort(groups.begin(), groups.end(),
                   [](const BatchGroup& a, const BatchGroup& b) { return a.group < b.group; });
  size_t kept = 0;
  for (size_t i = 1; i < groups.size(); ++i) {
    BatchGroup& last = groups[kept];
    if (groups[i].group != last.group) {
      groups[++kept] = groups[i];
      continue;
    }
    ++last.records;
    if (groups[i].last_index == LogIndex()) continue;
    last.last_index = groups[i].last_index;
    last.last_term = groups[i].last_term;
  }
  if (!groups.empty()) groups.resize(kept + 1);
  length += kBatchFixedBytes + kGroupBytes * groups.size();
  length = (length + kBatchAlignment - 1) / kBatchAlignment * kBatchAlignment;
}

EncodedBatch encode(const BatchPlan& plan, uint64_t salt, Lsn lsn, const LogState& log,
                    EncodedBatch reuse) {
  EncodedBatch batch = std::move(reuse);
  batch.bytes.clear();
  batch.offsets.clear();
  std::string& bytes = batch.bytes.own();
  size_t shared = 0;
  for (const Record* record : plan.records)
    shared += Rope::shares(record->data) ? record->data.size() : 0;
  bytes.reserve(plan.length - shared);
  batch.offsets.reserve(plan.records.size());
  Writer out(bytes);
  out.raw(kBatchMagic);
  out.u32(0);  // checksum, below
  out.u16(kBatchVersion);
  out.u16(0);
  out.u32(0);
  out.u64(plan.length);
  out.u64(lsn.value());
  out.u64(log.durable.value());
  out.u64(log.epoch);
  out.u32(static_cast<uint32_t>(plan.records.size()));
  out.u32(static_cast<uint32_t>(plan.groups.size()));
  out.u64(log.base.value());
  for (const BatchGroup& group : plan.groups) {
    out.u32(static_cast<uint32_t>(group.group.value()));
    out.u32(group.records);
    out.u64(group.last_index.value());
    out.u64(group.last_term.value());
  }
  store_le(bytes.data() + 4, crc32c(std::string_view(bytes).substr(8), batch_seed(salt)));
  for (const Record* record : plan.records) {
    const size_t offset = batch.bytes.size();
    batch.offsets.push_back(static_cast<uint32_t>(offset));
    put_record(batch.bytes, *record, record_seed(salt, lsn, offset));
  }
  bytes.resize(plan.length - shared, '\0');
  return batch;
}

bool starts_batch(std::string_view bytes) {
  return bytes.starts_with(kBatchMagic);
}

Result<BatchHeader> decode_batch_header(std::string_view bytes, uint64_t salt) {
  if (bytes.size() < kBatchFixedBytes) return corrupt("the file ends inside a batch header");
  Reader in(bytes);
  if (in.raw(4) != kBatchMagic) return corrupt("no batch begins here");
  const uint32_t crc = in.u32();
  const uint16_t version = in.u16();
  in.u16();
  in.u32();
  BatchHeader header;
  header.length = in.u64();
  header.lsn = Lsn(in.u64());
  header.durable = Lsn(in.u64());
  header.epoch = in.u64();
  header.records = in.u32();
  const uint32_t groups = in.u32();
  header.base = Lsn(in.u64());
  if (groups > kMaxBatchGroups || groups * kGroupBytes > in.remaining()) {
    return corrupt("the list of groups does not fit");
  }
  const size_t end = kBatchFixedBytes + kGroupBytes * groups;
  if (crc != crc32c(bytes.substr(8, end - 8), batch_seed(salt))) {
    return corrupt("checksum of the batch's header");
  }
  if (version != kBatchVersion) {
    return Status(Code::kUnsupported,
                  "batch version " + std::to_string(version) + "; this build reads version 3");
  }
  header.groups.reserve(groups);
  for (uint32_t i = 0; i < groups; ++i) {
    BatchGroup& group = header.groups.emplace_back();
    group.group = GroupId(in.u32());
    group.records = in.u32();
    group.last_index = LogIndex(in.u64());
    group.last_term = Term(in.u64());
  }
  if (header.length < end || header.length > kMaxBatchBytes ||
      header.length % kBatchAlignment != 0 || header.durable >= header.lsn ||
      header.base == Lsn() || header.base > header.lsn) {
    return corrupt("impossible batch header");
  }
  return header;
}

Result<std::vector<Record>> decode_records(std::string_view batch, const BatchHeader& header,
                                           uint64_t salt) {
  DRUMLIN_CHECK_EQ(batch.size(), header.length);
  std::vector<Record> records;
  size_t at = header.header_bytes();
  while (records.size() < header.records) {
    DRUMLIN_ASSIGN(Record record, decode_record(batch.substr(at), salt, header.lsn, at));
    at += record_bytes(record);
    records.push_back(std::move(record));
  }
  const std::string_view rest = batch.substr(at);
  if (rest.size() >= kBatchAlignment || rest.find_first_not_of('\0') != rest.npos) {
    return corrupt("bytes behind the last record of a batch");
  }
  return records;
}

Result<Record> decode_record(std::string_view bytes, uint64_t salt, Lsn batch_lsn, size_t offset) {
  Reader in(bytes);
  const uint32_t crc = in.u32();
  Record record;
  record.group = GroupId(in.u32());
  record.kind = in.u8();
  record.term = Term(in.u64());
  record.index = LogIndex(in.u64());
  const std::string_view data = in.bytes();
  if (!in.ok()) return corrupt("a record ends outside its batch");
  if (crc != crc32c(bytes.substr(4, in.position() - 4), record_seed(salt, batch_lsn, offset))) {
    return corrupt("checksum of a record");
  }
  record.data = Blob(std::string(data));
  return record;
}

}  // namespace drumlin::wal
