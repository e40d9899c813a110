#include "sim/sites/churn.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "base/hash/digest.h"
#include "sim/check/quiescence_checker.h"
#include "sim/rigs/rig.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kChurnBuckets = 3;
constexpr uint32_t kChurnKeys = 6;

std::string random_bucket(Rng& rng) {
  return fmt::format("/v1/s3/churn{}", rng.below(kChurnBuckets));
}

std::string random_object(Rng& rng) {
  std::string bucket = random_bucket(rng);
  return fmt::format("{}/o{}", bucket, rng.below(kChurnKeys));
}

std::string random_content(Rng& rng) {
  std::string out(rng.chance(1, 12) ? 0 : rng.log_uniform(1, 30'000), ' ');
  const uint64_t pattern = rng.next();
  for (size_t i = 0; i < out.size(); ++i)
    out[i] = static_cast<char>((pattern >> (i % 57)) + (i / 57));
  return out;
}

http::Headers one_header(std::string_view name, const std::string& value) {
  http::Headers out;
  out.append(name, value);
  return out;
}

// "KEY?QUERY=ID" for each entry of a listing.
std::vector<std::string> targets_in(const std::string& listing, std::string_view entry,
                                    std::string_view id, std::string_view query) {
  std::vector<std::string> out;
  for (const std::string& each : xml_elements(listing, entry)) {
    out.push_back(fmt::format("/{}?{}={}", xml_elements(each, "Key").at(0), query,
                              xml_elements(each, id).at(0)));
  }
  return out;
}

class Changes {
 public:
  Changes(SiteClient& client, uint32_t site) : client_(client), rng_(client.rng), site_(site) {}

  void put() {
    const std::string object = random_object(rng_);
    // Several in a row are of one cut.
    for (uint64_t left = rng_.log_uniform(1, 4); left > 0; --left) {
      const std::string content = random_content(rng_);
      auto headers = one_header("x-amz-meta-color", std::to_string(rng_.below(4)));
      // An id passes from a deleted version to a new one, perhaps within one cut.
      if (rng_.chance(1, 8))
        headers.append("x-amz-drumlin-source-version-id", std::string(32, 'i'));
      if (ask("PUT", object, content, headers).says("NoSuchBucket"))
        ask("PUT", object.substr(0, object.rfind('/')));
    }
  }
  void remove() { ask("DELETE", random_object(rng_)); }
  void remove_version() {
    const std::string bucket = random_bucket(rng_);
    const std::vector<std::string> all = versions_of(bucket);
    if (!all.empty()) ask("DELETE", bucket + rng_.pick(all));
  }
  void copy() {
    const std::string source = random_object(rng_).substr(std::string_view("/v1/s3").size());
    auto headers = one_header("x-amz-copy-source", source);
    headers.append("x-amz-metadata-directive", "REPLACE");
    ask("PUT", rng_.chance(1, 3) ? "/v1/s3" + source : random_object(rng_), {}, headers);
  }
  void move() {
    const uint64_t bucket = rng_.below(kChurnBuckets);
    const uint64_t from = rng_.below(kChurnKeys);
    ask("POST", "/v1/transactions",
        fmt::format(
            R"({{"bucket":"churn{}","writes":[{{"key":"o{}","move_from":{{"key":"o{}"}}}}]}})",
            bucket, (from + 1) % kChurnKeys, from));
  }
  void tag() {
    const std::string target = rng_.chance(1, 5) ? random_bucket(rng_) : random_object(rng_);
    ask("PUT", target + "?tagging",
        fmt::format("<Tagging><TagSet><Tag><Key>t</Key><Value>{}</Value></Tag></TagSet></Tagging>",
                    rng_.below(100)));
  }
  void append() {
    const std::string object = random_object(rng_);
    for (uint64_t left = rng_.between(1, 3); left > 0; --left) {
      const SiteClient::Answer head = ask("HEAD", object);
      ask("PUT", object, random_content(rng_),
          one_header("x-amz-write-offset-bytes", head.ok() ? head.header("Content-Length") : "0"));
    }
  }
  void upload() {
    const std::string object = random_object(rng_);
    const auto ids = xml_elements(ask("POST", object + "?uploads").body, "UploadId");
    if (ids.empty()) return;
    const std::string target = object + "?uploadId=" + ids[0];
    std::string parts;
    for (uint64_t number = 1, last = rng_.between(1, 3); number <= last; ++number) {
      const auto part =
          ask("PUT", fmt::format("{}&partNumber={}", target, number), random_content(rng_));
      if (!rng_.chance(1, 8)) {
        parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                             part.header("ETag"));
      }
      if (rng_.chance(1, 4)) client_.pause(500ms);
    }
    const uint64_t end = rng_.below(8);
    if (end == 0) ask("DELETE", target);
    if (end > 1)
      ask("POST", target, "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>");
  }
  void set_versioning() {
    const std::string bucket = random_bucket(rng_);
    ask("PUT", bucket + "?versioning",
        fmt::format("<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>",
                    rng_.chance(2, 3) ? "Enabled" : "Suspended"));
  }
  void set_lifecycle() {
    ask("PUT", random_bucket(rng_) + "?lifecycle",
        "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>o1</Prefix></Filter>"
        "<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>");
  }
  void recreate_bucket() {
    const std::string bucket = random_bucket(rng_);
    for (const std::string& version : versions_of(bucket))
      ask("DELETE", bucket + version);
    abort_uploads(bucket);
    ask("DELETE", bucket);
    if (rng_.chance(1, 2)) ask("PUT", bucket);
  }
  void change_value() {
    const std::string key = fmt::format("/v1/kv/churn/v{}", rng_.below(40));
    const uint64_t kind = rng_.below(8);
    if (kind == 0) ask("DELETE", "/v1/kv/churn?prefix=v1");
    if (kind == 1 || kind == 2) ask("DELETE", key);
    if (kind == 3) ask("PATCH", key + "?ttl=1h");
    if (kind < 4) return;
    if (ask("PUT", kind == 4 ? key + "?ttl=700ms" : key, std::to_string(rng_.next())).status == 404)
      ask("PUT", "/v1/kv/churn");
  }
  void change_user() {
    const std::string name = fmt::format("u{}", rng_.below(3));
    if (rng_.chance(1, 2)) return change_rights(name);
    const uint64_t kind = rng_.below(6);
    if (kind < 2) ask("POST", "/v1/users", fmt::format(R"({{"name":"{}"}})", name));
    if (kind == 2) ask("POST", "/v1/users/" + name + "/keys", "{}");
    if (kind == 3) ask("POST", "/v1/users/" + name + "/disable");
    if (kind == 4) ask("DELETE", "/v1/users/" + name);
    if (kind == 5)
      ask("PUT", fmt::format("/v1/quotas?user={}&bytes={}", name, rng_.between(1, 99)));
  }
  void change_index() {
    const std::string index =
        fmt::format("/v1/indexes/color?bucket=churn{}", rng_.below(kChurnBuckets));
    rng_.chance(1, 4) ? ask("DELETE", index) : ask("PUT", index + "&field=meta:color");
  }
  void consume() {
    const std::string bucket = fmt::format("?bucket=churn{}", rng_.below(kChurnBuckets));
    const std::string group = fmt::format("/v1/consumers/{}", kIdleConsumer);
    const std::string pulled = ask("POST", group + "/pull" + bucket + "&format=json").body;
    if (!pulled.starts_with('{')) return;
    const boost::json::object page = boost::json::parse(pulled).as_object();
    if (const boost::json::value* const receipt = page.if_contains("receipt")) {
      ask("POST", group + "/ack" + bucket + "&receipt=" + receipt->as_string().c_str());
    } else {
      ask("PUT", group + bucket);
      ask("PUT", group + "-twin" + bucket);  // often in the same cut
    }
  }

 private:
  void change_rights(const std::string& user) {
    const std::string_view method = rng_.chance(2, 3) ? "PUT" : "DELETE";
    const uint64_t kind = rng_.below(7);
    if (kind == 0) ask("POST", "/v1/groups", R"({"name":"g"})");
    if (kind == 1) ask("POST", rng_.chance(1, 2) ? "/v1/groups/g/disable" : "/v1/groups/g/enable");
    if (kind == 2) ask(method, "/v1/groups/g/members/" + user);
    if (kind == 3) ask(method, "/v1/groups/g/policies/p");
    if (kind == 4) ask(method, "/v1/users/" + user + "/policies/p");
    if (kind == 5) ask("DELETE", rng_.chance(1, 2) ? "/v1/groups/g" : "/v1/policies/p");
    if (kind < 6) return;
    ask("PUT", "/v1/policies/p",
        fmt::format(R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow",)"
                    R"("Action":"s3:GetObject","Resource":"arn:aws:s3:::churn{}/*"}}]}})",
                    rng_.below(kChurnBuckets)));
  }
  SiteClient::Answer ask(std::string_view method, const std::string& target,
                         std::string_view body = {}, const http::Headers& headers = {}) {
    return client_.ask(site_, method, target, body, headers);
  }
  std::vector<std::string> versions_of(const std::string& bucket) {
    const std::string listing = ask("GET", bucket + "?versions").body;
    std::vector<std::string> out = targets_in(listing, "Version", "VersionId", "versionId");
    for (std::string& marker : targets_in(listing, "DeleteMarker", "VersionId", "versionId"))
      out.push_back(std::move(marker));
    return out;
  }
  void abort_uploads(const std::string& bucket) {
    const std::string listing = ask("GET", bucket + "?uploads").body;
    for (const std::string& upload : targets_in(listing, "Upload", "UploadId", "uploadId"))
      ask("DELETE", bucket + upload);
  }

  SiteClient& client_;
  Rng& rng_;
  const uint32_t site_;
};

// Without what names the request, or the site.
std::string describe_answer(const SiteClient::Answer& answer, bool is_object) {
  if (!answer.ok()) return std::to_string(answer.status);
  if (!is_object) {
    // Each site judges that by its own clocks, from `expires`, which is compared.
    constexpr std::string_view kExpired = R"("expired":true)";
    std::string body = answer.body;
    for (size_t at = body.find(kExpired); at != std::string::npos; at = body.find(kExpired, at))
      body.replace(at, kExpired.size(), R"("expired":false)");
    return body;
  }
  std::string out = fmt::format("{:016x}", xxh3(answer.body));
  for (const char* name :
       {"ETag", "Last-Modified", "x-amz-meta-color", "x-amz-tagging-count",
        "x-amz-server-side-encryption", "x-amz-expiration", "x-amz-object-lock-mode",
        "x-amz-object-lock-retain-until-date", "x-amz-object-lock-legal-hold", "Content-Type"})
    out += " " + answer.header(name);
  return out;
}

// Nothing if the request was refused.
std::vector<std::string> names_in(const std::string& answer, std::string_view list) {
  const boost::json::object all = boost::json::parse(answer).as_object();
  std::vector<std::string> out;
  if (!all.contains(list)) return out;
  for (const boost::json::value& each : all.at(list).as_array())
    out.emplace_back(each.at("name").as_string());
  return out;
}

}  // namespace

void change_something(SiteClient& client, uint32_t site, bool may_change_users) {
  static constexpr std::array kChanges = {&Changes::put,
                                          &Changes::remove,
                                          &Changes::remove_version,
                                          &Changes::copy,
                                          &Changes::move,
                                          &Changes::tag,
                                          &Changes::append,
                                          &Changes::upload,
                                          &Changes::set_versioning,
                                          &Changes::set_lifecycle,
                                          &Changes::recreate_bucket,
                                          &Changes::change_value,
                                          &Changes::change_user,
                                          &Changes::change_index,
                                          &Changes::consume};
  static constexpr std::array<uint32_t, kChanges.size()> kWeights = {24, 8, 6, 5,  4, 6, 6, 5,
                                                                     3,  1, 2, 16, 5, 3, 4};
  Changes changes(client, site);
  const auto change = kChanges.at(draw_weighted(client.rng, kWeights));
  if (change != &Changes::change_user || may_change_users) (changes.*change)();
}

void check_some_object(SiteClient& client, uint32_t site, Verdict& verdict) {
  const std::string object = random_object(client.rng);
  const SiteClient::Answer answer = client.ask(site, "GET", object);
  const std::string etag = answer.header("ETag");
  // Only the ETag of a plain object in one part is its MD5.
  if (!answer.ok() || etag.find('-') != std::string::npos ||
      answer.headers.has("x-amz-server-side-encryption")) {
    return;
  }
  verdict.evaluated("content");
  if (etag != '"' + hex(md5(answer.body)) + '"')
    verdict.safety("content", fmt::format("{} at site {} does not match its ETag", object, site));
}

void check_foreign_receipt(SiteClient& client, uint32_t site, Verdict& verdict) {
  const std::string group = fmt::format("/v1/consumers/{}", kIdleConsumer);
  const std::string bucket = fmt::format("?bucket=churn{}", client.rng.below(kChurnBuckets));
  const SiteClient::Answer pulled =
      client.ask(site, "POST", group + "-twin/pull" + bucket + "&format=json&lease=1");
  if (!pulled.ok()) return;
  boost::system::error_code incomplete;
  const boost::json::value page = boost::json::parse(pulled.body, incomplete);
  // A receipt without changes may name no partition, and so no group.
  if (incomplete || page.at("changes").as_array().empty()) return;
  const std::string receipt(page.at("receipt").as_string());
  verdict.evaluated("consumer");
  if (client.ask(site, "POST", group + "/ack" + bucket + "&receipt=" + receipt).ok())
    verdict.safety("consumer", "a group accepted the receipt of another group");
}

void stop_changes(SiteClient& client, uint32_t site) {
  for (const std::string& name :
       names_in(client.insist(site, "GET", "/v1/buckets").body, "buckets")) {
    const std::string bucket = "/v1/s3/" + name;
    if (name.starts_with("churn")) client.insist(site, "DELETE", bucket + "?lifecycle");
    const std::string listing =
        client.insist(site, "GET", bucket + "?uploads&encoding-type=url").body;
    for (const std::string& upload : targets_in(listing, "Upload", "UploadId", "uploadId"))
      client.insist(site, "DELETE", bucket + upload);
  }
}

std::vector<std::string> describe_site(SiteClient& client, uint32_t site) {
  std::vector<std::string> out;
  const auto add = [&](const std::string& target, bool is_object = false) {
    const SiteClient::Answer answer = client.insist(site, "GET", target);
    out.push_back(target + ": " + describe_answer(answer, is_object));
    return answer.body;
  };
  for (const std::string& name : names_in(add("/v1/buckets"), "buckets")) {
    const std::string bucket = "/v1/s3/" + name;
    for (const char* setting : {"versioning", "tagging", "object-lock", "policy", "lifecycle"})
      add(fmt::format("{}?{}", bucket, setting));
    if (name.starts_with("churn")) add("/v1/search?bucket=" + name + "&order=color");
    const std::string listing = add(bucket + "?versions&encoding-type=url");
    for (const std::string& version : targets_in(listing, "Version", "VersionId", "versionId"))
      add(bucket + version, /*is_object=*/true);
  }
  for (const std::string& name : names_in(add("/v1/kv"), "namespaces")) {
    if (name != kMarksNamespace) add(fmt::format("/v1/kv/{}?values=true", name));
  }
  for (const char* target : {"/v1/users", "/v1/groups", "/v1/policies", "/v1/tenants"})
    add(target);
  return out;
}

}  // namespace drumlin::sim
