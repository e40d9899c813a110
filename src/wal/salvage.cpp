#include "wal/salvage.h"

#include <algorithm>
#include <map>

#include "base/codec.h"

namespace drumlin::wal {
namespace {

// Whether bytes whose header is damaged were a marker, and not the beginning of a batch that was cut short. The
// counts say so, unless they are what is damaged: then the header is sound with the right ones.
bool was_marker(std::string_view bytes, uint64_t salt, Lsn lsn, Lsn next) {
  if (bytes.size() != kBatchFixedBytes || next != lsn + 1) return false;
  if (load_le<uint64_t>(bytes.data() + kCountsAt) == 0) return true;
  std::string mended(bytes);
  store_le(mended.data() + kCountsAt, uint64_t{0});
  return decode_batch_header(mended, salt).ok();
}

}  // namespace

Salvaged salvage(std::string_view bytes, uint64_t salt, Lsn lsn, const BatchHeader* header,
                 Lsn next) {
  Salvaged out;
  std::map<GroupId, BatchGroup> missing;
  if (header != nullptr) {
    for (const BatchGroup& group : header->groups)
      missing[group.group] = group;
  }
  bool damage_seen = header == nullptr;
  size_t at = header != nullptr ? header->header_bytes() : kBatchFixedBytes;
  while (at + kRecordFixedBytes <= bytes.size()) {
    auto record = decode_record(bytes.substr(at), salt, lsn, at);
    if (!record.ok()) {
      damage_seen = true;
      ++at;
      continue;
    }
    const auto size = record_bytes(*record);
    if (header != nullptr) {
      const auto group = missing.find(record->group);
      if (group != missing.end() && group->second.records > 0) --group->second.records;
    }
    out.found.push_back({static_cast<uint32_t>(at), std::move(*record)});
    if (!damage_seen) out.before_damage = out.found.size();
    at += size;
  }
  if (header != nullptr) {
    for (const auto& [id, group] : missing) {
      if (group.records > 0) out.lost.push_back(group);
    }
  } else {
    out.any_lost = out.found.size() != next - lsn && !was_marker(bytes, salt, lsn, next);
  }
  return out;
}

Status each_intact_record(std::string_view file, const RecordVisitor& visit) {
  DRUMLIN_ASSIGN(const FileHeader header, decode_file_header(file));
  size_t start = kFileHeaderBytes;  // of the batch `lsn`
  Lsn lsn = header.first;
  const auto visit_up_to = [&](size_t end, const BatchHeader* intact, Lsn next) {
    const std::string_view batch = file.substr(start, end - start);
    for (const Salvaged::Found& found : salvage(batch, header.salt, lsn, intact, next).found)
      visit(found.record, start + found.offset + kRecordFixedBytes);
    start = end;
    lsn = next;
  };
  for (size_t at = start; at < file.size(); at = std::max(start, at + kBatchAlignment)) {
    if (!starts_batch(file.substr(at))) continue;
    const auto batch = decode_batch_header(file.substr(at), header.salt);
    if (!batch.ok() || batch->lsn < lsn) continue;
    if (at > start) visit_up_to(at, nullptr, batch->lsn);
    const std::string_view bytes = file.substr(at, batch->length);
    if (bytes.size() == batch->length && decode_records(bytes, *batch, header.salt).ok()) {
      visit_up_to(at + batch->length, &*batch, batch->next());
    }
  }
  return {};
}

}  // namespace drumlin::wal
