#include "bodies/log/segment_check.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace drumlin::bodies {

Result<kv::FileFindings> SegmentCheck::step(bool begins, Values::Rows& rows) {
  if (begins) DRUMLIN_TRY(find_suspects(rows));
  kv::FileFindings out;
  if (!suspects_.empty()) DRUMLIN_TRY(scan_some(rows, out));
  if (begins && segments_.is_forbidden())
    out.files.push_back({segments_.directory(), kv::FileFindings::Fault::kUnreadable});
  out.done = suspects_.empty();
  return out;
}

Status SegmentCheck::find_suspects(Values::Rows& rows) {
  suspects_.clear();
  DRUMLIN_TRY(
      rows.alone([&](kv::Kv& kv) { return summaries_.prepare(kv, kv::Access::kBlocking); }));
  // Before the listing, so that an intact file that grows is never shorter than expected.
  const std::vector<Summaries::ExpectedFile> all = summaries_.expected_files();
  DRUMLIN_TRY(segments_.write_back());
  DRUMLIN_ASSIGN(const auto listed, segments_.list());
  std::set<uint32_t> differing;
  bool may_grow = false;
  for (Summaries::ExpectedFile expected : all) {
    const uint32_t number = expected.segment;
    const auto found = listed.find(number);
    const auto file = found == listed.end() ? std::nullopt : std::optional(found->second);
    const bool differed = differing_.contains(number);
    const bool differs = !file || !file->readable || file->size_bytes < expected.end.value_or(0);
    if (file && (expected.absent || (differed && !differs))) {
      segments_.reopen(number, *file, expected.absent);
      if (std::exchange(expected.absent, false)) summaries_.note_returned(number);
    }
    if (differs) {
      differing.insert(number);
      // The open file may be the last copy of its values, which can then be written again.
      if (const auto known = segments_.files()->find(number)) OpenFiles::keep_open(*known);
    }
    if (differs || !expected.end) suspects_.push_back({expected, file});
    may_grow = may_grow || (differs && !differed && number > segments_.newest_old());
  }
  if (may_grow) {
    // Further values, and the repaired ones, would go to the open file that has lost its name.
    DRUMLIN_TRY(rows.alone([&](kv::Kv& /*kv*/) {
      segments_.seal();
      return Status();
    }));
    DRUMLIN_TRY(segments_.sync());
  }
  differing_ = std::move(differing);
  return {};
}

Status SegmentCheck::scan_some(Values::Rows& rows, kv::FileFindings& out) {
  using Fault = kv::FileFindings::Fault;
  Suspect& suspect = suspects_.front();
  const auto& [number, known_end, absent] = suspect.expected;
  const std::optional<DirEntry>& file = suspect.file;
  DRUMLIN_ASSIGN(std::vector<PlacedRow> found,
                 rows_in_ranges(*rows.snapshot(), number, suspect.from));
  const Fault fault = !file ? Fault::kMissing : file->readable ? Fault::kShort : Fault::kUnreadable;
  for (PlacedRow& row : found) {
    const uint64_t end = PlacedRow::end_of(row.place);
    suspect.end = std::max(suspect.end, end);
    if (fault == Fault::kShort && end <= file->size_bytes) continue;
    if (out.files.empty()) out.files.push_back({segments_.path_of(row.place), fault});
    if (fault != Fault::kUnreadable) out.lost_keys.push_back(std::move(row.key));
  }
  suspect.faulty = suspect.faulty || !out.files.empty();
  if (suspect.faulty) differing_.insert(number);
  if (!suspect.from.empty()) return {};
  if (absent && suspect.end == 0) {
    summaries_.note_unneeded(number);
  } else if (!known_end) {
    DRUMLIN_TRY(summaries_.note_end(suspect.expected, suspect.end, rows));
  } else if (fault == Fault::kShort && !suspect.faulty && number <= segments_.newest_old()) {
    // A power cut has taken the last values with their rows, but not the end.
    DRUMLIN_TRY(summaries_.note_end(suspect.expected, suspect.end, rows));
    differing_.erase(number);
  }
  suspects_.pop_front();
  return {};
}

}  // namespace drumlin::bodies
