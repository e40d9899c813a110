#include "transfer/mirror/etag_check.h"

#include "base/hash/digest.h"
#include "base/text/uri.h"

namespace drumlin::transfer {
namespace {

constexpr size_t kMd5Digits = 32;

Body summing(const Body& body, uint32_t& checksum) {
  return [&body, &checksum]() -> Result<std::string> {
    DRUMLIN_ASSIGN(std::string piece, body());
    checksum = crc32c(piece, checksum);
    return piece;
  };
}

bool has_etag_of_content(const ObjectInfo& info) {
  const std::string encryption = value_of(info.attributes, kEncryption);
  return encryption.empty() || encryption == "AES256";
}

}  // namespace

Body EtagCheck::body() {
  return summing(content_.body, checksum_);
}

Status EtagCheck::judge(const std::string& etag) const {
  const ObjectInfo& info = content_.info;
  const auto [digest, parts] = cut(info.etag, '-');
  const bool comparable =
      has_etag_of_content(info) && digest.size() == kMd5Digits && parts == cut(etag, '-').second;
  if (!comparable || etag == info.etag) return {};
  if (parts.empty()) {
    return {
        Code::kCorrupt,
        "the bytes from the source do not match its ETag: if that recurs, write it again there"};
  }
  DRUMLIN_ASSIGN(const Download again, download(source_, name_));
  if (again.info.etag != info.etag) return {Code::kAborted, "it changed while it was copied"};
  uint32_t second = 0;
  for (const Body body = summing(again.body, second);;) {
    DRUMLIN_ASSIGN(const std::string piece, body());
    if (piece.empty()) break;
  }
  if (second != checksum_) {
    return {Code::kCorrupt,
            "the source has sent other bytes at a second read: check it, and the network"};
  }
  report_(display_name(name_.bucket, name_.key) +
          ": note: its bytes do not give its ETag: it has parts of unequal sizes, has been "
          "appended to, or is damaged in the source. It was read twice with the same result");
  return {};
}

}  // namespace drumlin::transfer
