// Locks: the transactions that a shard has prepared or decided, and the keys that they hold. An
// in-memory index of the stored rows (types.h), so it is the same on all replicas.
//
// As in Sessions, an entry stages its change, which takes effect at commit().
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/command.h"
#include "shard/keys.h"
#include "shard/txn/types.h"

namespace drumlin::shard {

class Locks {
 public:
  struct Holder {
    bool exclusive = false;
    uint64_t version = 0;  // of the writes of its transaction; 0 for a shared lock
    uint32_t count = 1;    // of holders; more than one only for a shared lock
    bool operator==(const Holder&) const = default;
  };

  Status load(const kv::View& view, const Keys& keys);

  // No transaction is prepared: nothing is locked.
  bool free() const { return prepared_.empty(); }
  bool refuse(const Claim& claim) const;
  bool refuse(const std::vector<Claim>& claims) const;
  // The prepared transactions that will write a key covered by the claims.
  std::vector<txn::TransactionId> writers_of(const std::vector<Claim>& claims) const;
  // The lowest index at which one of writers_of(claim) was prepared, if there are any.
  std::optional<uint64_t> first_writer(const Claim& claim) const;
  // The transactions whose locks conflict with the claim.
  std::vector<txn::TransactionId> holders_of(const Claim& claim) const;
  // Null: not locked, or not exclusively.
  const Holder* writer_of(std::string_view name) const;
  bool prepared(const txn::TransactionId& id) const { return prepared_.contains(id); }
  bool decided(const txn::TransactionId& id) const { return decided_.contains(id); }
  // The entry that prepared the transaction, if it is staged and has not ended.
  std::optional<uint64_t> staged_at(const txn::TransactionId& id) const;
  bool has_writers() const { return refuse(Claim{"", false, true}); }
  // The entry that prepared the oldest transaction that has not ended; 0: there is none.
  uint64_t oldest() const;

  // No transaction that has not ended writes this version or an earlier one. At most `version`.
  uint64_t settled(uint64_t version) const;

  // An unfinished transaction, for recovery after its coordinator has failed.
  struct Open {
    txn::TransactionId id;
    bool decided = false;                   // true: tell `others`; false: ask the anchor
    std::vector<uint32_t> others;           // as in Prepare
    std::vector<PreparedAt> prepared = {};  // decided: by all participants
    uint64_t index = 0;                     // of the entry that prepared it; 0: decided
    size_t keys = 0;                        // that it has locked
    uint64_t version = 0;                   // of its writes; 0: decided
    std::vector<uint64_t> numbers = {};     // as in Prepare
    WallTime date = {};                     // as in Prepared, or in Decided

    // The session number of the Prepare in that shard. REQUIRES: it is the anchor, or in `numbers`.
    uint64_t number_in(uint32_t shard) const;
  };
  std::vector<Open> open() const;
  size_t size() const { return prepared_.size() + decided_.size(); }

  // Stage the change of the current entry: one prepare(), or one finish() that decide() may follow,
  // or any number of forget(). prepare() REQUIRES: !refuse(prepared.claims).
  void prepare(const Prepared& prepared);
  void finish(const txn::TransactionId& id);
  void decide(const Decided& decided);
  void forget(const txn::TransactionId& id);
  // Returns whether a transaction has released its locks.
  bool commit();
  void discard();

  bool operator==(const Locks&) const = default;

 private:
  struct Entry {
    txn::TransactionId id;
    uint64_t index = 0;
    uint64_t version = 0;
    std::vector<uint32_t> others;
    bool staged = false;
    std::vector<uint64_t> numbers;
    WallTime date;
    std::vector<Claim> claims = {};  // on single keys, ascending by name
    std::vector<Claim> ranges = {};
    bool operator==(const Entry&) const = default;

    bool conflicts_with(const Claim& claim) const;
  };
  static Entry entry_of(const Prepared& prepared);
  void lock(Entry entry);
  void unlock(const Entry& entry);

  std::map<txn::TransactionId, Entry> prepared_;
  std::map<txn::TransactionId, Decided> decided_;
  // By lock_name(). Holder::count is the number of claims in `prepared_` with that name.
  std::map<std::string, Holder, std::less<>> held_;
  std::set<txn::TransactionId> with_ranges_;  // those in `prepared_` that have any

  std::optional<Entry> staged_prepare_;
  std::optional<txn::TransactionId> staged_finish_;
  std::optional<Decided> staged_decision_;
  std::vector<txn::TransactionId> staged_forgets_;
};

std::vector<Claim> claims_of(const Payload& payload);  // none for most kinds
struct CommandClaims {
  std::vector<Claim> claims;
  // Whether the command waits while they are locked. A Prepare that is sent to all shards at once
  // must not: its transaction may hold locks that others wait for.
  bool waits = true;
};
// REQUIRES: made by encode(), of any release.
CommandClaims claims_of_command(std::string_view command);
// The keys that a query reads and a transaction can change.
std::vector<Claim> claims_of_query(std::string_view query);

}  // namespace drumlin::shard
