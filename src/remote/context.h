// What all parts of the room use. Internal to the room.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/format/archive.h"
#include "remote/directory.h"
#include "remote/settings.h"
#include "router/ask_shard.h"
#include "router/origin.h"
#include "router/other_site.h"
#include "router/router.h"
#include "shard/codec.h"
#include "shard/large/codec.h"

namespace drumlin::remote {

inline constexpr Duration kLocalTime = 10s;  // for one request to the own cluster

struct Context {
  Runtime& runtime;
  const observe::Observer observer;
  const router::Origin origin;
  router::Router& router;
  const replica::LocalReplicas& local;
  const Settings settings;
  Directory directory{*this};
  Cancellation stopping = {};
  router::OtherSite* other_site = nullptr;  // set before any fiber starts

  WallTime now() const { return local.cluster_time(runtime.clock()); }
  WallTime earliest() const { return local.time_range(runtime.clock()).earliest; }
  Instant deadline() const { return after(runtime.clock(), kLocalTime); }
  // As root, with an action that no policy can deny.
  store::Call call(Duration wait = {}) const;
  // Whether this cluster may send events and copies to the remote: that is not paused, and the
  // cluster takes writes, and has not forked since the remote was last resumed.
  bool may_send_to(const Entry& remote) const;
  std::vector<uint32_t> led_shards() const;
  // The feature level of the shard, or a higher one: at worst the shard refuses a command, and its
  // next leader does the work again. A level that is too low would drop what must be checked later.
  uint32_t shard_level(uint32_t shard) const;
  // Adds to a counter of that remote.
  void count_sent(std::string_view remote, uint64_t items, uint64_t bytes) const;
  void count_error(std::string_view remote) const;

  // All of the following yield.

  template <typename Request>
  Result<typename Request::Answer> ask(Request request) const {
    return router.ask(std::move(request), call());
  }
  template <typename Answer>
  Result<Answer> read(uint32_t shard, const shard::Query& query, Instant until = kNever) const {
    DRUMLIN_ASSIGN(const std::string bytes,
                   router::ask_shard(router.shards(), shard, query, std::min(until, deadline())));
    return decode_value<Answer>(bytes, "answer of a shard");
  }
  // The reply may be a refusal.
  Result<shard::Reply> write(uint32_t shard, shard::Payload command) const;
  // Waits until this node may send the bytes. Its share of the remote's rate is that of the shards
  // that it leads.
  Status pace(Entry& remote, size_t bytes) const;
};

}  // namespace drumlin::remote
