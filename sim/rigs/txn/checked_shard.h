// CheckedShard: a real shard::Shard with its rows, as a value that can be copied. After each entry
// it verifies the invariants of a single shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "shard/shard.h"
#include "sim/rigs/txn/fingerprint.h"

namespace drumlin::sim {

struct BrokenTransaction : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct ShardCommand {
  ShardCommand(uint32_t to, const shard::Session& session, shard::Payload payload);

  uint32_t shard;
  shard::Command command;
  std::string bytes;        // the encoded command
  Fingerprint fingerprint;  // of the shard and the bytes
};

// What one entry has done.
struct EntryResult {
  struct Write {
    std::string key;
    std::optional<std::string> etag;  // none: deleted
  };
  std::optional<shard::Reply> reply;  // none: the command must wait for a lock
  bool repeated = false;              // an earlier entry had the same session number
  std::vector<Write> writes;
};

class CheckedShard {
 public:
  // The shard has one bucket.
  static constexpr const char* kBucket = "b";
  static constexpr uint64_t kIncarnation = 1;

  explicit CheckedShard(uint32_t number);

  // These three throw BrokenTransaction.
  EntryResult apply(const ShardCommand& command);
  void reload();     // as at a start
  void check_end();  // once all transactions have ended

  shard::GetObjectReply object(const std::string& key) const;
  shard::LogPosition position() const;
  const shard::Locks& locks() const { return shard_.locks(); }
  // Covers the rows and not the memory, which apply() has compared with the rows.
  Fingerprint fingerprint() const;

 private:
  void check_memory() const;
  void check_claims(const shard::Prepare& prepare) const;

  std::map<std::string, std::string, std::less<>> rows_;
  shard::Shard shard_;
  std::set<std::tuple<uint64_t, uint64_t, uint64_t>> numbers_;  // applied: node, boot, number
  bool end_checked_ = false;                                    // since the last entry
};

}  // namespace drumlin::sim
