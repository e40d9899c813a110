// A file that cannot be opened is a loss only if it is damaged or missing.
#include "salvage/access.h"

#include <gtest/gtest.h>

#include "runtime/read_only_disk.h"
#include "salvage/body_finder.h"
#include "salvage/quarantine.h"

namespace drumlin::salvage {
namespace {

// Has one store that was set aside, and no file of it can be opened.
class RefusingDisk final : public ReadOnlyDisk {
 public:
  explicit RefusingDisk(Code code) : code_(code) {}
  Result<std::vector<DirEntry>> list(std::string_view path) override {
    if (path == "kv") return std::vector<DirEntry>{{"damaged-1", true}};
    if (path == "kv/damaged-1") return std::vector<DirEntry>{{"losses.txt", false, 10, false}};
    return Status(Code::kNotFound, "no directory");
  }

 private:
  Result<std::unique_ptr<BlockingFile>> open_to_read(std::string_view path) override {
    const bool exists = path.contains('/');
    return Status(exists ? code_ : Code::kNotFound, std::string(path));
  }
  Code code_;
};

void expect_outcome(Code of_open, Code expected) {
  RefusingDisk disk(of_open);
  EXPECT_EQ(check_access(disk).code(), expected);
  EXPECT_EQ(recorded_losses(disk).code(), expected);
  const std::vector<DataDirectory> directories{{NodeId(1), &disk, std::make_shared<OldStores>()}};
  BodyFinder finder(directories);
  EXPECT_FALSE(finder.chunk(0, shard::LargeBody{7, 10, 10, {0}}, 0).has_value());
  EXPECT_EQ(finder.obstacle().code(), expected);
}

TEST(SalvageAccess, ALackOfPermissionsOrDescriptorsIsAnError) {
  for (const Code code : {Code::kPermissionDenied, Code::kExhausted})
    expect_outcome(code, code);
}

TEST(SalvageAccess, DamageIsNoError) {
  for (const Code code : {Code::kIo, Code::kCorrupt, Code::kNotFound})
    expect_outcome(code, Code::kOk);
}

}  // namespace
}  // namespace drumlin::salvage
