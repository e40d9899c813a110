#include "sim/workload/tenants/quota_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/workload/workload.h"

namespace drumlin::sim {
namespace {

constexpr char kValues[] = "ann-values";

}  // namespace

auth::Credentials keys_of_tenant_user(const std::string& name) {
  return {name.substr(name.find('/') + 1), "the-secret-of-" + name.substr(name.find('/') + 1)};
}

QuotaClient::QuotaClient(World& world, Runtime& runtime, Cluster& cluster, CallRecorder& recorder,
                         UsageChecker& usage, QuotaScope scope, uint32_t number, bool with_uploads)
    : world_(world),
      cluster_(cluster),
      usage_(usage),
      scope_(scope),
      number_(number),
      with_uploads_(with_uploads),
      client_(world, runtime, cluster, recorder, fmt::format("quota-{}", number), 601 + number,
              never_retry_),
      api_(runtime, world.stream(fmt::format("quota-api-{}", number)), cluster, 1,
           cluster.nodes()) {}

void QuotaClient::step() {
  Rng& rng = client_.rng;
  (void)client_.runtime.sleep_for(think_time(rng));
  const char* const favourite = scope_ == QuotaScope::kBucket ? "ann-plain" : "ann-kept";
  const std::array<const char*, 4> buckets = {"ann-plain", "ann-kept", "ben-plain", favourite};
  const std::string bucket = rng.pick(buckets);
  const uint64_t roll = rng.below(20);
  if (roll < (full_ ? 5U : 1U)) return remove();
  if (roll < 8) return full_ ? overwrite() : put_object(bucket);
  if (roll < 10) return transact();
  if (roll < 13 && with_uploads_) return upload(bucket);
  put_object(bucket);
}

bool QuotaClient::covers(const std::string& bucket) const {
  if (scope_ == QuotaScope::kBucket) return bucket == "ann-plain";
  return scope_ == QuotaScope::kTenant || bucket.starts_with("ann");
}

std::string QuotaClient::new_key() {
  return fmt::format("key-{}-{}", number_, ++keys_);
}

// Some are small enough for a node's allowance.
std::string QuotaClient::new_body() {
  const uint64_t max = client_.rng.chance(1, 2) ? kQuotaBytes / 1000 : kQuotaBytes / 3;
  // NOLINTNEXTLINE(modernize-return-braced-init-list)
  return std::string(client_.rng.between(max / 2, max), 'q');
}

QuotaClient::Result QuotaClient::send(const std::string& bucket, std::string_view method,
                                      const std::string& target, std::string_view body) {
  const auth::Credentials keys = keys_of_tenant_user("north/" + bucket.substr(0, 3));
  if (bucket == kValues) {
    api_.keys = keys;
    api_.choose_node();
    ApiClient::Answer answer = api_.ask(method, target, body);
    const Outcome failed =
        answer.status == 0 || answer.status == 500 ? Outcome::kUnknown : Outcome::kNotDone;
    return {answer.status / 100 == 2 ? Outcome::kDone : failed, answer.status,
            answer.is("QuotaExceeded"), std::move(answer.body)};
  }
  client_.s3.keys = keys;
  client_.choose_node();
  S3Answer answer = client_.retry_until_answered([&](const Endpoint& node) {
    return method == "PUT" ? client_.s3.put(node, target, body, "quota", Encoding::kSigned)
                           : client_.s3.call(node, method, target);
  });
  const Outcome failed = answer.outcome == Outcome::kDone ? Outcome::kNotDone : answer.outcome;
  return {answer.ok() ? Outcome::kDone : failed, too_skewed(answer) ? 0 : answer.status,
          answer.code == "QuotaExceeded", std::move(answer.body),
          std::string(answer.headers.get("x-amz-version-id"))};
}

std::optional<QuotaClient::Result> QuotaClient::write(Stored& into, std::string_view method,
                                                      const std::string& target,
                                                      std::string_view body, StoredAmount amount,
                                                      const Stored* replaced) {
  const bool covered = covers(into.bucket);
  const StoredAmount frees = replaced != nullptr ? replaced->amount : StoredAmount();
  const Item item = covered ? usage_.writing(world_.now(), amount) : 0;
  Result result = send(into.bucket, method, target, body);
  full_ = full_ || result.over_quota;
  // 409: a transaction has met the locks of another.
  const bool wrong = result.status / 100 == 4 && result.status != 409 && result.status != 408;
  if (covered && result.over_quota) {
    usage_.refused_by_quota(world_.now(), item, frees);
  } else if (wrong && result.body.find("RequestTimeout") == std::string::npos) {
    cluster_.verdict().safety("under_quota", fmt::format("{} {} was answered with {} {}", method,
                                                         target, result.status, result.body));
  } else if (covered && result.outcome == Outcome::kNotDone) {
    usage_.absent(world_.now(), item);
  }
  if (result.outcome != Outcome::kDone) return std::nullopt;
  if (covered) {
    usage_.written(world_.now(), item, frees);
    into.items.push_back(item);
  }
  into.amount = amount;
  return result;
}

void QuotaClient::put_object(const std::string& bucket) {
  const bool versions = bucket == "ann-kept";
  Stored object{bucket, fmt::format("/{}/{}", bucket, versions ? "shared" : new_key())};
  const std::string body = new_body();
  const auto done = write(object, "PUT", object.target, body, {body.size(), 1});
  if (!done) return;
  if (versions) object.target += "?versionId=" + done->version;
  object.may_overwrite = !versions;
  stored_.push_back(std::move(object));
}

void QuotaClient::upload(const std::string& bucket) {
  Stored upload{bucket, fmt::format("/{}/{}", bucket, new_key())};
  const auto begun = write(upload, "POST", upload.target + "?uploads", {}, {0, 1});
  if (!begun) return;
  upload.target += "?uploadId=" + xml_elements(begun->body, "UploadId").at(0);
  const std::string body = new_body();
  write(upload, "PUT", upload.target + "&partNumber=1", body, {body.size(), 0});
  stored_.push_back(std::move(upload));
}

// Writes one value, and checks a second key, which is often in another shard.
void QuotaClient::transact() {
  const std::string key = new_key();
  const std::string body = new_body();
  Stored value{kValues, fmt::format("/v1/kv/{}/{}", kValues, key)};
  const std::string operations =
      fmt::format(R"({{"namespace":"{0}","writes":[{{"key":"{1}","value":"{2}"}},)"
                  R"({{"key":"not-{1}","delete":true}}]}})",
                  kValues, key, body);
  if (write(value, "POST", "/v1/transactions", operations, {body.size(), 1}))
    stored_.push_back(std::move(value));
}

// A full bucket still takes an object that is no larger than the one it replaces.
void QuotaClient::overwrite() {
  const auto found = std::find_if(stored_.begin(), stored_.end(),
                                  [](const Stored& each) { return each.may_overwrite; });
  if (found == stored_.end()) return;
  found->may_overwrite = false;
  const std::string body(client_.rng.between(found->amount.bytes / 2, found->amount.bytes * 5 / 4),
                         'o');
  for (const Item item : found->items)
    usage_.removing(world_.now(), item);
  Stored object{found->bucket, found->target};
  if (!write(object, "PUT", object.target, body, {body.size(), 1}, &*found)) return;
  for (const Item item : found->items)
    usage_.absent(world_.now(), item);
  object.may_overwrite = true;
  *found = std::move(object);
}

void QuotaClient::remove() {
  if (stored_.empty()) return;
  const auto chosen = stored_.begin() + static_cast<ptrdiff_t>(client_.rng.below(stored_.size()));
  chosen->may_overwrite = false;
  for (const Item item : chosen->items)
    usage_.removing(world_.now(), item);
  // A delete marker stores nothing, and frees nothing.
  const bool marks = chosen->bucket == "ann-kept" && client_.rng.chance(1, 4);
  const Result result = send(chosen->bucket, "DELETE", marks ? "/ann-kept/shared" : chosen->target);
  if (result.status == 403)
    cluster_.verdict().safety("under_quota", "a deletion was refused: " + result.body);
  if (marks || (result.outcome != Outcome::kDone && result.status != 404)) return;
  for (const Item item : chosen->items)
    usage_.absent(world_.now(), item);
  stored_.erase(chosen);
  full_ = false;
}

}  // namespace drumlin::sim
