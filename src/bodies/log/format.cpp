#include "bodies/log/format.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/format/file_header.h"
#include "base/hash/digest.h"

namespace drumlin::bodies {
namespace {

constexpr std::string_view kFileMagic = "DrSG";
constexpr std::string_view kPlaceMagic = "DrSP";
constexpr std::string_view kLogPlaceMagic = "DrSL";
constexpr size_t kLogPlaceBytes = 24;
constexpr uint32_t kVersion = 1;
constexpr size_t kHeaderRest = kFileHeaderBytes / 2 - 8;  // size of a copy after magic and checksum
constexpr size_t kPlaceBytes = 20;
constexpr size_t kPackedPlaceBytes = kPlaceBytes + 9;
constexpr size_t kMaxKeyBytes = 4096;

uint32_t seed_of(const FileHeader& header, uint64_t offset) {
  char bytes[16];
  store_le(bytes, header.salt);
  store_le(bytes + 8, offset);
  return crc32c({bytes, sizeof bytes});
}

Status corrupt(std::string why) {
  return {Code::kCorrupt, std::move(why)};
}

std::string encode_in_log(const Place& place) {
  std::string bytes(kLogPlaceMagic);
  Writer out(bytes);
  out.u32(place.crc);
  out.u32(UINT32_MAX);
  out.u32(place.segment);
  out.u32(place.offset);
  out.u32(place.length);
  out.raw(place.head);
  return bytes;
}

std::optional<Place> decode_in_log(std::string_view value) {
  if (value.size() < kLogPlaceBytes || value.size() > kLogPlaceBytes + kMaxHeadBytes) {
    return std::nullopt;
  }
  Reader in(value.substr(kLogPlaceMagic.size()));
  Place place;
  place.in_log = true;
  place.crc = place.full_crc = in.u32();
  if (in.u32() != UINT32_MAX) return std::nullopt;
  place.segment = in.u32();
  place.offset = in.u32();
  place.length = in.u32();
  place.head = in.rest();
  if (place.stored_bytes() > UINT32_MAX) return std::nullopt;
  place.full_length = static_cast<uint32_t>(place.stored_bytes());
  return place;
}

}  // namespace

std::string encode(const FileHeader& header) {
  std::string rest;
  Writer out(rest);
  out.u32(kVersion);
  out.u32(header.number);
  out.u64(header.salt);
  out.u64(0);
  DRUMLIN_CHECK_EQ(rest.size(), kHeaderRest);
  return write_header_twice(kFileMagic, rest);
}

Result<FileHeader> decode_file_header(std::string_view bytes) {
  DRUMLIN_ASSIGN(const std::string_view rest, read_header_twice(bytes, kFileMagic, kHeaderRest));
  Reader in(rest);
  const uint32_t version = in.u32();
  if (version != kVersion) {
    return Status(Code::kUnsupported,
                  "segment version " + std::to_string(version) + "; this build reads version 1");
  }
  FileHeader header;
  header.number = in.u32();
  header.salt = in.u64();
  return header;
}

Place place_in_log(uint32_t segment, uint64_t offset, size_t length, const Rope& value) {
  DRUMLIN_CHECK_LE(length, value.size());
  DRUMLIN_CHECK_LE(value.size() - length, kMaxHeadBytes);
  DRUMLIN_CHECK_LE(offset + value.size(), uint64_t{UINT32_MAX});
  Place place;
  place.in_log = true;
  place.segment = segment;
  place.offset = static_cast<uint32_t>(offset);
  place.length = static_cast<uint32_t>(length);
  place.head = value.joined(value.size() - length);
  place.full_length = static_cast<uint32_t>(value.size());
  place.crc = place.full_crc = value.crc32c();
  return place;
}

std::string encode(const Place& place) {
  if (place.in_log) return encode_in_log(place);
  std::string bytes(kPlaceMagic);
  Writer out(bytes);
  out.u32(place.crc);
  out.u32(place.segment);
  out.u32(place.offset);
  out.u32(place.length);
  if (place.codec == Codec::kNone) return bytes;
  out.u8(static_cast<uint8_t>(place.codec));
  out.u32(place.full_length);
  out.u32(place.full_crc);
  return bytes;
}

std::optional<Place> decode_place(std::string_view value) {
  if (value.starts_with(kLogPlaceMagic)) return decode_in_log(value);
  const bool packed = value.size() == kPackedPlaceBytes;
  if ((value.size() != kPlaceBytes && !packed) || !value.starts_with(kPlaceMagic)) {
    return std::nullopt;
  }
  Reader in(value.substr(kPlaceMagic.size()));
  Place place;
  place.crc = in.u32();
  place.segment = in.u32();
  place.offset = in.u32();
  place.length = place.full_length = in.u32();
  place.full_crc = place.crc;
  if (!packed) return place;
  const uint8_t codec = in.u8();
  if (codec == 0 || codec > kLastCodec) return std::nullopt;
  place.codec = static_cast<Codec>(codec);
  place.full_length = in.u32();
  place.full_crc = in.u32();
  return place;
}

Record make_record(const FileHeader& header, uint64_t offset, std::string_view key,
                   const Rope& data, Codec codec) {
  static constexpr char kZeros[kAlignment] = {};
  DRUMLIN_CHECK_LE(key.size(), kMaxKeyBytes);
  const uint64_t bytes = record_bytes(key.size(), data.size());
  DRUMLIN_CHECK_LE(offset + bytes, uint64_t{UINT32_MAX});
  Record out;
  Place& place = out.place;
  place.segment = header.number;
  place.length = place.full_length = static_cast<uint32_t>(data.size());
  place.crc = place.full_crc = data.crc32c();
  place.codec = codec;
  out.head.reserve(kRecordHeaderBytes + key.size());
  Writer writer(out.head);
  writer.u32(0);  // checksum, filled in below
  writer.u32(place.crc);
  writer.u32(place.length);
  writer.u16(static_cast<uint16_t>(key.size()));
  writer.u16(static_cast<uint16_t>(codec));
  writer.raw(key);
  store_le(out.head.data(), crc32c(std::string_view(out.head).substr(4), seed_of(header, offset)));
  place.offset = static_cast<uint32_t>(offset + out.head.size());
  out.padding = {kZeros, bytes - out.head.size() - data.size()};
  return out;
}

Result<RecordHeader> decode_record_header(std::string_view bytes, const FileHeader& header,
                                          uint64_t offset) {
  Reader in(bytes);
  const uint32_t crc = in.u32();
  RecordHeader out;
  out.crc = in.u32();
  out.length = in.u32();
  const uint16_t key = in.u16();
  const uint16_t codec = in.u16();
  if (!in.ok() || key > kMaxKeyBytes || codec > kLastCodec) return corrupt("no record begins here");
  out.codec = static_cast<Codec>(codec);
  out.key = std::string(in.raw(key));
  if (!in.ok()) return corrupt("the segment ends inside a record's key");
  if (crc != crc32c(bytes.substr(4, in.position() - 4), seed_of(header, offset))) {
    return corrupt("checksum of a record's header");
  }
  return out;
}

void each_record(std::string_view segment, const FileHeader& header, const RecordVisitor& visit) {
  for (size_t at = kFileHeaderBytes; at + kRecordHeaderBytes <= segment.size();) {
    const auto record = decode_record_header(segment.substr(at), header, at);
    if (record.ok()) {
      visit(at, *record,
            segment.substr(at + kRecordHeaderBytes + record->key.size(), record->length));
    }
    at += record.ok() ? record->bytes() : kAlignment;
  }
}

}  // namespace drumlin::bodies
