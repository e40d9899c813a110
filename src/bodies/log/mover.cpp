#include "bodies/log/mover.h"

#include <utility>

namespace drumlin::bodies {

Result<Mover::Outcome> Mover::move_some(uint32_t segment, std::string& from, Values::Rows& rows) {
  constexpr size_t kPiece = 1 << 20;  // other writers wait while this much is appended
  const Segments::Set files = segments_.files();
  DRUMLIN_ASSIGN(std::vector<PlacedRow> found, rows_in_ranges(*rows.snapshot(), segment, from));
  std::vector<Moving> moving;
  const auto move_them = [&](kv::Kv& kv) { return move(moving, kv); };
  size_t bytes = 0;
  for (PlacedRow& row : found) {
    Result<std::string> data = segments_.read(*files, row.place, kv::Access::kBlocking);
    if (data.is(Code::kCorrupt) || data.is(Code::kNotFound)) {
      // It is written to another segment if it is repaired from another replica.
      rows.damaged(row.key);
      return Outcome::kDamaged;
    }
    if (data.is(Code::kPermissionDenied)) return Outcome::kDamaged;  // SegmentCheck reports it
    DRUMLIN_TRY(data.status());
    bytes += data->size();
    moving.push_back({std::move(row), std::move(*data)});
    if (bytes < kPiece) continue;
    DRUMLIN_TRY(rows.alone(move_them));
    moving.clear();
    bytes = 0;
  }
  if (!moving.empty()) DRUMLIN_TRY(rows.alone(move_them));
  return from.empty() ? Outcome::kEmpty : Outcome::kMore;
}

Status Mover::move(const std::vector<Moving>& moving, kv::Kv& rows) {
  // Keys that were written meanwhile keep their new values.
  const auto view = rows.snapshot(kv::Access::kBlocking);
  std::vector<Segments::Value> values;
  std::vector<PlacedRow> before;
  uint64_t bytes = 0;
  for (const Moving& one : moving) {
    DRUMLIN_ASSIGN(const auto row, view->get(one.row.key));
    if (!row || decode_place(*row) != one.row.place) continue;
    if (one.row.place.in_log) probe(probes_, "segment.moved_out_of_log");
    values.push_back({one.row.key, &one.data, one.row.place.codec});
    before.push_back(one.row);
    bytes += one.data.size();
  }
  if (values.empty()) return {};
  std::vector<Place> places;
  DRUMLIN_TRY(segments_.append(values, kv::Access::kBlocking, places));
  kv::Batch batch;
  for (size_t i = 0; i < values.size(); ++i) {
    places[i].full_length = before[i].place.full_length;
    places[i].full_crc = before[i].place.full_crc;
    batch.put(values[i].key, encode(places[i]));
  }
  DRUMLIN_TRY(summaries_.write(batch, before, rows, kv::Access::kBlocking));
  moved_bytes_ += bytes;
  return {};
}

}  // namespace drumlin::bodies
