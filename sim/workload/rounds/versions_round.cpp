#include "sim/workload/rounds/versions_round.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/hash/digest.h"
#include "base/text/utc.h"
#include "http/date.h"
#include "sim/workload/rounds/version_list.h"

namespace drumlin::sim {
namespace {

// Two of them have a common prefix.
constexpr std::array kVersionedKeys = {"a", "d/b", "d/c"};
constexpr std::array kIdsOfSources = {"null", "00000000-0000-4000-8000-000000000001",
                                      "00000000-0000-4000-8000-000000000002",
                                      "3HL4kqtJlcpXroDTDmJ.rmSpXd3dIbrH"};
constexpr std::array kRetentionModes = {"GOVERNANCE", "GOVERNANCE", "COMPLIANCE"};
constexpr std::string_view kTypeOfPuts = "application/x-drumlin";  // as S3Client sends it

http::Headers bypass_header(bool bypasses) {
  if (!bypasses) return {};
  return {{"x-amz-bypass-governance-retention", "true"}};
}

}  // namespace

VersionsRound::VersionsRound(uint32_t number, Rng& rng)
    : bucket_(fmt::format("/papers-{}", number)) {
  will_lock_ = rng.chance(1, 2);
}

VersionsRound::VersionsRound(const std::string& bucket, Keys keys)
    : bucket_("/" + bucket), created_(true), keys_(std::move(keys)) {
  for (auto& [key, versions] : keys_) {
    for (Version& version : versions)
      version.is_public = false;
  }
}

VersionsRound::Version* VersionsRound::find(const std::string& key, const std::string& id) {
  Versions& versions = keys_[key];
  if (id.empty())
    return versions.empty() || versions.back().body.empty() ? nullptr : &versions.back();
  const auto found = std::ranges::find(versions, id, &Version::id);
  return found == versions.end() ? nullptr : &*found;
}

std::string VersionsRound::draw_id(Rng& rng, const std::string& key) {
  Versions& versions = keys_[key];
  if (versions.empty()) return {};
  const Version& first = rng.pick(versions);
  return first.body.empty() ? rng.pick(versions).id : first.id;
}

std::string VersionsRound::target_of(const std::string& key, const std::string& id,
                                     std::string_view subresource) const {
  return fmt::format("{}/{}?{}{}versionId={}", bucket_, key, subresource,
                     subresource.empty() ? "" : "&", id);
}

void VersionsRound::add(RoundClient& client, const std::string& key, Version version,
                        const S3Answer* answer) {
  Versions& versions = keys_[key];
  if (versioning_ != Versioning::kEnabled) version.id = "null";
  if (version.id.empty()) {
    const auto got = answer != nullptr ? *answer : client.ask({"GET", bucket_ + "/" + key});
    if (!got) {
      client.in_doubt = true;
      return;
    }
    version.id = got->headers.get("x-amz-version-id");
    if (version.id.empty() || version.id == "null" || find(key, version.id) != nullptr)
      client.violation(fmt::format("a new version of {} has the id \"{}\"", key, version.id));
  }
  if (!version.body.empty() && version.mode.empty()) version.mode = default_mode_;
  std::erase_if(versions, [&](const Version& each) { return each.id == version.id; });
  if (versioning_ != Versioning::kNever || !version.body.empty())
    versions.push_back(std::move(version));
}

bool VersionsRound::step(RoundClient& client) {
  Rng& rng = client.rng;
  if (!created_) {
    created_ = client.expect(200, {"PUT", bucket_}).has_value();
    // Under a quota, nodes read what a change replaces. This one refuses nothing.
    if (rng.chance(1, 3))
      client.expect(204, {"PUT", "/v1/quotas?bytes=100000&bucket=" + bucket_.substr(1)});
    return true;
  }
  ++steps_;
  const std::string key = rng.pick(kVersionedKeys);
  Version* const version = find(key, draw_id(rng, key));
  const uint64_t roll = rng.below(20);
  // Some objects are older than versioning, and some versions older than the lock.
  if (steps_ % 5 == 0 && !has_lock_ && rng.chance(3, 4)) {
    configure(client);
  } else if (roll < 5 || version == nullptr) {
    write(client, key, /*deletes=*/rng.chance(1, 4));
  } else if (roll < 7 || (version->body.empty() && roll < 12)) {
    delete_version(client, key);
  } else if (roll < 9) {
    describe(client, key);
  } else if (roll < 11) {
    copy_in_transaction(client, key);
  } else if (roll < 13 || version->body.empty()) {
    compare_list(client);
  } else if (roll < 14) {
    copy_version(client, key, Version(*version));
  } else if (roll < 18 && has_lock_) {
    change_lock(client, key, *version);
  } else {
    change_tag_or_acl(client, key, *version);
  }
  return true;
}

void VersionsRound::configure(RoundClient& client) {
  if (versioning_ == Versioning::kEnabled && will_lock_) {
    const std::string mode = client.rng.chance(1, 2) ? client.rng.pick(kRetentionModes) : "";
    const bool in_years = client.rng.chance(1, 2);
    has_calendar_years_ = in_years && !mode.empty() && client.has_newest_level();
    const std::string rule =
        fmt::format("<Rule><DefaultRetention><Mode>{}</Mode>{}</DefaultRetention></Rule>", mode,
                    in_years ? "<Years>10</Years>" : "<Days>3000</Days>");
    has_lock_ = enable_object_lock(client, bucket_, mode.empty() ? "" : rule);
    if (has_lock_) default_mode_ = mode;
    return;
  }
  const bool enables = versioning_ != Versioning::kEnabled;
  if (set_versioning(client, bucket_, enables))
    versioning_ = enables ? Versioning::kEnabled : Versioning::kSuspended;
}

// Some writes are imports, with the date or id of a source (docs/MOVING.md).
void VersionsRound::write(RoundClient& client, const std::string& key, bool deletes) {
  Rng& rng = client.rng;
  Version version;
  http::Headers headers;
  if (!deletes) {
    version.meta = version.body = fmt::format("step{}", steps_);
    version.content_type = kTypeOfPuts;
    version.is_public = rng.chance(1, 4);
    if (version.is_public) headers.set("x-amz-acl", "public-read");
    if (rng.chance(1, 3)) version.tag = version.body;
    if (!version.tag.empty()) headers.set("x-amz-tagging", "step=" + version.tag);
  }
  version.has_source_date = rng.chance(1, 4);
  if (version.has_source_date) headers.set(kSourceDateHeader, "1980-05-01T12:00:00Z");
  version.has_ten_years = has_lock_ && has_calendar_years_ && !version.has_source_date;
  int status = deletes ? 204 : 200;
  if (rng.chance(1, versioning_ == Versioning::kEnabled ? 2 : 10)) {
    version.id = rng.pick(kIdsOfSources);
    headers.set("x-amz-drumlin-source-version-id", version.id);
    const Version* const same = find(key, version.id);
    if (same != nullptr && (same->held || same->is_retained(false))) status = 403;
    if (versioning_ != Versioning::kEnabled || (same != nullptr && version.id != "null"))
      status = 412;
  }
  const auto answer = client.expect(
      status, {deletes ? "DELETE" : "PUT", bucket_ + "/" + key, version.body, headers});
  if (answer) add(client, key, std::move(version), &*answer);
}

void VersionsRound::delete_version(RoundClient& client, const std::string& key) {
  Rng& rng = client.rng;
  const bool guesses = versioning_ != Versioning::kNever && rng.chance(1, 4);
  const std::string id = guesses ? rng.pick(kIdsOfSources) : rng.pick(keys_[key]).id;
  const Version* const version = find(key, id);
  const bool bypasses = has_lock_ && rng.chance(1, 2);
  http::Headers headers = bypass_header(bypasses);
  int status = version != nullptr && (version->held || version->is_retained(bypasses)) ? 403 : 204;
  if (version != nullptr && !version->body.empty() && rng.chance(1, 4)) {
    headers.set("If-Match", "\"another\"");
    status = 412;
  }
  if (!client.expect(status, {"DELETE", target_of(key, id), {}, headers})) return;
  std::erase_if(keys_[key], [&](const Version& each) { return each.id == id; });
}

// A retention that binds the caller can only be extended.
void VersionsRound::change_lock(RoundClient& client, const std::string& key, Version& version) {
  Rng& rng = client.rng;
  if (rng.chance(1, 4)) {
    const std::string body =
        fmt::format("<LegalHold><Status>{}</Status></LegalHold>", version.held ? "OFF" : "ON");
    if (client.expect(200, {"PUT", target_of(key, version.id, "legal-hold"), body}))
      version.held = !version.held;
    if (version.held && !version.is_retained(true) && client.has_newest_level() && rng.chance(1, 2))
      delete_after_release(client, key, std::string(version.id));
    return;
  }
  const std::string mode = rng.pick(kRetentionModes);
  const uint64_t until = rng.between(2100, 2102);
  const bool bypasses = rng.chance(1, 3);
  const bool refused =
      version.is_retained(bypasses) && (mode != version.mode || until < version.until);
  if (refused) client.reached("sim.retention_kept");
  const std::string body = fmt::format(
      "<Retention><Mode>{}</Mode><RetainUntilDate>{}-01-01T00:00:00Z</RetainUntilDate></Retention>",
      mode, until);
  if (client.expect(refused ? 403 : 200, {"PUT", target_of(key, version.id, "retention"), body,
                                          bypass_header(bypasses)})) {
    version.mode = mode;
    version.until = until;
  }
  if (rng.chance(1, 2)) compare_version(client, key, version);
}

// The refusal by a hold is not stored under the id of the request.
void VersionsRound::delete_after_release(RoundClient& client, const std::string& key,
                                         const std::string& id) {
  RoundClient::Request removal{"DELETE", target_of(key, id), {}, bypass_header(true)};
  removal.headers.set("x-drumlin-request-id", fmt::format("{}-{}", bucket(), steps_));
  client.expect(403, removal);
  const std::string release = "<LegalHold><Status>OFF</Status></LegalHold>";
  if (!client.expect(200, {"PUT", target_of(key, id, "legal-hold"), release})) return;
  find(key, id)->held = false;
  if (client.expect(204, removal))
    std::erase_if(keys_[key], [&](const Version& each) { return each.id == id; });
}

void VersionsRound::change_tag_or_acl(RoundClient& client, const std::string& key,
                                      Version& version) {
  if (client.rng.chance(1, 2)) {
    const http::Headers acl = {{"x-amz-acl", version.is_public ? "private" : "public-read"}};
    if (client.expect(200, {"PUT", target_of(key, version.id, "acl"), {}, acl}))
      version.is_public = !version.is_public;
  } else {
    const std::string tag = fmt::format("step{}", steps_);
    const std::string body = fmt::format(
        "<Tagging><TagSet><Tag><Key>step</Key><Value>{}</Value></Tag></TagSet></Tagging>", tag);
    if (client.expect(200, {"PUT", target_of(key, version.id, "tagging"), body})) version.tag = tag;
  }
  if (client.rng.chance(1, 3)) compare_version(client, key, version);
}

// CopyObject to the next key, with a condition on the source.
void VersionsRound::copy_version(RoundClient& client, const std::string& key,
                                 const Version& source) {
  const std::string to = key == kVersionedKeys[0] ? kVersionedKeys[1] : kVersionedKeys[0];
  const bool holds = client.rng.chance(3, 4);
  const http::Headers headers = {
      {"x-amz-copy-source", target_of(key, source.id)},
      {holds ? "x-amz-copy-source-if-match" : "x-amz-copy-source-if-none-match",
       fmt::format("\"{}\"", hex(as_view(md5(source.body))))}};
  const auto answer = client.expect(holds ? 200 : 412, {"PUT", bucket_ + "/" + to, {}, headers});
  if (answer)
    add(client, to, {{}, source.body, source.meta, source.content_type, source.tag}, &*answer);
}

// Changes only metadata. That adds a version, unless the object is "null" and would be replaced.
void VersionsRound::describe(RoundClient& client, const std::string& key) {
  Version* const object = find(key, {});
  const std::string meta = fmt::format("step{}", steps_);
  const std::string body =
      fmt::format(R"({{"writes":[{{"bucket":"{0}","key":"{1}","metadata":{{"id":"{2}"}},)"
                  R"("content_type":"text/{2}"}}]}})",
                  bucket_.substr(1), key, meta);
  if (!client.expect(object != nullptr ? 200 : 412, {"POST", "/v1/transactions", body})) return;
  add(client, key, {{}, object->body, meta, "text/" + meta, object->tag, object->is_public});
  if (!client.in_doubt) compare_version(client, key, keys_[key].back());
}

// A move keeps the access control list and the date; a copy keeps neither. Locks stay behind.
void VersionsRound::copy_in_transaction(RoundClient& client, const std::string& from) {
  const std::string to = from == kVersionedKeys[2] ? kVersionedKeys[0] : kVersionedKeys[2];
  const bool moves = client.rng.chance(1, 2);
  const Version* const source = find(from, {});
  const std::string body = fmt::format(
      R"({{"writes":[{{"bucket":"{0}","key":"{1}","{2}":{{"bucket":"{0}","key":"{3}"}}}}]}})",
      bucket_.substr(1), to, moves ? "move_from" : "copy_from", from);
  if (!client.expect(source != nullptr ? 200 : 412, {"POST", "/v1/transactions", body})) return;
  add(client, to,
      {{},
       source->body,
       source->meta,
       source->content_type,
       source->tag,
       moves && source->is_public,
       moves && source->has_source_date});
  if (moves) add(client, from, {});
  if (!client.in_doubt) compare_version(client, to, keys_[to].back());
}

bool VersionsRound::compare_version(RoundClient& client, const std::string& key,
                                    const Version& version) {
  const auto object = client.expect(200, {"GET", target_of(key, version.id)});
  if (!object) return false;
  const auto header = [&](std::string_view name) { return std::string(object->headers.get(name)); };
  const std::string what = fmt::format("version {} of {}", version.id, key);
  const std::string until = header("x-amz-object-lock-retain-until-date").substr(0, 4);
  client.compare(what,
                 {object->body, header("x-amz-meta-id"), header("Content-Type"),
                  header("x-amz-object-lock-mode"), until >= "2100" ? until : "0",
                  header("x-amz-object-lock-legal-hold") == "ON" ? "held" : "",
                  header("Last-Modified").find(" 1980 ") != std::string::npos ? "1980" : "",
                  header("x-amz-tagging-count") == "1" ? "tagged" : ""},
                 {version.body, version.meta, version.content_type, version.mode,
                  std::to_string(version.until), version.held ? "held" : "",
                  version.has_source_date ? "1980" : "", version.tag.empty() ? "" : "tagged"});
  const auto written = http::parse_date(header("Last-Modified"));
  const auto retained = parse_rfc3339(header("x-amz-object-lock-retain-until-date"));
  // Any ten years have a leap day.
  if (version.has_ten_years && version.until == 0 && written && retained &&
      *retained - *written < std::chrono::days(3651)) {
    client.violation(fmt::format("{} is retained for less than ten years", what));
  }
  const bool of_tags = !version.tag.empty() && client.rng.chance(1, 2);
  const auto more =
      client.expect(200, {"GET", target_of(key, version.id, of_tags ? "tagging" : "acl")});
  if (!more) return false;
  if (of_tags) {
    client.compare("the tag of " + what, xml_elements(more->body, "Value"), {version.tag});
  } else {
    client.compare("the ACL of " + what,
                   {more->body.find("AllUsers") != std::string::npos ? "public" : "private"},
                   {version.is_public ? "public" : "private"});
  }
  return true;
}

bool VersionsRound::compare_list(RoundClient& client) {
  const bool with_delimiter = client.rng.chance(1, 3);
  const auto listed = list_all_versions(client, bucket_, client.rng.between(1, 6), with_delimiter);
  if (!listed) return false;
  VersionList expected;
  for (const auto& [key, versions] : keys_) {
    if (with_delimiter && key.starts_with("d/")) {
      if (!versions.empty()) expected.prefixes = {"d/"};
      continue;
    }
    for (auto each = versions.rbegin(); each != versions.rend(); ++each)
      expected.versions.push_back(version_line(key, each->id, each->body.empty()));
  }
  client.compare("the list of versions", listed->versions, expected.versions);
  client.compare("the list of common prefixes", listed->prefixes, expected.prefixes);
  return true;
}

void VersionsRound::compare_each_version(RoundClient& client) {
  compare_list(client);
  for (const auto& [key, versions] : keys_) {
    for (const Version& version : versions) {
      if (!version.body.empty()) compare_version(client, key, version);
    }
  }
}

// Reads one version of each key, as the end phase calls this several times.
bool VersionsRound::compare_all(RoundClient& client) {
  if (!created_) return true;
  return compare_list(client) && std::ranges::all_of(kVersionedKeys, [&](const std::string& key) {
           const Version* const version = find(key, draw_id(client.rng, key));
           return version == nullptr || version->body.empty() ||
                  compare_version(client, key, *version);
         });
}

}  // namespace drumlin::sim
