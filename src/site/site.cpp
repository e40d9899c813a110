#include "site/site.h"

#include <ranges>
#include <utility>

#include "router/router.h"
#include "site/figures.h"
#include "site/follow.h"
#include "site/greetings.h"
#include "site/lost.h"
#include "site/partner_client.h"
#include "site/peer_service.h"
#include "site/roles.h"
#include "site/session.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;
using shard::SiteStep;

constexpr Duration kCommandTime = 20s;  // then the caller must ask for the status
constexpr Duration kCommandPoll = 20ms;
constexpr Duration kFenceTimeout = 2s;  // so that the answer can say whether it has succeeded
constexpr int kRaces = 5;

// Stores what `decide` returns. The standby's driver may take a new revision meanwhile.
Result<SiteView> change_role(const Context& c,
                             const std::function<Result<ChangeSite>(const SiteView&)>& decide) {
  for (int race = 0;; ++race) {
    DRUMLIN_ASSIGN(SiteView site, c.read_site());
    DRUMLIN_ASSIGN(ChangeSite change, decide(site));
    if (!change.record) return site;
    const Status changed = c.change(site, std::move(change));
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
                           router.bodies(), router.pins(), router.cuts(), router.site(), local,
                           std::move(settings)}),
      partner_(std::make_unique<PartnerClient>(*context_)) {}

Site::~Site() = default;

void Site::start() {
  context_->runtime.spawn("site", [this] { drive(*context_); });
  context_->runtime.spawn("site partner", [this] { greet_partner(*context_); });
  context_->runtime.spawn("former sites", [this] { greet_former_sites(*context_); });
}

router::OtherSite& Site::other_site() {
  return *partner_;
}

void Site::stop() {
  context_->stopping.cancel();
  for (Link* const link : *context_->links)
    link->close();
}

Result<PeerAnswer> Site::answer_peer(std::string_view request) {
  return site::answer_peer(*context_, request);
}

std::vector<std::string> Site::unfenced_copies() const {
  return context_->unfenced_copies | std::views::values | std::ranges::to<std::vector>();
}

Result<schema::Site> Site::status() {
  Context& c = *context_;
  const auto site = c.gate.read(c.deadline());
  // Shard 0 of an earlier release does not know the query, and has no second site.
  if (site.is(Code::kUnsupported)) return describe(shard::SiteView(), c.now());
  DRUMLIN_TRY(site.status());
  return describe(*site, c.now());
}

Result<schema::Site> Site::follow(const Follow& request) {
  DRUMLIN_TRY(site::follow(*context_, request));
  return status();
}

Result<schema::Site> Site::switch_roles() {
  Context& c = *context_;
  DRUMLIN_TRY(change_role(c, begin_switch).status());
  DRUMLIN_ASSIGN(const shard::SiteView site, await_step(c, "switch"));
  return describe(site, c.now());
}

Result<schema::Site> Site::promote() {
  Context& c = *context_;
  DRUMLIN_TRY(change_role(c, begin_promotion).status());
  DRUMLIN_ASSIGN(const shard::SiteView promoted, await_step(c, "promotion"));
  const auto later = await(c, kFenceTimeout, [](const shard::SiteRecord& record) {
    return record.step != SiteStep::kFencing;
  });
  return describe(later.ok() ? *later : promoted, c.now());
}

Result<schema::Site> Site::detach() {
  Context& c = *context_;
  bool changes = false;
  DRUMLIN_ASSIGN(SiteView site, change_role(c, [&](const SiteView& now) -> Result<ChangeSite> {
                   DRUMLIN_ASSIGN(auto change, site::detach(now, c.draw_owner()));
                   changes = change.has_value();
                   return std::move(change).value_or(ChangeSite());
                 }));
  if (site.record.step == SiteStep::kDetaching) {
    DRUMLIN_ASSIGN(site, await_step(c, "detachment"));
  } else if (changes) {
    c.observer.log.info("site", "detached from the other site");
    DRUMLIN_TRY(c.settle(site));
  }
  return describe(site, c.now());
}

Result<schema::Site> Site::verify() {
  Context& c = *context_;
  DRUMLIN_ASSIGN(const SiteView site, change_role(c, begin_verification));
  return describe(site, c.now());
}

Result<schema::LostChanges> Site::lost(const std::string& after, uint32_t limit) {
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
  return list_lost(c, site, after, limit);
}

}  // namespace drumlin::site
