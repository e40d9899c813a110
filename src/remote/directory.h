// Directory: this node's copy of the remotes' records, with a client for each. The webhooks of the
// settings are entries too. Internal to the room.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "notify/publisher.h"
#include "remote/s3_server.h"
#include "replica/transport/rate_limiter.h"
#include "shard/remotes/remote.h"
#include "shard/tiers/types.h"

namespace drumlin::remote {

struct Context;

// A change of the record makes a new one.
struct Entry {
  shard::Remote record;
  uint64_t version = 0;                          // of the record; 0: a webhook
  std::unique_ptr<notify::Publisher> publisher;  // one of these two is set
  std::unique_ptr<S3Server> server;
  replica::RateLimiter limiter;
  size_t changes_in_flight = 0;
  Cancellation replaced;  // or the node stops

  // REQUIRES: the record is valid.
  static std::shared_ptr<Entry> of(const Context& c, shard::Remote record, uint64_t version);
  void stop();
};
using EntryPtr = std::shared_ptr<Entry>;

// The key of its record.
std::string key_of(const shard::Remote& remote);
// kInvalidArgument, which says what is wrong.
Status check_remote(const shard::Remote& remote);

class Directory {
 public:
  using Entries = std::map<std::string, EntryPtr, std::less<>>;

  explicit Directory(Context& c);

  // Afterwards it has all changes that were answered before. Yields.
  Status refresh();
  void stop();

  const Entries& remotes() const { return remotes_; }  // by key_of()
  bool is_webhook(std::string_view name) const { return webhooks_.contains(name); }
  bool has_receivers() const;
  // The lookups return null if no remote matches.
  EntryPtr find(std::string_view name) const;
  EntryPtr receiver_of(std::string_view consumer) const;
  EntryPtr tier_of(const shard::TierObject& object) const;  // also a removed one

 private:
  Context& c_;
  Entries webhooks_;
  Entries remotes_;
  uint64_t refreshes_ = 0;
  uint64_t shown_refresh_ = 0;
};

// Each node keeps all of them in memory.
inline constexpr size_t kMaxRemotes = 1000;

}  // namespace drumlin::remote
