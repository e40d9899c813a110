// Starts sessions, and has those that only complete a change of roles.
#include "site/session.h"

#include <algorithm>

#include "base/backoff.h"
#include "site/roles.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;
using shard::SiteStep;

constexpr Duration kWatchEvery = 25ms;
constexpr Duration kWatchWithoutSite = 250ms;
constexpr Duration kSurveyEvery = 1s;

Status report_problem(Session& s, const Status& failure) {
  shard::SiteReport report = s.site.report;
  report.problem = failure.message();
  return report.problem == s.site.report.problem ? Status()
                                                 : s.change({.report = std::move(report)});
}

// The other site, or the node with the operator's command, may have died.
Status thaw_later(Session& s) {
  const bool enrols = s.site.record.step == SiteStep::kEnrolling;
  if (!s.wait_for(enrols ? 4 * kFrozenFor : kFrozenFor)) return {};
  s.c.runtime.probe("site.thawed");
  s.c.observer.log.warn("site", "the change of roles was not completed: taking writes again");
  return s.change(thaw(s.site));
}

// Only the primary knows whether it has stepped down, so this site asks until it answers.
Status take_over_from_primary(Session& s) {
  Context& c = s.c;
  DRUMLIN_ASSIGN(const shard::Cut start, c.cuts.take(c.deadline(), &s.ended));
  c.runtime.probe("site.yielding");
  const shard::SiteRecord& record = s.site.record;
  for (Backoff backoff(2s, 50ms);;) {
    const Status yielded = s.link.ask(Yield{record.epoch, record.attempt, start}).status();
    if (yielded.ok()) break;
    // A site that no longer accepts the key was detached.
    if (yielded.is(Code::kFailedPrecondition) || yielded.is(Code::kPermissionDenied)) {
      c.runtime.probe("site.yield_refused");
      return s.change(give_up_step(s.site, yielded.message()));
    }
    DRUMLIN_TRY(report_problem(s, yielded));
    if (!s.wait_for(backoff.next())) return {};
  }
  c.runtime.probe("site.switched");
  c.observer.log.info("site", "this cluster is the primary now", {{"epoch", record.epoch + 1}});
  return s.change(end_switch(s.site, start));
}

Status fence_former_primary(Session& s) {
  shard::Cut kept = s.site.cut;
  kept.time = s.site.moment.time;
  for (Backoff backoff(2s, 50ms);;) {
    const Status fenced =
        s.link.ask(FencePeer{s.site.record.epoch, kept}, kShortRequestTime).status();
    if (fenced.ok()) break;
    DRUMLIN_TRY(report_problem(s, fenced));
    if (!s.wait_for(backoff.next())) return {};
  }
  s.c.runtime.probe("site.fenced");
  s.c.observer.log.info("site", "the former primary takes no more writes");
  return s.change(end_fencing(s.site));
}

Status run_role(Session& s) {
  DRUMLIN_TRY(s.c.settle(s.site));
  const shard::SiteRecord& record = s.site.record;
  if (record.role == SiteRole::kPrimary) return run_primary(s);
  if (record.role == SiteRole::kStandby) return run_standby(s);
  if (record.step == SiteStep::kYielding) return take_over_from_primary(s);
  if (record.role == SiteRole::kFrozen) return thaw_later(s);
  if (record.step == SiteStep::kFencing) return fence_former_primary(s);
  while (s.wait_for(kSurveyEvery)) {
  }
  return {};
}

// After a loss a shard may have forgotten its role, or what it has published. The answers may be
// outdated, so the next session decides.
bool has_stray_shard(const Session& s) {
  const bool shows_cut = s.site.record.role == SiteRole::kStandby && !s.site.moment.publishing;
  const auto cut = shows_cut ? s.site.cut.shards : std::vector<shard::Cut::Shard>();
  const auto positions = s.c.cuts.survey(after(s.c.runtime.clock(), 1s));
  return std::ranges::any_of(positions, [&](const auto& each) {
    const auto& [number, position] = each;
    return position.revision < s.revision() ||
           (number < cut.size() && position.shown < cut[number].newest);
  });
}

void watch(Session& s) {
  Context& c = s.c;
  Instant next_survey = after(c.runtime.clock(), kLocalTime);
  while (s.wait_for(kWatchEvery)) {
    if (!c.leads() || c.local.site(0).revision > s.revision()) break;
    if (c.runtime.clock().now() < next_survey) continue;
    if (has_stray_shard(s)) break;
    next_survey = after(c.runtime.clock(), kSurveyEvery);
  }
  s.end();
}

Status run_session(Context& c) {
  DRUMLIN_ASSIGN(shard::SiteView site, c.read_site());
  // A new revision stops the former driver, whose commands may still be on their way.
  if (site.record.role == SiteRole::kStandby) DRUMLIN_TRY(c.change_record(site, site.record));
  c.session = std::make_shared<Session>(c, std::move(site));
  Session& session = *c.session;
  WaitGroup watching(c.runtime.scheduler(), c.runtime.clock());
  watching.add();
  c.runtime.spawn("site watch", [&] {
    watch(session);
    watching.done();
  });
  Status ended = run_role(session);
  session.end();
  (void)watching.wait();
  c.session.reset();
  return ended;
}

}  // namespace

void drive(Context& c) {
  Backoff backoff(2s, kWatchEvery);
  Duration pause(0);
  while (c.runtime.sleep_for(pause, &c.stopping).ok() && !c.stopping.cancelled()) {
    const bool has_site = c.local.holds(0) && c.local.site(0).revision != 0;
    pause = has_site ? 4 * kWatchEvery : kWatchWithoutSite;
    if (!has_site || !c.leads()) continue;
    const Status ended = run_session(c);
    if (ended.ok()) backoff.reset();
    pause = ended.ok() ? Duration(1ms) : backoff.next();
    if (!ended.ok()) c.observer.log.debug("site", "will try again", {{"why", ended.to_string()}});
  }
}

}  // namespace drumlin::site
