// What one site asks of the other, by POST to kLinkPath on any node's API port.
//
//   request   Envelope: the pair's name, a signature, and u8 kind | request
//   answer    the answer, or the message of the failure | u8 Code
//
// The key of the signature derives from root's secret and the pair's name, so it never travels. It
// is stored when the standby enrols, and so outlasts a change of that secret. It opens no other
// route. Every request may be sent again.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/one_of.h"
#include "router/other_site.h"
#include "router/tier_census.h"
#include "shard/feed/types.h"
#include "shard/site/types.h"
#include "shard/tiers/types.h"
#include "shard/txn/codec.h"

namespace drumlin::site {

inline constexpr std::string_view kLinkPath = "/v1/site/link";

struct Nothing {
  void fields(auto& /*a*/) {}
};

// How a pair has ended: a FormerSite without its key.
struct Parting {
  std::string pair;
  uint64_t epoch = 0;
  uint64_t pairings = 0;
  bool superseded = false;
  bool operator==(const Parting&) const = default;
  void fields(auto& a) { a(pair, epoch, pairings, superseded); }
};

// What a site says about itself to another that it is, or was, paired with.
struct Standing {
  // What the receiver is to the sender.
  enum class Relation : uint8_t { kPartner, kSuperseded, kDetached };
  std::string cluster;                             // its id
  shard::SiteRole role = shard::SiteRole::kAlone;  // these four: as in SiteRecord
  uint64_t epoch = 0;
  uint64_t owner = 0;
  uint64_t pairings = 0;
  Relation relation = Relation::kPartner;
  std::vector<Parting> partings = {};  // all that it knows
  shard::Cut kept = {};                // with kSuperseded: as FormerSite::kept
  shard::FormerSites formers = {};     // only for its standby
  shard::Unreadable unreadable = {};
  std::string origin = {};   // as in SiteRecord
  bool just_fenced = false;  // by the greeting that this answers
  bool operator==(const Standing&) const = default;
  void fields(auto& a) {
    a(cluster, role, epoch, owner, pairings, relation, partings, kept, formers, unreadable);
    a.added(1, origin);
    a.added(2, just_fenced);
  }
};
constexpr bool is_valid(Standing::Relation relation) {
  return relation <= Standing::Relation::kDetached;
}

// Each site sends this to its partner, and one that takes writes to its former ones too. Their keys
// still open only this request, and the question for objects of tiers. It may also be signed like
// Enrol, because a directory from before the pairing has no key. kRefused: the receiver is such a
// directory and takes writes, but has another root secret, so it obeys nothing.
struct Greet {
  using Answer = Standing;
  Standing standing;
  void fields(auto& a) { a(standing); }
};

struct Enrolled {
  uint64_t epoch = 0;
  shard::Cut kept;  // at its promotion, unless it has had a standby since
  // For a sender that compares its data anew: where the logs of the shards end.
  std::vector<shard::LogMark> horizons = {};
  uint64_t owner = 0;  // these three: as in Standing
  shard::FormerSites formers = {};
  uint64_t pairings = 0;
  std::string origin = {};  // for the standby's SiteRecord
  void fields(auto& a) {
    a(epoch, kept, horizons);
    a.added(1, owner);
    a.added(2, formers);
    a.added(3, pairings);
    a.added(4, origin);
  }
};
// Makes the receiver the primary of the sender. kFailedPrecondition says why it cannot be.
struct Enrol {
  using Answer = Enrolled;
  bool dry_run = false;
  bool has_data = false;  // of this pair, so a stranger must not replace them
  bool refills = false;   // the sender has no moment any more
  uint64_t epoch = 0;
  uint32_t shards = 0;
  uint32_t level = 0;
  std::string ring;
  std::vector<std::string> own;  // as Follow's; none: as before
  Duration max_lag{};
  Duration lag{};  // of the moment that the sender keeps
  // Of a former primary that gives up nothing: the cut that the receiver must still have.
  std::optional<shard::Cut> kept = {};
  std::vector<std::string> partner = {};  // the URLs that the sender has stored for its pair
  shard::FormerSites formers = {};        // of a sender with data
  uint64_t pairings = 0;                  // as in its SiteRecord
  void fields(auto& a) {
    a(dry_run, has_data, refills, epoch, shards, level, ring, own, max_lag, lag, kept);
    a.added(1, partner);
    a.added(2, formers);
    a.added(3, pairings);
  }
};

// From a primary. kFailedPrecondition: the receiver is no standby.
struct Ping {
  using Answer = Nothing;
  void fields(auto& /*a*/) {}
};

struct GetReport {
  using Answer = shard::FeedReport;
  uint64_t epoch = 0;
  void fields(auto& a) { a(epoch); }
};

struct OfferedCut {
  shard::Cut cut;  // without shards: nothing has changed until its time
  Duration age{};  // of a cut that was kept; 0: it was taken for this request
  void fields(auto& a) { a(cut, age); }
};
// Equal for two cuts with no change between them. 0 if transactions are open.
uint64_t fingerprint_of(const shard::Cut& cut);

// Confirms the published cut, and asks for a later one.
struct NextCut {
  using Answer = OfferedCut;
  uint64_t epoch = 0;
  uint32_t level = 0;
  WallTime published{};                     // 0: none
  std::optional<shard::Cut> cut;            // that one, unless it was confirmed before
  uint64_t fingerprint = 0;                 // of that one; 0: the answer must be a whole cut
  std::vector<shard::PreparedAt> horizons;  // those beyond it
  bool newest = false;                      // no kept cut will do
  void fields(auto& a) { a(epoch, level, published, cut, fingerprint, horizons, newest); }
};

// The primary stops taking writes, until Yield or for kFrozenFor. The answer is its last cut.
// kFailedPrecondition: it will not, for this attempt.
struct Freeze {
  using Answer = OfferedCut;
  uint64_t epoch = 0;
  uint64_t attempt = 0;   // rises
  uint64_t pairings = 0;  // as in SiteRecord
  void fields(auto& a) {
    a(epoch, attempt);
    a.added(1, pairings);
  }
};
inline constexpr Duration kFrozenFor = 15s;

// The frozen primary becomes the standby of the next epoch. kFailedPrecondition: it never will for
// this attempt.
struct Yield {
  using Answer = Nothing;
  uint64_t epoch = 0;
  uint64_t attempt = 0;
  shard::Cut start;  // of the sender, which then equals the receiver
  void fields(auto& a) { a(epoch, attempt, start); }
};

// From a promoted site. The answer means that no shard of the receiver takes writes any more.
struct FencePeer {
  using Answer = Nothing;
  uint64_t epoch = 0;
  shard::Cut kept;
  void fields(auto& a) { a(epoch, kept); }
};

// The primary forgets its standby.
struct Withdraw {
  using Answer = Nothing;
  uint64_t epoch = 0;
  void fields(auto& a) { a(epoch); }
};

// The answer is the shard's. The sender must keep a shard::SitePage while it uses the items.
template <typename Query>
struct AskShard {
  using Answer = std::string;
  uint32_t shard = 0;
  Query query;
  void fields(auto& a) { a(shard, query); }
};

// kNotFound: the body is gone. kCorrupt: the primary has lost it.
struct ReadChunk {
  using Answer = std::string;
  uint64_t epoch = 0;
  uint32_t shard = 0;
  uint64_t body = 0;
  uint32_t number = 0;
  uint32_t size = 0;
  void fields(auto& a) { a(epoch, shard, body, number, size); }
};

// A chunk of a version, or its whole inline body, in any role. kNotFound, kCorrupt.
struct ReadPlace {
  using Answer = std::string;
  uint32_t shard = 0;
  shard::BodyPlace place;
  uint32_t chunk = 0;
  void fields(auto& a) { a(shard, place, chunk); }
};

// From a primary. kNotFound: the standby does not show `since` yet.
struct CountTier {
  using Answer = router::TierCensus;
  std::string tier;
  WallTime since{};
  void fields(auto& a) { a(tier, since); }
};

// From a former primary that is about to give these changes up. It may have replicated them, so the
// receiver checks their keys at the bucket's destinations. Signed like Enrol.
struct GiveUpChanges {
  using Answer = Nothing;
  uint32_t shard = 0;
  std::string bucket;
  uint64_t incarnation = 0;
  std::vector<shard::Event> changes;
  void fields(auto& a) { a(shard, bucket, incarnation, changes); }
};

// From a standby without a complete copy, which cannot read its own.
struct GetTiers {
  using Answer = router::RemoteRecords;
  uint64_t epoch = 0;
  void fields(auto& a) { a(epoch); }
};

// The index is the kind on the wire: append only.
using Request = OneOf<Enrol, Ping, GetReport, NextCut, Freeze, Yield, FencePeer, Withdraw,
                      AskShard<shard::ReadSiteFeed>, AskShard<shard::CompareItems>,
                      AskShard<shard::FetchBody>, ReadChunk, Greet, ReadPlace, CountTier,
                      AskShard<shard::FindTierObjects>, GiveUpChanges, GetTiers>;

struct Envelope {
  std::string pair;
  std::string signature;
  std::string_view request;  // not owned
  bool is_signed_with(std::string_view key) const;
  void fields(auto& a) { a(pair, signature, request); }
};

std::string link_key(std::string_view root_secret, std::string_view pair);
std::string seal(const Request& request, const std::string& pair, std::string_view key);
// Both: kCorrupt, kUnsupported.
Result<Envelope> decode_envelope(std::string_view bytes);
Result<Request> decode_request(std::string_view bytes);

std::string encode_answer(Result<std::string> answer);
// The failure that the other site has sent, or kCorrupt.
Result<std::string> decode_answer(std::string bytes);

}  // namespace drumlin::site
