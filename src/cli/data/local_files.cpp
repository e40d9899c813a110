#include "cli/data/local_files.h"

#include <utility>

namespace drumlin::cli {
namespace {

class OffloadedFile final : public transfer::LocalFile {
 public:
  OffloadedFile(Runtime& runtime, host::UserFile file)
      : runtime_(runtime), file_(std::move(file)) {}

  Result<std::string> read() override {
    Result<std::string> bytes = Status(Code::kWouldBlock);
    while (bytes.is(Code::kWouldBlock))
      runtime_.offload([&] { bytes = file_.read(); });
    return bytes;
  }
  Status append(std::string_view bytes) override {
    return offload([&] { return file_.append(bytes); });
  }
  Status truncate(uint64_t size) override {
    return offload([&] { return file_.truncate(size); });
  }
  Status sync() override {
    return offload([&] { return file_.sync(); });
  }

 private:
  Status offload(const std::function<Status()>& call) {
    return runtime_.offload([&] { return call(); });
  }

  Runtime& runtime_;
  host::UserFile file_;
};

}  // namespace

Result<std::unique_ptr<transfer::LocalFile>> open_local_file(Runtime& runtime,
                                                             const std::string& path, FileMode mode,
                                                             bool allow_terminal) {
  DRUMLIN_ASSIGN(host::UserFile file, host::UserFile::open(path, mode));
  if (file.is_terminal() && !allow_terminal) {
    return Status(
        Code::kInvalidArgument,
        "a terminal cannot be used for this data: name a file, or use a pipe (see --help)");
  }
  return std::unique_ptr<transfer::LocalFile>(
      std::make_unique<OffloadedFile>(runtime, std::move(file)));
}

}  // namespace drumlin::cli
