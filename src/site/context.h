// What all parts of the room use: the own cluster, and its record of the sites. Internal to the
// room.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "router/ask_shard.h"
#include "router/cut/short_cut.h"
#include "router/objects/body_pins.h"
#include "router/objects/body_reader.h"
#include "router/objects/chunk_client.h"
#include "router/site_gate.h"
#include "shard/txn/codec.h"
#include "site/site.h"

namespace drumlin::site {

class Link;
struct Session;

inline constexpr Duration kLocalTime = 10s;  // for one request to the own cluster
inline constexpr size_t kShardsAtOnce = 32;

struct Context {
  Runtime& runtime;
  const observe::Observer observer;
  const router::Origin origin;
  router::ShardClient& shards;
  router::ChunkClient& chunks;
  router::BodyReader& bodies;
  router::BodyPins& pins;
  router::ShortCuts& cuts;
  router::SiteGate& gate;
  const replica::LocalReplicas& local;
  const Settings settings;
  Cancellation stopping = {};
  // Those in use, which a stop closes. Shared, because a link may outlive this in a crash.
  std::shared_ptr<std::vector<Link*>> links = std::make_shared<std::vector<Link*>>();

  // The one that runs. Not on a stack, which a crash may unwind before the fibers that wait on it.
  std::shared_ptr<Session> session = {};

  // By pair: the URLs of each site that has answered its last greeting with kRefused.
  std::map<std::string, std::string> unfenced_copies = {};

  uint64_t draw_owner() const { return runtime.secure_u64() | 1U; }  // for a fork
  bool leads() const { return local.leader(0) == origin.node && !stopping.cancelled(); }
  WallTime now() const { return local.cluster_time(runtime.clock()); }
  WallTime earliest() const { return local.time_range(runtime.clock()).earliest; }
  WallTime latest() const { return local.time_range(runtime.clock()).latest; }
  Instant deadline() const { return after(runtime.clock(), kLocalTime); }

  // All of the following yield.

  template <typename Answer>
  Result<Answer> ask(uint32_t shard, const shard::Query& query) const {
    DRUMLIN_ASSIGN(const std::string bytes, router::ask_shard(shards, shard, query, deadline()));
    return decode_value<Answer>(bytes, "answer of a shard");
  }
  // A refusal is a failure. kAborted: the record has changed.
  Result<shard::Reply> write(uint32_t shard, shard::Payload command) const;

  // With its cut.
  Result<shard::SiteView> read_site() const {
    return ask<shard::SiteView>(0, shard::GetSite{true});
  }
  // Stores the change, and applies it to `site`.
  Status change(shard::SiteView& site, shard::ChangeSite change) const;
  Status change_record(shard::SiteView& site, shard::SiteRecord record) const {
    return change(site, {.record = std::move(record)});
  }
  // The same, and returns when all shards have the new role.
  Status change_role(shard::SiteView& site, shard::ChangeSite change) const;
  // Returns when all shards have the record's revision.
  Status settle(const shard::SiteView& site) const;

  // Returns the first failure; no step begins after one.
  Status each_shard(const std::function<Status(uint32_t)>& step) const;
};

}  // namespace drumlin::site
