// The standby's cycle (site.h), and its steps towards becoming the primary.
//
// Once shard 0 has recorded a cut, it is published whatever happens: all its rows are staged, and
// no shard stages a later one before that has ended. So a new driver only has to go on, and needs
// no link for it.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/backoff.h"
#include "shard/large/codec.h"
#include "shard/remotes/remote.h"
#include "site/figures.h"
#include "site/staging/publication.h"
#include "site/staging/shard_copier.h"

namespace drumlin::site {
namespace {

using shard::SiteStep;

constexpr Duration kReportEvery = 1s;
constexpr Duration kSpreadPerMebibyte = 50ms;
constexpr Duration kVerifyTurn = 500ms;  // between two cuts
// The primary is frozen for about as long as a cycle takes. A longer one is accepted after a while.
constexpr Duration kShortCycle = 1500ms;
constexpr Duration kLongCycle = 8s;
constexpr Duration kSwitchTimeout = 40s;
constexpr uint32_t kRelocationsPerPage = 64;

class Standby {
 public:
  explicit Standby(Session& session)
      : s_(session), c_(session.c), bodies_(session), report_(session.site.report) {}

  Status run() {
    DRUMLIN_TRY(load());
    const SiteStep step = s_.site.record.step;
    if (step == SiteStep::kPromoting || step == SiteStep::kDetaching) return take_over();
    WaitGroup reporting(c_.runtime.scheduler(), c_.runtime.clock());
    reporting.add();
    c_.runtime.spawn("site report", [&] {
      report_until_end();
      reporting.done();
    });
    follow();
    s_.end();
    (void)reporting.wait();
    return {};
  }

 private:
  // A transaction of the time as a primary must not finish over what is published.
  Status load() {
    std::vector<shard::CopyState> states(c_.shards.shards());
    DRUMLIN_TRY(c_.each_shard([&](uint32_t number) -> Status {
      DRUMLIN_ASSIGN(const auto view, c_.ask<shard::ShardSiteView>(number, shard::GetShardSite{}));
      if (view.site.revision != s_.revision() || view.has_writers)
        return {Code::kUnavailable, "a shard is not ready to follow"};
      states[number] = view.site.copy;
      return {};
    }));
    for (uint32_t number = 0; number < states.size(); ++number)
      shards_.push_back(std::make_unique<ShardCopier>(s_, bodies_, number, states[number]));
    if (has_lost_cut(s_.site, states)) {
      c_.runtime.probe("site.lost_data");
      c_.observer.log.warn("site",
                           "a shard has lost data: the standby has no complete copy any more");
      DRUMLIN_TRY(s_.change(
          {.moment = shard::SiteMoment{.serial = s_.site.moment.serial + 1}, .cut = shard::Cut()}));
    }
    const uint64_t asked = s_.site.record.verify;
    shard::Verification& last = report_.verification;
    if (asked != 0 && (last.number != asked || last.ended == WallTime())) {
      // The differences that an interrupted run has corrected still count.
      if (last.number != asked) last = {.number = asked, .examples = {}};
      last.items = 0;
      verified_to_.assign(shards_.size(), std::string());
    }
    return {};
  }

  void follow() {
    Instant began = c_.runtime.clock().now();
    const bool switches = s_.site.record.step == SiteStep::kSwitching;
    bool freezes = false;
    for (Backoff backoff(2s, 50ms); !s_.ended.cancelled();) {
      const Instant start = c_.runtime.clock().now();
      const Result<Progress> done = cycle(freezes);
      if (s_.ended.cancelled()) return;
      Instant now = c_.runtime.clock().now();
      note_problem(done.status());
      const bool current = done.ok() && *done == Progress::kCurrent;
      if (switches && current) {
        // Clients would wait for the tiers during a freeze. Their time makes this cycle a long one,
        // but does not count towards the timeout.
        Status readable = freezes ? Status() : check_tiers();
        const Instant checked = c_.runtime.clock().now();
        began += checked - std::exchange(now, checked);
        if (readable.ok()) readable = check_readable();
        if (s_.ended.cancelled()) return;
        if (!readable.ok()) return give_up(readable.message());
      }
      if (freezes && current) return s_.change(begin_yield(s_.site)).ignore();
      if (switches && (done.is(Code::kFailedPrecondition) || now - began > kSwitchTimeout)) {
        return give_up(done.ok() ? "the standby does not catch up: reduce the writes, and try again"
                                 : done.status().message());
      }
      const Duration short_enough = now - began < kSwitchTimeout / 2 ? kShortCycle : kLongCycle;
      freezes = freezes || (switches && current && now - start < short_enough);
      if (done.ok()) backoff.reset();
      Duration pause = done.ok() ? Duration(0) : backoff.next();
      // Each new cut pauses the primary's writes.
      if (done.ok() && *done != Progress::kStep && !switches && verified_to_.empty())
        pause = c_.settings.cut_interval - (now - start);
      if (!s_.wait_for(std::max(pause, Duration(1ms)))) return;
    }
  }

  // If this fails, the next session comes to the same point.
  void give_up(std::string why) { s_.change(give_up_step(s_.site, std::move(why))).ignore(); }

  // A fail-back may have discarded the record of a tier that this site has moved bodies to. The
  // rows may be millions, so they are read again only if a tier has gone since.
  Status check_tiers() {
    if (s_.site.level < shard::kRemotes) return {};
    DRUMLIN_ASSIGN(const router::RemoteRecords records, c_.settings.read_tiers());
    std::set<uint64_t> ids;
    for (const router::RemoteRecords::Each& each : records.each) {
      DRUMLIN_ASSIGN(const shard::Remote tier, shard::decode_remote(each.value));
      ids.insert(tier.id);
    }
    if (!checked_tiers_ || !std::ranges::includes(ids, *checked_tiers_))
      DRUMLIN_TRY(c_.each_shard([&](uint32_t number) { return check_relocations(number, ids); }));
    checked_tiers_ = std::move(ids);
    return {};
  }

  Status check_relocations(uint32_t number, const std::set<uint64_t>& tiers) const {
    for (shard::ReadRelocations page{0, UINT64_MAX, kRelocationsPerPage}; !s_.ended.cancelled();) {
      DRUMLIN_ASSIGN(const auto rows, c_.ask<shard::Relocations>(number, page));
      if (rows.each.empty()) return {};
      for (const shard::Relocation& row : rows.each) {
        if (row.local != 0 || !row.stored || tiers.contains(row.stored->id)) continue;
        return {Code::kFailedPrecondition,
                "the standby cannot read \"" + observe::json_safe(row.owner) +
                    "\" and perhaps more: their tier " + row.stored->tier +
                    " was given up. It fetches them from the primary: try again later"};
      }
      page.first = rows.each.back().body.number + 1;
    }
    return {Code::kCancelled, "the session has ended"};
  }

  // The primary would take this site's rows, and clients could no longer read these objects.
  Status check_readable() const {
    const shard::Unreadable unreadable = c_.settings.find_unreadable();
    if (unreadable.count == 0) return {};
    return {Code::kFailedPrecondition,
            "the standby cannot read " + in_words(unreadable) +
                ", or has lost their bytes in a tier. It fetches them from the primary: run "
                "`drumlin admin repair` on its nodes, resume paused tiers, and try again. If the "
                "primary has lost them too, delete them there"};
  }

  void note_problem(const Status& done) {
    if (done.ok() && !report_.problem.empty())
      c_.observer.log.info("site", "following the primary again");
    if (!done.ok() && report_.problem.empty())
      c_.observer.log.warn("site", "cannot follow the primary", {{"why", done.message()}});
    report_.problem = done.message();
    report_.other_history = std::ranges::any_of(shards_, &ShardCopier::has_other_history);
  }

  enum class Progress : uint8_t {
    kNone,     // a later cut is needed
    kStep,     // a cut that the primary had kept is published
    kCurrent,  // one that was taken for this cycle is
  };

  Result<Progress> cycle(bool freezes) {
    DRUMLIN_TRY(complete_publication());
    DRUMLIN_TRY(c_.each_shard([&](uint32_t number) { return shards_[number]->compare(); }));
    DRUMLIN_ASSIGN(const bool verified, verify_for_a_while());
    const WallTime asked = c_.now();
    const shard::SiteRecord& record = s_.site.record;
    DRUMLIN_ASSIGN(OfferedCut offer,
                   freezes ? s_.link.ask(Freeze{record.epoch, record.attempt, record.pairings})
                           : ask_for_cut());
    shard::Cut& cut = offer.cut;
    std::vector<Staging> stagings;
    if (!cut.shards.empty()) {
      if (cut.shards.size() != shards_.size())
        return Status(Code::kFailedPrecondition, "the primary has another number of shards");
      DRUMLIN_ASSIGN(stagings, stage_up_to(cut, /*hurries=*/offer.age != Duration(0) ||
                                                    record.step != SiteStep::kNone));
    }
    std::optional<StagedCut> staged = StagedCut::of(std::move(cut), stagings);
    if (!staged) return Progress::kNone;
    DRUMLIN_TRY(publish(std::move(*staged), asked - offer.age));
    if (verified) {
      report_.verification.unreadable = c_.settings.find_unreadable();
      report_.verification.ended = c_.now();
      verified_to_.clear();
    }
    return offer.age == Duration(0) ? Progress::kCurrent : Progress::kStep;
  }

  // The shards begin one after another, because serving all at once delays the primary's clients.
  Result<std::vector<Staging>> stage_up_to(const shard::Cut& cut, bool hurries) {
    std::vector<int64_t> turns;
    int64_t changed = 0;
    for (uint32_t number = 0; number < shards_.size(); ++number)
      turns.push_back(
          cut.shards[number].newest > shards_[number]->progress().cursor.index ? changed++ : 0);
    const uint64_t mebibytes = (cut.written - std::min(cut.written, s_.site.moment.written)) >> 20U;
    const Duration spread =
        hurries ? Duration(0)
                : std::min(c_.settings.cut_interval * 2 / 3,
                           kSpreadPerMebibyte *
                               static_cast<int64_t>(std::min<uint64_t>(mebibytes, UINT16_MAX)));
    const Instant began = c_.runtime.clock().now();
    std::vector<Staging> out(shards_.size());
    const auto stage = [&](uint32_t number) -> Status {
      if (spread != Duration(0) && turns[number] > 0)
        DRUMLIN_TRY(c_.runtime.sleep_until(began + (spread * turns[number] / changed), &s_.ended));
      DRUMLIN_ASSIGN(const bool exact, shards_[number]->stage_up_to(cut));
      out[number] = {exact, shards_[number]->progress()};
      return {};
    };
    DRUMLIN_TRY(c_.each_shard(stage));
    return out;
  }

  Result<OfferedCut> ask_for_cut() {
    const shard::Cut& published = s_.site.cut;
    const bool has_moment = s_.site.moment.exists() && published.shards.size() == shards_.size();
    NextCut request{s_.site.record.epoch, c_.local.shard_level(0), {}, {}, 0, {}, !has_moment};
    if (has_moment) {
      request.published = s_.site.moment.time;
      if (!confirmed_) request.cut = published;
      // A shard may have lost rows, or be ahead of the cut.
      if (std::ranges::none_of(shards_, &ShardCopier::has_staged) && in_step_)
        request.fingerprint = fingerprint_of(published);
      for (uint32_t number = 0; number < shards_.size(); ++number) {
        const uint64_t horizon = shards_[number]->progress().horizon.index;
        if (horizon > published.shards[number].at.index)
          request.horizons.push_back({number, horizon});
      }
    }
    DRUMLIN_ASSIGN(OfferedCut offer, s_.link.ask(std::move(request)));
    confirmed_ = has_moment;
    if (offer.cut.shards.empty() && !has_moment)
      return Status(Code::kCorrupt, "a malformed answer of the primary");
    in_step_ = in_step_ && offer.cut.shards.empty();
    return offer;
  }

  // Returns whether all shards are compared. Their differences are known after the next
  // publication.
  Result<bool> verify_for_a_while() {
    if (verified_to_.empty() || s_.site.record.step == SiteStep::kSwitching) return false;
    const Instant end = after(c_.runtime.clock(), kVerifyTurn);
    const auto verify = [&](uint32_t number) -> Status {
      while (verified_to_[number] && c_.runtime.clock().now() < end)
        DRUMLIN_TRY(shards_[number]->verify_page(verified_to_[number], report_.verification.items));
      return {};
    };
    DRUMLIN_TRY(c_.each_shard(verify));
    return std::ranges::none_of(verified_to_, [](const auto& name) { return name.has_value(); });
  }

  Status publish(StagedCut staged, WallTime local) {
    DRUMLIN_TRY(s_.change(begin_publication(s_.site, std::move(staged), c_.latest(), local)));
    if (!s_.site.moment.publishing) return {};
    c_.runtime.probe("site.cut_recorded");
    confirmed_ = false;
    in_step_ = true;
    return complete_publication();
  }

  Status complete_publication() {
    if (!s_.site.moment.publishing) return {};
    const bool is_first = !s_.site.moment.exists();
    DRUMLIN_TRY(c_.each_shard([&](uint32_t number) {
      return shards_[number]->publish(/*quiet=*/is_first, report_.verification);
    }));
    const shard::Cut& cut = s_.site.cut;
    shard::SiteMoment moment = end_publication(s_.site);
    if (is_first && s_.site.record.step != SiteStep::kDetaching) {
      // The primary obeys `max_lag` only once it knows of a moment, so it must before a promotion.
      const NextCut confirm{s_.site.record.epoch, c_.local.shard_level(0), cut.time, cut, 0, {}};
      DRUMLIN_TRY(s_.link.ask(confirm).status());
      moment.published = c_.latest();  // a node of the primary may have missed it for `max_lag`
      c_.observer.log.info("site", "the standby has a complete copy");
    }
    c_.runtime.probe("site.published");
    if (report_.comparing == 0) return s_.change({.moment = moment});
    report_.comparing = 0;
    report_.received += s_.link.take_received();  // `site follow` prints it when the copy ends
    return s_.change({.moment = moment, .report = report_});
  }

  // Also finds a link that has died silently, on which the transfers might wait for minutes.
  void report_until_end() {
    do {
      const auto feed = s_.link.ask(GetReport{s_.site.record.epoch}, kShortRequestTime);
      if (s_.ended.cancelled()) return;
      if (feed.ok()) report_.feed = *feed;
      if (feed.is(Code::kUnavailable) && ++silences_ > 1) s_.link.interrupt();
      if (feed.ok()) silences_ = 0;
      report_.other_keys = report_.feed.time != WallTime() && report_.feed.ring != c_.settings.ring;
      report_.received += s_.link.take_received();
      report_.comparing = static_cast<uint32_t>(std::ranges::count_if(
          shards_, [](const auto& each) { return each->progress().scan.has_value(); }));
      shard::SiteReport shown = report_;
      if (!feed.ok()) shown.problem = feed.status().message();
      // A cycle that takes hours has got past its last problem.
      if (feed.ok() && report_.received > s_.site.report.received + kProgressBytes)
        shown.problem = report_.problem = {};
      c_.change(s_.site, {.report = std::move(shown), .contact = feed.ok()}).ignore();
    } while (s_.wait_for(kReportEvery));
  }

  Status take_over() {
    DRUMLIN_TRY(complete_publication());
    const shard::SiteRecord& record = s_.site.record;
    const bool promotes = record.step == SiteStep::kPromoting;
    if (promotes && !s_.site.moment.exists()) {
      give_up("a shard of the standby has lost data");
      return {};
    }
    if (promotes && record.max_lag != Duration(0) &&
        !s_.wait_for(wait_before_promotion(s_.site, c_.earliest())))
      return {};
    DRUMLIN_TRY(c_.each_shard([&](uint32_t number) { return shards_[number]->drop_staged(); }));
    report_.problem = promotes ? "" : withdraw();
    report_.comparing = 0;
    report_.other_keys = report_.other_history = false;
    if (promotes) c_.runtime.probe("site.promoted");
    c_.observer.log.warn("site", "this cluster is no standby any more, and takes writes",
                         {{"epoch", record.epoch + 1}});
    ChangeSite change = end_following(s_.site, c_.draw_owner());
    change.report = report_;
    return s_.change(std::move(change));
  }

  // Returns what the operator must know. A primary that refuses has no standby already.
  std::string withdraw() {
    const Status told = s_.link.ask(Withdraw{s_.site.record.epoch}, kShortRequestTime).status();
    if (!told.is(Code::kUnavailable)) return {};
    return std::string("the former primary was not told, and ") +
           (s_.site.record.max_lag == Duration(0) ? "keeps its changes" : "takes no writes") +
           " until `drumlin admin site detach` runs there: " + told.message();
  }

  static constexpr uint64_t kProgressBytes = uint64_t{4} << 20U;

  Session& s_;
  Context& c_;
  BodyCopier bodies_;
  std::vector<std::unique_ptr<ShardCopier>> shards_;
  shard::SiteReport report_;
  bool confirmed_ = false;  // the primary knows the published cut
  bool in_step_ = false;    // this session has published it, and has staged nothing since
  std::optional<std::set<uint64_t>> checked_tiers_;  // no body needs a tier with another id
  uint32_t silences_ = 0;
  // While `site verify` runs: the name up to which each shard is compared; nullopt: all of it.
  std::vector<std::optional<std::string>> verified_to_;
};

}  // namespace

Status run_standby(Session& s) {
  const auto standby = std::make_shared<Standby>(s);
  s.work = standby;
  return standby->run();
}

}  // namespace drumlin::site
