#include "sim/rigs/wal/identity.h"

#include <algorithm>

namespace drumlin::sim {
namespace {

// Different numbers use different fields. An edit keeps the other fields, unless it replaces the
// superblock.
void change(wal::Superblock& block, const IdentityUser::Edit& edit) {
  const uint64_t n = edit.number;
  block.boot_counter = n;
  block.shard_table.assign(edit.bytes, static_cast<char>('a' + n % 26));
  block.runs.push_back(n);
  block.clean = n % 2 == 0;
  block.loose = n % 3 == 0;
  block.admitted = n % 5 == 0;
  block.kv_damaged = n % 7 == 0;
  block.outdated = n % 8 == 0 ? std::to_string(n) : "";
  if (n % 3 == 1) block.peers[NodeId(n % 4)] = {n, n + 1, n + 2, n + 3, n + 4};
  if (n % 4 == 1)
    block.losses[GroupId(n % 5)] = {n, static_cast<wal::Loss::Cause>(n % 5), Term(n), LogIndex(n),
                                    "there"};
  if (n % 6 == 2) block.retired[NodeId(n % 3)].push_back({n, n + 1});
  if (n % 12 == 0) block.retired.clear();
  block.others_lack = !block.retired.empty() && n % 2 == 1;
}

}  // namespace

Status IdentityUser::open() {
  DRUMLIN_ASSIGN(const auto read, wal::SuperblockStore::read(runtime_));
  findings_.require(read || !model_.formatted, "the superblock is gone");
  DRUMLIN_ASSIGN(store_, wal::SuperblockStore::open(runtime_, observer_));
  const wal::Superblock& found = store_->get();
  const auto known = std::find(model_.states.begin(), model_.states.end(), found);
  findings_.require(known != model_.states.end(), "the superblock of update ", found.boot_counter,
                    " is there after a start, but update ",
                    model_.states.empty() ? 0 : model_.states.front().boot_counter, " was durable");
  // Two starts may have seen different copies of an interrupted update.
  findings_.require((read && *read == found) || disk_errors_.failed_calls > 0,
                    "read() and open() find different superblocks");
  model_.states = {found};
  model_.damaged = 0;
  model_.formatted = true;
  audit_durable_copies();
  return {};
}

Status IdentityUser::format(uint64_t number) {
  wal::Superblock first;
  change(first, {number, 0, true});
  model_.states.push_back(first);
  DRUMLIN_ASSIGN(store_, wal::SuperblockStore::format(runtime_, observer_, first));
  findings_.require(store_->get() == first, "a superblock is made, and get() has another one");
  model_.states = {first};
  model_.formatted = true;
  audit_durable_copies();
  const auto again = wal::SuperblockStore::format(runtime_, observer_, first);
  findings_.require(!again.ok(), "a superblock was made where there was one");
  return {};
}

void IdentityUser::edit(const Edit& edit) {
  ++fibers_;
  runtime_.spawn("edit", [this, edit] {
    wal::Superblock next = edit.replaces ? wal::Superblock() : model_.states.back();
    change(next, edit);
    const bool fits = edit.bytes < wal::SuperblockStore::kCopyBytes;
    const wal::Superblock before = model_.states.back();
    model_.states.push_back(fits ? next : before);
    const size_t done = dropped_ + model_.states.size() - 1;
    Status status;
    if (edit.replaces) {
      status = store_->update(next);
    } else {
      status = store_->change([&](wal::Superblock& block) {
        findings_.require(block == before,
                          "a change of the superblock does not see the one before");
        change(block, edit);
      });
    }
    findings_.require(status.ok() == fits && (fits || status.is(Code::kTooLarge)),
                      "an update of the superblock ends with ", status.to_string());
    model_.states.erase(model_.states.begin(),
                        model_.states.begin() + static_cast<std::ptrdiff_t>(done - dropped_));
    dropped_ = done;
    findings_.require(store_->get() == model_.states.front(),
                      "an update of the superblock is done, and get() has another one");
    if (fits) audit_durable_copies();
    --fibers_;
  });
}

// Two copies would do; all are written.
void IdentityUser::audit_durable_copies() {
  for (uint64_t copy = 0; copy < wal::SuperblockStore::kCopies; ++copy) {
    findings_.require(disk_.durable(wal::SuperblockStore::kPath,
                                    copy * wal::SuperblockStore::kCopyBytes, sizeof(uint64_t)),
                      "a superblock is told as durable, and a power cut may take copy ", copy);
  }
}

}  // namespace drumlin::sim
