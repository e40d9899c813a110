#include "api/lifecycle/preview.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "lifecycle/rules.h"
#include "shard/buckets/namespaces.h"
#include "shard/objects/object_lock.h"

namespace drumlin::api {
namespace {

// A response ends with the key that exceeds this work. A listed version counts as 1.
constexpr uint64_t kMaxWorkOfPreview = 10'000;
constexpr uint64_t kWorkOfObjectRead = 20;

template <typename T>
Status read_rule_number(const AdminCall& call, std::string_view name, uint64_t min,
                        std::optional<T>& out) {
  const auto text = call.parameter(name);
  if (!text) return {};
  const auto number = parse_unsigned(*text);
  if (!number || *number < min || !std::in_range<T>(*number))
    return call.bad_request(fmt::format("{} is a whole number from {} on", name, min));
  out = static_cast<T>(*number);
  return {};
}

Result<lifecycle::Rule> read_previewed_rule(const AdminCall& call) {
  lifecycle::Rule rule;
  rule.enabled = true;
  rule.filter.prefix = call.parameter("prefix").value_or("");
  const auto tags = parse_query(call.parameter("tags").value_or(""));
  if (!tags) return call.bad_request("tags are written as in x-amz-tagging: NAME=VALUE&NAME=VALUE");
  rule.filter.tags = *tags;
  std::optional<uint32_t> keeps;
  DRUMLIN_TRY(read_rule_number(call, "larger_than", 0, rule.filter.larger_than));
  DRUMLIN_TRY(read_rule_number(call, "smaller_than", 1, rule.filter.smaller_than));
  DRUMLIN_TRY(read_rule_number(call, "days", 1, rule.days));
  DRUMLIN_TRY(read_rule_number(call, "noncurrent_days", 1, rule.noncurrent_days));
  DRUMLIN_TRY(read_rule_number(call, "keep", 1, keeps));
  rule.keeps = keeps.value_or(0);
  if (const auto date = call.parameter("date")) {
    rule.date = parse_rfc3339(*date + "T00:00:00Z");
    if (!rule.date) return call.bad_request("date is a day before 2262, such as 2030-01-31");
  }
  if (rule.days && rule.date) return call.bad_request("a rule has days or a date, not both");
  if (keeps && !rule.noncurrent_days) return call.bad_request("keep needs noncurrent_days");
  if (!rule.days && !rule.date && !rule.noncurrent_days)
    return call.bad_request("wanted: days, date or noncurrent_days");
  return rule;
}

// Judges the versions of a bucket as router/objects/expiry.cpp does.
class RulePreview {
 public:
  RulePreview(const AdminCall& call, const shard::BucketRecord& bucket, lifecycle::Rule rule)
      : call_(call),
        bucket_(bucket),
        rules_{std::move(rule)},
        now_(call.services.authenticator.now()),
        day_(call.services.settings.lifecycle_day) {}

  // Returns the last key that was examined, or nothing at the end of the bucket.
  Result<std::optional<std::string>> count(std::string after, const auth::Access& listing) {
    store::ListObjects list;
    list.bucket = bucket_.name;
    list.prefix = rule().filter.prefix;
    list.after = std::move(after);
    if (listing.action == "s3:ListBucketVersions") list.versions.emplace();
    for (;;) {
      DRUMLIN_ASSIGN(const store::Listing page,
                     call_.services.store.ask(list, {call_.deadline(), listing}));
      for (const shard::ListedKey& item : page.items) {
        if (work_ >= kMaxWorkOfPreview && item.key != list.after) return std::optional(list.after);
        DRUMLIN_TRY(visit(item));
        list.after = item.key;
        if (list.versions && item.of) list.versions->after_rank = item.of->rank;
      }
      if (!page.truncated || page.items.empty()) return std::optional<std::string>();
    }
  }

  const schema::LifecyclePreview& counts() const { return counts_; }

 private:
  const lifecycle::Rule& rule() const { return rules_.front(); }

  Status visit(const shard::ListedKey& item) {
    ++work_;
    ++counts_.examined;
    const bool latest = !item.of || item.of->latest;
    older_ = latest ? 0 : older_ + 1;
    // Versions are listed newest first, so the previous item has replaced this one.
    // After a rename, its date can be the earlier one.
    const WallTime replaced =
        std::max({std::exchange(modified_, item.modified), item.replaced, item.modified});
    if (item.of && item.of->marker) return {};
    const auto due = latest ? expiry_of_current(item) : expiry_of_older(item, replaced);
    if (!due) return {};
    const bool may_be_locked =
        !latest && *due <= now_ && !bucket_.setting(shard::kObjectLockItem).empty();
    if (may_be_locked || !rule().filter.tags.empty()) {
      DRUMLIN_ASSIGN(const store::GotObject got, read(item, may_be_locked));
      const shard::ObjectAttributes& attributes = got.object.attributes;
      if (!got.found || !rule().filter.fits(attributes.tags)) return {};
      if (may_be_locked && !shard::may_delete(attributes.lock, now_, /*bypasses=*/false)) return {};
    }
    if (*due > now_) {
      ++counts_.later;
    } else {
      ++(latest ? counts_.objects : counts_.versions);
      (latest ? counts_.object_bytes : counts_.version_bytes) += item.size;
    }
    return {};
  }

  // These two assume that the object has the rule's tags.
  std::optional<WallTime> expiry_of_current(const shard::ListedKey& item) const {
    const auto expiry =
        lifecycle::expiry(rules_, item.key, item.size, item.modified, &rule().filter.tags, day_);
    return expiry ? std::optional(expiry->at) : std::nullopt;
  }
  std::optional<WallTime> expiry_of_older(const shard::ListedKey& item, WallTime replaced) const {
    if (!rule().noncurrent_days || older_ <= rule().keeps ||
        !rule().filter.fits(item.key, item.size))
      return std::nullopt;
    return lifecycle::due(replaced, *rule().noncurrent_days, day_);
  }

  // The counts reveal tags and locks, so the caller must be allowed to read them.
  Result<store::GotObject> read(const shard::ListedKey& item, bool with_lock) {
    work_ += kWorkOfObjectRead;
    store::GetObject get{bucket_.name, std::string(item.key)};
    if (item.of) get.id = item.of->id;
    std::vector<auth::Action> needs;
    if (with_lock) needs = {"s3:GetObjectRetention", "s3:GetObjectLegalHold"};
    if (!rule().filter.tags.empty())
      needs.push_back(item.of ? auth::Action("s3:GetObjectVersionTagging") : "s3:GetObjectTagging");
    const auth::Access access{
        call_.access.who, needs.back(), {needs.begin(), needs.end() - 1}, call_.access.in};
    auto got = call_.services.store.ask(std::move(get), {call_.deadline(), access});
    if (!got.is(Code::kPermissionDenied)) return got;
    return Status(Code::kPermissionDenied,
                  "this count needs the right to read the tags and locks of the objects");
  }

  const AdminCall& call_;
  const shard::BucketRecord& bucket_;
  const lifecycle::Rules rules_;
  const WallTime now_;
  const Duration day_;
  WallTime modified_{};  // of the previous item
  uint32_t older_ = 0;   // noncurrent versions of the present key so far
  uint64_t work_ = 0;
  schema::LifecyclePreview counts_;
};

}  // namespace

Result<Response> preview_lifecycle_rule(const AdminCall& call) {
  const std::string name = call.parameter("bucket").value_or("");
  if (name.empty() || shard::is_namespace(name)) return call.bad_request("wanted: ?bucket=B");
  DRUMLIN_ASSIGN(lifecycle::Rule rule, read_previewed_rule(call));
  auth::Access listing = call.access;
  if (rule.noncurrent_days) listing.action = "s3:ListBucketVersions";
  auto context = std::make_shared<auth::PolicyContext>(*listing.in.context);
  context->add(auth::PolicyKey::kPrefix, rule.filter.prefix);
  context->add(auth::PolicyKey::kMaxKeys, std::to_string(store::ListObjects().limit));
  listing.in.context = std::move(context);
  const auto bucket = call.services.store.ask(store::GetBucket{name}, {call.deadline(), listing});
  // The store's reason may quote the policy of another tenant.
  if (bucket.is(Code::kPermissionDenied)) {
    return Status(Code::kPermissionDenied,
                  fmt::format("this count needs {} for the prefix", listing.action.name()));
  }
  DRUMLIN_TRY(bucket.status());
  RulePreview preview(call, *bucket, std::move(rule));
  DRUMLIN_ASSIGN(const auto next, preview.count(call.parameter("after").value_or(""), listing));
  schema::LifecyclePreview out = preview.counts();
  out.versioned = bucket->versioning() == shard::Versioning::kEnabled;
  out.next = next.value_or("");
  return respond_with(out);
}

}  // namespace drumlin::api
