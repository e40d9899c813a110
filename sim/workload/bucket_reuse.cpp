// BucketReuse: the bucket, its settings and its objects.
#include "sim/workload/bucket_reuse.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/workload/bucket_model.h"

namespace drumlin::sim {
namespace {

constexpr char kTenantKey[] = "TENANT";
constexpr char kTenantSecret[] = "secret-of-the-tenant";
constexpr int kDeleteAttempts = 3;

std::string in_tenement(std::string_view rest) {
  return fmt::format("/{}{}", kReusedBucket, rest);
}

// No object gets this old, so the rule shows only in x-amz-expiration.
std::string distant_rule(std::string_view id) {
  return fmt::format(
      "<LifecycleConfiguration><Rule><ID>{}</ID><Filter><Prefix></Prefix></Filter><Status>Enabled"
      "</Status><Expiration><Days>30000</Days></Expiration></Rule></LifecycleConfiguration>",
      id);
}

// The first of the names that the text contains.
std::string_view name_in(std::string_view text, std::initializer_list<std::string_view> names) {
  const auto* const found = std::ranges::find_if(
      names, [&](std::string_view name) { return text.find(name) != std::string_view::npos; });
  return found == names.end() ? "" : *found;
}

}  // namespace

BucketReuse::BucketReuse(World& world, const Plan& plan, Cluster& cluster,
                         CatalogueHistory& catalogue, const bool& stopped)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      verdict_(cluster.verdict()),
      catalogue_(catalogue),
      states_(catalogue.bucket(kReusedBucket)),
      stopped_(stopped),
      focus_(static_cast<Focus>(world.stream("tenement").below(3))) {}

void BucketReuse::open(Client& client) {
  if (focus_ == Focus::kAccess) {
    client.api.retry_until_answered("POST", "/v1/users", R"({"name":"tenant"})", stopped_);
    client.api.retry_until_answered(
        "POST", "/v1/users/tenant/keys",
        fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", kTenantKey, kTenantSecret),
        stopped_);
  }
  create(client);
}

void BucketReuse::step(Client& client) {
  const uint64_t what = client.s3.rng.below(12);
  if (what == 0) remove_bucket(client);
  if (!states_.latest().exists()) return create(client);
  if (what == 1 || what == 2) return configure(client);
  if (focus_ == Focus::kAccess && what < 6 && plan_.kv != KvEngine::kMemory)
    return use_upload(client);
  use_object(client);
  if (focus_ == Focus::kChanges) what % 3 == 0 ? follow(client) : pull(client);
}

void BucketReuse::close(Client& client) {
  if (focus_ == Focus::kAccess) return;
  for (;; (void)client.s3.runtime.sleep_for(kPause)) {
    client.api.choose_node();
    const int status =
        focus_ == Focus::kObjects
            ? ask(client, Caller::kRoot, "DELETE", in_tenement("?lifecycle")).status
            : client.api.ask("DELETE", "/v1/consumers/movers?bucket=tenement", {}).status;
    if (status == 204 || status == 404) return;
  }
}

S3Answer BucketReuse::ask(Client& client, Caller caller, std::string_view method,
                          const std::string& target, std::string_view body,
                          const http::Headers& headers) {
  S3Client& s3 = client.s3.s3;
  s3.keys = caller == Caller::kTenant
                ? auth::Credentials{kTenantKey, kTenantSecret}
                : auth::Credentials{std::string(kAccessKey), std::string(kSecretKey)};
  client.s3.choose_node();
  return client.s3.retry_until_answered([&](const Endpoint& node) {
    if (caller == Caller::kAnonymous) return s3.get_anonymously(node, target);
    if (body.empty()) return s3.call(node, method, target, headers);
    return s3.put(node, target, body, "tenant", Encoding::kSigned, headers);
  });
}

// Whether the client's last answer is a failure that any request may get.
bool BucketReuse::is_excused(Client& client, const S3Answer& answer) {
  if (!tells_something(answer)) return true;
  verdict_.evaluated("tenants");
  const Instant began = client.s3.asked();
  if (answer.code == "NoSuchBucket") return catalogue_.may_be_missing(kReusedBucket, began);
  if (answer.code == "OperationAborted") return catalogue_.may_be_changing(kReusedBucket, began);
  return answer.code == "InvalidAccessKeyId" && catalogue_.may_refuse(kTenantKey, began);
}

void BucketReuse::expect(Client& client, const S3Answer& answer,
                         std::initializer_list<int> statuses, std::string_view what) {
  if (is_excused(client, answer) || std::ranges::count(statuses, answer.status) > 0) return;
  verdict_.safety("tenants", fmt::format("{} was answered with {} {}, which no state of the bucket "
                                         "during the request explains",
                                         what, answer.status, answer.code));
}

void BucketReuse::create(Client& client) {
  const bool by_root = focus_ != Focus::kAccess || client.s3.rng.chance(1, 2);
  const S3Answer answer =
      ask(client, by_root ? Caller::kRoot : Caller::kTenant, "PUT", "/tenement");
  const auto is_anothers = [&](const BucketSnapshot& state) {
    return state.exists() && (state.owner == shard::kRootUser) != by_root;
  };
  if (answer.code == "BucketAlreadyExists" && states_.held(client.s3.asked(), is_anothers)) return;
  if (answer.code == "TooManyBuckets" && plan_.buckets_per_user != 0) return;
  expect(client, answer, {200}, "a creation");
  if (answer.ok() && (focus_ == Focus::kChanges || client.s3.rng.chance(1, 2))) configure(client);
}

// The other clients' objects come and go, so attempts fail and succeed in close succession.
void BucketReuse::remove_bucket(Client& client) {
  if (!abandoned_.empty()) remove_abandoned(client);
  for (int attempt = 0; attempt < kDeleteAttempts && !stopped_; ++attempt) {
    const S3Answer answer = ask(client, Caller::kRoot, "DELETE", "/tenement");
    if (answer.code != "BucketNotEmpty") return expect(client, answer, {204}, "a deletion");
  }
}

void BucketReuse::remove_abandoned(Client& client) {
  const S3Answer listed = ask(client, Caller::kRoot, "GET", in_tenement("?versions"));
  expect(client, listed, {200}, "a list of versions");
  if (!listed.ok()) return;
  const auto keys = xml_elements(listed.body, "Key");
  const auto ids = xml_elements(listed.body, "VersionId");
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!abandoned_.contains(keys[i])) continue;
    const std::string target = in_tenement(fmt::format("/{}?versionId={}", keys[i], ids.at(i)));
    expect(client, ask(client, Caller::kRoot, "DELETE", target), {204}, "a delete");
  }
}

void BucketReuse::configure(Client& client) {
  if (focus_ == Focus::kChanges) return configure_group(client);
  Rng& rng = client.s3.rng;
  const uint64_t what = rng.below(3);
  const bool first = rng.chance(1, 2);
  const std::string_view item = focus_ == Focus::kAccess ? shard::kPolicyItem
                                : what == 0              ? shard::kVersioningItem
                                : what == 1              ? shard::kEncryptionItem
                                                         : shard::kLifecycleItem;
  const std::string now = states_.latest().setting(item).value;
  std::string body;
  if (item == shard::kVersioningItem) {
    body = BucketModel::document(BucketModel::kVersioning,
                                 now == "Enabled" ? "Suspended" : "Enabled", kReusedBucket);
  } else if (!now.empty() && rng.chance(1, 2)) {
    body.clear();
  } else if (item == shard::kPolicyItem) {
    body = BucketModel::document(BucketModel::kPolicy, first ? "all" : "tagged", kReusedBucket);
  } else if (item == shard::kEncryptionItem) {
    body =
        BucketModel::document(BucketModel::kEncryption, first ? "key-a" : "key-b", kReusedBucket);
  } else {
    body = distant_rule(first ? "rule-a" : "rule-b");
  }
  const std::string target = in_tenement(fmt::format("?{}", item));
  expect(client, ask(client, Caller::kRoot, body.empty() ? "DELETE" : "PUT", target, body),
         {200, 204}, "a change of " + target);
}

// Each client has its own keys, and deletes its object at once, so that the bucket is often empty.
void BucketReuse::use_object(Client& client) {
  Rng& rng = client.s3.rng;
  const std::string key =
      fmt::format("{}/{}-{}", rng.chance(1, 2) ? "a" : "b", client.number, client.abandoned);
  const std::string target = in_tenement("/" + key);
  const std::string body = body_of(fmt::format("tenant {}", writes_.size()),
                                   rng.between(16, std::clamp(plan_.inline_bytes, 16U, 6000U)));
  Write& write = writes_[hex(as_view(md5(body)))] = {key, world_.now()};
  const auto abandon = [&] {
    abandoned_.insert(key);
    ++client.abandoned;
  };
  const S3Answer put = ask(client, Caller::kRoot, "PUT", target, body);
  expect(client, put, {200}, "a write");
  if (put.outcome == Outcome::kUnknown) abandon();
  if (!put.ok()) return;
  write.answered = world_.now();
  write.into = incarnations_since(client.s3.asked());
  check_settings(client.s3.asked(), put);
  if (focus_ != Focus::kChanges) read(client, target, body);
  if (focus_ == Focus::kAccess) read(client, target, body);
  const std::string version(put.headers.find("x-amz-version-id").value_or("null"));
  const S3Answer removed = ask(client, Caller::kRoot, "DELETE", target + "?versionId=" + version);
  expect(client, removed, {204}, "a delete");
  if (!removed.ok()) abandon();
}

// Each setting is checked by itself: they are applied in different places, and so at different
// moments of the request.
void BucketReuse::check_settings(Instant began, const S3Answer& answer) {
  const auto check = [&](std::string_view item, std::string_view got,
                         std::initializer_list<std::string_view> names) {
    const auto explains = [&](const BucketSnapshot& state) {
      return state.exists() && name_in(state.setting(item).value, names) == name_in(got, names);
    };
    if (states_.held(began, explains)) return;
    verdict_.safety("tenants", fmt::format("a write got the {} \"{}\", which the bucket did not "
                                           "have during the request",
                                           item, got));
  };
  const bool has_id = answer.headers.find("x-amz-version-id").value_or("null") != "null";
  check(shard::kVersioningItem, has_id ? "Enabled" : "", {"Enabled"});
  check(shard::kEncryptionItem, answer.headers.get("x-amz-server-side-encryption-aws-kms-key-id"),
        {"key-a", "key-b"});
  check(shard::kLifecycleItem, answer.headers.get("x-amz-expiration"), {"rule-a", "rule-b"});
}

void BucketReuse::read(Client& client, const std::string& target, const std::string& body) {
  Rng& rng = client.s3.rng;
  const Caller caller = focus_ != Focus::kAccess ? Caller::kRoot
                        : rng.chance(1, 2)       ? Caller::kTenant
                                                 : Caller::kAnonymous;
  const size_t first = caller == Caller::kAnonymous ? 0 : rng.between(1, 15);
  const S3Answer answer =
      ask(client, caller, "GET", target, {}, {{"Range", fmt::format("bytes={}-", first)}});
  // A bucket with an object cannot have been deleted.
  if (answer.code != "NoSuchBucket" && is_excused(client, answer)) return;
  const auto explains = [&](const BucketSnapshot& state) {
    // The object has no tags, so a policy with a condition grants nothing.
    const std::string& policy = state.setting(shard::kPolicyItem).value;
    const bool allowed = caller == Caller::kRoot ||
                         (caller == Caller::kTenant && state.owner != shard::kRootUser) ||
                         (!policy.empty() && policy.find("Condition") == std::string::npos);
    return allowed ? answer.ok() && answer.body == body.substr(first)
                   : answer.code == "AccessDenied";
  };
  if (states_.held(client.s3.asked(), explains)) return;
  verdict_.safety("tenants",
                  fmt::format("a read of {} was answered with {} {} and {} bytes, which does not "
                              "fit the object, or the bucket's owner and policy during the request",
                              target, answer.status, answer.code, answer.body.size()));
}

// An upload ends with its bucket, and only then.
void BucketReuse::use_upload(Client& client) {
  if (!upload_) {
    const S3Answer begun = ask(client, Caller::kRoot, "POST", in_tenement("/upload?uploads"));
    expect(client, begun, {200}, "the start of an upload");
    if (!begun.ok()) return;
    upload_ = {in_tenement("/upload?uploadId=" + xml_elements(begun.body, "UploadId").at(0)),
               incarnations_since(client.s3.asked())};
  }
  const Handle upload = *upload_;
  const S3Answer parts = ask(client, Caller::kRoot, "GET", upload.text);
  const Instant began = client.s3.asked();
  if (parts.code == "NoSuchUpload" && may_be_gone(upload, began)) return upload_.reset();
  expect(client, parts, {200}, "a list of parts");
  if (parts.ok() && !overlap(upload.of, incarnations_since(began)))
    verdict_.safety("tenants", upload.text + " has outlived its bucket");
}

BucketReuse::Incarnations BucketReuse::incarnations_since(Instant began) const {
  Incarnations out;
  states_.held(began, [&](const BucketSnapshot& state) {
    if (state.exists()) out.insert(state.incarnation);
    return false;
  });
  return out;
}

// Whether the handle's bucket may have been missing or replaced during the request.
bool BucketReuse::may_be_gone(const Handle& handle, Instant began) const {
  return states_.held(began, [&](const BucketSnapshot& state) {
    return !state.exists() || handle.of != Incarnations{state.incarnation};
  });
}

bool BucketReuse::overlap(const Incarnations& one, const Incarnations& other) {
  return std::ranges::any_of(one, [&](uint64_t each) { return other.contains(each); });
}

}  // namespace drumlin::sim
