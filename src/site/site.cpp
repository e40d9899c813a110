#include "site/site.h"

#include <boost/json.hpp>
#include <utility>

#include "router/router.h"
#include "site/figures.h"
#include "site/follow.h"
#include "site/lost.h"
#include "site/peer_service.h"
#include "site/session.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;
using shard::SiteStep;

constexpr Duration kCommandTime = 20s;  // then the caller must ask for the status
constexpr Duration kCommandPoll = 20ms;
constexpr Duration kFenceTimeout = 2s;  // so that the answer can say whether it has succeeded
constexpr int kRaces = 5;

std::string status_json(const shard::SiteView& site, WallTime now) {
  return boost::json::serialize(to_json(site, now)) + "\n";
}

Status not_here(const shard::SiteView& site, std::string_view command) {
  const std::string_view role = figures_of(site, {}).role;
  std::string why = "`site " + std::string(command) + "` is for a standby, and this cluster ";
  if (role == "none") return {Code::kFailedPrecondition, why + "has no second site"};
  if (role == "standby") return {Code::kFailedPrecondition, why + "is changing its role"};
  return {Code::kFailedPrecondition, why + "is " + (role == "fenced" ? "fenced" : "the primary") +
                                         ": the other site is at " +
                                         router::addresses_of_peer(site.record)};
}

Status check_complete(const shard::SiteView& site) {
  if (site.moment.exists()) return {};
  return {Code::kFailedPrecondition,
          "this standby has no complete copy of its primary: see `drumlin admin site status`. If "
          "the primary is gone for good, `drumlin admin site detach` keeps what the standby had "
          "before this copy began"};
}

// Changes the record as `edit` says. The standby's driver may take a new revision meanwhile.
Result<shard::SiteView> edit_record(
    const Context& c,
    const std::function<Status(const shard::SiteView&, shard::SiteRecord&)>& edit) {
  for (int race = 0;; ++race) {
    DRUMLIN_ASSIGN(shard::SiteView site, c.read_site());
    shard::SiteRecord record = site.record;
    record.failure.clear();
    DRUMLIN_TRY(edit(site, record));
    const Status changed = c.change_record(site, std::move(record));
    if (changed.ok()) return site;
    if (!changed.is(Code::kAborted) || race == kRaces) return changed;
  }
}

// Returns the record once `done`, or after `limit`.
Result<shard::SiteView> await(Context& c, Duration limit,
                              const std::function<bool(const shard::SiteRecord&)>& done) {
  const Instant end = after(c.runtime.clock(), limit);
  for (;;) {
    auto site = c.gate.read(c.deadline());
    if ((site.ok() && done(site->record)) || c.runtime.clock().now() >= end) return site;
    if (!c.runtime.sleep_for(kCommandPoll, &c.stopping).ok())
      return Status(Code::kUnavailable, "this node stops");
  }
}

// Returns once the site has left the role of a standby, or has given the step up, or kCommandTime
// has passed. All shards then
// have the new role, so that the operator's next request finds it.
Result<shard::SiteView> await_step(Context& c, std::string_view what) {
  const auto ended = [](const shard::SiteRecord& record) {
    return takes_writes(record.role) || record.step == SiteStep::kNone;
  };
  const auto waited = await(c, kCommandTime, ended);
  if (!waited.ok()) {
    return Status(Code::kOutcomeUnknown,
                  "the " + std::string(what) +
                      " has begun: `drumlin admin site status` shows whether it has ended");
  }
  if (!ended(waited->record)) return waited;
  auto site = c.read_site();
  if (!site.ok()) return waited;
  if (!takes_writes(site->record.role)) {
    return Status(Code::kFailedPrecondition,
                  "the " + std::string(what) + " was given up: " + site->record.failure);
  }
  c.settle(*site).ignore();  // the leader of shard 0 does the same
  return site;
}

}  // namespace

Site::Site(Runtime& runtime, observe::Observer observer, router::Origin origin,
           router::Router& router, const replica::LocalReplicas& local, Settings settings)
    // NOLINTNEXTLINE(modernize-make-unique): an aggregate that cannot be moved
    : context_(new Context{runtime, observer, origin, router.shards(), router.chunks(),
                           router.bodies(), router.cuts(), router.site(), local,
                           std::move(settings)}) {}

Site::~Site() = default;

void Site::start() {
  context_->runtime.spawn("site", [this] { drive(*context_); });
}

void Site::stop() {
  context_->stopping.cancel();
  for (Link* const link : *context_->links)
    link->close();
}

Result<std::string> Site::answer_peer(std::string_view request) {
  return site::answer_peer(*context_, request);
}

Result<std::string> Site::status() {
  Context& c = *context_;
  const auto site = c.gate.read(c.deadline());
  // Shard 0 of an earlier release does not know the query, and has no second site.
  if (site.is(Code::kUnsupported)) return status_json({}, c.now());
  DRUMLIN_TRY(site.status());
  return status_json(*site, c.now());
}

Result<std::string> Site::follow(const Follow& request) {
  DRUMLIN_TRY(site::follow(*context_, request));
  return status();
}

Result<std::string> Site::switch_roles() {
  Context& c = *context_;
  DRUMLIN_TRY(edit_record(c, [](const shard::SiteView& site, shard::SiteRecord& record) -> Status {
                if (record.step == SiteStep::kYielding) return {};
                const bool goes_on = record.step == SiteStep::kSwitching;
                if (record.role != SiteRole::kStandby ||
                    (record.step != SiteStep::kNone && !goes_on))
                  return not_here(site, "switch");
                if (site.report.other_keys)
                  return {Code::kFailedPrecondition,
                          "the primary has other encryption keys: give both sites the same "
                          "encryption.key_file"};
                record.step = SiteStep::kSwitching;
                // Both sites remember it, so it is above every attempt that either has made.
                if (!goes_on) record.attempt = std::max(record.attempt + 1, record.revision);
                return check_complete(site);
              }).status());
  DRUMLIN_ASSIGN(const shard::SiteView site, await_step(c, "switch"));
  return status_json(site, c.now());
}

Result<std::string> Site::promote() {
  Context& c = *context_;
  DRUMLIN_TRY(edit_record(c, [](const shard::SiteView& site, shard::SiteRecord& record) -> Status {
                if (!record.follows() || record.step == SiteStep::kDetaching)
                  return not_here(site, "promote");
                record.role = SiteRole::kStandby;
                record.step = SiteStep::kPromoting;
                return check_complete(site);
              }).status());
  DRUMLIN_ASSIGN(const shard::SiteView promoted, await_step(c, "promotion"));
  const auto later = await(c, kFenceTimeout, [](const shard::SiteRecord& record) {
    return record.step != SiteStep::kFencing;
  });
  return status_json(later.ok() ? *later : promoted, c.now());
}

Result<std::string> Site::detach() {
  Context& c = *context_;
  DRUMLIN_ASSIGN(shard::SiteView site, c.read_site());
  const SiteRole role = site.record.role;
  if (role == SiteRole::kFrozen) {
    return Status(Code::kFailedPrecondition, "a change of roles is in progress: wait for its end");
  }
  if (role == SiteRole::kStandby) {
    const auto begin = [](const shard::SiteView& now, shard::SiteRecord& record) {
      const bool may = record.role == SiteRole::kStandby && record.step != SiteStep::kPromoting;
      record.step = SiteStep::kDetaching;
      return may ? Status() : not_here(now, "detach");
    };
    DRUMLIN_TRY(edit_record(c, begin).status());
    DRUMLIN_ASSIGN(site, await_step(c, "detachment"));
  } else if (!site.record.key.empty() || role == SiteRole::kFenced ||
             !site.report.problem.empty()) {
    // A fenced site that takes writes again has left the pair's history.
    if (role == SiteRole::kFenced) site.record.pair.clear();
    DRUMLIN_TRY(forget_standby(c, site));
  }
  return status_json(site, c.now());
}

Result<std::string> Site::verify() {
  Context& c = *context_;
  DRUMLIN_ASSIGN(const shard::SiteView site,
                 edit_record(c, [](const shard::SiteView& now, shard::SiteRecord& record) {
                   if (record.role != SiteRole::kStandby || record.step != SiteStep::kNone)
                     return not_here(now, "verify");
                   record.verify = std::max(record.verify, now.report.verification.number) + 1;
                   return check_complete(now);
                 }));
  return status_json(site, c.now());
}

Result<std::string> Site::lost(const std::string& after, uint32_t limit) {
  const Context& c = *context_;
  DRUMLIN_ASSIGN(const shard::SiteView site, c.read_site());
  if (site.record.role != SiteRole::kFenced) {
    return Status(
        Code::kFailedPrecondition,
        "`site lost` is for a former primary that is fenced, and this cluster's role is " +
            std::string(figures_of(site, {}).role) +
            ". If its standby was promoted and cannot reach it, `drumlin admin site follow URL` "
            "fences it");
  }
  DRUMLIN_ASSIGN(const boost::json::object page, list_lost(c, site, after, limit));
  return boost::json::serialize(page) + "\n";
}

}  // namespace drumlin::site
