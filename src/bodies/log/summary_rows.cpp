#include "bodies/log/summary_rows.h"

#include <utility>

#include "base/codec.h"
#include "bodies/api/values.h"
#include "bodies/keys/piece_key.h"

namespace drumlin::bodies {
namespace {

constexpr char kHead = 'h';
constexpr char kRange = 'r';
constexpr uint8_t kHeadVersion = 1;
constexpr size_t kSummaryPrefixBytes = Values::kOwnKeys.size() + 1 + sizeof(uint32_t);

std::string summary_prefix(char kind, uint32_t segment) {
  std::string out(Values::kOwnKeys);
  out.push_back(kind);
  Writer(out).u32_be(segment);
  return out;
}

// The first key behind all that begin with `prefix`. REQUIRES: not all of its bytes are 0xff.
std::string behind(std::string prefix) {
  while (prefix.back() == '\xff')
    prefix.pop_back();
  ++prefix.back();
  return prefix;
}

std::unique_ptr<kv::Cursor> ranges_of(const kv::View& view, uint32_t segment,
                                      const std::string& from) {
  const std::string prefix = summary_prefix(kRange, segment);
  return view.cursor(from.empty() ? prefix : from, behind(prefix));
}

}  // namespace

void put_head(uint32_t segment, const SummaryHead& head, kv::Batch& batch) {
  std::string value;
  Writer out(value);
  out.u8(kHeadVersion);
  out.u64(head.identity);
  out.u64(head.live_bytes);
  batch.put(summary_prefix(kHead, segment), std::move(value));
}

Result<std::map<uint32_t, SummaryHead>> read_heads(const kv::View& view) {
  std::map<uint32_t, SummaryHead> out;
  const std::string prefix = std::string(Values::kOwnKeys) + kHead;
  const auto cursor = view.cursor(prefix, behind(prefix));
  for (; cursor->valid(); cursor->next()) {
    Reader key(cursor->key().substr(prefix.size()));
    const uint32_t segment = key.u32_be();
    Reader value(cursor->value());
    const uint8_t version = value.u8();
    const SummaryHead head{value.u64(), value.u64()};
    if (key.done() && value.done() && version == kHeadVersion) out.emplace(segment, head);
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

RangeRow::RangeRow(uint32_t segment, std::string_view around)
    : key(summary_prefix(kRange, segment)) {
  const auto piece = PieceKey::decode(around);
  if (!piece) {  // a range of its own
    key += around;
    value = std::string(around) + '\0';
    return;
  }
  const bool is_chunk = piece->body.generation == BodyKey::kChunks;
  std::string bound(around.substr(0, PieceKey::kIndexEnd + (is_chunk ? sizeof(uint32_t) : 0)));
  bound.back() = static_cast<char>(bound.back() & 0xf0);
  key += bound;
  bound.back() = static_cast<char>(bound.back() | 0x0f);
  value = behind(std::move(bound));
}

Result<std::vector<PlacedRow>> rows_in_ranges(const kv::View& view, uint32_t segment,
                                              std::string& from) {
  constexpr uint64_t kEnoughBytes = 4 << 20;
  std::vector<PlacedRow> out;
  uint64_t bytes = 0;
  const auto range = ranges_of(view, segment, from);
  for (; range->valid() && bytes < kEnoughBytes; range->next()) {
    // A cursor for each range: one without this end would pass all removed rows behind it.
    const auto row = view.cursor(range->key().substr(kSummaryPrefixBytes), range->value());
    for (; row->valid(); row->next()) {
      auto place = decode_place(row->value());
      if (!place || place->segment != segment) continue;
      out.push_back({std::string(row->key()), std::move(*place)});
      bytes += out.back().bytes();
    }
    DRUMLIN_TRY(row->status());
  }
  DRUMLIN_TRY(range->status());
  from = range->valid() ? range->key() : std::string_view();
  return out;
}

Status remove_summary(const kv::View& view, uint32_t segment, std::string& from, kv::Batch& batch) {
  constexpr size_t kEnoughRows = 1024;  // other writers wait for the batch
  const auto range = ranges_of(view, segment, from);
  for (; range->valid() && batch.changes().size() < kEnoughRows; range->next())
    batch.remove(range->key());
  DRUMLIN_TRY(range->status());
  from = range->valid() ? range->key() : std::string_view();
  if (from.empty()) batch.remove(summary_prefix(kHead, segment));
  return {};
}

}  // namespace drumlin::bodies
