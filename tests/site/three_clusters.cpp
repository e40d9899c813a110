#include "tests/site/three_clusters.h"

#include <algorithm>
#include <utility>

namespace drumlin::site::test {
namespace {

using shard::SiteRole;
using shard::SiteStep;

shard::Cut some_cut() {
  return {WallTime() + 1s, {{}}};
}

size_t cluster_at(const std::vector<std::string>& urls) {
  return static_cast<size_t>(urls.at(0).at(0) - 'A');
}

}  // namespace

ThreeClusters::ThreeClusters(bool with_copy) {
  clusters_[0].has_data = true;
  if (with_copy) copy_directory(0);
  follow(1, 0, Answer::kArrives);
  drive(1, Answer::kArrives);
}

bool ThreeClusters::takes_writes(size_t cluster) const {
  return clusters_.at(cluster).has_data && shard::takes_writes(record(cluster).role);
}

std::vector<std::string> ThreeClusters::pairs_of(size_t cluster) const {
  std::vector<std::string> out;
  if (!record(cluster).key.empty()) out.push_back(record(cluster).pair);
  for (const shard::FormerSite& former : site(cluster).formers.each)
    out.push_back(former.pair);
  return out;
}

std::optional<size_t> ThreeClusters::address_in(size_t cluster, const std::string& pair) const {
  const shard::FormerSite* const former = find_former(site(cluster), pair);
  if (former == nullptr && !is_partner(record(cluster), pair)) return std::nullopt;
  const std::vector<std::string>& urls = former != nullptr ? former->peer : record(cluster).peer;
  return urls.empty() ? std::nullopt : std::optional(cluster_at(urls));
}

bool ThreeClusters::has_address_of(size_t cluster, size_t other) const {
  return std::ranges::any_of(pairs_of(cluster), [&](const std::string& pair) {
    return address_in(cluster, pair) == other;
  });
}

bool ThreeClusters::was_detached(size_t cluster) const {
  const shard::SiteRecord& own = record(cluster);
  if (own.role != SiteRole::kStandby) return false;
  const SiteView& primary = site(cluster_at(own.peer));
  const shard::FormerSite* const former = find_former(primary, own.pair);
  return former != nullptr && !former->superseded;
}

const shard::SiteRecord& ThreeClusters::primary_of(size_t standby) const {
  return record(cluster_at(record(standby).peer));
}

void ThreeClusters::store(size_t cluster, std::optional<ChangeSite> change) {
  if (change) apply_change(clusters_.at(cluster).site, std::move(*change));
}

// As good as a random number, because each fork has a higher epoch or another owner before it,
// unless an older directory repeats it.
uint64_t ThreeClusters::new_owner(size_t cluster) const {
  constexpr uint64_t kBase = 32;
  const size_t drawn = cluster + 1 + (went_back_ ? kCount : 0);
  return (((record(cluster).owner * kBase) + record(cluster).epoch) * kBase) + drawn;
}

std::optional<size_t> ThreeClusters::partner_of(size_t cluster) const {
  const shard::SiteRecord& own = record(cluster);
  const std::optional<size_t> other = address_in(cluster, own.pair);
  return other && !own.key.empty() && record(*other).key == own.key ? other : std::nullopt;
}

std::optional<Enrolled> ThreeClusters::ask_to_enrol(size_t cluster, size_t primary,
                                                    const Enrol& request) {
  const std::string& pair = record(cluster).pair;
  if (!clusters_.at(primary).has_data || !check_takes_standby(site(primary), pair).ok() ||
      !check_enrolment(site(primary), pair, request).ok()) {
    return std::nullopt;
  }
  Enrolled out = answer_to_enrolment(site(primary), pair, name(primary));
  if (!request.dry_run) store(primary, accept_standby(site(primary), pair, pair, request, out));
  return out;
}

// As site/follow.cpp, with --discard-lost.
void ThreeClusters::follow(size_t cluster, size_t primary, Answer answer) {
  const shard::SiteRecord& own = record(cluster);
  if (own.role == SiteRole::kFrozen || (own.follows() && own.step != SiteStep::kNone)) return;
  Enrol request;
  request.has_data = clusters_.at(cluster).has_data;
  request.refills = own.role != SiteRole::kStandby;
  request.own = {name(cluster)};
  if (request.has_data) request.formers = site(cluster).formers;
  request.pairings = own.pairings;
  request.partner = own.peer;
  request.epoch = own.epoch;
  if (!request.has_data) {
    store(cluster, begin_enrolment(site(cluster), {name(primary)}, name(primary) + name(cluster)));
  } else if (shard::takes_writes(own.role)) {
    request.dry_run = true;
    const auto other = own.pair.empty() ? std::nullopt : ask_to_enrol(cluster, primary, request);
    if (!other || other->epoch <= own.epoch || other->kept.shards.empty()) return;
    store(cluster, fence(site(cluster), other->epoch, other->kept));
    request.dry_run = false;
    request.epoch = own.epoch;
  }
  const auto enrolled = ask_to_enrol(cluster, primary, request);
  if (!enrolled || answer == Answer::kIsLost) {
    if (!request.has_data) store(cluster, thaw(site(cluster)));
    return;
  }
  shard::SiteRecord linked = own;
  linked.key = own.pair;
  linked.peer = {name(primary)};
  store(cluster, become_standby(site(cluster), std::move(linked), request, *enrolled));
  clusters_.at(cluster).has_data = true;
}

void ThreeClusters::command(size_t cluster, Result<ChangeSite> (*decide)(const SiteView&)) {
  if (auto change = decide(site(cluster)); change.ok()) store(cluster, std::move(*change));
}

void ThreeClusters::detach(size_t cluster) {
  auto change = site::detach(site(cluster), new_owner(cluster));
  if (change.ok()) store(cluster, std::move(*change));
}

void ThreeClusters::drive(size_t cluster, Answer answer) {
  const shard::SiteRecord& own = record(cluster);
  if (own.step == SiteStep::kPromoting || own.step == SiteStep::kDetaching)
    return take_over(cluster, answer);
  if (own.step == SiteStep::kYielding) return ask_to_yield(cluster, answer);
  if (own.role == SiteRole::kStandby) return follow_cycle(cluster, answer);
  const std::optional<size_t> other = partner_of(cluster);
  if (own.step != SiteStep::kFencing || !other) return;
  auto obeyed = obey_promotion(site(*other), {own.epoch, some_cut()});
  if (!obeyed.ok()) return;
  store(*other, std::move(*obeyed));
  if (answer == Answer::kArrives) store(cluster, end_fencing(site(cluster)));
}

void ThreeClusters::follow_cycle(size_t cluster, Answer answer) {
  const shard::SiteRecord& own = record(cluster);
  const std::optional<size_t> other = partner_of(cluster);
  if (!other || !check_is_primary(record(*other), own.epoch).ok()) return;
  if (own.step != SiteStep::kSwitching)
    return store(cluster, {{.moment = shard::SiteMoment{some_cut().time}, .cut = some_cut()}});
  auto frozen = freeze(site(*other), {own.epoch, own.attempt, own.pairings});
  if (!frozen.ok()) return;
  store(*other, std::move(*frozen));
  if (answer == Answer::kArrives) store(cluster, begin_yield(site(cluster)));
}

void ThreeClusters::ask_to_yield(size_t cluster, Answer answer) {
  const shard::SiteRecord& own = record(cluster);
  const std::optional<size_t> other = partner_of(cluster);
  if (!other) return store(cluster, give_up_step(site(cluster), {}));
  auto yielded = step_down(site(*other), {own.epoch, own.attempt, some_cut()}, {});
  if (yielded.ok()) store(*other, std::move(*yielded));
  if (answer == Answer::kIsLost || yielded.is(Code::kUnavailable)) return;
  store(cluster,
        yielded.ok() ? end_switch(site(cluster), some_cut()) : give_up_step(site(cluster), {}));
}

// A standby detaches itself even if its primary does not answer. So here kIsLost means that the
// primary never gets the request.
void ThreeClusters::take_over(size_t cluster, Answer answer) {
  const shard::SiteRecord& own = record(cluster);
  const std::optional<size_t> other = partner_of(cluster);
  if (own.step == SiteStep::kDetaching && answer == Answer::kArrives && other &&
      check_is_primary(record(*other), own.epoch).ok()) {
    store(*other, forget_partner(site(*other), new_owner(*other)));
  }
  was_promoted_ = was_promoted_ || own.step == SiteStep::kPromoting;
  store(cluster, end_following(site(cluster), new_owner(cluster)));
}

void ThreeClusters::time_out(size_t cluster) {
  const shard::SiteRecord& own = record(cluster);
  if (own.step != SiteStep::kSwitching) return;
  store(cluster, own.follows() ? give_up_step(site(cluster), {}) : thaw(site(cluster)));
}

// As site/greetings.cpp.
void ThreeClusters::greet(size_t cluster, const std::string& pair, Answer answer) {
  const std::optional<size_t> other = address_in(cluster, pair);
  if (!other || other == cluster) return;
  if (!is_partner(record(cluster), pair) && !takes_writes(cluster)) return;
  const auto tell = [&](size_t from, size_t to, bool just_fenced) {
    Standing standing = standing_of(site(from), pair, name(from));
    standing.just_fenced = just_fenced;
    if (!accepts_greeting(site(to), pair, name(to), standing)) return false;
    store(to, react(site(to), pair, pair, name(to), standing, new_owner(to)));
    return true;
  };
  const bool took_writes = shard::takes_writes(record(*other).role);
  if (tell(cluster, *other, false) && answer == Answer::kArrives)
    tell(*other, cluster, took_writes && record(*other).role == SiteRole::kFenced);
}

void ThreeClusters::start_from_copy() {
  if (!copy_) return;
  clusters_.at(copy_->first) = std::move(copy_->second);
  copy_.reset();
  went_back_ = true;
}

void ThreeClusters::add_to_fingerprint(const Cluster& cluster, std::string& out) {
  shard::SiteRecord record = cluster.site.record;
  record.fill = record.takeovers = 0;
  record.partner_fenced = false;
  record.failure.clear();
  shard::FormerSites formers = cluster.site.formers;
  for (shard::FormerSite& former : formers.each)
    former.fenced = false;
  out += encode_value(record) + encode_value(formers);
  for (const bool flag : {cluster.has_data, cluster.site.moment.exists(),
                          cluster.site.cut.shards.empty(), cluster.site.report.problem.empty()})
    out += flag ? '1' : '0';
}

std::string ThreeClusters::fingerprint() const {
  std::string out = went_back_ ? "back" : was_promoted_ ? "promoted" : "";
  for (const Cluster& cluster : clusters_)
    add_to_fingerprint(cluster, out);
  if (!copy_) return out;
  out += name(copy_->first);
  add_to_fingerprint(copy_->second, out);
  return out;
}

}  // namespace drumlin::site::test
