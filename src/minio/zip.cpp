// The format is described in PKWARE's APPNOTE.TXT, section 4.3.
#include "minio/zip.h"

#define ZLIB_CONST
#include <zlib.h>

#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::minio {
namespace {

constexpr std::string_view kLocalHeader = "PK\x03\x04";
constexpr std::string_view kDirectoryEntry = "PK\x01\x02";
constexpr std::string_view kDirectoryEnd = "PK\x05\x06";
constexpr uint16_t kStored = 0;
constexpr uint16_t kDeflated = 8;

Status damaged() {
  return {Code::kCorrupt, "it is not a ZIP archive, or is damaged"};
}

Reader reader_at(std::string_view archive, size_t offset) {
  return Reader(offset <= archive.size() ? archive.substr(offset) : std::string_view());
}

struct Member {
  std::string name;
  uint16_t method = 0;
  uint32_t crc = 0;
  uint32_t packed_size = 0;
  uint32_t size = 0;
  uint32_t offset = 0;
};

Result<Member> read_entry(Reader& directory) {
  Member out;
  if (directory.raw(4) != kDirectoryEntry) return damaged();
  directory.raw(6);  // versions and flags
  out.method = directory.u16();
  directory.raw(4);  // time
  out.crc = directory.u32();
  out.packed_size = directory.u32();
  out.size = directory.u32();
  const size_t name_bytes = directory.u16();
  const size_t extra_bytes = directory.u16();
  const size_t comment_bytes = directory.u16();
  directory.raw(8);  // disk and attributes
  out.offset = directory.u32();
  out.name = directory.raw(name_bytes);
  directory.raw(extra_bytes + comment_bytes);
  if (!directory.ok()) return damaged();
  return out;
}

Result<std::string> inflate_all(std::string_view packed, size_t size) {
  std::string out(size, '\0');
  z_stream stream{};
  if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) return Status(Code::kExhausted, "out of memory");
  stream.next_in = reinterpret_cast<const Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(size);
  const bool whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_out == 0;
  inflateEnd(&stream);
  if (!whole) return damaged();
  return out;
}

Result<std::string> read_content(std::string_view archive, const Member& member) {
  Reader local = reader_at(archive, member.offset);
  if (local.raw(4) != kLocalHeader) return damaged();
  local.raw(22);  // repeats the directory's entry, or is zero
  const size_t name_bytes = local.u16();
  const size_t extra_bytes = local.u16();
  local.raw(name_bytes + extra_bytes);
  const std::string_view packed = local.raw(member.packed_size);
  if (!local.ok() || (member.method != kStored && member.method != kDeflated)) return damaged();
  std::string content(packed);
  if (member.method == kDeflated) {
    DRUMLIN_ASSIGN(content, inflate_all(packed, member.size));
  }
  if (content.size() != member.size || drumlin::crc32(content) != member.crc) return damaged();
  return content;
}

}  // namespace

Result<std::map<std::string, std::string>> unzip(std::string_view archive, size_t max_bytes) {
  Reader end = reader_at(archive, archive.rfind(kDirectoryEnd));
  end.raw(10);  // signature and disks
  const size_t count = end.u16();
  end.u32();  // size of the directory
  Reader directory = reader_at(archive, end.u32());
  if (!end.ok()) return damaged();
  std::map<std::string, std::string> files;
  uint64_t packed = 0;
  uint64_t unpacked = 0;
  for (size_t i = 0; i < count; ++i) {
    DRUMLIN_ASSIGN(const Member member, read_entry(directory));
    packed += member.packed_size;
    unpacked += member.size;
    // Members that share their bytes would have them unpacked again and again.
    if (packed > archive.size()) return damaged();
    if (unpacked > max_bytes) {
      return Status(Code::kCorrupt, "unpacked, it exceeds the limit of " +
                                        std::to_string(max_bytes >> 20) + " MiB");
    }
    DRUMLIN_ASSIGN(files[member.name], read_content(archive, member));
  }
  return files;
}

}  // namespace drumlin::minio
