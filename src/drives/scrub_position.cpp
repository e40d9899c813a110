#include "drives/scrub_position.h"

#include "base/codec.h"
#include "base/hash/digest.h"
#include "drives/labels.h"

namespace drumlin::drives {

// u32 crc32c of the record, and the record with its length. Bytes of a longer one may follow.
ScrubPosition ScrubPosition::read(BlockingDisk& disk, std::string_view name) {
  const Result<std::string> bytes = read_small_file(disk, name);
  if (!bytes.ok()) return {};
  Reader file(*bytes);
  const uint32_t crc = file.u32();
  const std::string_view record = file.bytes();
  if (!file.ok() || crc32c(record) != crc) return {};
  Reader in(record);
  return {WallTime(Duration(in.i64())), std::string(in.rest())};
}

Status ScrubPosition::write(BlockingDisk& disk, std::string_view name) const {
  std::string record;
  Writer(record).i64(unix_nanos(finished));
  record += next;
  std::string bytes;
  Writer out(bytes);
  out.u32(crc32c(record));
  out.bytes(record);
  DRUMLIN_ASSIGN(const auto file, disk.open(name, OpenMode::kCreate));
  return file->write_at(0, bytes);
}

}  // namespace drumlin::drives
