#include "shard/invariants/lock_holders.h"

#include <map>
#include <utility>
#include <vector>

#include "shard/read_value.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

// The prepared transactions that need one lock, ascending.
struct LockHolders {
  std::vector<txn::TransactionId> all;
  bool exclusive = false;

  void add(const txn::TransactionId& id, bool writes) {
    if (all.empty() || all.back() != id) all.push_back(id);
    exclusive = exclusive || writes;
  }
};

// Empty if `locks` protects the key as its holders need it.
std::string_view fault_of_lock(const std::string& name, const LockHolders& holders,
                               const Locks& locks) {
  const Claim write{name, true, false};
  const Claim read{name, false, false};
  if (holders.exclusive && holders.all.size() > 1) return "has a writer and another holder";
  if (!locks.refuse(write)) return "is not locked against writers";
  if (locks.refuse(read) != holders.exclusive) {
    return holders.exclusive ? "is not locked against readers" : "is locked against readers";
  }
  const auto writers = holders.exclusive ? holders.all : std::vector<txn::TransactionId>();
  if (locks.holders_of(write) != holders.all || locks.writers_of({read}) != writers) {
    return "has other holders than its rows say";
  }
  return {};
}

}  // namespace

Result<std::string> check_lock_holders(const kv::View& view, const Keys& keys, const Locks& locks) {
  std::map<std::string, LockHolders> by_name;
  std::vector<Prepared> all;
  DRUMLIN_TRY(each_row<Prepared>(view, keys.all_prepared(), [&](const Reader&, Prepared prepared) {
    all.push_back(std::move(prepared));
    return Status();
  }));
  // Two ranges that overlap share the first name of one of them.
  for (const Prepared& prepared : all) {
    for (const Claim& claim : prepared.claims)
      by_name.try_emplace(claim.name);
  }
  for (const Prepared& prepared : all) {
    for (const Claim& claim : prepared.claims) {
      for (auto at = by_name.find(claim.name); at != by_name.end() && claim.covers(at->first); ++at)
        at->second.add(prepared.id, claim.exclusive);
    }
    for (const PreparedWrite& write : prepared.writes) {
      const std::string_view key = write.range ? write.range->first : write.key;
      by_name[lock_name(write.incarnation, key)].add(prepared.id, true);
    }
  }
  for (const auto& [name, holders] : by_name) {
    const std::string_view fault = fault_of_lock(name, holders, locks);
    if (fault.empty()) continue;
    const auto [incarnation, key] = parts_of_lock_name(name);
    return (incarnation == 0 ? "the request id" : "key " + std::string(key)) +
           " of the prepared transaction " + holders.all.front().to_string() + " " +
           std::string(fault);
  }
  const bool any_lock = locks.refuse(Claim{{}, true, true});
  return std::string(any_lock && by_name.empty() ? "a lock has no holder" : "");
}

}  // namespace drumlin::shard
