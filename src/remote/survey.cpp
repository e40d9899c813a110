#include "remote/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/search.h"
#include "base/text/uri.h"
#include "lifecycle/rules.h"
#include "router/changes/backlogs.h"
#include "runtime/fan_out.h"

namespace drumlin::remote {
namespace {

using Kind = shard::Remote::Kind;
using store::RemoteState;

constexpr size_t kSurveyedAtOnce = 16;
constexpr Duration kSurveyTime = 4s;  // for the buckets, and again for the tiers

RemoteState& state_of(store::RemoteListing& listing, std::string_view name, Kind kind) {
  const auto fits = [&](const RemoteState& each) {
    return each.remote.name == name &&
           (each.remote.kind == kind || (each.remote.is_broker() && kind == Kind::kKafka));
  };
  // The present record of a name comes before those of removed tiers.
  if (RemoteState* const found = find_or_null(listing.each, fits)) return *found;
  return listing.each.emplace_back(RemoteState{{std::string(name), kind}, false});
}

Status add_senders(Context& c, store::RemoteListing& out) {
  const store::Call call = c.call(kSurveyTime - kLocalTime);
  DRUMLIN_ASSIGN(auto consumed, c.router.ask(store::FindConsumed{}, call));
  const auto is_remote = [&](const std::string& consumer) {
    return consumer.starts_with(shard::kReplicationConsumer) ||
           (consumer.starts_with(shard::kWebhookConsumer) &&
            !c.directory.is_webhook(cut(consumer, ':').second));
  };
  std::vector<shard::BucketRecord>& buckets = consumed.buckets;
  std::erase_if(buckets, [&](const shard::BucketRecord& bucket) {
    return std::ranges::none_of(shard::consumers_of(bucket), is_remote);
  });
  router::Backlogs::Behind behind{{}, false};
  if (buckets.size() > kSurveyedAtOnce) {
    router::Backlogs& backlogs = c.router.backlogs();
    DRUMLIN_ASSIGN(const auto declared, backlogs.declared(call.deadline));
    behind = backlogs.behind(*declared, router::Backlogs::Scope::kCluster, call.deadline);
  }
  const auto list = [&](size_t i) -> Result<store::ConsumerListing> {
    if (behind.may_include(buckets[i].name) || !buckets[i].setting(shard::kReplicationItem).empty())
      return c.router.ask(store::ListConsumers{buckets[i].name}, call);
    store::ConsumerListing idle{std::move(buckets[i]), {}};
    for (std::string& name : shard::consumers_of(idle.bucket))
      idle.each.push_back({std::move(name)});
    return idle;
  };
  auto listings = results_of(c.runtime, "remote survey", buckets.size(), kSurveyedAtOnce, list);
  for (auto& listing : listings) {
    out.complete = out.complete && (listing.ok() || listing.is(Code::kNotFound));
    if (!listing.ok()) continue;
    for (store::ConsumerState& consumer : listing->each) {
      if (!is_remote(consumer.name)) continue;
      const Kind kind =
          consumer.name.starts_with(shard::kReplicationConsumer) ? Kind::kBucket : Kind::kKafka;
      RemoteState& state = state_of(out, cut(consumer.name, ':').second, kind);
      state.backlog += consumer.lag;
      state.age = std::max(state.age, consumer.age);
      state.failed += consumer.failed;
      state.senders.push_back({listing->bucket.name, std::move(consumer)});
    }
  }
  return {};
}

void add_tier_usage(Context& c, store::RemoteListing& out) {
  const Instant until = after(c.runtime.clock(), kSurveyTime);
  const auto answers = results_of(
      c.runtime, "tier survey", c.router.shards().shards(), kSurveyedAtOnce, [&](size_t shard) {
        return c.read<shard::TierWork>(static_cast<uint32_t>(shard), shard::ReadTierWork{}, until);
      });
  for (const auto& answer : answers) {
    out.complete = out.complete && (answer.ok() || answer.is(Code::kUnsupported));
    if (!answer.ok()) continue;
    for (const shard::TierUsage& part : answer->usage.each) {
      RemoteState& state = state_of(out, part.name, Kind::kTier);
      shard::TierUsage& sum = state.usage;
      sum.bodies += part.bodies;
      sum.bytes += part.bytes;
      state.backlog = sum.waiting += part.waiting;
      sum.waiting_bytes += part.waiting_bytes;
      state.failed = sum.failing += part.failing;
      sum.retired += part.retired;
      if (!part.error.empty() && (sum.error.empty() || part.failing > 0)) sum.error = part.error;
    }
  }
}

void add_error(RemoteState& state, const TierReader& reader) {
  const shard::Remote& remote = state.remote;
  const std::string& name = remote.name;
  const bool is_tier = remote.kind == Kind::kTier;
  if (!state.exists || (remote.removed && state.usage.bodies + state.usage.waiting > 0)) {
    state.error = "it is in use, but does not exist";
    state.remedy = is_tier
                       ? "add it again with `drumlin admin tier add`, with the same name, bucket "
                         "and prefix"
                       : "add it with `drumlin admin remote add`, or remove it from the rules of "
                         "the buckets";
    return;
  }
  // Nothing clears the error of the last move while a tier is paused.
  const bool is_current = !state.usage.error.empty() && (!remote.paused || state.failed > 0);
  if (is_tier) state.error = is_current ? state.usage.error : reader.error_of(name);
  for (const RemoteState::Sender& sender : state.senders) {
    if (state.error.empty()) state.error = sender.consumer.error;
  }
  if (is_tier && state.failed > 0) {
    state.remedy =
        "bring the tier's object back from a copy, or write the object again; the log names each "
        "such object, and all are checked once in tiers.check_days";
  } else if (!remote.role.empty() && state.error.find("cannot be assumed") != std::string::npos) {
    state.remedy =
        "check the token in remotes.web_identity_token_file on each node, and that the role "
        "trusts it";
  } else if (!state.error.empty()) {
    state.remedy = fmt::format(
        "start its server, or correct it with `drumlin admin {1} set {0}`, and try it with "
        "`drumlin admin {1} check {0}`; what waits is sent at the next attempt, in about a minute "
        "at most",
        name, is_tier ? "tier" : "remote");
  }
  for (const RemoteState::Sender& sender : state.senders) {
    if (!state.error.empty() || sender.consumer.failed == 0) continue;
    state.error = fmt::format("{}/{}", sender.bucket, sender.consumer.failure);
    state.remedy = fmt::format(
        "remove the cause at the destination; failed versions are tried again each hour, and at "
        "once after `drumlin admin remote resume {}`",
        name);
  }
}

}  // namespace

std::set<std::string> remotes_named_by(const shard::BucketRecord& bucket) {
  std::set<std::string> out;
  for (const std::string& consumer : shard::consumers_of(bucket)) {
    if (consumer.starts_with(shard::kReplicationConsumer) ||
        consumer.starts_with(shard::kWebhookConsumer)) {
      out.emplace(cut(consumer, ':').second);
    }
  }
  const auto lifecycle = lifecycle::decode(bucket.setting(shard::kLifecycleItem));
  for (const lifecycle::Rule& rule : lifecycle.ok() ? lifecycle->rules : lifecycle::Rules()) {
    for (const lifecycle::Transition& transition : rule.transitions)
      out.insert(transition.tier);
  }
  return out;
}

store::RemoteListing list_records(const Context& c) {
  store::RemoteListing out{{}, false};
  for (const auto& [key, entry] : c.directory.remotes()) {
    out.each.push_back({entry->record});
    out.each.back().remote.clear_secrets();
    out.each.back().version = entry->version;
  }
  return out;
}

store::RemoteListing survey(Context& c, const TierReader& reader) {
  store::RemoteListing out = list_records(c);
  out.complete = true;
  if (!add_senders(c, out).ok()) out.complete = false;
  add_tier_usage(c, out);
  std::erase_if(out.each, [](const RemoteState& each) {
    return each.remote.removed && each.usage.is_empty();
  });
  for (RemoteState& state : out.each)
    add_error(state, reader);
  std::ranges::stable_sort(out.each, {}, [](const RemoteState& each) { return each.remote.name; });
  return out;
}

void publish_gauges(observe::Metrics& metrics, const store::RemoteListing& listing) {
  struct Gauge {
    const char* name;
    const char* help;
    bool only_tiers;
    double (*value)(const RemoteState&);
  };
  using S = const RemoteState&;
  static constexpr auto kGauges = std::to_array<Gauge>({
      {"drumlin_remote_backlog", "Changes that a remote lacks, or bodies that wait to be moved",
       false, [](S state) { return static_cast<double>(state.backlog); }},
      {"drumlin_remote_backlog_seconds", "Age of the oldest change that a remote lacks", false,
       [](S state) { return to_seconds(state.age); }},
      {"drumlin_remote_failed", "Versions that a remote has refused, or bodies that have failed",
       false, [](S state) { return static_cast<double>(state.failed); }},
      {"drumlin_remote_error", "1 while a remote has an error", false,
       [](S state) { return state.error.empty() ? 0.0 : 1.0; }},
      {"drumlin_tier_bytes", "Bytes of the bodies that a tier stores", true,
       [](S state) { return static_cast<double>(state.usage.bytes); }},
  });
  for (const Gauge& gauge : kGauges) {
    metrics.remove_gauges(gauge.name);
    for (const RemoteState& state : listing.each) {
      if (gauge.only_tiers && state.remote.kind != Kind::kTier) continue;
      metrics.gauge(gauge.name, gauge.help, {{"remote", state.remote.name}})
          .Set(gauge.value(state));
    }
  }
}

}  // namespace drumlin::remote
