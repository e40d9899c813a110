#include "cli/admin/site.h"

#include <fmt/format.h>

#include <cstdio>
#include <functional>

#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/api_call.h"
#include "cli/data/remotes.h"
#include "cli/shell/units.h"
#include "server/config/numbers.h"

namespace drumlin::cli {
namespace {

constexpr Duration kSitePoll = 250ms;
constexpr Duration kSiteProgressEvery = 10s;
constexpr Duration kSiteTimeout = 60s;  // with a node that does not answer

std::string peer_of(const schema::Site& site) {
  std::string out;
  for (const std::string& url : site.peer)
    out += (out.empty() ? "" : ", ") + name_for_terminal(url);
  return out.empty() ? "at an address that this cluster does not know" : out;
}

std::string role_in_words(const schema::Site& site) {
  const std::string role = site.role;
  if (role == "none") return "this cluster has no second site\n";
  const std::string peer = peer_of(site);
  std::string out = role == "standby"  ? "standby of " + peer
                    : role == "fenced" ? "fenced: the primary is " + peer
                    : site.paired      ? "primary, with the standby " + peer
                                       : "primary without a standby; the former primary is " + peer;
  out += fmt::format("   epoch {}", site.epoch);
  if (!site.step.empty()) out += "   " + site.step;
  return out + "\n";
}

std::string moment_in_words(const schema::Site& site) {
  const std::string as_of = site.as_of == WallTime() ? "" : rfc3339(site.as_of);
  if (!site.paired)
    return as_of.empty() ? "" : fmt::format("the promotion has kept the moment {}\n", as_of);
  if (site.lag_s) {
    return fmt::format("the standby shows {}   lag: {:.1f} s\n", as_of, *site.lag_s);
  }
  return "the standby has no complete copy yet\n";
}

std::string progress_in_words(const schema::Site& site) {
  return fmt::format("{} received, {} shards left to compare", format_bytes(site.received_bytes),
                     site.comparing_shards);
}

void print_site(const schema::Site& site, bool as_json) {
  std::fputs(as_json ? schema::text_of(site).c_str() : site_in_words(site).c_str(), stdout);
}

// Asks for the status until `done`, and says now and then how far the work is.
Result<schema::Site> await_site(Runtime& runtime, const Settings& settings, schema::Site site,
                                const std::function<bool(const schema::Site&)>& done,
                                const std::function<std::string(const schema::Site&)>& progress) {
  Instant answered = runtime.clock().now();
  Instant printed = answered;
  while (!done(site)) {
    DRUMLIN_TRY(runtime.sleep_for(kSitePoll));
    auto now = ask_node(runtime, settings, "GET", "/v1/site");
    const Instant instant = runtime.clock().now();
    if (!now.ok() && instant - answered > kSiteTimeout)
      return now.status().with_context("the work goes on, but its end cannot be awaited");
    if (!now.ok()) continue;
    answered = instant;
    site = *now;
    if (instant - printed < kSiteProgressEvery) continue;
    printed = instant;
    const std::string_view problem = site.problem;
    fmt::print(stderr, "{}{}\n", progress(site),
               problem.empty() ? "" : "; stopped by: " + name_for_terminal(problem));
  }
  return site;
}

Result<std::string> follow_target(Runtime& runtime, const Settings& settings,
                                  const FollowFlags& flags) {
  std::string target = "/v1/site/follow";
  const auto add = [&target](std::string_view name, std::string_view value) {
    target += fmt::format("{}{}={}", target.find('?') == std::string::npos ? '?' : '&', name,
                          percent_encode(value));
  };
  for (const std::string& url : flags.urls)
    add("url", url);
  for (const std::string& url : flags.own_urls)
    add("own-url", url);
  DRUMLIN_ASSIGN(const schema::Site site, ask_node(runtime, settings, "GET", "/v1/site"));
  if (flags.own_urls.empty() && site.role == "none") {
    const bool tls = !settings.ca_file.empty() || !settings.config.tls_certificate.empty();
    DRUMLIN_ASSIGN(const transfer::Remote node,
                   own_remote(runtime, settings, transfer::Remote::Api::kKeyValue));
    add("own-url", settings.config.api_url.empty()
                       ? (tls ? "https://" : "http://") + node.endpoint.to_string()
                       : settings.config.api_url);
  }
  if (!flags.max_lag.empty()) add("max-lag", flags.max_lag);
  if (!flags.bytes_per_s.empty()) {
    const auto bytes = server::parse_bytes(flags.bytes_per_s);
    if (!bytes) return bad_input("--bytes-per-s is a size, such as 50MiB; 0: no limit");
    add("bytes-per-s", std::to_string(*bytes));
  }
  if (flags.plain_http) add("plain-http", "true");
  if (flags.discard_lost) add("discard-lost", "true");
  return target;
}

void print_promotion(const schema::Site& site) {
  fmt::print("promoted: this cluster takes writes, and equals the former primary at {}\n",
             rfc3339(site.as_of));
  if (site.measured != WallTime() && site.measured < site.as_of) {
    fmt::print("the former primary may have taken changes since\n");
  } else if (site.measured != WallTime()) {
    fmt::print("at {} the former primary had {} later changes; it may have taken more since\n",
               rfc3339(site.measured), site.waiting_changes.value_or(0));
  }
  fmt::print("{}\n",
             !site.step.empty()
                 ? "the former primary is NOT fenced yet: keep clients away from it. This cluster "
                   "keeps calling it"
                 : "the former primary is fenced: `drumlin admin site lost` there lists what only "
                   "it has");
}

std::string unreadable_in_words(const schema::UnreadableObjects& unreadable) {
  std::string out = fmt::format("{} objects or more\n", unreadable.count);
  for (const std::string& example : unreadable.examples)
    out += "  " + name_for_terminal(example) + "\n";
  return out;
}

void print_lost_change(const schema::LostChange& change) {
  if (!change.what.empty()) {
    fmt::print("{}  {:<14}  {} {}: {}{}{}\n", rfc3339(change.time),
               change.revokes == true ? "users REVOKED" : "users", change.kind,
               name_for_terminal(change.name.value_or("")), change.what,
               !change.subject.empty() ? " " : "", name_for_terminal(change.subject));
    return;
  }
  const bool of_namespace = !change.namespace_.empty();
  std::string subject = of_namespace ? "namespace " + change.namespace_ : change.bucket;
  if (!change.key.empty()) subject += " " + quote_for_terminal(change.key);
  if (!change.version_id.empty()) subject += " version " + name_for_terminal(change.version_id);
  if (change.size) subject += " (" + format_bytes(*change.size) + ")";
  fmt::print("{}  {:<14}  {}\n", rfc3339(change.time), change.change, subject);
}

}  // namespace

std::string site_in_words(const schema::Site& site) {
  std::string out = role_in_words(site);
  if (site.role != "none") out += moment_in_words(site);
  if (site.paired) {
    if (site.waiting_bytes) {
      out += fmt::format("waiting: {} in {} changes\n", format_bytes(*site.waiting_bytes),
                         site.waiting_changes.value());
    }
    if (site.feed_room_bytes) {
      out += fmt::format("room in the feed: {} of {}{}   measured {}\n",
                         format_bytes(*site.feed_room_bytes), format_bytes(site.feed_limit_bytes),
                         site.feed_overflowed ? ", OVERFLOWED" : "", rfc3339(site.measured));
    }
    if (site.role == "standby") out += progress_in_words(site) + "\n";
    if (site.last_contact != WallTime())
      out += "last contact: " + rfc3339(site.last_contact) + "\n";
    if (const auto limit = site.max_lag_s; limit > 0)
      out += fmt::format("the primary takes no writes beyond a lag of {:g} s\n", limit);
    if (const uint64_t budget = site.bytes_per_s; budget > 0)
      out += "the standby fetches at most " + format_bytes(budget) + " per second\n";
  }
  if (const auto& unreadable = site.unreadable_at_other_site)
    out += "the other site CANNOT READ, or has lost in a tier, " + unreadable_in_words(*unreadable);
  if (!site.problem.empty()) out += "PROBLEM: " + name_for_terminal(site.problem) + "\n";
  if (!site.last_failure.empty())
    out += "the last change of roles was given up: " + name_for_terminal(site.last_failure) + "\n";
  return out;
}

int run_admin_site_status(const Settings& settings, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/site"}, as_json,
                       [](const schema::Site& site) { print_site(site, false); });
}

int run_admin_site_follow(const Settings& settings, const FollowFlags& flags, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const std::string target, follow_target(runtime, settings, flags));
    DRUMLIN_ASSIGN(schema::Site site, ask_node(runtime, settings, "POST", target));
    const auto copied = [&](const schema::Site& now) {
      return flags.no_wait || now.lag_s || now.role != "standby";
    };
    DRUMLIN_ASSIGN(site, await_site(runtime, settings, std::move(site), copied, progress_in_words));
    print_site(site, as_json);
    return {};
  });
}

int run_admin_site_change(const Settings& settings, const std::string& task, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(schema::Site site, ask_node(runtime, settings, "POST", "/v1/site/" + task));
    const auto ended = [](const schema::Site& now) {
      return now.step.empty() || now.step == "fencing";
    };
    DRUMLIN_ASSIGN(site, await_site(runtime, settings, std::move(site), ended,
                                    [](const schema::Site& now) { return "still " + now.step; }));
    if (site.role == "standby") {
      return {Code::kFailedPrecondition, "`site " + task + "` was given up: " + site.last_failure};
    }
    if (task == "detach" && !site.problem.empty()) {
      return {Code::kFailedPrecondition, "this cluster is detached, but " + site.problem};
    }
    if (task == "promote" && !as_json && site.role == "primary") {
      print_promotion(site);
    } else {
      print_site(site, as_json);
    }
    return {};
  });
}

int run_admin_site_verify(const Settings& settings, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(schema::Site site, ask_node(runtime, settings, "POST", "/v1/site/verify"));
    const auto ended = [](const schema::Site& now) {
      return !now.verification || now.verification->ended != WallTime();
    };
    DRUMLIN_ASSIGN(
        site, await_site(runtime, settings, std::move(site), ended, [](const schema::Site& now) {
          return fmt::format("{} records compared", now.verification ? now.verification->items : 0);
        }));
    if (!site.verification)
      return {Code::kFailedPrecondition, "the role of this site has changed meanwhile"};
    const schema::SiteVerification& result = *site.verification;
    const uint64_t differences = result.differences;
    if (as_json) {
      fmt::print("{}", schema::text_of(result));
    } else {
      fmt::print("{} records compared, {} differed\n", result.items, differences);
      for (const std::string& example : result.examples)
        fmt::print("  {}\n", name_for_terminal(example));
    }
    if (const auto& unreadable = result.unreadable) {
      if (!as_json)
        fmt::print("the standby cannot read, or has lost in a tier, {}",
                   unreadable_in_words(*unreadable));
      return {Code::kCorrupt,
              "the standby has lost bytes. It fetches them from the primary: run `drumlin admin "
              "repair` on its nodes"};
    }
    if (differences == 0) return {};
    return {Code::kCorrupt, "the standby differed from the primary, and is corrected now"};
  });
}

int run_admin_site_lost(const Settings& settings, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    uint64_t count = 0;
    bool complete = true;
    for (std::string target = "/v1/site/lost";;) {
      DRUMLIN_ASSIGN(const schema::LostChanges page, ask_node(runtime, settings, "GET", target));
      complete = complete && page.complete;
      for (const schema::LostChange& change : page.changes) {
        ++count;
        as_json ? fmt::print("{}", schema::text_of(change)) : print_lost_change(change);
      }
      if (!page.next.empty()) {
        target = "/v1/site/lost?after=" + percent_encode(page.next);
        continue;
      }
      const std::string as_of = rfc3339(page.as_of);
      fmt::print(
          as_json ? stderr : stdout, "{} changes{}\n", count,
          as_of.starts_with("1970-") ? ", which the primary may have too" : " after " + as_of);
      break;
    }
    if (complete) return {};
    return {Code::kFailedPrecondition,
            "the list is incomplete: a feed has overflowed, or this site has gone back to an "
            "earlier state. So it lacks deletions, and changes of buckets and users"};
  });
}

}  // namespace drumlin::cli
