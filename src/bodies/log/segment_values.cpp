#include "bodies/log/segment_values.h"

#include <utility>

#include "base/hash/digest.h"

namespace drumlin::bodies {
namespace {

using kv::Access;

// Compressing more than this would block the reactor too long; this much takes about 50 us.
constexpr size_t kMostPackedAtOnce = 16 * 1024;

// Whether it pays to look for the former row of a key that is written. Entries bring only new keys;
// repairs and repeated chunks replace rows, and block. A later count finds what this misses.
bool may_replace(Access access) {
  return access == Access::kBlocking;
}

class SegmentReader final : public Values::Reader {
 public:
  SegmentReader(const Segments& segments, Segments::Set files)
      : segments_(segments), files_(std::move(files)) {}
  Result<std::string> read(std::string_view /*key*/, std::string_view row,
                           Access access) const override {
    const Place place = decode_place(row).value();
    DRUMLIN_ASSIGN(std::string data, segments_.read(*files_, place, access));
    if (place.codec == Codec::kNone) return data;
    auto value = decompress(place.codec, data, place.full_length);
    return value.ok() ? std::move(value) : value.status().with_context(where(place));
  }
  Result<kv::Copied> read_into(std::string_view key, std::string_view row, Access access,
                               std::span<char> into) const override {
    const Place place = decode_place(row).value();
    if (place.codec != Codec::kNone || place.stored_bytes() > into.size()) {
      return Reader::read_into(key, row, access, into);
    }
    return segments_.read_into(*files_, place, access, into.first(place.stored_bytes()));
  }

 private:
  const Segments& segments_;
  Segments::Set files_;
};

}  // namespace

SegmentValues::SegmentValues(std::unique_ptr<Segments> segments, observe::Metrics& metrics,
                             Options options)
    : segments_(std::move(segments)),
      options_(options),
      summaries_(*segments_),
      cleaner_(*segments_, summaries_,
               {options.waste_percent, options.young_segments, options.spare_bytes},
               options.probes),
      bytes_(metrics.counter("drumlin_segment_value_bytes_total",
                             "Bytes of bodies written to segments, as they were")),
      stored_(metrics.counter("drumlin_segment_stored_bytes_total",
                              "What these took there: less if they are compressed")),
      in_log_(
          metrics.counter("drumlin_segment_in_log_bytes_total",
                          "Those that stayed in files of the log, and were not written again")) {}

bool SegmentValues::matches(std::string_view row, std::string_view value) const {
  const Place place = decode_place(row).value();
  return place.full_length == value.size() && place.full_crc == crc32c(value);
}

// Any other segment may be on its way out: the cleaner relies on it getting no further rows.
bool SegmentValues::may_adopt(std::string_view /*key*/, std::string_view row,
                              const kv::Kv& /*rows*/) const {
  return cleaner_.protects(decode_place(row).value().segment);
}

Status SegmentValues::forget(std::span<const Lost> keys, const kv::Kv& rows, Access access) {
  leaving_.clear();
  DRUMLIN_TRY(summaries_.prepare(rows, access));
  // The kv itself does not block, and has a cache that snapshots bypass.
  const auto snapshot = access == Access::kBlocking ? rows.snapshot(access) : nullptr;
  const kv::View& current = rows;
  const kv::View& view = snapshot != nullptr ? *snapshot : current;
  for (const Lost& lost : keys) {
    if (lost.removed || may_replace(access)) DRUMLIN_TRY(note_leaving(view, lost.key));
  }
  return {};
}

// The row is only needed for an estimate, so a damaged row does not fail the write.
Status SegmentValues::note_leaving(const kv::View& view, std::string_view key) {
  const auto row = view.get(key);
  if (row.is(Code::kWouldBlock)) return row.status();
  if (!row.ok() || !*row) return {};
  if (auto place = decode_place(**row)) leaving_.push_back({std::string(key), std::move(*place)});
  return {};
}

Status SegmentValues::write_rows(const kv::Batch& batch, kv::Kv& rows, Access access) {
  return summaries_.write(batch, std::exchange(leaving_, {}), rows, access);
}

Status SegmentValues::append(std::span<const Value> values, const kv::Kv& rows, Access access,
                             std::vector<std::string>& out) {
  DRUMLIN_TRY(summaries_.prepare(rows, access));
  if (may_replace(access)) {
    const auto view = rows.snapshot(access);
    for (const Value& value : values)
      DRUMLIN_TRY(note_leaving(*view, value.key));
  }
  std::vector<std::optional<uint32_t>> borrowed(values.size());
  std::vector<Value> others;
  for (size_t i = 0; i < values.size(); ++i) {
    const Value& value = values[i];
    if (value.tail && value.data->size() - value.tail->length <= kMaxHeadBytes) {
      DRUMLIN_ASSIGN(borrowed[i], segments_->borrow(*value.tail, access));
    }
    if (!borrowed[i]) others.push_back(value);
  }
  std::vector<Place> places;
  if (!others.empty()) DRUMLIN_TRY(write(others, access, places));
  auto written = places.begin();
  for (size_t i = 0; i < values.size(); ++i) {
    const Value& value = values[i];
    const Place place = borrowed[i] ? place_in_log(*borrowed[i], value.tail->offset,
                                                   value.tail->length, *value.data)
                                    : std::move(*written++);
    out.push_back(encode(place));
    bytes_.Increment(static_cast<double>(value.data->size()));
    stored_.Increment(static_cast<double>(place.stored_bytes()));
    if (!place.in_log) continue;
    in_log_.Increment(static_cast<double>(value.data->size()));
    probe(options_.probes, "segment.value_in_log");
  }
  return {};
}

// Appends the values to the newest segment.
Status SegmentValues::write(std::span<const Value> values, Access access,
                            std::vector<Place>& places) {
  uint64_t bytes = 0;
  for (const Value& value : values)
    bytes += value.data->size();
  const bool packs = options_.codec != Codec::kNone;
  if (packs && access == Access::kNonBlocking && bytes > kMostPackedAtOnce) {
    return {Code::kWouldBlock, "to compress so many bytes is a job's work"};
  }
  std::vector<std::optional<Rope>> packed(values.size());
  std::string scratch;
  std::vector<Segments::Value> stored;
  for (size_t i = 0; i < values.size(); ++i) {
    const Value& value = values[i];
    if (packs) packed[i] = compress(options_.codec, value.data->flat(scratch));
    const Segments::Value whole{value.key, value.data, Codec::kNone};
    stored.push_back(packed[i] ? Segments::Value{value.key, &*packed[i], options_.codec} : whole);
  }
  DRUMLIN_TRY(segments_->append(stored, access, places));
  for (size_t i = 0; i < values.size(); ++i) {
    if (!packed[i]) continue;
    places[i].full_length = static_cast<uint32_t>(values[i].data->size());
    places[i].full_crc = values[i].data->crc32c();
  }
  return {};
}

std::shared_ptr<const Values::Reader> SegmentValues::reader(
    const std::function<void()>& meanwhile) const {
  return std::make_shared<SegmentReader>(*segments_,
                                         segments_->files([&](const Segments::Set& set) {
                                           meanwhile();
                                           return set;
                                         }));
}

}  // namespace drumlin::bodies
