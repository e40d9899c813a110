// TarReader: the members of a tar that is plain, or compressed with gzip, zstd, LZ4, bzip2, S2 or
// Snappy. It holds at most 12 MiB, whatever the input is.
//
// The tar may end after any member without its end mark, as those of minio-go do.
//
// All calls may yield. Errors are final: kCorrupt for damage and an early end, kUnsupported for
// another compression and as read_tar_header(), kTooLarge for the limit, and those of the source.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "tar/decompress.h"
#include "tar/headers.h"

namespace drumlin {

class TarReader {
 public:
  // `source` must outlive it. `max_bytes`: of the whole tar, without its compression.
  TarReader(ByteSource& source, uint64_t max_bytes, RunJob run);
  ~TarReader();
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;

  // Skips what is left of the present member. Nothing at the end.
  Result<std::optional<TarHeader>> next();
  // The next `max_bytes` of the present member; fewer only at its end. The view lasts until the
  // next call.
  Result<std::string_view> read(size_t max_bytes);
  const Status& status() const { return status_; }

 private:
  class Plain;
  Result<std::optional<TarHeader>> read_header();

  const uint64_t max_bytes_;
  std::unique_ptr<Plain> plain_;
  SourceReader input_;
  uint64_t left_ = 0;  // of the present member
  size_t padding_ = 0;
  Status status_;
};

}  // namespace drumlin
