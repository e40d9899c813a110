#include "sim/workload/rounds/lifecycle_round.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "sim/workload/rounds/version_list.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kWritesBeforeRules = 16;
constexpr std::array kExpiringKeys = {"a/1", "a/2", "b/1", "b/2", "c"};
constexpr std::array kRulePrefixes = {"", "", "a/", "b/"};
// More than a wrong clock jumps, and less than have passed since 1980.
constexpr int64_t kDaysOfRules = 10'000'000;
// An upload keeps the date that a wrong clock has given it, and the end phase waits only so long.
constexpr Duration kTolerableClockError = 20s;
constexpr std::string_view kAbortedPrefix = "a/";

std::string lifecycle_rule(std::string_view id, std::string_view filter, std::string_view action) {
  return fmt::format("<Rule><ID>{}</ID><Filter>{}</Filter><Status>Enabled</Status>{}</Rule>", id,
                     filter, action);
}

// Enough that a walk is still busy with them when the client has made its change.
constexpr int kRacedItems = 24;

// Sets the only rule, and asks for `watched` until the answer has changed, or a walk is overdue.
bool await_walk(RoundClient& client, const std::string& bucket, std::string_view action,
                const std::string& watched) {
  const auto before = client.ask({"GET", watched});
  const std::string body = fmt::format("<LifecycleConfiguration>{}</LifecycleConfiguration>",
                                       lifecycle_rule("raced", "<Prefix></Prefix>", action));
  if (!before || !client.expect(200, {"PUT", bucket + "?lifecycle", body})) return false;
  for (const Instant end = client.runtime.clock().now() + 1s; client.runtime.clock().now() < end;) {
    const auto now = client.ask({"GET", watched});
    if (!now) return false;
    if (now->body != before->body) return true;
    (void)client.runtime.sleep_for(5ms);
  }
  return false;
}

// Deletes the version that a rule keeps, while the rule deletes older ones. It must keep the next.
void race_with_expiry(RoundClient& client, const std::string& bucket) {
  if (!client.expect(200, {"PUT", bucket}) || !set_versioning(client, bucket, /*enabled=*/true))
    return;
  std::vector<std::string> targets;  // the latest is last
  for (int day = 1; day <= kRacedItems; ++day) {
    http::Headers date;
    date.set(kSourceDateHeader, fmt::format("1980-01-{:02}T00:00:00Z", day));
    const auto put = client.expect(200, {"PUT", bucket + "/k", "old", date});
    if (!put) return;
    targets.push_back(
        fmt::format("{}/k?versionId={}", bucket, put->headers.get("x-amz-version-id")));
  }
  const std::string action = fmt::format(
      "<NoncurrentVersionExpiration><NoncurrentDays>{}</NoncurrentDays><NewerNoncurrentVersions>1"
      "</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
      kDaysOfRules);
  if (!await_walk(client, bucket, action, targets[kRacedItems - 3]) ||
      !client.expect(204, {"DELETE", targets[kRacedItems - 2]})) {
    return;
  }
  const auto first = list_all_versions(client, bucket, 1000, /*with_delimiter=*/false);
  if (!first || first->versions.size() < 2) return;
  (void)client.runtime.sleep_for(500ms);
  const auto later = list_all_versions(client, bucket, 1000, /*with_delimiter=*/false);
  if (later && std::ranges::count(later->versions, first->versions[1]) == 0)
    client.violation("a rule has deleted the newest noncurrent version, " + first->versions[1]);
}

// Deletes a rule while it aborts uploads. Those that are left then must stay.
void race_with_aborts(RoundClient& client, const std::string& bucket) {
  if (!client.expect(200, {"PUT", bucket})) return;
  for (int i = 0; i < kRacedItems; ++i) {
    if (!client.expect(200, {"POST", bucket + "/k?uploads"})) return;
  }
  (void)client.runtime.sleep_for(2 * kSimulatedDay);
  const bool began = await_walk(client, bucket,
                                "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1"
                                "</DaysAfterInitiation></AbortIncompleteMultipartUpload>",
                                bucket + "?uploads");
  if (!client.expect(204, {"DELETE", bucket + "?lifecycle"}) || !began) return;
  const auto first = client.expect(200, {"GET", bucket + "?uploads"});
  (void)client.runtime.sleep_for(500ms);
  const auto later = client.expect(200, {"GET", bucket + "?uploads"});
  if (!first || !later) return;
  client.compare("after the deletion of its rule, the list of uploads",
                 xml_elements(later->body, "UploadId"), xml_elements(first->body, "UploadId"));
}

}  // namespace

// Sizes do not apply to markers, and markers have no tags.
bool LifecycleRound::Filter::fits(const std::string& key, const Version& version) const {
  return key.starts_with(prefix) && (!needs_tag || version.tagged) &&
         (!needs_size || version.marker || version.large);
}

std::string LifecycleRound::Filter::xml() const {
  const std::string terms =
      fmt::format("<Prefix>{}</Prefix>{}{}", prefix,
                  needs_tag ? "<Tag><Key>expires</Key><Value>yes</Value></Tag>" : "",
                  needs_size ? "<ObjectSizeGreaterThan>5</ObjectSizeGreaterThan>" : "");
  return needs_tag || needs_size ? "<And>" + terms + "</And>" : terms;
}

LifecycleRound::Filter LifecycleRound::draw_filter(Rng& rng) {
  Filter filter;
  filter.prefix = rng.pick(kRulePrefixes);
  filter.needs_tag = rng.chance(1, 2);
  filter.needs_size = rng.chance(1, 4);
  return filter;
}

LifecycleRound::LifecycleRound(const Plan& plan, uint32_t number, Rng& rng)
    : bucket_(fmt::format("/expiring-{}", number)),
      has_uploads_(plan.kv != KvEngine::kMemory && rng.chance(1, 2)),
      versioned_(rng.chance(5, 6)),
      has_lock_(versioned_ && rng.chance(1, 3)),
      expiring_(draw_filter(rng)),
      noncurrent_(draw_filter(rng)),
      keeps_(rng.chance(1, 3) ? 1 : 0),
      marker_prefix_(rng.pick(kRulePrefixes)) {}

bool LifecycleRound::step(RoundClient& client) {
  if (phase_ == Phase::kNew) {
    prepare(client);
  } else if (phase_ == Phase::kFilling && writes_ < kWritesBeforeRules) {
    write(client);
    write(client);
  } else if (phase_ == Phase::kFilling) {
    if (set_rules(client, /*for_versions=*/true)) phase_ = Phase::kExpiring;
  } else {
    // Nodes walk the bucket twice a second.
    (void)client.runtime.sleep_for(600ms);
    compare_all(client);
    if (phase_ == Phase::kDone && client.has_newest_level())
      (has_uploads_ ? race_with_aborts : race_with_expiry)(client, bucket_ + "-raced");
  }
  return phase_ != Phase::kDone;
}

// Uploads cannot be backdated, so they begin first.
void LifecycleRound::prepare(RoundClient& client) {
  const bool prepared = client.expect(200, {"PUT", bucket_}) &&
                        (!versioned_ || set_versioning(client, bucket_, /*enabled=*/true)) &&
                        (!has_lock_ || enable_object_lock(client, bucket_, {})) &&
                        (!has_uploads_ || set_rules(client, /*for_versions=*/false));
  if (!prepared) return;
  phase_ = Phase::kFilling;
  if (!has_uploads_) return;
  for (const std::string key : {"a/1", "a/2", "b/1", "b/2"}) {
    const Instant asked = client.runtime.clock().now();
    const auto begun = client.expect(200, {"POST", bucket_ + "/" + key + "?uploads"});
    if (!begun) continue;
    uploads_[key] = asked;
    client.compare("the rule of a new upload",
                   {std::string(begun->headers.get("x-amz-abort-rule-id"))},
                   {key.starts_with(kAbortedPrefix) ? "uploads" : ""});
  }
}

// A key's old versions come before its new ones, with rising dates.
void LifecycleRound::write(RoundClient& client) {
  Rng& rng = client.rng;
  const std::string key = rng.pick(kExpiringKeys);
  Versions& versions = keys_[key];
  Version version;
  version.marker = versioned_ && rng.chance(1, 3);
  version.old = (!versioned_ || versions.empty() || versions.back().old) && rng.chance(5, 6);
  version.tagged = !version.marker && rng.chance(2, 3);
  version.large = !version.marker && rng.chance(2, 3);
  version.held = !version.marker && has_lock_ && rng.chance(1, 4);
  http::Headers headers;
  ++writes_;
  if (version.old) headers.set(kSourceDateHeader, fmt::format("1980-01-{:02}T00:00:00Z", writes_));
  if (!version.marker) headers.set("x-amz-tagging", version.tagged ? "expires=yes" : "expires=no");
  if (version.held) headers.set("x-amz-object-lock-legal-hold", "ON");
  const std::string body = version.marker ? "" : version.large ? "larger" : "small";
  const auto answer =
      client.expect(version.marker ? 204 : 200,
                    {version.marker ? "DELETE" : "PUT", bucket_ + "/" + key, body, headers});
  if (!answer) return;
  version.id = versioned_ ? answer->headers.get("x-amz-version-id") : "null";
  if (!versioned_) versions.clear();
  versions.push_back(std::move(version));
}

bool LifecycleRound::set_rules(RoundClient& client, bool for_versions) {
  std::string rules;
  if (has_uploads_) {
    rules += lifecycle_rule("uploads", Filter{std::string(kAbortedPrefix)}.xml(),
                            "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1"
                            "</DaysAfterInitiation></AbortIncompleteMultipartUpload>");
  }
  if (for_versions) {
    rules += lifecycle_rule("current", expiring_.xml(),
                            fmt::format("<Expiration><Days>{}</Days></Expiration>", kDaysOfRules));
    rules += lifecycle_rule(
        "noncurrent", noncurrent_.xml(),
        fmt::format("<NoncurrentVersionExpiration><NoncurrentDays>{}</NoncurrentDays>{}"
                    "</NoncurrentVersionExpiration>",
                    kDaysOfRules,
                    keeps_ == 0 ? "" : "<NewerNoncurrentVersions>1</NewerNoncurrentVersions>"));
    rules += lifecycle_rule(
        "markers", Filter{marker_prefix_}.xml(),
        "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>");
  }
  const std::string body = "<LifecycleConfiguration>" + rules + "</LifecycleConfiguration>";
  return client.expect(200, {"PUT", bucket_ + "?lifecycle", body}).has_value();
}

void LifecycleRound::add_lines(const std::string& key, Versions versions, Lines& lines) const {
  if (versions.empty()) return;
  const bool has_rules = phase_ != Phase::kFilling;
  const Version latest = versions.back();
  const bool expires = has_rules && !latest.marker && latest.old && expiring_.fits(key, latest);
  if (expires && versioned_) versions.push_back({"new", /*marker=*/true});
  std::vector<std::string> kept;
  for (size_t newer = 0; newer < versions.size(); ++newer) {
    const size_t at = versions.size() - 1 - newer;
    const Version& version = versions[at];
    lines.possible.push_back(version_line(key, version.id, version.marker));
    // A version has been noncurrent since the date of its successor.
    const bool is_due = has_rules && newer > keeps_ && versions[at + 1].old &&
                        noncurrent_.fits(key, version) && !version.held;
    if (!is_due) kept.push_back(lines.possible.back());
  }
  const bool marker_is_due =
      has_rules && latest.marker && kept.size() == 1 &&
      (key.starts_with(marker_prefix_) || (latest.old && expiring_.fits(key, latest)));
  if (marker_is_due || (expires && !versioned_)) return;
  lines.final.insert(lines.final.end(), kept.begin(), kept.end());
}

bool LifecycleRound::compare_versions(RoundClient& client) {
  const auto list = list_all_versions(client, bucket_, 1000, /*with_delimiter=*/false);
  if (!list) return false;
  Lines lines;
  for (const auto& [key, versions] : keys_)
    add_lines(key, versions, lines);
  std::vector<std::string> listed = list->versions;
  for (std::string& line : listed) {
    if (line.ends_with(" marker") && std::ranges::count(lines.possible, line) == 0)
      line = version_line(line.substr(0, line.find(' ')), "new", /*marker=*/true);
  }
  // What must stay, and what is listed although it could have gone.
  std::vector<std::string> expected;
  for (const std::string& line : lines.possible) {
    const bool stays = std::ranges::count(lines.final, line) > 0 && !line.ends_with(" new marker");
    if (stays || std::ranges::count(listed, line) > 0) expected.push_back(line);
  }
  client.compare(fmt::format("with the filters {} and {}, the list of versions", expiring_.xml(),
                             noncurrent_.xml()),
                 listed, expected);
  return listed == lines.final;
}

bool LifecycleRound::compare_uploads(RoundClient& client) {
  if (uploads_.empty()) return true;
  // With the delimiter, uploads are listed only as their prefixes.
  const bool with_delimiter = client.rng.chance(1, 3);
  const auto list =
      client.expect(200, {"GET", bucket_ + "?uploads" + (with_delimiter ? "&delimiter=%2F" : "")});
  if (!list) return false;
  std::vector<std::string> listed = xml_elements(list->body, "Key");
  for (const std::string& each : xml_elements(list->body, "CommonPrefixes"))
    listed.push_back(first_xml_element(each, "Prefix"));
  const Duration error = clock_error(client.cluster);
  std::vector<std::string> expected;
  bool waits = false;
  for (const auto& [key, asked] : uploads_) {
    const std::string item = with_delimiter ? key.substr(0, 2) : key;
    const bool is_listed = std::ranges::count(listed, item) > 0;
    const bool has_rule = key.starts_with(kAbortedPrefix);
    const bool may_be_due =
        has_rule && client.runtime.clock().now() + error >= asked + kSimulatedDay;
    if ((is_listed || !may_be_due) && std::ranges::count(expected, item) == 0)
      expected.push_back(item);
    waits = waits || (has_rule && is_listed && error <= kTolerableClockError);
  }
  client.compare("the list of uploads", listed, expected);
  return !waits;
}

bool LifecycleRound::compare_all(RoundClient& client) {
  if (phase_ == Phase::kNew) return true;
  const bool is_final = compare_versions(client);
  if (!compare_uploads(client) || !is_final) return false;
  if (phase_ != Phase::kExpiring) return true;
  client.reached("sim.lifecycle_rules_finished");
  // Rules that stay must write nothing more, or the nodes never come to rest.
  if (client.rng.chance(1, 2) || client.expect(204, {"DELETE", bucket_ + "?lifecycle"}))
    phase_ = Phase::kDone;
  return true;
}

}  // namespace drumlin::sim
