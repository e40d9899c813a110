#include "site/peer_service.h"

#include <fmt/format.h>

#include <algorithm>

#include "router/objects/body_reader.h"
#include "site/link.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;
using shard::SiteStep;

Status cannot(std::string why) {
  return {Code::kFailedPrecondition, std::move(why)};
}

// A primary that is frozen for a switch still serves its standby.
Status check_is_primary(const shard::SiteRecord& record, uint64_t epoch) {
  const bool serves = record.role == SiteRole::kPrimary ||
                      (record.role == SiteRole::kFrozen && record.step == SiteStep::kSwitching);
  if (serves && record.epoch == epoch) return {};
  if (record.role == SiteRole::kFrozen)
    return {Code::kUnavailable, "the sites are changing their roles"};
  if (record.role == SiteRole::kAlone)
    return cannot("it has no standby any more: run `drumlin admin site follow` again");
  return cannot(fmt::format("it is not the primary of epoch {}", epoch));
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
    DRUMLIN_TRY(check_enrolment(site, request));
    if (request.kept) DRUMLIN_TRY(check_still_has(*request.kept));
    shard::SiteRecord record = site.record;
    Enrolled out{std::max<uint64_t>(record.epoch, 1), {}};
    if (record.role == SiteRole::kAlone) out.kept = site.cut;
    if (request.dry_run) return out;
    shard::ChangeSite change{.contact = true};
    if (request.refills || record.role != SiteRole::kPrimary) {
      change.moment = shard::SiteMoment{.serial = site.moment.serial};
      change.cut.emplace();
      change.report.emplace();
    }
    if (request.refills) ++record.fill;
    if (record.role != SiteRole::kPrimary || request.refills)
      record.attempt = 0;  // it may be of its own switch
    record.role = SiteRole::kPrimary;
    record.step = SiteStep::kNone;
    record.epoch = out.epoch;
    record.pair = pair_;
    record.key = key_;
    if (!request.own.empty()) record.peer = request.own;
    record.max_lag = request.max_lag;
    record.failure.clear();
    change.record = std::move(record);
    DRUMLIN_TRY(c_.change(site, std::move(change)));
    DRUMLIN_TRY(c_.settle(site));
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
      DRUMLIN_TRY(c_.change(site, {.moment = moment, .cut = request.cut, .only_forward = true}));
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
    DRUMLIN_ASSIGN(shard::Cut cut, c_.cuts.take(c_.deadline(), &c_.stopping));
    if (request.fingerprint != 0 && request.fingerprint == fingerprint_of(cut)) cut.shards.clear();
    return OfferedCut{std::move(cut)};
  }

  Result<OfferedCut> on(const Freeze& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.read_site());
    DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    shard::SiteRecord record = site.record;
    if (record.role != SiteRole::kFrozen || record.attempt != request.attempt) {
      if (request.attempt <= record.attempt)
        return cannot("it has waited too long for the standby, and takes writes again");
      DRUMLIN_TRY(Link(c_, record).check_way_back());
      record.role = SiteRole::kFrozen;
      record.step = SiteStep::kSwitching;
      record.attempt = request.attempt;
      DRUMLIN_TRY(c_.change_record(site, std::move(record)));
      c_.runtime.probe("site.frozen");
      c_.observer.log.info("site", "taking no writes, for a switch of the roles");
    }
    DRUMLIN_TRY(c_.settle(site));
    DRUMLIN_ASSIGN(shard::Cut cut, c_.cuts.take(c_.deadline(), &c_.stopping));
    return OfferedCut{std::move(cut)};
  }

  Result<Nothing> on(const Yield& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.read_site());
    shard::SiteRecord record = site.record;
    // The sender must not take a later epoch for a refusal, and follow a standby.
    if (record.epoch > request.epoch && record.role == SiteRole::kStandby) return Nothing{};
    if (record.epoch > request.epoch) return Status(Code::kUnavailable, "it has been promoted");
    if (record.role != SiteRole::kFrozen || record.step != SiteStep::kSwitching ||
        record.attempt != request.attempt) {
      return cannot("it has waited too long for the standby, and takes writes again");
    }
    if (request.start.shards.size() != c_.shards.shards())
      return Status(Code::kInvalidArgument, "a cut of another number of shards");
    record.role = SiteRole::kStandby;
    record.step = SiteStep::kNone;
    ++record.epoch;
    ++record.fill;
    const shard::Cut& start = request.start;
    const shard::SiteMoment moment{.time = start.time,
                                   .local = c_.now(),
                                   .written = start.written,
                                   .changes = start.changes,
                                   .serial = site.moment.serial + 1,
                                   .published = c_.now()};
    DRUMLIN_TRY(c_.change(site, {.record = std::move(record),
                                 .moment = moment,
                                 .cut = start,
                                 .report = shard::SiteReport(),
                                 .contact = true}));
    c_.runtime.probe("site.yielded");
    c_.observer.log.info("site", "this cluster is the standby now", {{"epoch", site.record.epoch}});
    return Nothing{};
  }

  Result<Nothing> on(const FencePeer& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.read_site());
    if (site.record.epoch > request.epoch)
      return Status(Code::kUnavailable, "it has a later epoch, and will fence this site");
    if (site.record.epoch < request.epoch) {
      DRUMLIN_TRY(fence_self(c_, site, request.epoch, request.kept));
    } else if (site.record.role == SiteRole::kFenced) {
      DRUMLIN_TRY(c_.settle(site));
    }
    return Nothing{};
  }

  Result<Nothing> on(const Withdraw& request) const {
    DRUMLIN_ASSIGN(shard::SiteView site, c_.read_site());
    DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
    DRUMLIN_TRY(forget_standby(c_, site));
    return Nothing{};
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

  Status check_enrolment(const shard::SiteView& site, const Enrol& request) const {
    const shard::SiteRecord& record = site.record;
    const bool known = record.pair == pair_;
    if (known && record.step == SiteStep::kEnrolling) return cannot("this is the cluster itself");
    if (!takes_writes(record.role))
      return cannot("it is no primary: `drumlin admin site status` there names the one to follow");
    if (request.shards != c_.shards.shards()) {
      return cannot(fmt::format(
          "it has {} shards, and this cluster {}: create the standby with the same cluster.shards",
          c_.shards.shards(), request.shards));
    }
    if (request.ring != c_.settings.ring)
      return cannot("it has other encryption keys: give both sites the same encryption.key_file");
    if (request.has_data && !known) {
      return cannot(
          "the data of this cluster did not come from it, and would be deleted: a new standby must "
          "be an empty cluster");
    }
    if (!known && (record.role == SiteRole::kPrimary || record.step == SiteStep::kFencing)) {
      return cannot("it can have one standby, and is paired with " +
                    router::addresses_of_peer(record) +
                    ". To give that up, run `drumlin admin site detach` at the primary");
    }
    if (request.has_data && request.epoch > record.epoch)
      return cannot("it is a former primary: let it follow this cluster instead");
    const bool obeys_already = record.role == SiteRole::kPrimary && record.max_lag != Duration(0);
    if (!obeys_already && request.max_lag != Duration(0) && request.lag > request.max_lag) {
      return cannot(
          "it would stop its writes until this standby has caught up: follow with --max-lag 0 "
          "first");
    }
    for (const std::string& url : request.own)
      DRUMLIN_TRY(parse_site_url(url).status());
    if (request.own.empty() && (!known || record.peer.empty()))
      return cannot("it does not know the address of this cluster: name it with --own-url");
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

// Returns the key that the request is signed with.
Result<std::string> authenticate(Context& c, const Envelope& envelope) {
  const Status stranger(Code::kPermissionDenied, "the request is not signed by the other site");
  if (envelope.request.starts_with(static_cast<char>(Request::kIndexOf<Enrol>))) {
    for (const std::string& secret : c.settings.root_secrets) {
      std::string key = link_key(secret, envelope.pair);
      if (envelope.is_signed_with(key)) return key;
    }
    return stranger;
  }
  const auto fits = [&](const shard::SiteRecord& record) {
    return record.pair == envelope.pair && envelope.is_signed_with(record.key);
  };
  if (fits(c.gate.known().record)) return c.gate.known().record.key;
  DRUMLIN_ASSIGN(const shard::SiteView site, c.gate.read(c.deadline()));
  return fits(site.record) ? Result<std::string>(site.record.key) : stranger;
}

}  // namespace

Result<std::string> answer_peer(Context& c, std::string_view bytes) {
  const Result<Envelope> envelope = decode_envelope(bytes);
  if (!envelope.ok()) return Status(Code::kPermissionDenied, "this route is for another site");
  DRUMLIN_ASSIGN(std::string key, authenticate(c, *envelope));
  const PeerService service(c, envelope->pair, std::move(key));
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
  if (answer.is(Code::kAborted) || answer.is(Code::kOutcomeUnknown) || answer.is(Code::kExhausted))
    answer = Status(Code::kUnavailable, answer.status().message());
  std::string out = encode_answer(std::move(answer));
  out.append("\n").append(request.ok() ? change_of_roles(*request) : "");
  return out;
}

Status fence_self(const Context& c, shard::SiteView& site, uint64_t epoch, const shard::Cut& kept) {
  if (kept.shards.size() != c.shards.shards())
    return {Code::kFailedPrecondition, "the other site does not know which moment it has kept"};
  shard::SiteRecord record = site.record;
  record.role = SiteRole::kFenced;
  record.step = SiteStep::kNone;
  record.epoch = epoch;
  const shard::SiteMoment moment{.time = kept.time, .serial = site.moment.serial};
  DRUMLIN_TRY(c.change(
      site, {.record = std::move(record), .moment = moment, .cut = kept, .contact = true}));
  c.observer.log.warn("site", "the standby was promoted: this cluster takes no more writes",
                      {{"epoch", epoch}});
  return c.settle(site);
}

Status forget_standby(const Context& c, shard::SiteView& site) {
  shard::SiteRecord record = site.record;
  // A promoted site keeps its cut, with which the former primary can fence itself.
  const bool was_primary = record.role != SiteRole::kAlone;
  record.role = SiteRole::kAlone;
  record.step = SiteStep::kNone;
  record.key.clear();
  shard::ChangeSite change{.record = std::move(record), .report = shard::SiteReport()};
  if (was_primary) {
    change.moment = shard::SiteMoment{.serial = site.moment.serial};
    change.cut.emplace();
  }
  DRUMLIN_TRY(c.change(site, std::move(change)));
  c.observer.log.info("site", "detached from the other site");
  return c.settle(site);
}

}  // namespace drumlin::site
