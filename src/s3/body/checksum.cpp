#include "s3/body/checksum.h"

#include <algorithm>
#include <array>

#include "auth/canonical.h"
#include "base/hash/crc.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::s3 {
namespace {

constexpr std::string_view kChecksumHeaderPrefix = "x-amz-checksum-";

struct KindInfo {
  ChecksumKind kind;
  std::string_view name;
  size_t bytes;
};
constexpr std::array kKinds = {KindInfo{ChecksumKind::kCrc32, "crc32", 4},
                               KindInfo{ChecksumKind::kCrc32c, "crc32c", 4},
                               KindInfo{ChecksumKind::kCrc64Nvme, "crc64nvme", 8},
                               KindInfo{ChecksumKind::kSha1, "sha1", 20},
                               KindInfo{ChecksumKind::kSha256, "sha256", 32},
                               KindInfo{ChecksumKind::kSha512, "sha512", 64},
                               KindInfo{ChecksumKind::kMd5, "md5", 16},
                               KindInfo{ChecksumKind::kXxh64, "xxhash64", 8},
                               KindInfo{ChecksumKind::kXxh3, "xxhash3", 8},
                               KindInfo{ChecksumKind::kXxh128, "xxhash128", 16}};

const KindInfo& info_of(ChecksumKind kind) {
  return kKinds[static_cast<size_t>(kind)];
}

std::optional<ChecksumKind> kind_of(std::string_view name) {
  for (const KindInfo& each : kKinds) {
    if (each.name == name) return each.kind;
  }
  return std::nullopt;
}

// x-amz-checksum-mode, -type and -algorithm speak about checksums but are none.
bool is_value_header(std::string_view lower_name) {
  if (!lower_name.starts_with(kChecksumHeaderPrefix)) return false;
  const std::string_view rest = lower_name.substr(kChecksumHeaderPrefix.size());
  return rest != "mode" && rest != "type" && rest != "algorithm";
}

template <typename T>
std::string big_endian(T value) {
  std::string out;
  for (size_t i = sizeof(T); i-- > 0;)
    out.push_back(static_cast<char>(value >> (8 * i)));
  return out;
}

Check plan_trailers(const http::Headers& headers, ChecksumPlan& plan) {
  for (std::string_view value : headers.all("x-amz-trailer")) {
    while (!value.empty()) {
      const size_t comma = std::min(value.find(','), value.size());
      std::string name = lower(value.substr(0, comma));
      value.remove_prefix(std::min(comma + 1, value.size()));
      std::erase(name, ' ');
      if (!is_value_header(name)) {
        return Error(ErrorCode::kInvalidRequest,
                     "The value specified in the x-amz-trailer header "
                     "is not supported");
      }
      const auto kind = kind_of(std::string_view(name).substr(kChecksumHeaderPrefix.size()));
      if (!kind.has_value()) return not_implemented("The trailer " + name);
      if (plan.in_trailer.has_value()) {
        return Error(ErrorCode::kInvalidRequest,
                     "Expecting a single x-amz-checksum- header. "
                     "Multiple checksum Types are not allowed.");
      }
      plan.in_trailer = kind;
      plan.trailers.push_back(std::move(name));
    }
  }
  return good();
}

Check plan_headers(const http::Headers& headers, ChecksumPlan& plan) {
  for (const http::Header& header : headers) {
    const std::string name = lower(header.name);
    if (!is_value_header(name)) continue;
    const auto kind = kind_of(std::string_view(name).substr(kChecksumHeaderPrefix.size()));
    if (!kind.has_value()) return not_implemented("The header " + name);
    if (plan.expected.has_value()) {
      return Error(ErrorCode::kInvalidRequest,
                   "Expecting a single x-amz-checksum- header. "
                   "Multiple checksum Types are not allowed.");
    }
    // That of an upload in parts may say how many there are: "base64-3".
    const std::string_view value = header.value;
    plan.expected = Checksum{*kind, std::string(value.substr(0, value.find('-')))};
    if (!well_formed(*plan.expected)) {
      return Error(ErrorCode::kInvalidRequest, "Value for " + name + " header is invalid.");
    }
  }
  return good();
}

}  // namespace

std::string_view checksum_name(ChecksumKind kind) {
  return info_of(kind).name;
}

std::string checksum_header(ChecksumKind kind) {
  return std::string(kChecksumHeaderPrefix).append(checksum_name(kind));
}

Checksummer::Checksummer(ChecksumKind kind) : kind_(kind) {
  if (kind == ChecksumKind::kSha1) hasher_.emplace(Hasher::Kind::kSha1);
  if (kind == ChecksumKind::kSha256) hasher_.emplace(Hasher::Kind::kSha256);
  if (kind == ChecksumKind::kSha512) hasher_.emplace(Hasher::Kind::kSha512);
  if (kind == ChecksumKind::kMd5) hasher_.emplace(Hasher::Kind::kMd5);
  if (kind == ChecksumKind::kXxh64) xx_hasher_.emplace(XxHasher::Kind::kXxh64);
  if (kind == ChecksumKind::kXxh3) xx_hasher_.emplace(XxHasher::Kind::kXxh3);
  if (kind == ChecksumKind::kXxh128) xx_hasher_.emplace(XxHasher::Kind::kXxh128);
}

void Checksummer::update(std::string_view bytes) {
  if (hasher_.has_value()) hasher_->update(bytes);
  if (xx_hasher_.has_value()) xx_hasher_->update(bytes);
  if (kind_ == ChecksumKind::kCrc32) crc_ = crc32(bytes, static_cast<uint32_t>(crc_));
  if (kind_ == ChecksumKind::kCrc32c) crc_ = crc32c(bytes, static_cast<uint32_t>(crc_));
  if (kind_ == ChecksumKind::kCrc64Nvme) crc_ = crc64nvme(bytes, crc_);
}

std::string Checksummer::finish() {
  if (xx_hasher_.has_value()) return base64_encode(xx_hasher_->finish());
  if (hasher_.has_value()) return base64_encode(hasher_->finish());
  if (kind_ == ChecksumKind::kCrc64Nvme) return base64_encode(big_endian(crc_));
  return base64_encode(big_endian(static_cast<uint32_t>(crc_)));
}

namespace {

template <typename T>
T from_big_endian(std::string_view raw) {
  T out = 0;
  for (const char c : raw)
    out = static_cast<T>((out << 8) | static_cast<unsigned char>(c));
  return out;
}

template <auto kPolynomial>
std::string combine(std::string_view a, std::string_view b, uint64_t b_bytes) {
  using T = decltype(kPolynomial);
  return big_endian(crc::shifted<kPolynomial>(from_big_endian<T>(a), b_bytes) ^
                    from_big_endian<T>(b));
}

}  // namespace

std::string combine_crcs(ChecksumKind kind, std::string_view a, std::string_view b,
                         uint64_t b_bytes) {
  DRUMLIN_CHECK(is_crc(kind));
  if (kind == ChecksumKind::kCrc32) return combine<crc::kIeee>(a, b, b_bytes);
  if (kind == ChecksumKind::kCrc32c) return combine<crc::kCastagnoli>(a, b, b_bytes);
  return combine<crc::kNvme>(a, b, b_bytes);
}

std::optional<ChecksumKind> checksum_kind(std::string_view name) {
  return kind_of(lower(name));
}

std::string checksum_element(ChecksumKind kind) {
  std::string out = "Checksum";
  for (const char c : checksum_name(kind))
    out.push_back(c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c);
  return out;
}

Outcome<std::optional<ChecksumKind>> checksum_algorithm(const http::Headers& headers) {
  const auto name = headers.find("x-amz-checksum-algorithm");
  if (!name.has_value()) return std::optional<ChecksumKind>();
  const auto kind = checksum_kind(*name);
  if (kind.has_value()) return kind;
  return Error(
      ErrorCode::kInvalidRequest,
      "Unknown x-amz-checksum-algorithm. Valid are CRC32, CRC32C, CRC64NVME, SHA1, SHA256, "
      "SHA512, MD5, XXHASH64, XXHASH3 and XXHASH128.");
}

std::string compute_checksum(ChecksumKind kind, std::string_view bytes) {
  Checksummer checksummer(kind);
  checksummer.update(bytes);
  return checksummer.finish();
}

bool well_formed(const Checksum& checksum) {
  std::string raw;
  return base64_decode(checksum.base64, raw) && raw.size() == info_of(checksum.kind).bytes;
}

Outcome<ChecksumPlan> plan_checksum(const http::Headers& headers) {
  ChecksumPlan plan;
  DRUMLIN_S3_TRY(plan_headers(headers, plan));
  DRUMLIN_S3_TRY(plan_trailers(headers, plan));
  if (plan.expected.has_value() && plan.in_trailer.has_value()) {
    return Error(ErrorCode::kInvalidRequest,
                 "Expecting a single x-amz-checksum- header. Multiple "
                 "checksum Types are not allowed.");
  }
  const auto algorithm = headers.find("x-amz-sdk-checksum-algorithm");
  if (!algorithm.has_value()) return plan;
  const auto kind = kind_of(lower(*algorithm));
  if (!kind.has_value())
    return not_implemented("The checksum algorithm " + std::string(*algorithm));
  if (!plan.expected.has_value() && !plan.in_trailer.has_value()) {
    return Error(ErrorCode::kInvalidRequest,
                 "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or "
                 "x-amz-trailer headers were found.");
  }
  if (kind != (plan.expected.has_value() ? plan.expected->kind : *plan.in_trailer)) {
    return Error(ErrorCode::kInvalidRequest,
                 "Value for x-amz-sdk-checksum-algorithm header is invalid.");
  }
  return plan;
}

}  // namespace drumlin::s3
