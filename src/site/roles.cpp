#include "site/roles.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/hash/digest.h"
#include "placement/cluster_id.h"
#include "router/site_gate.h"
#include "site/figures.h"

namespace drumlin::site {
namespace {

using shard::FormerSite;
using shard::FormerSites;
using shard::SiteRecord;
using shard::SiteRole;
using shard::SiteStep;
using Relation = Standing::Relation;
using OptionalChange = std::optional<ChangeSite>;

Status refuse(std::string why) {
  return {Code::kFailedPrecondition, std::move(why)};
}

Status not_here(const SiteView& site, std::string_view command) {
  const std::string_view role = figures_of(site, {}).role;
  std::string why = "`site " + std::string(command) + "` is for a standby, and this cluster ";
  if (role == "none") return refuse(why + "has no second site");
  if (role == "standby") return refuse(why + "is changing its role");
  return refuse(why + "is " + (role == "fenced" ? "fenced" : "the primary") +
                ": the other site is at " + router::addresses_of_peer(site.record));
}

Status check_complete(const SiteView& site) {
  if (site.moment.exists()) return {};
  return refuse(
      "this standby has no complete copy of its primary: see `drumlin admin site status`. If the "
      "primary is gone for good, `drumlin admin site detach` keeps what the standby had before "
      "this copy began");
}

SiteRecord with_role(const SiteView& site, SiteRole role, SiteStep step = SiteStep::kNone) {
  SiteRecord record = site.record;
  record.role = role;
  record.step = step;
  return record;
}

SiteRecord for_command(const SiteView& site, SiteStep step) {
  SiteRecord record = with_role(site, SiteRole::kStandby, step);
  record.failure.clear();
  return record;
}

shard::Cut cut_with_time(const SiteView& site) {
  shard::Cut cut = site.cut;
  cut.time = site.moment.time;
  return cut;
}

// Whether its partner is the primary that it has superseded.
bool is_promoted(const SiteRecord& record) {
  return record.role == SiteRole::kAlone && !record.key.empty();
}

const std::string& origin_of(const std::string& stored, const std::string& cluster) {
  return stored.empty() ? cluster : stored;
}

FormerSite partner_as_former(const SiteView& site) {
  const SiteRecord& record = site.record;
  const bool superseded = is_promoted(record);
  return {record.pair,           record.key,     record.peer,
          record.epoch,          superseded,     superseded ? cut_with_time(site) : shard::Cut(),
          record.partner_fenced, record.pairings};
}

void forget_pair(FormerSites& formers, const std::string& pair) {
  std::erase_if(formers.each, [&](const FormerSite& each) { return each.pair == pair; });
}

// A detached standby takes no writes unless it is promoted, so it is the first to be forgotten.
void remember(FormerSites& formers, FormerSite site) {
  forget_pair(formers, site.pair);
  if (formers.each.size() >= FormerSites::kMax) {
    const auto detached = std::ranges::find(formers.each, false, &FormerSite::superseded);
    formers.each.erase(detached == formers.each.end() ? formers.each.begin() : detached);
  }
  formers.each.push_back(std::move(site));
}

// What a standby knows of former sites: its primary's, and as many of its own as fit.
FormerSites inherit(const FormerSites& own, FormerSites of_primary, const std::string& pair) {
  for (const FormerSite& each : own.each) {
    const auto known = std::ranges::find(of_primary.each, each.pair, &FormerSite::pair);
    if (known == of_primary.each.end()) {
      if (of_primary.each.size() < FormerSites::kMax) of_primary.each.push_back(each);
    } else if (known->peer == each.peer &&
               std::tie(known->epoch, known->pairings) < std::tie(each.epoch, each.pairings)) {
      *known = each;  // that site was paired again since
    }
  }
  forget_pair(of_primary, pair);
  return of_primary;
}

// The cluster keeps its data, but no longer shares a history, nor the remotes, with any other.
void begin_fork(ChangeSite& change, uint64_t new_owner) {
  DRUMLIN_CHECK(new_owner != 0 && takes_writes(change.record->role));
  change.record->owner = new_owner;
  change.record->origin.clear();
  change.formers.emplace();
}

OptionalChange follow_primary(const SiteView& site, const std::string& pair,
                              const Standing& other) {
  const SiteRecord& record = site.record;
  // A new revision would restart a step, and the next primary tells the same.
  if (!is_partner(record, pair) || record.step != SiteStep::kNone ||
      other.role != SiteRole::kPrimary || other.relation != Relation::kPartner ||
      other.epoch != record.epoch) {
    return std::nullopt;
  }
  ChangeSite change;
  SiteRecord told = record;
  told.owner = other.owner;
  told.pairings = other.pairings;
  told.origin = origin_of(other.origin, other.cluster);
  if (told != record) change.record = std::move(told);
  FormerSites formers = inherit(site.formers, other.formers, pair);
  if (formers != site.formers) change.formers = std::move(formers);
  return change.record || change.formers ? OptionalChange(std::move(change)) : std::nullopt;
}

ChangeSite leave_history(const SiteView& site, uint64_t new_owner) {
  ChangeSite change{.record = site.record, .report = site.report};
  if (is_promoted(site.record)) {
    change.record = with_role(site, SiteRole::kAlone);
    change.record->key.clear();
    change.report->problem =
        "the former primary had detached this cluster, and is not fenced. Both take writes, and "
        "the remotes are paused here. `drumlin admin site detach` ends this message";
  }
  begin_fork(change, new_owner);
  return change;
}

// Only the feed for a partner tells a shard what the successor has, if the shard has gone back.
void distrust_versions(shard::Cut& kept) {
  for (shard::Cut::Shard& each : kept.shards)
    each.settled = 0;
}

// The successor's pair becomes the present one, so that `follow` can name that site.
ChangeSite yield_to(const SiteView& site, const std::string& pair, const std::string& key,
                    const Standing& other) {
  const bool is_kept = other.relation == Relation::kSuperseded && !other.kept.shards.empty();
  const uint64_t epoch = std::max(other.epoch, site.record.epoch);
  ChangeSite change = fence(site, epoch, is_kept ? other.kept : cut_with_time(site));
  if (is_partner(site.record, pair)) return change;
  distrust_versions(*change.cut);
  // A site does not know its own address, so an unknown one cannot have told it.
  const FormerSite unknown{.pair = pair, .key = key, .peer = {}, .pairings = other.pairings};
  const FormerSite* const former = find_former(site, pair);
  const FormerSite& successor = former != nullptr ? *former : unknown;
  change.record->pair = successor.pair;
  change.record->key = successor.key;
  change.record->peer = successor.peer;
  change.record->pairings = successor.pairings;
  FormerSites& formers = change.formers.emplace(site.formers);
  forget_pair(formers, pair);
  if (!site.record.key.empty()) remember(formers, partner_as_former(site));
  return change;
}

// A site that has just been fenced may have sent to the remotes until then. One that starts from an
// older directory can be fenced a second time.
OptionalChange note_fence(const SiteView& site, const std::string& pair, const Standing& other) {
  if (!knows_pair(site, pair)) return std::nullopt;
  const bool fenced = other.role == SiteRole::kFenced;
  ChangeSite change{.record = site.record, .formers = site.formers};
  const auto former = std::ranges::find(change.formers->each, pair, &FormerSite::pair);
  bool& known = is_partner(site.record, pair) ? change.record->partner_fenced : former->fenced;
  if (std::exchange(known, fenced) == fenced && !other.just_fenced) return std::nullopt;
  if (fenced) ++change.record->takeovers;
  return change;
}

// A primary has one standby. So it has given up the caller if it has counted as many pairings
// itself, although it does not remember that one. The caller's promotion must then make a fork.
OptionalChange note_given_up(const SiteView& site, const std::string& pair, const std::string& key,
                             const Standing& other) {
  if (knows_pair(site, pair) || site.record.epoch == 0) return std::nullopt;
  const auto ended = std::ranges::find(other.partings, pair, &Parting::pair);
  const bool has_ended = ended != other.partings.end();
  const uint64_t pairings = has_ended ? ended->pairings : other.pairings;
  if (pairings > site.record.pairings) return std::nullopt;
  const uint64_t epoch = !has_ended ? other.epoch : ended->epoch - (ended->superseded ? 1 : 0);
  ChangeSite change{.formers = site.formers};
  remember(*change.formers,
           {.pair = pair, .key = key, .peer = {}, .epoch = epoch, .pairings = pairings});
  return change;
}

// Whether `site` descends from the promotion of a standby that `other` knows to be detached. Pair
// names are inherited and used again, so only epoch and count identify one pairing. The standby's
// count is the lower one if it has missed the answer to its enrolment.
bool was_set_apart(const Standing& site, const Standing& other) {
  return std::ranges::any_of(site.partings, [&](const Parting& promotion) {
    return promotion.superseded && std::ranges::any_of(other.partings, [&](const Parting& end) {
             return !end.superseded && end.pair == promotion.pair &&
                    end.epoch + 1 == promotion.epoch && end.pairings >= promotion.pairings;
           });
  });
}

// Whether the sender is the site that was paired at these URLs. Others may have inherited the
// pair's name. If one took its place, this site would stop calling it.
bool is_sent_by(const Enrol& request, const std::vector<std::string>& urls, uint64_t pairings) {
  const auto overlaps = [&](const std::vector<std::string>& others) {
    return std::ranges::find_first_of(others, urls) != others.end();
  };
  if (overlaps(request.own)) return true;
  // It has a new address, unless it is the other member of that pairing.
  return !overlaps(request.partner) && (request.own.empty() || request.pairings == pairings);
}

// The low bits tell apart the pairings that two primaries count from the same number.
uint64_t next_pairings(uint64_t pairings, const std::string& cluster) {
  return (pairings | UINT32_MAX) + 1 + crc32c(cluster);
}

}  // namespace

void apply_change(SiteView& site, ChangeSite change) {
  if (change.record) site.record = std::move(*change.record);
  if (change.moment) site.moment = *change.moment;
  if (change.cut) site.cut = std::move(*change.cut);
  if (change.report) site.report = std::move(*change.report);
  if (change.formers) site.formers = std::move(*change.formers);
  if (change.other) site.other = std::move(*change.other);
}

// --- Commands of operators

Result<ChangeSite> begin_switch(const SiteView& site) {
  const SiteRecord& now = site.record;
  if (now.step == SiteStep::kYielding) return ChangeSite{.record = now};
  const bool goes_on = now.step == SiteStep::kSwitching;
  if (now.role != SiteRole::kStandby || (now.step != SiteStep::kNone && !goes_on))
    return not_here(site, "switch");
  if (site.report.other_keys) {
    return refuse(
        "the primary has other encryption keys: give both sites the same encryption.key_file");
  }
  DRUMLIN_TRY(check_complete(site));
  SiteRecord record = for_command(site, SiteStep::kSwitching);
  // Both sites remember it, so it is above every attempt that either has made.
  if (!goes_on) record.attempt = std::max(record.attempt + 1, record.revision);
  return ChangeSite{.record = std::move(record)};
}

Result<ChangeSite> begin_promotion(const SiteView& site) {
  if (!site.record.follows() || site.record.step == SiteStep::kDetaching)
    return not_here(site, "promote");
  DRUMLIN_TRY(check_complete(site));
  return ChangeSite{.record = for_command(site, SiteStep::kPromoting)};
}

Result<ChangeSite> begin_verification(const SiteView& site) {
  if (site.record.role != SiteRole::kStandby || site.record.step != SiteStep::kNone)
    return not_here(site, "verify");
  DRUMLIN_TRY(check_complete(site));
  SiteRecord record = for_command(site, SiteStep::kNone);
  record.verify = std::max(record.verify, site.report.verification.number) + 1;
  return ChangeSite{.record = std::move(record)};
}

Result<OptionalChange> detach(const SiteView& site, uint64_t new_owner) {
  const SiteRecord& record = site.record;
  if (record.role == SiteRole::kFrozen)
    return refuse("a change of roles is in progress: wait for its end");
  if (record.role == SiteRole::kStandby) {
    if (record.step == SiteStep::kPromoting) return not_here(site, "detach");
    return OptionalChange(ChangeSite{.record = for_command(site, SiteStep::kDetaching)});
  }
  if (record.key.empty() && record.role != SiteRole::kFenced && site.report.problem.empty())
    return OptionalChange();
  return OptionalChange(forget_partner(site, new_owner));
}

ChangeSite begin_enrolment(const SiteView& site, const std::vector<std::string>& primary,
                           const std::string& new_pair) {
  DRUMLIN_CHECK(site.record.role == SiteRole::kAlone);
  SiteRecord record = with_role(site, SiteRole::kFrozen, SiteStep::kEnrolling);
  // After a failure that primary may know the name already. No other may get it too, or it could
  // pass for this site's partner.
  const bool tries_again = !record.pair.empty() && record.epoch == 0 &&
                           std::ranges::find_first_of(record.peer, primary) != record.peer.end();
  if (!tries_again) record.pair = new_pair;
  record.peer = primary;
  record.key.clear();
  record.max_lag = {};
  record.bytes_per_s = 0;
  return {.record = std::move(record)};
}

ChangeSite become_standby(const SiteView& site, SiteRecord record, const Enrol& asked,
                          const Enrolled& primary) {
  // From here on the primary's rows replace this site's. So it is empty, or gives up its own.
  DRUMLIN_CHECK(!takes_writes(site.record.role) && !record.key.empty());
  DRUMLIN_CHECK(asked.has_data || site.record.step == SiteStep::kEnrolling);
  // After a promotion, the primary's log is not the one that this site has followed.
  const bool refills = asked.refills || primary.epoch != record.epoch;
  record.role = SiteRole::kStandby;
  record.step = SiteStep::kNone;
  record.epoch = primary.epoch;
  record.owner = primary.owner;
  record.pairings = primary.pairings;
  record.origin = primary.origin;
  record.partner_fenced = false;
  record.failure.clear();
  ChangeSite change{.record = std::move(record), .report = site.report, .contact = true};
  change.report->problem.clear();
  change.formers =
      inherit(asked.has_data ? site.formers : FormerSites(), primary.formers, change.record->pair);
  if (!refills) return change;
  ++change.record->fill;
  // After a switch it must finish what the primary has begun at the destinations.
  if (asked.has_data) ++change.record->takeovers;
  change.record->verify = 0;
  change.moment = shard::SiteMoment{.serial = site.moment.serial + 2};
  change.cut.emplace();
  for (const shard::LogMark& horizon : primary.horizons)
    change.cut->shards.push_back({.at = horizon});
  change.report =
      shard::SiteReport{.feed = {}, .comparing = asked.shards, .problem = {}, .verification = {}};
  return change;
}

// --- Steps of the leader of shard 0

ChangeSite end_following(const SiteView& site, uint64_t new_owner) {
  const bool promotes = site.record.step == SiteStep::kPromoting;
  DRUMLIN_CHECK(promotes || site.record.step == SiteStep::kDetaching);
  // Clients are about to write on top of these rows, so they must be one whole cut.
  DRUMLIN_CHECK(!site.moment.publishing && (site.moment.exists() || !promotes));
  ChangeSite change{
      .record = with_role(site, SiteRole::kAlone, promotes ? SiteStep::kFencing : SiteStep::kNone)};
  SiteRecord& record = *change.record;
  ++record.epoch;
  ++record.takeovers;
  record.partner_fenced = false;
  if (promotes) return change;
  record.key = record.pair = {};
  change.other.emplace();
  begin_fork(change, new_owner);
  return change;
}

ChangeSite begin_yield(const SiteView& site) {
  DRUMLIN_CHECK(site.record.role == SiteRole::kStandby && site.record.step == SiteStep::kSwitching);
  ChangeSite change{.record = with_role(site, SiteRole::kFrozen, SiteStep::kYielding)};
  change.record->failure.clear();
  return change;
}

ChangeSite give_up_step(const SiteView& site, std::string why) {
  DRUMLIN_CHECK(site.record.follows());
  ChangeSite change{.record = with_role(site, SiteRole::kStandby)};
  change.record->failure = std::move(why);
  return change;
}

ChangeSite end_switch(const SiteView& site, const shard::Cut& start) {
  DRUMLIN_CHECK(site.record.step == SiteStep::kYielding);
  SiteRecord record = with_role(site, SiteRole::kPrimary);
  ++record.epoch;
  const shard::SiteMoment moment{start.time, start.time, start.written, start.changes,
                                 site.moment.serial};
  return {.record = std::move(record),
          .moment = moment,
          .cut = start,
          .report = shard::SiteReport(),
          .contact = true};
}

ChangeSite thaw(const SiteView& site) {
  // Only the primary knows whether it has stepped down, so a yielding site never thaws.
  DRUMLIN_CHECK(site.record.role == SiteRole::kFrozen && site.record.step != SiteStep::kYielding);
  const bool enrols = site.record.step == SiteStep::kEnrolling;
  return {.record = with_role(site, enrols ? SiteRole::kAlone : SiteRole::kPrimary)};
}

ChangeSite end_fencing(const SiteView& site) {
  DRUMLIN_CHECK(site.record.step == SiteStep::kFencing);
  ChangeSite change{
      .record = with_role(site, SiteRole::kAlone), .report = site.report, .contact = true};
  if (!std::exchange(change.record->partner_fenced, true)) ++change.record->takeovers;
  change.report->problem.clear();
  return change;
}

// --- Requests of another site

// A primary that is frozen for a switch still serves its standby.
Status check_is_primary(const SiteRecord& record, uint64_t epoch) {
  const bool serves = record.role == SiteRole::kPrimary ||
                      (record.role == SiteRole::kFrozen && record.step == SiteStep::kSwitching);
  if (serves && record.epoch == epoch) return {};
  if (record.role == SiteRole::kFrozen)
    return {Code::kUnavailable, "the sites are changing their roles"};
  if (record.role == SiteRole::kAlone)
    return refuse("it has no standby any more: run `drumlin admin site follow` again");
  return refuse(fmt::format("it is not the primary of epoch {}", epoch));
}

Status check_takes_standby(const SiteView& site, const std::string& pair) {
  if (site.record.pair == pair && site.record.step == SiteStep::kEnrolling)
    return refuse("this is the cluster itself");
  if (takes_writes(site.record.role)) return {};
  return refuse("it is no primary: `drumlin admin site status` there names the one to follow");
}

Status check_enrolment(const SiteView& site, const std::string& pair, const Enrol& request) {
  const SiteRecord& record = site.record;
  const bool is_present = record.pair == pair && is_sent_by(request, record.peer, record.pairings);
  const FormerSite* const former = find_former(site, pair);
  // A detached standby that starts from an older directory is fenced, and so compares anew.
  const bool is_former = former != nullptr && (former->superseded || request.refills) &&
                         is_sent_by(request, former->peer, former->pairings);
  const bool known = is_present || is_former;
  if (request.has_data && !known) {
    return refuse(
        "the data of this cluster did not come from it, and would be deleted: a new standby must "
        "be an empty cluster. If it is a former partner with a new address, name an earlier one in "
        "--own-url too. If it has started from an older directory, `drumlin admin site promote` "
        "here keeps the newer data");
  }
  if (!is_present && (record.role == SiteRole::kPrimary || record.step == SiteStep::kFencing)) {
    return refuse("it can have one standby, and is paired with " +
                  router::addresses_of_peer(record) +
                  ". To give that up, run `drumlin admin site detach` at the primary");
  }
  if (request.has_data && request.epoch > record.epoch) {
    return refuse(
        "it is a former primary: let it follow this cluster instead. If this is a standby, run "
        "`drumlin admin site promote` here first");
  }
  if (request.kept && !is_present) {
    return refuse(
        "it has had another standby since the promotion, and cannot prove that it still has all "
        "that this cluster had then. Repeat this command with --discard-lost");
  }
  const bool obeys_already = record.role == SiteRole::kPrimary && record.max_lag != Duration(0);
  if (!obeys_already && request.max_lag != Duration(0) && request.lag > request.max_lag) {
    return refuse(
        "it would stop its writes until this standby has caught up: follow with --max-lag 0 first");
  }
  if (request.own.empty() && (!known || (is_present ? record.peer : former->peer).empty()))
    return refuse("it does not know the address of this cluster: name it with --own-url");
  return {};
}

Enrolled answer_to_enrolment(const SiteView& site, const std::string& pair,
                             const std::string& cluster) {
  const SiteRecord& record = site.record;
  Enrolled out{std::max<uint64_t>(record.epoch, 1), {}, {}, record.owner, site.formers};
  out.pairings =
      record.role == SiteRole::kPrimary ? record.pairings : next_pairings(record.pairings, cluster);
  out.origin = origin_of(record.origin, cluster);
  if (record.pair == pair) {
    if (record.role == SiteRole::kAlone) out.kept = site.cut;
    return out;
  }
  if (const FormerSite* const former = find_former(site, pair)) out.kept = former->kept;
  if (!record.key.empty()) remember(out.formers, partner_as_former(site));
  return out;
}

ChangeSite accept_standby(const SiteView& site, const std::string& pair, const std::string& key,
                          const Enrol& request, Enrolled answer) {
  DRUMLIN_CHECK_OK(check_takes_standby(site, pair));
  // A former primary may have had standbys since, of which only it knows.
  FormerSites theirs = request.formers;
  std::erase_if(theirs.each, [](const FormerSite& each) { return each.superseded; });
  ChangeSite change{.record = with_role(site, SiteRole::kPrimary),
                    .contact = true,
                    .formers = inherit(theirs, std::move(answer.formers), pair)};
  SiteRecord& record = *change.record;
  if (request.refills || site.record.role != SiteRole::kPrimary) {
    change.moment = shard::SiteMoment{.serial = site.moment.serial};
    change.cut.emplace();
    change.report.emplace();
    record.attempt = 0;  // it may be of its own switch
  }
  if (request.refills) ++record.fill;
  // A former primary can fence itself by this request, before this site has heard of that.
  const FormerSite* const former = find_former(site, pair);
  const bool was_fenced = former != nullptr ? former->fenced : record.partner_fenced;
  if (request.has_data && request.refills && !was_fenced) ++record.takeovers;
  record.partner_fenced = request.has_data && request.refills;
  record.epoch = answer.epoch;
  record.pairings = answer.pairings;
  record.pair = pair;
  record.key = key;
  if (former != nullptr) record.peer = former->peer;
  if (!request.own.empty()) record.peer = request.own;
  record.max_lag = request.max_lag;
  record.failure.clear();
  return change;
}

Result<OptionalChange> freeze(const SiteView& site, const Freeze& request) {
  DRUMLIN_TRY(check_is_primary(site.record, request.epoch));
  if (site.record.role == SiteRole::kFrozen && site.record.attempt == request.attempt)
    return OptionalChange();
  // The next primary must know all former sites. A greeting tells it of them.
  if (request.pairings != site.record.pairings)
    return refuse("the standby has missed the answer to `site follow`: try again in a few seconds");
  if (request.attempt <= site.record.attempt)
    return refuse("it has waited too long for the standby, and takes writes again");
  ChangeSite change{.record = with_role(site, SiteRole::kFrozen, SiteStep::kSwitching)};
  change.record->attempt = request.attempt;
  return OptionalChange(std::move(change));
}

Result<OptionalChange> step_down(const SiteView& site, const Yield& request, WallTime now) {
  const SiteRecord& before = site.record;
  // The sender must not take a later epoch for a refusal, and follow a standby.
  if (before.epoch > request.epoch && before.role == SiteRole::kStandby) return OptionalChange();
  if (before.epoch > request.epoch) return Status(Code::kUnavailable, "it has been promoted");
  if (before.role != SiteRole::kFrozen || before.step != SiteStep::kSwitching ||
      before.attempt != request.attempt) {
    return refuse("it has waited too long for the standby, and takes writes again");
  }
  SiteRecord record = with_role(site, SiteRole::kStandby);
  ++record.epoch;
  ++record.fill;
  record.partner_fenced = false;
  const shard::Cut& start = request.start;
  const shard::SiteMoment moment{.time = start.time,
                                 .local = now,
                                 .written = start.written,
                                 .changes = start.changes,
                                 .serial = site.moment.serial + 1,
                                 .published = now};
  return OptionalChange(ChangeSite{.record = std::move(record),
                                   .moment = moment,
                                   .cut = start,
                                   .report = shard::SiteReport(),
                                   .contact = true});
}

Result<OptionalChange> obey_promotion(const SiteView& site, const FencePeer& request) {
  const SiteRecord& record = site.record;
  if (record.epoch < request.epoch) return OptionalChange(fence(site, request.epoch, request.kept));
  if (record.epoch > request.epoch)
    return Status(Code::kUnavailable, "it has a later epoch, and will fence this site");
  if (takes_writes(record.role))
    return Status(Code::kUnavailable, "it has the same epoch, and one of the two will be fenced");
  return OptionalChange();
}

ChangeSite fence(const SiteView& site, uint64_t epoch, shard::Cut kept) {
  DRUMLIN_CHECK_GE(epoch, site.record.epoch);
  SiteRecord record = with_role(site, SiteRole::kFenced);
  record.epoch = epoch;
  if (site.record.role == SiteRole::kAlone) distrust_versions(kept);
  // This site may have started from an older directory, so it is sure only of its own moment.
  const WallTime own = site.record.role == SiteRole::kFenced ? site.moment.local : site.moment.time;
  const shard::SiteMoment moment{
      .time = kept.time, .local = std::min(kept.time, own), .serial = site.moment.serial};
  return {.record = std::move(record), .moment = moment, .cut = std::move(kept), .contact = true};
}

ChangeSite forget_partner(const SiteView& site, uint64_t new_owner) {
  const SiteRecord& before = site.record;
  DRUMLIN_CHECK(!before.follows());
  ChangeSite change{.record = with_role(site, SiteRole::kAlone),
                    .report = shard::SiteReport(),
                    .formers = site.formers,
                    .other = shard::OtherSiteReport()};
  change.record->key.clear();
  // A promoted site keeps its cut, with which the former primary can fence itself.
  if (before.role != SiteRole::kAlone) {
    change.moment = shard::SiteMoment{.serial = site.moment.serial};
    change.cut.emplace();
  }
  if (before.role == SiteRole::kFenced) {
    change.record->pair.clear();
    begin_fork(change, new_owner);
  } else if (!before.key.empty()) {
    remember(*change.formers, partner_as_former(site));
  }
  return change;
}

// --- Greetings

bool is_partner(const SiteRecord& record, const std::string& pair) {
  return record.pair == pair && !record.key.empty();
}

const FormerSite* find_former(const SiteView& site, const std::string& pair) {
  const auto found = std::ranges::find(site.formers.each, pair, &FormerSite::pair);
  return found == site.formers.each.end() || is_partner(site.record, pair) ? nullptr : &*found;
}

bool knows_pair(const SiteView& site, const std::string& pair) {
  return is_partner(site.record, pair) || find_former(site, pair) != nullptr;
}

bool accepts_greeting(const SiteView& site, const std::string& pair, const std::string& cluster,
                      const Standing& other) {
  if (knows_pair(site, pair)) return true;
  const SiteRecord& record = site.record;
  return takes_writes(record.role) && other.owner == record.owner &&
         placement::have_same_lineage(other.origin, origin_of(record.origin, cluster));
}

Standing standing_of(const SiteView& site, const std::string& pair, const std::string& cluster) {
  const SiteRecord& record = site.record;
  Standing out{cluster, record.role, record.epoch, record.owner, record.pairings};
  out.origin = record.origin;
  for (const FormerSite& each : site.formers.each)
    out.partings.push_back({each.pair, each.epoch, each.pairings, each.superseded});
  if (is_promoted(record))
    out.partings.push_back({record.pair, record.epoch, record.pairings, true});
  if (!knows_pair(site, pair)) {
    out.relation = Relation::kDetached;
    return out;
  }
  const FormerSite* const former = find_former(site, pair);
  if (former == nullptr && record.role != SiteRole::kAlone) {
    if (record.role == SiteRole::kPrimary) out.formers = site.formers;
    return out;
  }
  FormerSite parted = former != nullptr ? *former : partner_as_former(site);
  out.relation = parted.superseded ? Relation::kSuperseded : Relation::kDetached;
  out.kept = std::move(parted.kept);
  return out;
}

OptionalChange react(const SiteView& site, const std::string& pair, const std::string& key,
                     const std::string& cluster, const Standing& other, uint64_t new_owner) {
  DRUMLIN_CHECK(accepts_greeting(site, pair, cluster, other));
  const SiteRecord& record = site.record;
  if (record.role == SiteRole::kStandby) return follow_primary(site, pair, other);
  // A frozen site decides at the first greeting after its step.
  if (!takes_writes(record.role) || other.owner != record.owner) return std::nullopt;
  if (OptionalChange given_up = note_given_up(site, pair, key, other)) return given_up;
  const Standing own = standing_of(site, pair, cluster);
  // The one that was set apart leaves when it reads the other's standing.
  if (const bool leaves = was_set_apart(own, other); leaves != was_set_apart(other, own))
    return leaves ? OptionalChange(leave_history(site, new_owner)) : std::nullopt;
  // Two promotions from one epoch give equal ones. Either site will do, if both agree.
  const bool is_later =
      other.epoch > record.epoch ||
      (other.epoch == record.epoch && takes_writes(other.role) &&
       std::tie(other.pairings, other.cluster) > std::tie(own.pairings, own.cluster));
  // A later standby alone is no reason: it waits for an operator, and this site is all that serves.
  if (is_later && (takes_writes(other.role) || other.relation == Relation::kSuperseded))
    return yield_to(site, pair, key, other);
  return note_fence(site, pair, other);
}

}  // namespace drumlin::site
