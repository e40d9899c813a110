#include "api/archive/zip_format.h"

#include <algorithm>
#include <chrono>

namespace drumlin::api::zip {
namespace {

// A field with all bits set says that the number is in a ZIP64 record.
constexpr uint64_t kMax16 = 0xffff;
constexpr uint64_t kMax32 = 0xffff'ffff;
constexpr uint64_t kVersion = 20;
constexpr uint64_t kVersionZip64 = 45;
constexpr uint64_t kMadeOnUnix = 3 << 8;
constexpr uint64_t kHasDescriptor = 1 << 3;
constexpr uint64_t kUtf8Name = 1 << 11;
constexpr uint64_t kFileAttributes = 0100644ULL << 16;
constexpr uint64_t kFolderAttributes = (0040755ULL << 16) | 0x10;

struct Record {
  std::string bytes;

  Record& number(uint64_t value, int size) {
    for (int i = 0; i < size; ++i)
      bytes.push_back(static_cast<char>(value >> (8 * i)));
    return *this;
  }
  Record& u16(uint64_t value) { return number(std::min(value, kMax16), 2); }
  Record& u32(uint64_t value) { return number(std::min(value, kMax32), 4); }
  Record& u64(uint64_t value) { return number(value, 8); }
  Record& text(std::string_view more) {
    bytes.append(more);
    return *this;
  }
};

// In UTC. The format has the years 1980 to 2107.
uint64_t dos_time(WallTime time) {
  using namespace std::chrono;
  const seconds clamped = std::clamp<seconds>(floor<seconds>(time.time_since_epoch()),
                                              sys_days(1980y / 1 / 1).time_since_epoch(),
                                              sys_days(2107y / 12 / 31).time_since_epoch());
  const year_month_day date{sys_days(floor<days>(clamped))};
  const auto second = static_cast<unsigned>((clamped % days(1)).count());
  return (static_cast<unsigned>(static_cast<int>(date.year()) - 1980) << 25) |
         (static_cast<unsigned>(date.month()) << 21) | (static_cast<unsigned>(date.day()) << 16) |
         (second / 3600 << 11) | (second / 60 % 60 << 5) | (second % 60 / 2);
}

// Info-ZIP's extended timestamp, which unlike dos_time() does not depend on a time zone.
Record timestamp_field(WallTime time) {
  const int64_t seconds = std::clamp<int64_t>(time.time_since_epoch() / 1s, 0, INT32_MAX);
  return Record().u16(0x5455).u16(5).number(1, 1).u32(static_cast<uint64_t>(seconds));
}

bool is_large(const Entry& entry) {
  return entry.size >= kMax32;
}

}  // namespace

std::string local_header(std::string_view name, const Entry& entry) {
  Record extra = timestamp_field(entry.modified);
  if (is_large(entry)) extra.u16(1).u16(16).u64(entry.size).u64(entry.size);
  // The sizes are optional here, but let readers of streams find the end of the data.
  Record out;
  out.u32(0x04034b50).u16(is_large(entry) ? kVersionZip64 : kVersion);
  out.u16(kUtf8Name | kHasDescriptor).u16(0).u32(dos_time(entry.modified));
  out.u32(0).u32(entry.size).u32(entry.size).u16(name.size()).u16(extra.bytes.size());
  return out.text(name).text(extra.bytes).bytes;
}

std::string data_descriptor(const Entry& entry) {
  const int width = is_large(entry) ? 8 : 4;
  Record out;
  out.u32(0x08074b50).u32(entry.crc);
  return out.number(entry.size, width).number(entry.size, width).bytes;
}

std::string central_header(std::string_view name, const Entry& entry) {
  // All three numbers or none: unzip 6.0 misreads a field that has only some of them.
  const bool wide = is_large(entry) || entry.offset >= kMax32;
  Record extra = timestamp_field(entry.modified);
  if (wide) extra.u16(1).u16(24).u64(entry.size).u64(entry.size).u64(entry.offset);
  const uint64_t size = wide ? kMax32 : entry.size;
  Record out;
  out.u32(0x02014b50).u16(kMadeOnUnix | kVersionZip64).u16(wide ? kVersionZip64 : kVersion);
  out.u16(kUtf8Name | kHasDescriptor).u16(0).u32(dos_time(entry.modified));
  out.u32(entry.crc).u32(size).u32(size).u16(name.size()).u16(extra.bytes.size());
  out.u16(0).u16(0).u16(0);  // comment, disk, internal attributes
  out.u32(name.ends_with('/') ? kFolderAttributes : kFileAttributes);
  return out.u32(wide ? kMax32 : entry.offset).text(name).text(extra.bytes).bytes;
}

std::string end_records(uint64_t entries, uint64_t offset, uint64_t size) {
  Record out;
  if (entries >= kMax16 || offset >= kMax32 || size >= kMax32) {
    out.u32(0x06064b50).u64(44).u16(kMadeOnUnix | kVersionZip64).u16(kVersionZip64).u32(0).u32(0);
    out.u64(entries).u64(entries).u64(size).u64(offset);
    out.u32(0x07064b50).u32(0).u64(offset + size).u32(1);
  }
  out.u32(0x06054b50).u16(0).u16(0).u16(entries).u16(entries);
  return out.u32(size).u32(offset).u16(0).bytes;
}

// Readers of streams find an entry that ends too early. Other readers search the last 64 KiB or a
// little more for end records, and must not find those of a stored ZIP file there.
std::string broken_end(std::string_view reason) {
  constexpr size_t kPadding = 80 << 10;
  const std::string data = std::string(kPadding, '\n').append(reason).append("\n");
  return local_header("INCOMPLETE-ARCHIVE.txt", {.size = 2 * data.size()}) + data;
}

}  // namespace drumlin::api::zip
