#include "remote/directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "notify/broker.h"
#include "notify/sender.h"
#include "remote/context.h"
#include "router/site_gate.h"

namespace drumlin::remote {
namespace {

using Kind = shard::Remote::Kind;

constexpr size_t kMaxNameBytes = 64;
constexpr size_t kMaxTextBytes = 512;
constexpr size_t kMaxTokenBytes = 16U << 10U;
constexpr size_t kMaxListed = 64;

Status invalid_remote(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

bool is_plain_name(std::string_view name) {
  const auto fits = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; };
  return !name.empty() && is_alphanumeric(name.front()) && std::ranges::all_of(name, fits);
}

bool is_one_line(const std::string& text, size_t max_bytes) {
  return text.size() <= max_bytes && valid_utf8(text) &&
         std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

Status check_s3_remote(const shard::Remote& remote) {
  if (remote.urls.size() != 1) return invalid_remote("an S3 server has one address");
  DRUMLIN_TRY(transfer::parse_url(remote.urls.front()).status());
  if (!is_plain_name(remote.bucket)) return invalid_remote("it needs the name of a bucket there");
  if (remote.role.empty() && (remote.user.empty() || remote.secret.empty()))
    return invalid_remote("it needs an access key and a secret key, or a role");
  if (!remote.role.empty() && !(remote.user + remote.secret + remote.session_token).empty())
    return invalid_remote("give either keys or a role");
  if (!is_one_line(remote.session_token, kMaxTokenBytes))
    return invalid_remote("a session token is one line of at most 16 KiB");
  if (!remote.topic.empty() || !remote.sasl.empty() || remote.plain_nats)
    return invalid_remote("topic, sasl and plain are only for brokers");
  if (remote.kind == Kind::kTier) {
    if (remote.omits_tags) return invalid_remote("a tier gets no tags anyway");
    if (remote.name == "STANDARD") return invalid_remote("STANDARD is this cluster's own class");
    const std::string path = "/" + remote.prefix;
    for (const char* const odd : {"//", "/./", "/../"}) {
      if (path.find(odd) != std::string::npos)
        return invalid_remote("a prefix has no empty folder, and no \".\" or \"..\"");
    }
  } else if (!remote.prefix.empty() || !remote.storage_class.empty() || remote.restore_required) {
    return invalid_remote("prefix, storage class and restore-required are only for tiers");
  }
  return {};
}

Result<router::RemoteRecords> read_records(Context& c) {
  // A standby answers no read during its first copy, but it already moves bodies to their tiers.
  const auto is_copying = [&site = c.router.site().known()] {
    return site.record.follows() && !site.moment.exists();
  };
  store::ListObjects list;
  list.bucket = shard::kRemotesBucket;
  list.value_bytes = 1U << 20U;
  router::RemoteRecords out;
  for (bool more = true; more;) {
    const auto page = c.ask(list);
    if (page.is(Code::kNotFound)) break;
    if (!page.ok() && is_copying() && c.other_site != nullptr) {
      if (auto tiers = c.other_site->tiers_of_primary(); tiers.ok()) return tiers;
    }
    DRUMLIN_TRY(page.status());
    for (const shard::ListedKey& item : page->items) {
      list.after = item.key;
      out.each.push_back({list.after, std::string(item.value), item.version});
    }
    more = page->truncated;
  }
  return out;
}

}  // namespace

std::string key_of(const shard::Remote& remote) {
  return remote.removed ? fmt::format("{}/{:x}", remote.name, remote.id) : remote.name;
}

Status check_remote(const shard::Remote& remote) {
  if (!is_plain_name(remote.name) || remote.name.size() > kMaxNameBytes)
    return invalid_remote("a name has 1 to 64 letters, digits, \"-\", \"_\" and \".\"");
  const std::vector texts = {remote.user,          remote.secret, remote.bucket,
                             remote.prefix,        remote.region, remote.source_bucket,
                             remote.storage_class, remote.role};
  const auto fits = [](const std::string& text) { return is_one_line(text, kMaxTextBytes); };
  for (const auto* const list : {&texts, &remote.urls, &remote.tenants}) {
    if (list->size() > kMaxListed || !std::ranges::all_of(*list, fits)) {
      return invalid_remote(
          "each text is one line of at most 512 bytes, and a list has at most 64 entries");
    }
  }
  if (!remote.is_broker()) return check_s3_remote(remote);
  if (!remote.bucket.empty() || !remote.prefix.empty() || !remote.region.empty() ||
      !remote.storage_class.empty() || remote.restore_required || remote.bytes_per_s != 0) {
    return invalid_remote("a broker has no bucket, prefix, region, storage class or rate");
  }
  if (!remote.role.empty() || !remote.session_token.empty() || remote.omits_tags)
    return invalid_remote("role, session token and no-tags are only for S3 servers");
  if (remote.kind == Kind::kKafka ? remote.plain_nats : !remote.sasl.empty())
    return invalid_remote("sasl is only for Kafka, and plain only for NATS");
  return notify::check_broker(remote);
}

EntryPtr Entry::of(const Context& c, shard::Remote record, uint64_t version) {
  auto out = std::make_shared<Entry>();
  if (record.is_broker()) {
    out->publisher = notify::make_broker_client(c.runtime, record, c.settings.dial);
  } else {
    out->server = std::make_unique<S3Server>(c.runtime, record, c.settings);
  }
  out->record = std::move(record);
  out->version = version;
  return out;
}

void Entry::stop() {
  replaced.cancel();
  publisher ? publisher->stop() : server->stop();
}

Directory::Directory(Context& c) : c_(c) {
  for (const notify::Target& target : c.settings.webhooks) {
    const EntryPtr& entry = webhooks_[target.name] = std::make_shared<Entry>();
    entry->record.name = target.name;
    entry->publisher =
        std::make_unique<notify::Sender>(c.runtime, c.observer.metrics, target, c.settings.dial);
  }
}

Status Directory::refresh() {
  const uint64_t number = ++refreshes_;
  DRUMLIN_ASSIGN(const router::RemoteRecords stored, read_records(c_));
  std::map<std::string, std::pair<shard::Remote, uint64_t>> records;
  for (const auto& [key, value, version] : stored.each) {
    // That of a later release is missing here, which status reports.
    auto record = shard::decode_remote(value);
    if (record.ok() && check_remote(*record).ok()) records[key] = {std::move(*record), version};
  }
  if (c_.stopping.cancelled()) return {Code::kUnavailable, "the node stops"};
  if (number < shown_refresh_) return {};
  shown_refresh_ = number;
  // A removed tier cannot be resumed, and only deletes this cluster's own objects.
  for (auto& [key, record] : records) {
    shard::Remote& remote = record.first;
    remote.paused |= !remote.removed && remote.owner != c_.router.site().known().record.owner;
  }
  std::erase_if(remotes_, [&](const auto& each) {
    const auto now = records.find(each.first);
    if (now != records.end() && now->second.second == each.second->version &&
        now->second.first.paused == each.second->record.paused) {
      return false;
    }
    each.second->stop();
    return true;
  });
  for (auto& [key, record] : records) {
    if (!remotes_.contains(key))
      remotes_[key] = Entry::of(c_, std::move(record.first), record.second);
  }
  return {};
}

void Directory::stop() {
  for (const Entries* const entries : {&webhooks_, &remotes_}) {
    for (const auto& [key, entry] : *entries)
      entry->stop();
  }
}

bool Directory::has_receivers() const {
  return !webhooks_.empty() || std::ranges::any_of(remotes_, [](const auto& each) {
    return each.second->record.kind != Kind::kTier;
  });
}

EntryPtr Directory::find(std::string_view name) const {
  const auto found = remotes_.find(name);
  return found == remotes_.end() || found->second->record.removed ? nullptr : found->second;
}

EntryPtr Directory::receiver_of(std::string_view consumer) const {
  const std::string_view name = consumer.substr(consumer.find(':') + 1);
  const bool takes_events = consumer.starts_with(shard::kWebhookConsumer);
  if (const auto webhook = webhooks_.find(name); takes_events && webhook != webhooks_.end())
    return webhook->second;
  const EntryPtr found = find(name);
  if (!found) return nullptr;
  const bool fits = takes_events ? found->record.is_broker()
                                 : consumer.starts_with(shard::kReplicationConsumer) &&
                                       found->record.kind == Kind::kBucket;
  return fits ? found : nullptr;
}

EntryPtr Directory::tier_of(const shard::TierObject& object) const {
  for (const std::string& key : {object.tier, fmt::format("{}/{:x}", object.tier, object.id)}) {
    const auto found = remotes_.find(key);
    if (found != remotes_.end() && found->second->record.id == object.id) return found->second;
  }
  return nullptr;
}

}  // namespace drumlin::remote
