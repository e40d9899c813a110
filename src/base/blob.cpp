#include "base/blob.h"

#include <functional>

#include "base/hash/digest.h"
#include "base/internal/body_memory.h"

namespace drumlin {

namespace {

// As the deleter of a blob's bytes, it costs other blobs no space.
struct OriginOwner {
  Blob bytes;
  FileOrigin origin;
  void operator()(const char* /*bytes*/) const {}
};

}  // namespace

bool lies_in(std::string_view part, std::string_view whole) {
  const std::less_equal<const char*> ordered;
  return ordered(whole.data(), part.data()) &&
         ordered(part.data() + part.size(), whole.data() + whole.size());
}

Blob Blob::slice(std::string_view part) const {
  if (part.empty() || !lies_in(part, view())) return Blob(std::string(part));
  Blob out(data_, part);
  out.body_ = body_;
  return out;
}

Blob Blob::share(std::string_view part) const {
  return 2 * part.size() > size() ? slice(part) : Blob(std::string(part));
}

Blob Blob::with_origin(FileOrigin origin) const {
  Blob out = *this;
  out.data_.reset(data_.get(), OriginOwner{*this, std::move(origin)});
  return out;
}

std::optional<FileOrigin> Blob::origin() const {
  const auto* const owner = std::get_deleter<OriginOwner>(data_);
  if (owner == nullptr || empty()) return std::nullopt;
  FileOrigin out = owner->origin;
  out.offset += static_cast<uint64_t>(data_.get() - owner->bytes.data_.get());
  return out;
}

uint32_t Blob::crc32c(uint32_t seed) const {
  return checksummed() ? body_->marks->crc32c(view(), seed) : drumlin::crc32c(view(), seed);
}

}  // namespace drumlin
