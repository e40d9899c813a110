#include "bodies/log/summary_rows.h"

#include <utility>

#include "base/codec.h"
#include "bodies/api/values.h"
#include "bodies/keys/piece_key.h"

namespace drumlin::bodies {
namespace {

constexpr char kHead = 'h';
constexpr char kEnd = 'e';
constexpr char kRange = 'r';
constexpr char kMark = 'n';
constexpr uint8_t kRowVersion = 1;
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

// Heads and ends have the same layout.
void put_pair(char kind, uint32_t segment, uint64_t identity, uint64_t bytes, kv::Batch& batch) {
  std::string value;
  Writer out(value);
  out.u8(kRowVersion);
  out.u64(identity);
  out.u64(bytes);
  batch.put(summary_prefix(kind, segment), std::move(value));
}

template <typename Pair>
Result<std::map<uint32_t, Pair>> read_pairs(char kind, const kv::View& view) {
  std::map<uint32_t, Pair> out;
  const std::string prefix = std::string(Values::kOwnKeys) + kind;
  const auto cursor = view.cursor(prefix, behind(prefix));
  for (; cursor->valid(); cursor->next()) {
    Reader key(cursor->key().substr(prefix.size()));
    const uint32_t segment = key.u32_be();
    Reader value(cursor->value());
    const uint8_t version = value.u8();
    const Pair pair{value.u64(), value.u64()};
    if (key.done() && value.done() && version == kRowVersion) out.emplace(segment, pair);
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

}  // namespace

void put_head(uint32_t segment, const SummaryHead& head, kv::Batch& batch) {
  put_pair(kHead, segment, head.identity, head.live_bytes, batch);
}

Result<std::map<uint32_t, SummaryHead>> read_heads(const kv::View& view) {
  return read_pairs<SummaryHead>(kHead, view);
}

void put_end(uint32_t segment, const SummaryEnd& end, kv::Batch& batch) {
  put_pair(kEnd, segment, end.identity, end.offset, batch);
}

Result<std::map<uint32_t, SummaryEnd>> read_ends(const kv::View& view) {
  return read_pairs<SummaryEnd>(kEnd, view);
}

std::string key_of_mark() {
  return std::string(Values::kOwnKeys) + kMark;
}

void put_mark(const NumberMark& mark, kv::Batch& batch) {
  std::string value;
  Writer out(value);
  out.u8(kRowVersion);
  out.u32(mark.highest);
  out.u64(mark.boot);
  batch.put(key_of_mark(), std::move(value));
}

Result<NumberMark> read_mark(const kv::View& view) {
  DRUMLIN_ASSIGN(const std::optional<std::string> row, view.get(key_of_mark()));
  if (!row) return NumberMark();
  Reader value(*row);
  const uint8_t version = value.u8();
  const NumberMark mark{value.u32(), value.u64()};
  return value.done() && version == kRowVersion ? mark : NumberMark();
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
  if (!from.empty()) return {};
  batch.remove(summary_prefix(kEnd, segment));
  batch.remove(summary_prefix(kHead, segment));
  return {};
}

}  // namespace drumlin::bodies
