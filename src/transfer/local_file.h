// LocalFile: a file or pipe of the user, which is read from its start and written at its end.
// Commands get one from cli/data/local_files.h; tests and simulations use MemoryFile.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "tar/source.h"

namespace drumlin::transfer {

// All calls may yield; one fiber at a time. Errors name the file.
class LocalFile : public ByteSource {
 public:
  // Once this returns, the bytes survive the end of the process.
  virtual Status append(std::string_view bytes) = 0;
  virtual Status truncate(uint64_t size) = 0;
  // Makes the content survive a power failure. Does nothing for a pipe.
  virtual Status sync() = 0;
};

class MemoryFile final : public LocalFile {
 public:
  explicit MemoryFile(std::string content = {}, size_t piece_bytes = 64 << 10)
      : content_(std::move(content)), piece_bytes_(piece_bytes) {}
  Result<std::string> read() override;
  Status append(std::string_view bytes) override;
  Status truncate(uint64_t size) override;
  Status sync() override { return {}; }
  const std::string& content() const { return content_; }

 private:
  std::string content_;
  size_t piece_bytes_;
  size_t position_ = 0;
};

}  // namespace drumlin::transfer
