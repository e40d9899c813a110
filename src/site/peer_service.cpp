#include "site/peer_service.h"

#include <fmt/format.h>

#include <algorithm>

#include "router/objects/body_reader.h"
#include "router/tier_census.h"
#include "site/greetings.h"
#include "site/link.h"
#include "site/lost.h"
#include "site/roles.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;

Status cannot(std::string why) {
  return {Code::kFailedPrecondition, std::move(why)};
}

Status check_level(const shard::SiteView& site, uint32_t of_standby) {
  if (of_standby >= site.level) return {};
  return cannot(
      fmt::format("it uses feature level {}, and the standby only {}: upgrade the standby",
                  site.level, of_standby));
}

class PeerService {
 public:
  // `key`: the one that the request is signed with.
  PeerService(Context& c, std::string pair, std::string key)
      : c_(c), pair_(std::move(pair)), key_(std::move(key)) {}

  Result<Enrolled> on(const Enrol& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.read_site());
    DRUMLIN_TRY(check_standby(site, request));
    if (request.kept) DRUMLIN_TRY(check_still_has(*request.kept));
    Enrolled out = answer_to_enrolment(site, pair_, c_.settings.cluster_id());
    if (request.dry_run) return out;
    DRUMLIN_TRY(c_.change_role(site, accept_standby(site, pair_, key_, request, out)));
    if (request.has_data && (request.refills || request.epoch != out.epoch)) {
      DRUMLIN_ASSIGN(const shard::Cut cut, c_.cuts.take(c_.deadline(), &c_.stopping));
      for (const shard::Cut::Shard& each : cut.shards)
        out.horizons.push_back(each.at);
    }
    c_.observer.log.info("site", "a standby has enrolled",
                         {{"standby", router::addresses_of_peer(site.record)}});
    return out;
  }

  Result<Nothing> on(const Ping& /*request*/) const {
    DRUMLIN_ASSIGN(const shard::SiteView site, c_.gate.read(c_.deadline()));
    if (!site.record.follows()) return cannot("this is not the standby");
    return Nothing{};
  }

  Result<shard::FeedReport> on(const GetReport& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.gate.read(c_.deadline()));
    DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    DRUMLIN_TRY(c_.change(site, {.contact = true}));
    return site.report.feed;
  }

  Result<OfferedCut> on(const NextCut& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.gate.read(c_.deadline()));
    DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    DRUMLIN_TRY(check_level(site, request.level));
    if (request.cut && request.cut->shards.size() != c_.shards.shards())
      return Status(Code::kInvalidArgument, "a cut of another number of shards");
    if (request.published != WallTime() && (request.cut || site.moment.exists())) {
      shard::SiteMoment moment = site.moment;
      moment.time = moment.local = request.published;
      if (request.cut) moment.written = request.cut->written;
      if (request.cut) moment.changes = request.cut->changes;
      // A date from clocks that were ahead must give way, or no later moment would count.
      const bool is_ahead = site.moment.time - c_.latest() > replica::TimeBounds::kSmallStep;
      const bool only_forward = request.cut || !is_ahead;
      DRUMLIN_TRY(
          c_.change(site, {.moment = moment, .cut = request.cut, .only_forward = only_forward}));
    }
    if (!request.newest) {
      DRUMLIN_ASSIGN(auto found,
                     c_.ask<shard::SiteView>(0, shard::GetSite{true, request.horizons}));
      if (found.kept) {
        c_.runtime.probe("site.kept_cut");
        const Duration age = std::max(c_.now() - found.kept->time, Duration(1));
        return OfferedCut{std::move(*found.kept), age};
      }
    }
    const WallTime latest = c_.latest();
    DRUMLIN_ASSIGN(shard::Cut cut, c_.cuts.take(c_.deadline(), &c_.stopping));
    // The gate measures the lag by the latest time. After a step back, a cut with the date of the
    // clocks would look old at once, and stop the writes although the standby follows.
    if (site.record.max_lag != Duration(0)) cut.time = std::max(cut.time, latest);
    if (request.fingerprint != 0 && request.fingerprint == fingerprint_of(cut)) cut.shards.clear();
    return OfferedCut{std::move(cut)};
  }

  Result<OfferedCut> on(const Freeze& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, read_as_partner());
    DRUMLIN_ASSIGN(auto change, freeze(site, request));
    if (change) {
      DRUMLIN_TRY(Link(c_, site.record).check_way_back());
      DRUMLIN_TRY(c_.change(site, std::move(*change)));
      c_.runtime.probe("site.frozen");
      c_.observer.log.info("site", "taking no writes, for a switch of the roles");
    }
    DRUMLIN_TRY(c_.settle(site));
    DRUMLIN_ASSIGN(shard::Cut cut, c_.cuts.take(c_.deadline(), &c_.stopping));
    return OfferedCut{std::move(cut)};
  }

  Result<Nothing> on(const Yield& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, read_as_partner());
    DRUMLIN_ASSIGN(auto change, step_down(site, request, c_.now()));
    if (!change) return Nothing{};
    if (request.start.shards.size() != c_.shards.shards())
      return Status(Code::kInvalidArgument, "a cut of another number of shards");
    change->moment.value().published = c_.latest();  // a promotion counts its wait from this
    DRUMLIN_TRY(c_.change(site, std::move(*change)));
    c_.runtime.probe("site.yielded");
    c_.observer.log.info("site", "this cluster is the standby now", {{"epoch", site.record.epoch}});
    return Nothing{};
  }

  Result<Nothing> on(const FencePeer& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, read_as_partner());
    DRUMLIN_ASSIGN(auto change, obey_promotion(site, request));
    if (change) {
      DRUMLIN_TRY(c_.change_role(site, std::move(*change)));
    } else if (site.record.role == SiteRole::kFenced) {
      DRUMLIN_TRY(c_.settle(site));
    }
    return Nothing{};
  }

  Result<Nothing> on(const Withdraw& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, read_as_partner());
    DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    DRUMLIN_TRY(c_.change_role(site, forget_partner(site, c_.draw_owner())));
    c_.observer.log.info("site", "detached from the other site");
    return Nothing{};
  }

  Result<Standing> on(const Greet& request) const {
    return answer_greeting(c_, pair_, key_, request.standing);
  }

  Result<std::string> on(const ReadPlace& request) const {
    DRUMLIN_TRY(check_shard(request.shard));
    DRUMLIN_ASSIGN(auto found,
                   c_.ask<shard::FoundPart>(request.shard, shard::FindPart{request.place}));
    if (!found.bytes.empty()) return std::move(found.bytes);
    const shard::SourcePart part = found.large.value_or(shard::SourcePart());
    const uint64_t first = uint64_t{request.chunk} * part.part.chunk_bytes;
    if (first >= part.stored_bytes) return Status(Code::kNotFound, "it has no such version");
    const replica::ReadChunk wanted{
        {request.shard, part.part.body, request.chunk},
        0,
        std::min<uint64_t>(part.part.chunk_bytes, part.stored_bytes - first)};
    DRUMLIN_ASSIGN(const Blob bytes,
                   c_.bodies.read(wanted, c_.deadline(), part.stored_bytes - first));
    return std::string(bytes.view());
  }

  Result<router::TierCensus> on(const CountTier& request) const {
    DRUMLIN_ASSIGN(const shard::SiteView site, c_.gate.read(c_.deadline()));
    if (!site.record.follows()) return cannot("this is not the standby");
    // After kUnavailable the link would go on to the other nodes, and end at one that hangs.
    if (site.moment.time <= request.since) return Status(Code::kNotFound, "it has not caught up");
    return router::take_census(c_.runtime, c_.shards, request.tier, c_.deadline());
  }

  Result<Nothing> on(const GiveUpChanges& request) const {
    DRUMLIN_TRY(check_shard(request.shard));
    DRUMLIN_TRY(queue_lost_keys(c_, request));
    return Nothing{};
  }

  Result<router::RemoteRecords> on(const GetTiers& request) const {
    DRUMLIN_ASSIGN(const shard::SiteView site, c_.gate.read(c_.deadline()));
    DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    return c_.settings.read_tiers();
  }

  // The shard checks role and epoch.
  template <typename Query>
  Result<std::string> on(const AskShard<Query>& request) const {
    DRUMLIN_TRY(check_shard(request.shard));
    return router::ask_shard(c_.shards, request.shard, request.query, c_.deadline());
  }

  Result<std::string> on(const ReadChunk& request) const {
    DRUMLIN_TRY(check_shard(request.shard));
    const Status serves = check_is_primary(c_.gate.known().record, request.epoch);
    if (!serves.ok()) {
      DRUMLIN_ASSIGN(const shard::SiteView site, c_.gate.read(c_.deadline()));
      DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    }
    const replica::ReadChunk wanted{{request.shard, request.body, request.number}, 0, request.size};
    DRUMLIN_ASSIGN(const Blob bytes, c_.bodies.read(wanted, c_.deadline()));
    return std::string(bytes.view());
  }

 private:
  // The pair may have ended since the request was authenticated.
  Result<shard::SiteView> read_as_partner() const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.read_site());
    if (site.record.pair == pair_ && site.record.key == key_) return site;
    return cannot("it is no longer paired with this cluster");
  }

  Status check_shard(uint32_t shard) const {
    return shard < c_.shards.shards() ? Status() : Status(Code::kInvalidArgument, "no such shard");
  }

  // The shards are asked, because shard 0 does not know what they have lost since the promotion.
  Status check_still_has(const shard::Cut& kept) const {
    if (kept.shards.size() != c_.shards.shards())
      return {Code::kInvalidArgument, "a cut of another number of shards"};
    return c_.each_shard([&](uint32_t number) -> Status {
      DRUMLIN_ASSIGN(const auto view, c_.ask<shard::ShardSiteView>(number, shard::GetShardSite{}));
      if (view.site.copy.shown >= kept.shards[number].newest) return {};
      return cannot(fmt::format(
          "its shard {} may have lost data since the promotion, and this cluster may have the last "
          "copies. `drumlin admin site lost` does not list them. Copy what you need, and repeat "
          "this command with --discard-lost",
          number));
    });
  }

  Status check_standby(const shard::SiteView& site, const Enrol& request) const {
    DRUMLIN_TRY(check_takes_standby(site, pair_));
    if (request.shards != c_.shards.shards()) {
      return cannot(fmt::format(
          "it has {} shards, and this cluster {}: create the standby with the same cluster.shards",
          c_.shards.shards(), request.shards));
    }
    if (request.ring != c_.settings.ring)
      return cannot("it has other encryption keys: give both sites the same encryption.key_file");
    DRUMLIN_TRY(check_enrolment(site, pair_, request));
    for (const std::string& url : request.own)
      DRUMLIN_TRY(parse_site_url(url).status());
    return check_level(site, request.level);
  }

  Context& c_;
  const std::string pair_;
  const std::string key_;
};

std::string_view change_of_roles(const Request& request) {
  if (holds_alternative<Enrol>(request)) return "enrol";
  if (holds_alternative<Freeze>(request)) return "freeze";
  if (holds_alternative<Yield>(request)) return "yield";
  if (holds_alternative<FencePeer>(request)) return "fence";
  return holds_alternative<Withdraw>(request) ? "withdraw" : "";
}

template <typename... Kinds>
bool is_one_of(const Envelope& envelope) {
  return (envelope.request.starts_with(static_cast<char>(Request::kIndexOf<Kinds>)) || ...);
}

// Returns the key that the request is signed with.
Result<std::string> authenticate(Context& c, const Envelope& envelope) {
  const Status stranger(Code::kPermissionDenied, "the request is not signed by the other site");
  if (is_one_of<Enrol, GiveUpChanges, Greet>(envelope)) {
    for (const std::string& secret : c.settings.root_secrets) {
      std::string key = link_key(secret, envelope.pair);
      if (envelope.is_signed_with(key)) return key;
    }
    if (!is_one_of<Greet>(envelope)) return stranger;
  }
  const auto fits = [&](const shard::SiteRecord& record) {
    return record.pair == envelope.pair && envelope.is_signed_with(record.key);
  };
  if (fits(c.gate.known().record)) return c.gate.known().record.key;
  DRUMLIN_ASSIGN(const shard::SiteView site, c.gate.read(c.deadline()));
  if (fits(site.record)) return site.record.key;
  if (site.record.revision == 0 || !is_one_of<Greet, AskShard<shard::FindTierObjects>>(envelope)) {
    return stranger;
  }
  DRUMLIN_ASSIGN(const shard::SiteView whole, c.read_site());
  const shard::FormerSite* const former = find_former(whole, envelope.pair);
  if (former == nullptr || !envelope.is_signed_with(former->key)) return stranger;
  return former->key;
}

// Whether a greeting that this site cannot authenticate claims to come from a successor.
bool names_this_history(Context& c, const Envelope& envelope) {
  if (!is_one_of<Greet>(envelope) || !c.settings.has_final_id()) return false;
  const Result<Request> request = decode_request(envelope.request);
  if (!request.ok()) return false;
  const Result<shard::SiteView> site = c.read_site();
  return site.ok() && !knows_pair(*site, envelope.pair) &&
         accepts_greeting(*site, envelope.pair, c.settings.cluster_id(),
                          get<Greet>(*request).standing);
}

}  // namespace

Result<PeerAnswer> answer_peer(Context& c, std::string_view bytes) {
  const Result<Envelope> envelope = decode_envelope(bytes);
  if (!envelope.ok()) return Status(Code::kPermissionDenied, "this route is for another site");
  Result<std::string> key = authenticate(c, *envelope);
  // The caller learns only what it has claimed, and needs it to warn its operator.
  if (key.is(Code::kPermissionDenied) && names_this_history(c, *envelope))
    return PeerAnswer(encode_answer(Status(Code::kRefused, "it has another root secret")), "");
  DRUMLIN_TRY(key.status());
  const PeerService service(c, envelope->pair, std::move(*key));
  const auto serve = [&]<typename R>(const R& request) -> Result<std::string> {
    DRUMLIN_ASSIGN(auto answer, service.on(request));
    if constexpr (std::is_same_v<typename R::Answer, std::string>) {
      return answer;
    } else {
      return encode_value(answer);
    }
  };
  const Result<Request> request = decode_request(envelope->request);
  Result<std::string> answer = request.ok() ? request->visit(serve) : request.status();
  // Each request may be sent again, so the sender need not know more.
  if (answer.is(Code::kAborted) || answer.is(Code::kOutcomeUnknown) ||
      answer.is(Code::kExhausted) || answer.is(Code::kRefused)) {
    answer = Status(Code::kUnavailable, answer.status().message());
  }
  return PeerAnswer(encode_answer(std::move(answer)),
                    request.ok() ? change_of_roles(*request) : "");
}

}  // namespace drumlin::site
