// The rows of the kv that hold the summaries of segments (summaries.h). Their keys begin with
// Values::kOwnKeys. Numbers are big-endian in keys, and little-endian in values.
//
//   head    'h' | segment u32                 u8 version = 1, u64 identity, u64 live bytes
//   end     'e' | segment u32                 u8 version = 1, u64 identity, u64 offset
//   range   'r' | segment u32 | first key     the key at which the range ends, exclusive
//   mark    'n'                               u8 version = 1, u32 highest number, u64 boot
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bodies/log/format.h"
#include "kv/api/kv.h"

namespace drumlin::bodies {

struct SummaryHead {
  uint64_t identity = 0;  // see Segments::identify()
  uint64_t live_bytes = 0;
};
void put_head(uint32_t segment, const SummaryHead& head, kv::Batch& batch);
// By segment. Heads of other versions are left out.
Result<std::map<uint32_t, SummaryHead>> read_heads(const kv::View& view);

// No row refers to bytes of the segment behind this offset.
struct SummaryEnd {
  uint64_t identity = 0;  // a release without ends may have given the number to another file
  uint64_t offset = 0;
};
void put_end(uint32_t segment, const SummaryEnd& end, kv::Batch& batch);
Result<std::map<uint32_t, SummaryEnd>> read_ends(const kv::View& view);

// The highest number that a segment has had, and the boot of the node in which it was given.
struct NumberMark {
  uint32_t highest = 0;
  uint64_t boot = 1;
};
std::string key_of_mark();
void put_mark(const NumberMark& mark, kv::Batch& batch);
Result<NumberMark> read_mark(const kv::View& view);

// The row that adds a range around a key to the summary of a segment. Ranges have fixed bounds: 16
// entries of a shard's log, or 16 chunks of a large body. So a row never has to change, and a range
// has few keys of other segments, however often its values have moved.
struct RangeRow {
  RangeRow(uint32_t segment, std::string_view around);
  std::string key;
  std::string value;
};

// A row that refers to a segment.
struct PlacedRow {
  std::string key;
  Place place;
  // What its value takes there.
  uint64_t bytes() const { return bytes_in_segment(key, place); }
  static uint64_t end_of(const Place& place) { return uint64_t{place.offset} + place.length; }
  static uint64_t bytes_in_segment(std::string_view key, const Place& place) {
    return place.in_log ? place.length : record_bytes(key.size(), place.length);
  }
};

// Returns the rows in the segment's ranges that refer to it, a few MiB of values at a time. `from`
// is empty at first; it is set to where the next call continues, or cleared at the end.
Result<std::vector<PlacedRow>> rows_in_ranges(const kv::View& view, uint32_t segment,
                                              std::string& from);

// Adds the removal of some rows of the summary to `batch`, and of its head and end after all
// others. `from` is as above.
Status remove_summary(const kv::View& view, uint32_t segment, std::string& from, kv::Batch& batch);

}  // namespace drumlin::bodies
