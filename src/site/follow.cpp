#include "site/follow.h"

#include <algorithm>
#include "base/hash/digest.h"
#include "shard/users/whole_table.h"
#include "site/figures.h"
#include "site/link.h"
#include "site/lost.h"
#include "site/roles.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;
using shard::SiteStep;

constexpr size_t kMaxUrls = 16;
constexpr size_t kMaxUrlBytes = 300;
constexpr Duration kSmallestMaxLag = 5s;  // a few cycles, or one election
constexpr size_t kPairBytes = 16;

bool is_this_machine(const std::string& host) {
  return host == "localhost" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

// Returns them as they are stored. `local` is set if one is an address of this machine.
Result<std::vector<std::string>> checked_urls(const std::vector<std::string>& texts,
                                              bool plain_http, bool& local) {
  if (texts.size() > kMaxUrls) return Status(Code::kInvalidArgument, "a site has at most 16 URLs");
  std::vector<std::string> out;
  for (const std::string& text : texts) {
    DRUMLIN_ASSIGN(const http::Url url, parse_site_url(text.size() > kMaxUrlBytes ? "" : text));
    const bool here = is_this_machine(url.endpoint.host);
    local = local || here;
    if (!url.https && !here && !plain_http) {
      return Status(Code::kInvalidArgument,
                    url.origin() +
                        " would carry all data and all users' secrets in clear: use https, or "
                        "--plain-http on a network that encrypts by itself");
    }
    out.push_back(url.origin());
  }
  return out;
}

Status check_empty(const Context& c) {
  DRUMLIN_ASSIGN(const auto buckets,
                 router::ask_shard(c.shards, 0, shard::ListBuckets{{}, {}, 1, {}}, c.deadline()));
  DRUMLIN_ASSIGN(const auto listed, shard::decode_list_buckets_reply(buckets));
  DRUMLIN_ASSIGN(const auto users,
                 router::ask_shard(c.shards, 0, shard::kGetWholeTable, c.deadline()));
  DRUMLIN_ASSIGN(const auto table, shard::decode_get_users_reply(users));
  const bool has_users = (table.users && !table.users->empty()) || !table.policies.empty() ||
                         !table.groups.empty() || !table.tenants.empty() || !table.entities.empty();
  if (listed.records.empty() && !has_users) return {};
  return {Code::kFailedPrecondition,
          std::string("this cluster has ") +
              (listed.records.empty() ? "users, groups, policies or tenants"
                                      : "buckets or namespaces") +
              ", which following would delete: a new standby must be an empty cluster"};
}

class Follower {
 public:
  Follower(Context& c, const Follow& request) : c_(c), request_(request) {}

  Status run() {
    DRUMLIN_TRY(check_request());
    DRUMLIN_ASSIGN(site_, c_.read_site());
    const shard::SiteRecord& record = site_.record;
    if (record.role == SiteRole::kFrozen ||
        (record.role == SiteRole::kStandby && record.step != SiteStep::kNone)) {
      return {Code::kFailedPrecondition, "a change of roles is in progress: wait for its end"};
    }
    if (record.role == SiteRole::kStandby)
      return enrol(/*has_data=*/true, request_.discard_lost && site_.report.other_history);
    if (record.role == SiteRole::kFenced) return fail_back();
    const Status empty = check_empty(c_);
    if (empty.ok() && record.role == SiteRole::kAlone && record.step == SiteStep::kNone)
      return begin();
    if (!empty.is(Code::kFailedPrecondition)) DRUMLIN_TRY(empty);
    // It may be a former primary that has not heard of the promotion.
    if (record.epoch != 0 && !record.pair.empty()) {
      DRUMLIN_ASSIGN(const Enrolled other,
                     ask(request_of(/*has_data=*/true, false, /*dry_run=*/true)));
      if (other.epoch > record.epoch) {
        if (other.kept.shards.size() != c_.shards.shards()) {
          return {Code::kFailedPrecondition,
                  "the other site does not know which moment it has kept"};
        }
        DRUMLIN_TRY(c_.change_role(site_, fence(site_, other.epoch, other.kept)));
        return fail_back();
      }
    }
    if (record.role == SiteRole::kAlone && !empty.ok()) return empty;
    return {Code::kFailedPrecondition,
            "this cluster is a primary: run the command at the other site, or `drumlin admin site "
            "detach` here"};
  }

 private:
  Status check_request() {
    if (request_.primary.empty())
      return {Code::kInvalidArgument, "name the URL of the primary's API"};
    bool primary_is_local = false;
    bool own_is_local = false;
    DRUMLIN_ASSIGN(primary_, checked_urls(request_.primary, request_.plain_http, primary_is_local));
    DRUMLIN_ASSIGN(own_, checked_urls(request_.own, request_.plain_http, own_is_local));
    if (std::ranges::find_first_of(own_, primary_) != own_.end())
      return {Code::kInvalidArgument,
              "this is the cluster itself: URL names the primary, and --own-url the standby"};
    if (own_is_local && !primary_is_local) {
      return {Code::kInvalidArgument,
              "the primary cannot reach this cluster at " + own_.front() +
                  ", which it must after a switch: name its address with --own-url"};
    }
    const Duration max_lag = request_.max_lag.value_or(Duration(0));
    if (max_lag != Duration(0) && max_lag < kSmallestMaxLag)
      return {Code::kInvalidArgument, "--max-lag is at least 5s, or 0 for no limit"};
    return {};
  }

  // The cluster is frozen first, so that no write arrives between the check and the copying.
  Status begin() {
    const std::string pair = hex(c_.runtime.secure_bytes(kPairBytes));
    DRUMLIN_TRY(c_.change(site_, begin_enrolment(site_, primary_, pair)));
    // A cluster that has just started may have got its feature level only for that change.
    site_.level = std::max(site_.level, c_.local.level_of(c_.origin.node).value_or(0));
    Status done = c_.settle(site_);
    if (done.ok()) done = check_empty(c_);
    if (done.ok()) done = enrol(/*has_data=*/false, /*refills=*/true);
    if (done.ok()) return {};
    // If this fails, the leader of shard 0 does it later.
    if (site_.record.step == SiteStep::kEnrolling) c_.change_role(site_, thaw(site_)).ignore();
    return done;
  }

  Status fail_back() {
    if (!request_.discard_lost) {
      DRUMLIN_ASSIGN(const schema::LostChanges lost, list_lost(c_, site_, {}, 1));
      if (!lost.changes.empty() || !lost.complete) {
        return {Code::kFailedPrecondition,
                "this cluster has changes that the new primary lacks. List them with `drumlin "
                "admin site lost`, copy what you need, and repeat this command with "
                "--discard-lost"};
      }
      kept_ = site_.cut;
    } else {
      // Only a site that takes this one as its standby is told of its keys.
      DRUMLIN_TRY(ask(request_of(/*has_data=*/true, /*refills=*/true, /*dry_run=*/true)).status());
      Link successor(c_, with_link());
      DRUMLIN_TRY(report_lost_keys(c_, site_, successor));
    }
    return enrol(/*has_data=*/true, /*refills=*/true);
  }

  shard::SiteRecord with_link() const {
    shard::SiteRecord record = site_.record;
    record.peer = primary_;
    record.key = link_key(c_.settings.root_secrets.front(), record.pair);
    record.max_lag = request_.max_lag.value_or(record.max_lag);
    record.bytes_per_s = request_.bytes_per_s.value_or(record.bytes_per_s);
    return record;
  }

  Enrol request_of(bool has_data, bool refills, bool dry_run) const {
    const shard::SiteRecord record = with_link();
    const Duration lag =
        refills ? Duration(0) : figures_of(site_, c_.now()).lag.value_or(Duration(0));
    return {dry_run,
            has_data,
            refills,
            record.epoch,
            c_.shards.shards(),
            site_.level,
            c_.settings.ring,
            own_,
            record.max_lag,
            lag,
            kept_,
            site_.record.peer,
            has_data && !dry_run ? site_.formers : shard::FormerSites(),
            record.pairings};
  }

  Result<Enrolled> ask(const Enrol& request) const {
    auto answer = Link(c_, with_link()).ask(request);
    if (answer.ok()) return answer;
    if (answer.is(Code::kUnavailable)) {
      return Status(Code::kUnavailable, answer.status().message() +
                                            ". Check the URL and its scheme; a private issuer of "
                                            "the primary's certificate belongs in site.ca_file");
    }
    return Status(Code::kFailedPrecondition, "cannot follow " + answer.status().message());
  }

  Status enrol(bool has_data, bool refills) {
    const Enrol request = request_of(has_data, refills, /*dry_run=*/false);
    // If the answer is lost, the primary may obey the longer limit, and a promotion must too.
    if (site_.record.max_lag != Duration(0) && request.max_lag > site_.record.max_lag) {
      shard::SiteRecord record = site_.record;
      record.max_lag = request.max_lag;
      DRUMLIN_TRY(c_.change_record(site_, std::move(record)));
    }
    DRUMLIN_ASSIGN(const Enrolled primary, ask(request));
    // A shard that is still frozen would take its horizon for an entry that it has copied.
    if (!primary.horizons.empty()) {
      DRUMLIN_TRY(c_.each_shard([&](uint32_t number) -> Status {
        DRUMLIN_ASSIGN(const auto view,
                       c_.ask<shard::ShardSiteView>(number, shard::GetShardSite{}));
        if (view.site.role != SiteRole::kFrozen) return {};
        return {Code::kUnavailable, "a change of roles is in progress: try again"};
      }));
    }
    // The driver takes a new revision whenever it starts, and the primary has already agreed.
    const shard::SiteRecord before = site_.record;
    DRUMLIN_ASSIGN(site_, c_.read_site());
    if (site_.record.role != before.role || site_.record.step != before.step)
      return {Code::kUnavailable, "the role of this site has changed meanwhile: try again"};
    DRUMLIN_TRY(c_.change(site_, become_standby(site_, with_link(), request, primary)));
    c_.observer.log.info("site", "following a primary",
                         {{"primary", router::addresses_of_peer(site_.record)}});
    return {};
  }

  Context& c_;
  const Follow& request_;
  std::vector<std::string> primary_;
  std::vector<std::string> own_;
  shard::SiteView site_;
  std::optional<shard::Cut> kept_;  // as Enrol::kept
};

}  // namespace

Status follow(Context& c, const Follow& request) {
  return Follower(c, request).run();
}

}  // namespace drumlin::site
