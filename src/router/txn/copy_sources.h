// CopySources: completes the operations of a transaction that take bytes or attributes from
// existing objects: copies, moves and metadata changes.
//
// The sources are read first, and large bodies are copied to the shards of their new objects. The
// transaction then checks that no source has changed. If one has, all are read again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/runtime.h"
#include "store/memory.h"
#include "store/store.h"

namespace drumlin::router {

// Detects from the results of a transaction whether its sources have changed.
class SourceChecks {
 public:
  // An operation that fails if a source has changed.
  struct Check {
    size_t at = 0;                 // index among all operations
    size_t of = 0;                 // the client's operation that has the source
    std::optional<uint64_t> seen;  // the version that was read; nullopt: no object
    bool pinned = false;           // the client requires a specific version
  };
  void add(const Check& check) { each_.push_back(check); }

  // Maps the results of the operations from CopySources::complete() to those of the client's
  // operations. nullopt: a source has changed since it was read, and a retry may succeed.
  std::optional<std::vector<shard::OperationResult>> client_results(
      std::vector<shard::OperationResult> results) const;

  // Whether a shard has refused to change metadata in place, because it keeps versions.
  void note(const std::vector<shard::OperationResult>& results);
  bool met_kept_version() const { return met_kept_version_; }

 private:
  std::vector<Check> each_;
  bool met_kept_version_ = false;
};

class CopySources {
 public:
  // All references must outlive it.
  CopySources(Runtime& runtime, store::Store& store, const store::Call& call)
      : runtime_(runtime), store_(store), call_(call), timeout_(call.deadline - now()) {}
  // Drops the drafts that no object has taken.
  ~CopySources() { forget(); }
  CopySources(const CopySources&) = delete;
  CopySources& operator=(const CopySources&) = delete;

  // Returns `operations` with their sources filled in, followed by the source checks. Yields.
  Result<std::vector<store::Operation>> complete(const std::vector<store::Operation>& operations);
  SourceChecks& source_checks() { return source_checks_; }
  // The transaction gets the caller's full timeout, however long the copying took.
  Instant deadline() const { return now() + timeout_; }

 private:
  Instant now() const { return runtime_.clock().now(); }
  store::Call call() const { return {deadline(), call_.access}; }
  store::Call reading(const std::string& bucket) const {
    return {deadline(), store::reading(bucket, call_.access)};
  }
  void forget();
  Result<WallTime> date_at_start();
  Result<store::GotObject> read(const std::string& bucket, const std::string& key, bool body);
  Status copy(std::vector<store::Operation>& all, size_t i);
  Status may_read_tags(const store::Operation::Source& from);
  Result<bool> may_change(const std::string& bucket, const store::GotObject& got);
  Status describe(std::vector<store::Operation>& all, size_t i);
  Status take_bytes(store::Operation& to, store::GotObject& got);
  Status copy_parts(store::Operation& to, const store::GotObject& got);
  Result<store::Draft> copy_body(store::Operation& to, const store::GotObject& got,
                                 const shard::ObjectPart& part, bool begins_seal);

  Runtime& runtime_;
  store::Store& store_;
  const store::Call& call_;
  const Duration timeout_;
  SourceChecks source_checks_;
  // While versioning is switched, the bucket's record and its partitions differ. A new version is
  // right under either setting.
  bool adds_versions_ = false;
  std::vector<store::Draft> drafts_;
  std::vector<store::Memory> memory_;
};

}  // namespace drumlin::router
