#include "sim/workload/bucket_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/workload/names.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kTenants = 3;
constexpr uint32_t kFirstTenant = 20;  // above the numbers of the other clients
constexpr std::string_view kOpenTag =
    "<Tagging><TagSet><Tag><Key>open</Key><Value>yes</Value></Tag></TagSet></Tagging>";

S3Answer ask_any_node(PersistentClient& client, std::string_view method, const std::string& target,
                      const http::Headers& headers = http::Headers(), std::string_view body = "") {
  client.choose_node();
  return client.retry_until_answered([&](const Endpoint& node) {
    if (body.empty()) return client.s3.call(node, method, target, headers);
    if (method == "POST") return client.s3.post(node, target, body);
    return client.s3.put(node, target, body, "exhibit", Encoding::kSigned, headers);
  });
}

std::string version_id_in(const S3Answer& answer) {
  return std::string(answer.headers.find("x-amz-version-id").value_or("null"));
}

std::string describe_version(const BucketModel::Version& version) {
  return fmt::format("version {} of {} bytes with hash {:x}, encryption \"{}\", {}", version.id,
                     version.body.size(), xxh3(version.body), version.encryption,
                     version.tagged ? "tags" : "no tags");
}

}  // namespace

BucketConfigWorkload::BucketConfigWorkload(World& world, const Plan& plan, Cluster& cluster,
                                           Verdict& verdict)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      verdict_(verdict),
      unchecked_({}, false),
      catalogue_(verdict),
      reuse_(world, plan, cluster, catalogue_, stopped_) {
  if (plan.curator_steps > 0) catalogue_.follow(world, cluster);
}

void BucketConfigWorkload::spawn(uint32_t number, std::function<void(Client&)> body) {
  ++busy_;
  const std::string name = fmt::format("curator-{}", number);
  Runtime& runtime = world_.client_runtime(name);
  runtime.spawn("curator", [this, &runtime, name, number, run = std::move(body)] {
    Client client(world_, runtime, cluster_, unchecked_, name, 700 + number, stopped_);
    run(client);
    --busy_;
  });
}

void BucketConfigWorkload::start() {
  if (plan_.curator_steps == 0) return;
  spawn(0, [this](Client& client) {
    open(client);
    for (uint32_t i = 0; i < plan_.curator_steps && !stopped_; ++i) {
      step(client);
      (void)client.runtime.sleep_for(think_time(client.rng));
    }
  });
  spawn(kFirstTenant, [this](Client& client) { reuse_bucket(client, 0); });
}

// The first client creates the bucket and starts the others; the last one cleans up.
void BucketConfigWorkload::reuse_bucket(Client& client, uint32_t number) {
  const Rng rng = world_.stream(fmt::format("tenant/{}", number));
  BucketReuse::Client tenant{client, {client.runtime, rng, cluster_, 1, plan_.nodes}, number};
  if (number == 0) {
    reuse_.open(tenant);
    tenants_ = kTenants;
    for (uint32_t n = 1; n < kTenants; ++n)
      spawn(kFirstTenant + n, [this, n](Client& other) { reuse_bucket(other, n); });
  }
  while (!stopped_ && reuse_steps_++ < plan_.curator_steps) {
    reuse_.step(tenant);
    (void)client.runtime.sleep_for(think_time(client.rng));
  }
  if (--tenants_ == 0) reuse_.close(tenant);
}

void BucketConfigWorkload::read_back() {
  if (keys_.empty()) return;
  stopped_ = false;
  spawn(plan_.nodes + 1, [this](Client& client) {
    while (!list(client))
      (void)client.runtime.sleep_for(kPause);
    for (const auto& entry : keys_) {
      while (!read(client, entry.first, 0))
        (void)client.runtime.sleep_for(kPause);
    }
  });
}

// All nodes get their first write at about the same time, so they race for what is set up on first
// use.
void BucketConfigWorkload::open(Client& client) {
  while (!stopped_ && !ask_any_node(client, "PUT", "/museum").ok())
    (void)client.runtime.sleep_for(1s);
  for (uint32_t n = 1; n <= plan_.nodes && !stopped_; ++n) {
    ++first_writers_;
    spawn(n, [this, n](Client& writer) {
      (void)writer.runtime.sleep_for(writer.rng.duration_between(0ms, 30ms));
      const std::string key = fmt::format("/museum/first-{}", n);
      const S3Answer answer = writer.retry_until_answered([&](const Endpoint& node) {
        return writer.s3.put(node, key, key, "first", Encoding::kSigned,
                             {{"x-amz-server-side-encryption", "AES256"}});
      });
      added(key, {.body = key, .encryption = "AES256"}, answer);
      --first_writers_;
    });
  }
  while (first_writers_ > 0)
    (void)client.runtime.sleep_for(50ms);
}

void BucketConfigWorkload::step(Client& client) {
  asked_ = world_.now();
  if (client.rng.chance(1, 2)) configure(client);
  if (stopped_) return;
  const std::string key = fmt::format("/museum/exhibit-{}", key_number_);
  const BucketModel::Versions& versions = keys_[key];
  if (!write(client, key)) {
    keys_.erase(key);
    ++key_number_;
    return;
  }
  read(client, key, 0);
  if (is_present(key)) read_anonymously(client, key);
  if (versions.size() > 1 && client.rng.chance(1, 3)) {
    read(client, key, client.rng.between(1, versions.size() - 1));
  }
  if (client.rng.chance(1, 8)) list(client);
}

// Afterwards the item matches the model, unless the clients have been stopped.
void BucketConfigWorkload::configure(Client& client) {
  // The earlier items affect more requests, and are changed more often.
  const uint64_t drawn = client.rng.below(kBucketItems.size() + 2);
  const auto item = static_cast<BucketModel::Item>(drawn % kBucketItems.size());
  const std::string_view choice = client.rng.pick(kBucketItems.at(item).choices);
  if (frozen_.contains(item) || model_.chosen.at(item) == choice) return;
  const std::string target = fmt::format("/museum?{}", kBucketItems.at(item).name);
  const std::string body = choice.empty() ? "" : BucketModel::document(item, choice, "museum");
  const int success = choice.empty() || item == BucketModel::kPolicy ? 204 : 200;
  while (!stopped_) {
    const S3Answer answer = ask_any_node(client, body.empty() ? "DELETE" : "PUT", target, {}, body);
    if (answered(answer, success, "a change of " + target)) break;
    frozen_.insert(item);
    (void)client.runtime.sleep_for(kPause);
  }
  model_.chosen.at(item) = choice;
}

bool BucketConfigWorkload::write(Client& client, const std::string& key) {
  const uint64_t what = client.rng.below(12);
  if (what < 3 && !keys_.at(key).empty()) return remove_version(client, key);
  if (what == 3 || what == 4) return remove(client, key);
  if (what == 5 && !keys_.at(key).empty()) return change_tags(client, key);
  if (plan_.kv == KvEngine::kMemory) return put(client, key);
  if (what == 6) return upload(client, key);
  if ((what == 7 || what == 8) && is_present(key)) return copy_onto_itself(client, key);
  return put(client, key);
}

bool BucketConfigWorkload::put(Client& client, const std::string& key) {
  Version version = new_version(client);
  version.tagged = client.rng.chance(1, 2);
  version.public_acl = client.rng.chance(1, 2);
  http::Headers headers;
  if (version.tagged) headers.set("x-amz-tagging", "open=yes");
  if (version.public_acl) headers.set("x-amz-acl", "public-read");
  const S3Answer answer = ask_any_node(client, "PUT", key, headers, version.body);
  const int status = version.public_acl ? model_.status_of_public_write() : 200;
  if (status != 200) return answered(answer, status, "a public write of " + key);
  return added(key, std::move(version), answer);
}

// An upload is encrypted as configured at its start, and versioned as configured at its end.
bool BucketConfigWorkload::upload(Client& client, const std::string& key) {
  Version version = new_version(client);
  const S3Answer begun = ask_any_node(client, "POST", key + "?uploads");
  if (!answered(begun, 200, "an upload of " + key)) return false;
  const std::string target = key + "?uploadId=" + xml_elements(begun.body, "UploadId").at(0);
  const S3Answer part = ask_any_node(client, "PUT", target + "&partNumber=1", {}, version.body);
  if (!answered(part, 200, "a part of " + key)) return false;
  configure(client);
  if (stopped_) return false;
  const std::string parts = fmt::format(
      "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>"
      "</CompleteMultipartUpload>",
      part.headers.get("ETag"));
  return added(key, std::move(version), ask_any_node(client, "POST", target, {}, parts));
}

// The encryption stays if there is no default.
bool BucketConfigWorkload::copy_onto_itself(Client& client, const std::string& key) {
  Version version = keys_.at(key).front();
  version.public_acl = false;
  if (!default_encryption().empty()) version.encryption = default_encryption();
  const http::Headers headers = {{"x-amz-copy-source", key},
                                 {"x-amz-metadata-directive", "REPLACE"}};
  return added(key, std::move(version), ask_any_node(client, "PUT", key, headers));
}

bool BucketConfigWorkload::remove(Client& client, const std::string& key) {
  if (is_present(key) && client.rng.chance(1, 2)) {
    const S3Answer answer = ask_any_node(client, "DELETE", key, {{"If-Match", "\"another\""}});
    if (!answered(answer, 412, "a delete with another ETag of " + key)) return false;
  }
  return added(key, {}, ask_any_node(client, "DELETE", key));
}

// Mostly the latest, which uncovers the one before.
bool BucketConfigWorkload::remove_version(Client& client, const std::string& key) {
  BucketModel::Versions& versions = keys_.at(key);
  const std::string id =
      client.rng.chance(1, 2) ? versions.front().id : client.rng.pick(versions).id;
  std::erase_if(versions, [&](const Version& each) { return each.id == id; });
  const std::string target = key + "?versionId=" + id;
  return answered(ask_any_node(client, "DELETE", target), 204, "DELETE " + target);
}

bool BucketConfigWorkload::change_tags(Client& client, const std::string& key) {
  const size_t place = client.rng.below(keys_.at(key).size());
  Version& version = keys_.at(key).at(place);
  if (version.body.empty()) return true;
  version.tagged = !version.tagged;
  const std::string target = key + "?tagging&versionId=" + version.id;
  const S3Answer answer = version.tagged ? ask_any_node(client, "PUT", target, {}, kOpenTag)
                                         : ask_any_node(client, "DELETE", target);
  if (!answered(answer, version.tagged ? 200 : 204, "a change of " + target)) return false;
  if (place > 0) read(client, key, place);
  return true;
}

bool BucketConfigWorkload::added(const std::string& key, Version version, const S3Answer& answer) {
  if (!answered(answer, version.body.empty() ? 204 : 200, "a write of " + key)) return false;
  version.id = version_id_in(answer);
  compare("the new version of " + key, version.id == "null" ? "null" : "an id",
          model_.names_versions() ? "an id" : "null");
  model_.add(keys_[key], std::move(version));
  return true;
}

bool BucketConfigWorkload::read(Client& client, const std::string& key, size_t place) {
  const BucketModel::Versions& versions = keys_.at(key);
  const Version expected = versions.empty() ? Version() : versions.at(place);
  const std::string target = place == 0 ? key : key + "?versionId=" + expected.id;
  const S3Answer answer = ask_any_node(client, "GET", target);
  if (expected.body.empty()) return answered(answer, place == 0 ? 404 : 405, "GET " + target);
  if (!answered(answer, 200, "GET " + target)) return false;
  const std::string encryption(answer.headers.find("x-amz-server-side-encryption-aws-kms-key-id")
                                   .value_or(answer.headers.get("x-amz-server-side-encryption")));
  const Version got{version_id_in(answer), answer.body, encryption,
                    answer.headers.has("x-amz-tagging-count")};
  compare("GET " + target, describe_version(got), describe_version(expected));
  return true;
}

void BucketConfigWorkload::read_anonymously(Client& client, const std::string& key) {
  client.choose_node();
  const S3Answer answer = client.retry_until_answered(
      [&](const Endpoint& node) { return client.s3.get_anonymously(node, key); });
  answered(answer, model_.allows_anonymous_read(keys_.at(key).front()) ? 200 : 403,
           "an anonymous GET " + key);
}

bool BucketConfigWorkload::list(Client& client) {
  const S3Answer answer = ask_any_node(client, "GET", "/museum?versions");
  if (!answered(answer, 200, "a list of versions")) return false;
  const auto keys = xml_elements(answer.body, "Key");
  const auto ids = xml_elements(answer.body, "VersionId");
  const auto latest = xml_elements(answer.body, "IsLatest");
  std::string got;
  for (size_t i = 0; i < std::min({keys.size(), ids.size(), latest.size()}); ++i) {
    const std::string key = "/museum/" + keys[i];
    if (keys_.contains(key)) got += fmt::format("({} {} {})", key, ids[i], latest[i]);
  }
  std::string expected;
  for (const auto& [key, versions] : keys_) {
    for (size_t i = 0; i < versions.size(); ++i)
      expected += fmt::format("({} {} {})", key, versions[i].id, i == 0);
  }
  compare("a list of versions", got, expected);
  return true;
}

bool BucketConfigWorkload::is_present(const std::string& key) const {
  return !keys_.at(key).empty() && !keys_.at(key).front().body.empty();
}

// Up to half of the bodies are stored in chunks.
BucketConfigWorkload::Version BucketConfigWorkload::new_version(Client& client) const {
  const uint64_t bytes = client.rng.between(1, std::clamp(2 * plan_.inline_bytes, 2u, 8000u));
  return {.body = body_of(std::to_string(client.rng.next()), bytes),
          .encryption = default_encryption()};
}

std::string BucketConfigWorkload::default_encryption() const {
  const std::string_view chosen = model_.chosen[BucketModel::kEncryption];
  return std::string(chosen.empty() && plan_.encrypted != 0 ? "AES256" : chosen);
}

bool BucketConfigWorkload::answered(const S3Answer& answer, int status,
                                    const std::string& request) {
  if (!tells_something(answer)) return false;
  // An interrupted change of the configuration is completed in the background (docs/S3.md).
  if (answer.code == "OperationAborted" && !frozen_.empty() &&
      catalogue_.may_be_changing("museum", asked_)) {
    return false;
  }
  compare(answer.code.empty() ? request : fmt::format("{} ({})", request, answer.code),
          std::to_string(answer.status), std::to_string(status));
  return answer.status == status;
}

void BucketConfigWorkload::compare(const std::string& what, const std::string& got,
                                   const std::string& expected) {
  verdict_.evaluated("curator");
  if (got == expected) return;
  verdict_.safety("curator", fmt::format("{}: {} instead of {}; the configuration is [{}]", what,
                                         got, expected, fmt::join(model_.chosen, ",")));
}

}  // namespace drumlin::sim
