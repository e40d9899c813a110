// Stores values in segments. Overwritten and removed values stay until tidy() frees their space
// (cleaner.h). A value that a file of the log already has is not written: that file becomes a
// segment.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/probe.h"
#include "bodies/api/values.h"
#include "bodies/log/cleaner.h"
#include "bodies/log/compress.h"
#include "bodies/log/segment_check.h"
#include "bodies/log/segments.h"
#include "bodies/log/summaries.h"
#include "observe/metrics.h"

namespace drumlin::bodies {

class SegmentValues final : public Values {
 public:
  struct Options {
    Codec codec = Codec::kNone;
    // Percentage of removed bytes from which tidy() empties a segment.
    uint32_t waste_percent = 50;
    ProbeSink* probes = nullptr;  // may be null
    // See Cleaner::Policy.
    uint32_t young_segments = 0;
    uint64_t spare_bytes = 0;
  };
  // `metrics` must outlive it.
  SegmentValues(std::unique_ptr<Segments> segments, observe::Metrics& metrics, Options options);

  bool is_row(std::string_view value) const override { return decode_place(value).has_value(); }
  bool matches(std::string_view row, std::string_view value) const override;
  bool may_adopt(std::string_view key, std::string_view row, const kv::Kv& rows) const override;
  Status forget(std::span<const Lost> keys, const kv::Kv& rows, kv::Access access) override;
  Status append(std::span<const Value> values, const kv::Kv& rows, kv::Access access,
                std::vector<std::string>& out) override;
  Status write_rows(const kv::Batch& batch, kv::Kv& rows, kv::Access access) override;
  Status log_rows(const kv::Batch& batch, kv::Kv& rows) override {
    return summaries_.log(batch, rows);
  }
  uint64_t buffered_bytes() const override { return segments_->buffered_bytes(); }
  Status write_back() override { return segments_->write_back(); }
  Status sync() override { return segments_->sync(); }
  std::shared_ptr<const Reader> reader(const std::function<void()>& meanwhile) const override;
  bool untidy(bool tight) const override { return cleaner_.untidy(tight); }
  Status tidy(Rows& rows) override { return cleaner_.tidy(rows); }
  Result<kv::FileFindings> check_files(bool begins, Rows& rows) override {
    return check_.step(begins, rows);
  }
  void protect_old_files(bool on) override { cleaner_.protect_old_files(on); }

  // For `admin`: see Cleaner.
  using Report = Cleaner::Report;
  Report report() const { return cleaner_.report(); }
  void compact(std::optional<uint32_t> waste_percent) { cleaner_.compact(waste_percent); }

  // Totals of all writes since the start.
  struct Volume {
    uint64_t bytes = 0;
    uint64_t stored = 0;  // after compression
  };
  Volume volume() const {
    return {static_cast<uint64_t>(bytes_.Value()), static_cast<uint64_t>(stored_.Value())};
  }

 private:
  Status write(std::span<const Value> values, kv::Access access, std::vector<Place>& places);
  Status note_leaving(const kv::View& view, std::string_view key);

  const std::unique_ptr<Segments> segments_;
  const Options options_;
  Summaries summaries_;
  Cleaner cleaner_;
  SegmentCheck check_{*segments_, summaries_};
  observe::Counter& bytes_;
  observe::Counter& stored_;
  observe::Counter& in_log_;
  std::vector<Summaries::Row> leaving_;  // the rows that the present batch removes or replaces
};

}  // namespace drumlin::bodies
