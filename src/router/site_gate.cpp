#include "router/site_gate.h"

#include <algorithm>
#include <utility>

#include "base/format/archive.h"
#include "router/ask_shard.h"

namespace drumlin::router {
namespace {

using shard::SiteRole;

constexpr Duration kSiteLookEvery = 1s;
constexpr Duration kSiteQueryTime = 3s;
constexpr Duration kPublicationPoll = 4ms;

}  // namespace

std::string addresses_of_peer(const shard::SiteRecord& record) {
  std::string out;
  for (const std::string& url : record.peer)
    out += (out.empty() ? "" : " or ") + url;
  // A directory from before the pairing is fenced without learning the address.
  return out.empty() ? "an address that this cluster does not know" : out;
}

SiteGate::SiteGate(Runtime& runtime, ShardClient& shards, const replica::LocalReplicas& local,
                   std::function<void()> on_new_contents)
    : runtime_(runtime),
      shards_(shards),
      local_(local),
      on_new_contents_(std::move(on_new_contents)),
      on_end_(runtime.scheduler(), runtime.clock()) {}

// A node without replicas cannot know, and asks if its cluster is new enough.
bool SiteGate::has_site() const {
  bool holds_any = false;
  for (uint32_t shard = 0; shard < shards_.shards(); ++shard) {
    if (!local_.holds(shard)) continue;
    if (local_.site(shard).revision != 0) return true;
    holds_any = true;
  }
  return known_.record.revision != 0 || shards_.standby_answers() != 0 || is_outdated() ||
         (!holds_any && local_.level_of(shards_.leader(0)) >= shard::kSites);
}

void SiteGate::run(Cancellation& stop) {
  do {
    if (!unread_ && !has_site()) continue;
    read(after(runtime_.clock(), kSiteQueryTime)).status().ignore();
  } while (runtime_.sleep_for(kSiteLookEvery, &stop).ok());
}

void SiteGate::query(Instant deadline) {
  const uint64_t number = ++begun_;
  const uint64_t standby_answers = shards_.standby_answers();
  const Instant asked_at = runtime_.clock().now();
  const auto ask = [&]() -> Result<shard::SiteView> {
    if (local_.level_of(shards_.leader(0)).value_or(shard::kSites) < shard::kSites && !has_site())
      return Status(Code::kUnsupported, "the leader of shard 0 does not know of sites");
    DRUMLIN_ASSIGN(const std::string bytes, ask_shard(shards_, 0, shard::GetSite{}, deadline));
    return decode_value<shard::SiteView>(bytes, "role of the site");
  };
  Result<shard::SiteView> view = ask();
  failure_ = view.status();
  if (view.is(Code::kUnsupported)) unread_ = false;  // an earlier release has no second site
  if (view.ok()) {
    const auto contents = [](const shard::SiteView& of) {
      return std::pair(of.record.fill, of.moment.exists() || of.record.role != SiteRole::kStandby);
    };
    const bool changed = contents(*view) != contents(known_);
    if (view->moment.time != known_.moment.time) moment_at_ = instant_of(view->moment);
    known_ = std::move(*view);
    standby_answers_ = standby_answers;
    asked_at_ = asked_at;
    answered_ = number;
    unread_ = false;
    if (changed) on_new_contents_();
  }
  publish();
  ended_ = number;
  on_end_.notify_all();
}

void SiteGate::publish() {
  const bool open = !unread_ && !known_.record.follows() && known_.record.max_lag == Duration(0) &&
                    refusal(SiteUse::kWrite).ok();
  published_.set(
      {open ? standby_answers_ : UINT64_MAX, known_.record.revision, known_.record.follows()});
}

std::optional<uint64_t> SiteGate::open_stamp() const {
  const uint64_t answers = shards_.standby_answers();
  const Published known = published_.get();
  const bool open = answers == known.open_at && shards_.site_revision() <= known.revision;
  return open ? std::optional(answers) : std::nullopt;
}

// A query in progress may have begun before the caller's last step.
Result<shard::SiteView> SiteGate::read(Instant deadline) {
  const uint64_t needed = begun_ + 1;
  while (answered_ < needed) {
    if (begun_ == ended_) {
      query(deadline);
      if (answered_ >= needed) break;
      return failure_.is(Code::kUnsupported) ? failure_
                                             : Status(Code::kUnavailable, failure_.message());
    } else if (on_end_.wait(deadline) != Wake::kNotified) {
      return Status(Code::kUnavailable, "shard 0 did not tell the role of this site in time");
    }
  }
  return known_;
}

bool SiteGate::in_doubt() const {
  return unread_ || known_.record.follows() || shards_.standby_answers() != standby_answers_;
}

// Whether a shard has applied a write under a later record than the known one.
bool SiteGate::is_outdated() const {
  return shards_.site_revision() > known_.record.revision;
}

// Taken once for each moment, so that no later step of the clocks makes it younger.
std::optional<Instant> SiteGate::instant_of(const shard::SiteMoment& moment) const {
  const replica::TimeRange time = local_.time_range(runtime_.clock());
  // A node that starts after a step back cannot tell for how long it was stopped.
  if (unread_ && time.earliest != time.latest) return std::nullopt;
  const Duration age = time.latest - moment.time;
  if (age < -replica::TimeBounds::kSmallStep) return std::nullopt;
  return runtime_.clock().now() - std::max(age, Duration(0));
}

// Whether the standby may have been promoted by now. It waits for `max_lag` after it has confirmed
// a moment, and it may have confirmed its first one just after the query of `known_` began.
bool SiteGate::exceeds_max_lag() const {
  const Duration max_lag = known_.record.max_lag;
  if (max_lag == Duration(0)) return false;
  if (!known_.moment.exists()) return runtime_.clock().now() - asked_at_ > max_lag;
  if (!moment_at_ || runtime_.clock().now() - *moment_at_ > max_lag) return true;
  // The monotonic clock may stand still while the machine is suspended.
  return local_.time_range(runtime_.clock()).latest - known_.moment.time > max_lag;
}

Status SiteGate::refusal(SiteUse use) const {
  const shard::SiteRecord& record = known_.record;
  if (use == SiteUse::kRevoke) {
    if (record.role == SiteRole::kFenced) return {};
    use = SiteUse::kWrite;
  }
  if (record.role == SiteRole::kStandby) {
    return {Code::kReadOnly,
            std::string("this cluster is a standby, and ") +
                (use == SiteUse::kWrite ? "takes no writes" : "serves no changes or backups") +
                ": use its primary, whose API is at " + addresses_of_peer(record)};
  }
  if (use != SiteUse::kWrite) return {};
  if (record.role == SiteRole::kFenced) {
    return {Code::kReadOnly,
            "this cluster takes no writes, because its standby was promoted: use the new primary, "
            "whose API is at " +
                addresses_of_peer(record)};
  }
  if (record.role == SiteRole::kFrozen)
    return {Code::kUnavailable, "the sites are changing their roles: try again in a few seconds"};
  if (record.role != SiteRole::kPrimary || !exceeds_max_lag()) return {};
  return {Code::kUnavailable,
          "the standby is further behind than --max-lag allows: repair it, or run `drumlin admin "
          "site detach` here"};
}

Status SiteGate::Passage::begin() {
  if (use_ == SiteUse::kRead) return begin_read();
  if (!gate_.unread_ && !gate_.is_outdated() && gate_.refusal(use_).ok()) return {};
  const Status read = gate_.read(call_.deadline).status();  // the role may have changed just now
  if (!read.is(Code::kUnsupported)) DRUMLIN_TRY(read);
  return gate_.refusal(use_);
}

Status SiteGate::Passage::begin_read() {
  // The requests within an attempt that is repeated have stored its moment.
  if (moment_ && call_.as_of != nullptr) *call_.as_of = {};
  moment_.reset();
  while (gate_.in_doubt()) {
    const auto read = gate_.read(call_.deadline);
    if (read.is(Code::kUnsupported)) break;
    DRUMLIN_ASSIGN(const shard::SiteView site, read);
    if (!site.record.follows()) break;
    if (!site.moment.exists()) {
      return {Code::kUnavailable,
              "this standby has no complete copy of its primary yet: see `drumlin admin site "
              "status`"};
    }
    if (!site.moment.publishing) {
      moment_ = site.moment;
      return {};
    }
    gate_.runtime_.probe("site.read_waited");
    if (after(gate_.runtime_.clock(), kPublicationPoll) >= call_.deadline)
      return {Code::kUnavailable, "the standby is applying many changes of its primary"};
    DRUMLIN_TRY(gate_.runtime_.sleep_for(kPublicationPoll));
  }
  standby_answers_ = gate_.shards_.standby_answers();
  return {};
}

// The standby may have been promoted while the write took its time.
Status SiteGate::Passage::end_write() {
  const auto is_late = [this] {
    const shard::SiteRecord& record = gate_.known_.record;
    if (record.role == SiteRole::kFenced) return record.max_lag != Duration(0);
    return shard::keeps_feed(record.role) && gate_.exceeds_max_lag();
  };
  if (!gate_.is_outdated() && !is_late()) return {};
  if (const Status read = gate_.read(call_.deadline).status(); !read.ok())
    return {Code::kOutcomeUnknown, read.message()};
  if (!is_late()) return {};
  gate_.runtime_.probe("site.write_too_late");
  return {Code::kOutcomeUnknown,
          "the standby fell further behind than --max-lag allows while the write was made"};
}

Status SiteGate::Passage::end(const Status& result) {
  if (result.is(Code::kReadOnly)) {
    DRUMLIN_TRY(gate_.read(call_.deadline).status());
    DRUMLIN_TRY(gate_.refusal(SiteUse::kWrite));
    return {Code::kUnavailable, "the sites have just changed their roles: try again"};
  }
  const SiteRole role = gate_.known_.record.role;
  const bool writes =
      use_ == SiteUse::kWrite || (use_ == SiteUse::kRevoke && role != SiteRole::kFenced);
  if (writes && result.ok()) return end_write();
  if (use_ != SiteUse::kRead) return {};
  if (!moment_ && role == SiteRole::kFenced &&
      gate_.shards_.standby_answers() == standby_answers_) {
    // It lacks whatever the new primary has written.
    gate_.runtime_.probe("site.fenced_read");
    // A site that is sure of no moment names the earliest, so that it does not look current.
    if (call_.as_of != nullptr)
      *call_.as_of = std::max(gate_.known_.moment.local, WallTime(Duration(1)));
    return {};
  }
  if (!moment_) {
    // An answer that names a moment must show nothing later.
    const bool names_moment = call_.as_of != nullptr && *call_.as_of != WallTime();
    if (gate_.shards_.standby_answers() == standby_answers_ && !names_moment) return {};
    return {Code::kUnavailable, "the role of this site is changing: try again"};
  }
  DRUMLIN_ASSIGN(const shard::SiteView site, gate_.read(call_.deadline));
  if (site.moment.serial != moment_->serial || !site.record.follows()) {
    gate_.runtime_.probe("site.read_repeated");
    return Status(Code::kWouldBlock);
  }
  // One cut can bring a revocation together with what was written long after it.
  const uint64_t rights = call_.access.who.table_version;
  if (rights != 0 && site.users_version != 0 && rights != site.users_version) {
    gate_.runtime_.probe("site.rights_outdated");
    return {Code::kUnavailable, "users or their rights have just changed: try again"};
  }
  if (call_.as_of != nullptr) *call_.as_of = moment_->time;
  return {};
}

}  // namespace drumlin::router
