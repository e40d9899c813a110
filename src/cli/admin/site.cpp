#include "cli/admin/site.h"

#include <fmt/format.h>

#include <cstdio>
#include <functional>

#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/data/remotes.h"
#include "cli/shell/units.h"
#include "server/config/numbers.h"

namespace drumlin::cli {
namespace {

constexpr Duration kSitePoll = 250ms;
constexpr Duration kSiteProgressEvery = 10s;
constexpr Duration kSiteTimeout = 60s;  // with a node that does not answer

std::string peer_of(const json::object& site) {
  std::string out;
  for (const json::value& url : site.at("peer").as_array())
    out += (out.empty() ? "" : ", ") + name_for_terminal(url.as_string());
  return out.empty() ? "at an address that this cluster does not know" : out;
}

std::string role_in_words(const json::object& site) {
  const std::string role = text_in(site, "role");
  if (role == "none") return "this cluster has no second site\n";
  const std::string peer = peer_of(site);
  std::string out = role == "standby"  ? "standby of " + peer
                    : role == "fenced" ? "fenced: the primary is " + peer
                    : optional_flag(site, "paired")
                        ? "primary, with the standby " + peer
                        : "primary without a standby; the former primary is " + peer;
  out += fmt::format("   epoch {}", count_in(site, "epoch"));
  if (site.contains("step")) out += "   " + text_in(site, "step");
  return out + "\n";
}

std::string moment_in_words(const json::object& site) {
  const std::string_view as_of = optional_text(site, "as_of");
  if (!optional_flag(site, "paired"))
    return as_of.empty() ? "" : fmt::format("the promotion has kept the moment {}\n", as_of);
  if (site.contains("lag_s")) {
    return fmt::format("the standby shows {}   lag: {:.1f} s\n", as_of,
                       site.at("lag_s").to_number<double>());
  }
  return "the standby has no complete copy yet\n";
}

std::string progress_in_words(const json::object& site) {
  return fmt::format("{} received, {} shards left to compare",
                     format_bytes(optional_count(site, "received_bytes")),
                     optional_count(site, "comparing_shards"));
}

void print_site(const json::object& site, bool as_json) {
  std::fputs(as_json ? (json::serialize(site) + "\n").c_str() : site_in_words(site).c_str(),
             stdout);
}

// Asks for the status until `done`, and says now and then how far the work is.
Result<json::object> await_site(Runtime& runtime, const Settings& settings, json::object site,
                                const std::function<bool(const json::object&)>& done,
                                const std::function<std::string(const json::object&)>& progress) {
  Instant answered = runtime.clock().now();
  Instant printed = answered;
  while (!done(site)) {
    DRUMLIN_TRY(runtime.sleep_for(kSitePoll));
    auto now = ask_json(runtime, settings, "GET", "/v1/site");
    const Instant instant = runtime.clock().now();
    if (!now.ok() && instant - answered > kSiteTimeout)
      return now.status().with_context("the work goes on, but its end cannot be awaited");
    if (!now.ok()) continue;
    answered = instant;
    site = std::move(*now);
    if (instant - printed < kSiteProgressEvery) continue;
    printed = instant;
    const std::string_view problem = optional_text(site, "problem");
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
  DRUMLIN_ASSIGN(const json::object site, ask_json(runtime, settings, "GET", "/v1/site"));
  if (flags.own_urls.empty() && text_in(site, "role") == "none") {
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

void print_promotion(const json::object& site) {
  fmt::print("promoted: this cluster takes writes, and equals the former primary at {}\n",
             optional_text(site, "as_of"));
  if (site.contains("measured")) {
    fmt::print("at {} the former primary had {} later changes; it may have taken more since\n",
               text_in(site, "measured"), optional_count(site, "waiting_changes"));
  }
  fmt::print("{}\n",
             site.contains("step")
                 ? "the former primary is NOT fenced yet: keep clients away from it. This cluster "
                   "keeps calling it"
                 : "the former primary is fenced: `drumlin admin site lost` there lists what only "
                   "it has");
}

std::string unreadable_in_words(const json::object& unreadable) {
  std::string out = fmt::format("{} objects or more\n", count_in(unreadable, "count"));
  for (const json::value& example : unreadable.at("examples").as_array())
    out += "  " + name_for_terminal(example.as_string()) + "\n";
  return out;
}

void print_lost_change(const json::object& change) {
  if (change.contains("what")) {
    fmt::print("{}  {:<14}  {} {}: {}{}{}\n", text_in(change, "time"),
               optional_flag(change, "revokes") ? "users REVOKED" : "users",
               text_in(change, "kind"), name_for_terminal(text_in(change, "name")),
               text_in(change, "what"), change.contains("subject") ? " " : "",
               name_for_terminal(optional_text(change, "subject")));
    return;
  }
  const bool of_namespace = change.contains("namespace");
  std::string subject = of_namespace ? "namespace " + text_in(change, "namespace")
                                     : std::string(optional_text(change, "bucket"));
  if (change.contains("key")) subject += " " + quote_for_terminal(text_in(change, "key"));
  if (change.contains("version_id"))
    subject += " version " + name_for_terminal(text_in(change, "version_id"));
  if (change.contains("size")) subject += " (" + format_bytes(count_in(change, "size")) + ")";
  fmt::print("{}  {:<14}  {}\n", text_in(change, "time"), text_in(change, "change"), subject);
}

}  // namespace

std::string site_in_words(const json::object& site) {
  std::string out = role_in_words(site);
  if (text_in(site, "role") != "none") out += moment_in_words(site);
  if (optional_flag(site, "paired")) {
    if (site.contains("waiting_bytes")) {
      out +=
          fmt::format("waiting: {} in {} changes\n", format_bytes(count_in(site, "waiting_bytes")),
                      count_in(site, "waiting_changes"));
    }
    if (site.contains("feed_room_bytes")) {
      out += fmt::format("room in the feed: {} of {}{}   measured {}\n",
                         format_bytes(count_in(site, "feed_room_bytes")),
                         format_bytes(count_in(site, "feed_limit_bytes")),
                         optional_flag(site, "feed_overflowed") ? ", OVERFLOWED" : "",
                         text_in(site, "measured"));
    }
    if (text_in(site, "role") == "standby") out += progress_in_words(site) + "\n";
    if (site.contains("last_contact"))
      out += "last contact: " + text_in(site, "last_contact") + "\n";
    if (const auto limit = site.at("max_lag_s").to_number<double>(); limit > 0)
      out += fmt::format("the primary takes no writes beyond a lag of {:g} s\n", limit);
    if (const uint64_t budget = count_in(site, "bytes_per_s"); budget > 0)
      out += "the standby fetches at most " + format_bytes(budget) + " per second\n";
  }
  if (const json::value* const unreadable = site.if_contains("unreadable_at_other_site"))
    out += "the other site CANNOT READ " + unreadable_in_words(unreadable->as_object());
  if (site.contains("problem"))
    out += "PROBLEM: " + name_for_terminal(text_in(site, "problem")) + "\n";
  if (site.contains("last_failure"))
    out += "the last change of roles was given up: " +
           name_for_terminal(text_in(site, "last_failure")) + "\n";
  return out;
}

int run_admin_site_status(const Settings& settings, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/site"}, as_json,
                       [](const json::object& site) { print_site(site, false); });
}

int run_admin_site_follow(const Settings& settings, const FollowFlags& flags, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const std::string target, follow_target(runtime, settings, flags));
    DRUMLIN_ASSIGN(json::object site, ask_json(runtime, settings, "POST", target));
    const auto copied = [&](const json::object& now) {
      return flags.no_wait || now.contains("lag_s") || text_in(now, "role") != "standby";
    };
    DRUMLIN_ASSIGN(site, await_site(runtime, settings, std::move(site), copied, progress_in_words));
    print_site(site, as_json);
    return {};
  });
}

int run_admin_site_change(const Settings& settings, const std::string& task, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(json::object site, ask_json(runtime, settings, "POST", "/v1/site/" + task));
    const auto ended = [](const json::object& now) {
      return !now.contains("step") || text_in(now, "step") == "fencing";
    };
    DRUMLIN_ASSIGN(
        site, await_site(runtime, settings, std::move(site), ended, [](const json::object& now) {
          return "still " + std::string(optional_text(now, "step"));
        }));
    if (text_in(site, "role") == "standby") {
      return {Code::kFailedPrecondition, "`site " + task + "` was given up: " +
                                             std::string(optional_text(site, "last_failure"))};
    }
    if (task == "detach" && site.contains("problem")) {
      return {Code::kFailedPrecondition,
              "this cluster is detached, but " + text_in(site, "problem")};
    }
    if (task == "promote" && !as_json && text_in(site, "role") == "primary") {
      print_promotion(site);
    } else {
      print_site(site, as_json);
    }
    return {};
  });
}

int run_admin_site_verify(const Settings& settings, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(json::object site, ask_json(runtime, settings, "POST", "/v1/site/verify"));
    const auto ended = [](const json::object& now) {
      return !now.contains("verification") || now.at("verification").as_object().contains("ended");
    };
    DRUMLIN_ASSIGN(
        site, await_site(runtime, settings, std::move(site), ended, [](const json::object& now) {
          const json::value* const last = now.if_contains("verification");
          return fmt::format("{} records compared", last == nullptr ? 0 : count_in(*last, "items"));
        }));
    if (!site.contains("verification"))
      return {Code::kFailedPrecondition, "the role of this site has changed meanwhile"};
    const json::object& result = site.at("verification").as_object();
    const uint64_t differences = count_in(result, "differences");
    if (as_json) {
      fmt::print("{}\n", json::serialize(result));
    } else {
      fmt::print("{} records compared, {} differed\n", count_in(result, "items"), differences);
      for (const json::value& example : result.at("examples").as_array())
        fmt::print("  {}\n", name_for_terminal(example.as_string()));
    }
    if (const json::value* const unreadable = result.if_contains("unreadable")) {
      if (!as_json)
        fmt::print("the standby cannot read {}", unreadable_in_words(unreadable->as_object()));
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
      DRUMLIN_ASSIGN(const json::object page, ask_json(runtime, settings, "GET", target));
      complete = complete && optional_flag(page, "complete");
      for (const json::value& change : page.at("changes").as_array()) {
        ++count;
        as_json ? fmt::print("{}\n", json::serialize(change))
                : print_lost_change(change.as_object());
      }
      if (page.contains("next")) {
        target = "/v1/site/lost?after=" + percent_encode(text_in(page, "next"));
        continue;
      }
      const std::string as_of = text_in(page, "as_of");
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
