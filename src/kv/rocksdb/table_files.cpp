#include "kv/rocksdb/table_files.h"

#include <string>
#include <utility>

#include "runtime/disk.h"

namespace drumlin::kv {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

thread_local Access access_of_thread = Access::kBlocking;

bool may_wait() {
  return access_of_thread == Access::kBlocking;
}

IOStatus needs_the_disk() {
  return IOStatus::Busy("the block is not in a cache");
}

IOStatus io_status(const Status& failure) {
  if (failure.is(Code::kNotFound)) return IOStatus::PathNotFound(failure.message());
  return IOStatus::IOError(failure.message());
}

class TableFile final : public rocksdb::FSRandomAccessFile {
 public:
  TableFile(std::unique_ptr<BlockingFile> file, std::shared_ptr<OpenTables> tables)
      : file_(std::move(file)), tables_(std::move(tables)) {
    tables_->count_opened();
  }
  ~TableFile() override { tables_->count_closed(); }
  TableFile(const TableFile&) = delete;
  TableFile& operator=(const TableFile&) = delete;

  IOStatus Read(uint64_t offset, size_t bytes, const IOOptions& /*options*/, rocksdb::Slice* result,
                char* scratch, IODebugContext* /*debug*/) const override {
    if (may_wait()) {
      const Result<size_t> read = file_->read_at(offset, {scratch, bytes});
      if (!read.ok()) return io_status(read.status());
      bytes = *read;
    } else if (!file_->read_cached(offset, {scratch, bytes})) {
      return needs_the_disk();
    }
    *result = {scratch, bytes};
    return IOStatus::OK();
  }
  // The kernel reads ahead by itself. After a refusal RocksDB would fill buffers of its own.
  IOStatus Prefetch(uint64_t /*offset*/, size_t /*bytes*/, const IOOptions& /*options*/,
                    IODebugContext* /*debug*/) override {
    return IOStatus::OK();
  }

 private:
  const std::unique_ptr<BlockingFile> file_;
  const std::shared_ptr<OpenTables> tables_;
};

class TableFiles final : public rocksdb::FileSystemWrapper {
 public:
  TableFiles(const std::shared_ptr<rocksdb::FileSystem>& files, RocksOptions::Place place,
             std::shared_ptr<OpenTables> tables)
      : FileSystemWrapper(files), place_(std::move(place)), tables_(std::move(tables)) {}
  const char* Name() const override { return "drumlin tables"; }

  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& /*options*/,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* out,
                               IODebugContext* /*debug*/) override {
    if (!may_wait()) return needs_the_disk();
    Result<std::unique_ptr<BlockingFile>> file =
        place_.disk->open(place_.directory + path.substr(path.rfind('/')), OpenMode::kRead);
    if (!file.ok()) return io_status(file.status());
    *out = std::make_unique<TableFile>(std::move(*file), tables_);
    return IOStatus::OK();
  }

 private:
  const RocksOptions::Place place_;
  const std::shared_ptr<OpenTables> tables_;
};

}  // namespace

AccessScope::AccessScope(Access access) : outer_(std::exchange(access_of_thread, access)) {}

AccessScope::~AccessScope() {
  access_of_thread = outer_;
}

std::shared_ptr<rocksdb::FileSystem> with_table_files(
    const std::shared_ptr<rocksdb::FileSystem>& files, RocksOptions::Place place,
    std::shared_ptr<OpenTables> tables) {
  return std::make_shared<TableFiles>(files, std::move(place), std::move(tables));
}

}  // namespace drumlin::kv
