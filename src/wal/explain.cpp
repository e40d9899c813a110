#include "wal/explain.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/codec.h"
#include "wal/format.h"
#include "wal/salvage.h"
#include "wal/superblock.h"

namespace drumlin::wal {
namespace {

std::string shown(const Record& record) {
  const std::string group = fmt::format("group {:<4}", record.group.value());
  const bool begins = record.kind == kMark || record.kind == kRestart;
  if (begins && record.index == LogIndex() && record.data.size() >= 8) {
    return fmt::format("{} {}: its log begins after index {}, of term {}", group,
                       record.kind == kMark ? "mark" : "restart, what is before counts no more",
                       load_le<uint64_t>(record.data.view().data()), record.term.value());
  }
  const std::string kind = record.kind == 1             ? "no-op of a new leader"
                           : record.kind == 2           ? "command"
                           : record.kind == kMembership ? "change of members"
                                                        : fmt::format("kind {}", record.kind);
  return fmt::format("{} index {:<8} term {:<5} {}, {} bytes", group, record.index.value(),
                     record.term.value(), kind, record.data.size());
}

// One file of the log.
class LogFile {
 public:
  LogFile(std::string_view bytes, const ExplainOptions& options, const Lines& line)
      : bytes_(bytes), options_(options), line_(line) {}

  Status run() {
    DRUMLIN_ASSIGN(const FileHeader header, decode_file_header(bytes_));
    salt_ = header.salt;
    reused_ = header.reused;
    next_ = header.first;
    line_(fmt::format("log file: begins with record {}, salt {:016x}, {} bytes",
                      header.first.value(), header.salt, bytes_.size()));
    if (bytes_.substr(0, kFileHeaderBytes) != encode(header)) {
      damaged_ = true;
      line_("@0         DAMAGED: one of the two copies of this header");
    }
    size_t offset = kFileHeaderBytes;
    while (offset < bytes_.size()) {
      DRUMLIN_ASSIGN(const size_t length, batch(offset));
      if (length == 0) break;
      offset += length;
    }
    line_(fmt::format("end: {} batches, {} records, the next is record {}", batches_, records_,
                      next_.value()));
    if (!damaged_) return {};
    return {Code::kCorrupt, "bytes that were written once are damaged, or a write was cut short"};
  }

 private:
  // The bytes that the batch takes; 0: the rest was said.
  Result<size_t> batch(size_t offset) {
    const std::string_view here = bytes_.substr(offset);
    auto header = decode_batch_header(here, salt_);
    if (header.is(Code::kUnsupported)) return header.status();
    std::string why = header.status().message();
    if (header.ok() && header->length > here.size()) why = "the file ends inside the batch";
    std::vector<Record> records;
    if (why.empty()) {
      auto found = decode_records(here.substr(0, header->length), *header, salt_);
      if (found.ok()) records = std::move(*found);
      why = found.status().message();
    }
    if (why.empty() && header->lsn != next_)
      why = fmt::format("record {} comes next", next_.value());
    const bool sound = header.ok() && header->lsn == next_ && header->length <= here.size();
    if (!why.empty()) return bad(offset, why, sound ? &*header : nullptr);
    ++batches_;
    line_(
        fmt::format("@{:<9} batch: records {}..{}, {} bytes, boot {}; durable up to {}; files from "
                    "record {} on",
                    offset, header->lsn.value(), header->next().value() - 1, header->length,
                    header->epoch, header->durable.value(), header->base.value()));
    if (header->records == 0) line_("            marker: all before it is durable");
    show(records, offset + header->header_bytes());
    next_ = header->next();
    return header->length;
  }

  void show(const std::vector<Record>& records, size_t at) {
    for (const Record& record : records) {
      if (options_.records) line_(fmt::format("  @{:<9} {}", at, shown(record)));
      at += record_bytes(record);
    }
    records_ += records.size();
  }

  // Goes on with the next batch that is whole: a header that follows says whether this one was durable.
  Result<size_t> bad(size_t offset, const std::string& why, const BatchHeader* header_here) {
    const size_t data = std::min(bytes_.find_first_not_of('\0', offset), bytes_.size());
    for (size_t at = offset + kBatchAlignment; at < bytes_.size(); at += kBatchAlignment) {
      if (!starts_batch(bytes_.substr(at))) continue;
      const auto header = decode_batch_header(bytes_.substr(at), salt_);
      if (!header.ok() || header->lsn <= next_) continue;
      damaged_ = true;
      line_(fmt::format("@{:<9} DAMAGED up to {}: {}", offset, at, why));
      what_is_left(bytes_.substr(offset, at - offset), offset, header_here, header->lsn);
      next_ = header->lsn;
      return at - offset;
    }
    const size_t zeros = data - offset;
    if (data == bytes_.size() || (reused_ && zeros >= kBatchFixedBytes)) {
      line_(fmt::format("@{:<9} {} bytes of zeros: space taken ahead", offset, zeros));
      if (data < bytes_.size())
        line_(fmt::format("@{:<9} {} bytes of an older file", data, bytes_.size() - data));
      return size_t{0};
    }
    damaged_ = true;
    line_(fmt::format("@{:<9} DAMAGED or never finished, to the end: {}", offset, why));
    return size_t{0};
  }

  // What a start would still take.
  void what_is_left(std::string_view batch, size_t offset, const BatchHeader* header, Lsn next) {
    const Salvaged saved = salvage(batch, salt_, next_, header, next);
    for (const Salvaged::Found& found : saved.found) {
      if (options_.records)
        line_(fmt::format("  @{:<9} {}", offset + found.offset, shown(found.record)));
    }
    for (const BatchGroup& group : saved.lost) {
      line_(fmt::format("            LOST: {} records of group {}, whose last index was {}",
                        group.records, group.group.value(), group.last_index.value()));
    }
    if (saved.any_lost) line_("            LOST: records, it is not known of which groups");
    if (saved.lost.empty() && !saved.any_lost) line_("            no record is lost");
  }

  std::string_view bytes_;
  const ExplainOptions& options_;
  const Lines& line_;
  uint64_t salt_ = 0;
  bool reused_ = false;
  Lsn next_;
  uint64_t batches_ = 0;
  uint64_t records_ = 0;
  bool damaged_ = false;
};

}  // namespace

Status explain_log(std::string_view bytes, const ExplainOptions& options, const Lines& line) {
  return LogFile(bytes, options, line).run();
}

Status explain(std::string_view bytes, const ExplainOptions& options, const Lines& line) {
  // The beginning may be what is damaged.
  const auto has = [&](std::string_view magic, size_t copies, size_t apart) {
    for (size_t i = 0; i < copies && i * apart < bytes.size(); ++i)
      if (bytes.substr(i * apart).starts_with(magic)) return true;
    return false;
  };
  if (has("DrWF", 2, kFileHeaderBytes / 2)) return explain_log(bytes, options, line);
  if (has("DrHF", 1, 0)) return explain_hard_state(bytes, line);
  if (has("DrSB", SuperblockStore::kCopies, SuperblockStore::kCopyBytes)) {
    return explain_superblock(bytes, line);
  }
  return {Code::kInvalidArgument,
          "neither a file of the log (wal/*.log), nor hardstate.a or .b, nor a superblock, nor a "
          "segment"};
}

}  // namespace drumlin::wal
