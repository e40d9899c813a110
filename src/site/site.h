// Site: keeps a standby cluster at one past moment of its primary, and changes their roles.
//
// The standby pulls. The leader of its shard 0 repeats this cycle (standby.h):
//
//   cut       the primary says where all its logs ended at one instant (router/cut/short_cut.h)
//   stage     each shard gets the changes up to there, as rows that no client sees (shard_copier.h)
//   publish   shard 0 records the cut, and then all shards apply their rows; reads wait meanwhile
//             (router/site_gate.h)
//
// A shard for which the primary's feed does not reach back far enough is compared first. That one
// procedure serves the first fill, an overflowed feed, fail-back and `site verify`.
//
// roles.h has the changes of roles, and greetings.h how the sites learn of those that they missed.
//
// Invariants:
//   - A cut has whole transactions, and each write that was answered before one of its own began.
//   - Reads of a standby show published cuts, and never go back. A promoted site equals one cut.
//   - The primary drops a change only when it is published, or reports the gap.
//   - The reported lag is never too low.
//   - Of the clusters that continue one history and reach each other, one takes writes.
//   - A switch loses no write. After a promotion each write survives, or is listed by lost().
//   - No version names two contents, across sites.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "observe/observer.h"
#include "router/origin.h"
#include "runtime/runtime.h"
#include "schema/schema.h"
#include "shard/site/record.h"

namespace drumlin::replica {
class LocalReplicas;
}
namespace drumlin::router {
class OtherSite;
class Router;
struct RemoteRecords;
}  // namespace drumlin::router
namespace drumlin::tls {
class Context;
}

namespace drumlin::site {

struct Settings {
  std::vector<std::string> root_secrets;  // the current one first; the other site must have one
  std::string ring;                       // encryption::Ring::fingerprint()
  // Reads the issuers of the other site's certificate. Yields.
  std::function<Result<std::shared_ptr<const tls::Context>>()> read_issuers;
  uint64_t feed_bytes = 0;  // as shard::FeedLimits::site_bytes
  Duration cut_interval = 1s;
  std::function<std::string()> cluster_id = {};
  // Until then the id derives from the settings, so an earlier cluster may have had it too.
  std::function<bool()> has_final_id = {};
  // Asks the nodes of this cluster. Yields.
  std::function<shard::Unreadable()> find_unreadable = {};
  std::function<Result<router::RemoteRecords>()> read_tiers = {};  // yields
};

struct Follow {
  std::vector<std::string> primary;  // URLs of its API
  std::vector<std::string> own;      // the same of this cluster, as the primary can reach it
  // Without a value a standby keeps what it has.
  std::optional<Duration> max_lag = {};
  std::optional<uint64_t> bytes_per_s = {};
  bool plain_http = false;    // allows URLs without TLS
  bool discard_lost = false;  // gives up what only this cluster has
};

// The bytes for the other site; and for the audit log, the request's name if it changes a role.
using PeerAnswer = std::pair<std::string, std::string_view>;

struct Context;
class PartnerClient;

class Site {
 public:
  // All references must outlive it.
  Site(Runtime& runtime, observe::Observer observer, router::Origin origin, router::Router& router,
       const replica::LocalReplicas& local, Settings settings);
  ~Site();
  Site(const Site&) = delete;
  Site& operator=(const Site&) = delete;

  void start();
  void stop();
  router::OtherSite& other_site();

  // Answers a request of the other site (protocol.h). Yields. kPermissionDenied: it is not signed
  // with the pair's key. Other failures are in the answer.
  Result<PeerAnswer> answer_peer(std::string_view request);

  // The addresses of each older copy of a former primary that takes writes, and cannot be fenced
  // because it has another root secret. Only the leader of shard 0 knows them. Does not yield.
  std::vector<std::string> unfenced_copies() const;

  // The commands of operators. They yield. kFailedPrecondition: not in this
  // role; kInvalidArgument; kUnavailable. A change that has begun goes on without its caller.
  Result<schema::Site> status();
  Result<schema::Site> follow(const Follow& request);
  Result<schema::Site> switch_roles();
  Result<schema::Site> promote();
  Result<schema::Site> detach();
  Result<schema::Site> verify();  // only starts it; status() has the result
  // A page of what only this fenced site has. `after`: "next" of the page before.
  Result<schema::LostChanges> lost(const std::string& after, uint32_t limit);

 private:
  const std::unique_ptr<Context> context_;
  const std::unique_ptr<PartnerClient> partner_;
};

}  // namespace drumlin::site
