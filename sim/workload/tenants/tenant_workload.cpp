#include "sim/workload/tenants/tenant_workload.h"

#include <fmt/format.h>

#include <array>
#include <boost/json.hpp>

#include "sim/check/catalogue_history.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kQuotaWriters = 3;
constexpr uint32_t kRequestsPerSecond = 4;  // of the tenant "south"

struct QuotaHolder {
  std::string_view kind;
  std::string_view name;
};

QuotaHolder holder_of(QuotaScope scope) {
  if (scope == QuotaScope::kBucket) return {"bucket", "ann-plain"};
  return scope == QuotaScope::kUser ? QuotaHolder{"user", "north/ann"}
                                    : QuotaHolder{"tenant", "north"};
}

}  // namespace

TenantWorkload::TenantWorkload(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster), usage_(cluster.verdict()) {}

void TenantWorkload::start() {
  if (plan_.tenant_steps == 0) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("tenants");
  runtime.spawn("tenants", [this, &runtime] {
    PersistentClient client(world_, runtime, cluster_, unchecked_, "tenants", 600, stopped_);
    ApiClient api(runtime, world_.stream("tenants api"), cluster_, 1, cluster_.nodes());
    const std::array scopes = {QuotaScope::kBucket, QuotaScope::kUser, QuotaScope::kTenant};
    scope_ = api.rng.pick(scopes);
    prepared_ = prepare(client, api);
    for (uint32_t i = 0; i < kQuotaWriters && prepared_; ++i)
      spawn_writer(runtime, i);
    while (prepared_ && !stopped_ && steps_ < plan_.tenant_steps) {
      (void)runtime.sleep_for(api.rng.duration_between(100ms, 800ms));
      api.choose_node();
      const uint64_t roll = api.rng.below(10);
      if (roll == 0) set_quota(api);
      if (roll >= 1 && roll <= 4) check_usage(api, stopped_);
      if (roll >= 5 && roll <= 7) intrude(client, api);
      if (roll >= 8) exceed_rate(client);
    }
    --busy_;
  });
}

void TenantWorkload::read_back() {
  if (!prepared_) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("tenants");
  runtime.spawn("tenants read back", [this, &runtime] {
    ApiClient api(runtime, world_.stream("tenants read back"), cluster_, 1, cluster_.nodes());
    while (!check_usage(api, false))
      (void)runtime.sleep_for(200ms);
    --busy_;
  });
}

ApiClient::Answer TenantWorkload::change(ApiClient& api, std::string_view method,
                                         const std::string& target, std::string_view body) {
  for (bool repeated = false;; repeated = true) {
    ApiClient::Answer answer = api.ask(method, target, body);
    answer.repeated = repeated;
    // A bucket that is being configured refuses another change.
    if (stopped_ || (answer.is_definite() && !(answer.status == 409 && method == "PUT")))
      return answer;
    api.choose_node();
    (void)api.runtime.sleep_for(100ms);
  }
}

bool TenantWorkload::create_user(ApiClient& api, const std::string& name) {
  const auth::Credentials keys = keys_of_tenant_user(name);
  const std::string path = "/v1/users/" + name.substr(0, name.find('/')) + "%2F" + keys.access_key;
  const std::string key =
      fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", keys.access_key, keys.secret_key);
  // 409: an attempt with an unknown outcome was applied.
  return api.expect("isolation", change(api, "POST", "/v1/users", R"({"name":")" + name + "\"}"),
                    {201, 409}) &&
         api.expect("isolation", change(api, "POST", path + "/keys", key), {201, 409});
}

bool TenantWorkload::create_bucket(PersistentClient& client, const std::string& owner,
                                   const std::string& name) {
  client.s3.keys = keys_of_tenant_user(owner);
  const auto until_ok = [&](const auto& request) {
    while (!stopped_ && !client.retry_until_answered(request).ok())
      (void)client.runtime.sleep_for(200ms);
  };
  until_ok([&](const Endpoint& node) {
    const S3Answer made = client.s3.call(node, "PUT", "/" + name);
    return made.status == 409 ? client.s3.call(node, "HEAD", "/" + name) : made;
  });
  if (!name.ends_with("kept")) return !stopped_;
  until_ok([&](const Endpoint& node) {
    return client.s3.put(
        node, "/" + name + "?versioning",
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>", {},
        Encoding::kSigned);
  });
  return !stopped_;
}

bool TenantWorkload::prepare(PersistentClient& client, ApiClient& api) {
  const auto done = [&](std::string_view method, const std::string& target,
                        std::string_view body = {}) {
    return api.expect("isolation", change(api, method, target, body), {200, 201, 204, 409});
  };
  const bool have_users =
      done("POST", "/v1/tenants", R"({"name":"north"})") &&
      done("POST", "/v1/tenants", R"({"name":"south"})") && create_user(api, "north/ann") &&
      create_user(api, "north/ben") && create_user(api, "south/sam") &&
      done("PUT", "/v1/policies/south%2Fall",
           R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow",)"
           R"("Action":["s3:*","kv:*","admin:*"],"Resource":"*"}]})") &&
      done("PUT", "/v1/users/south%2Fsam/policies/south%2Fall") &&
      done("PUT", fmt::format("/v1/quotas?tenant=south&requests_per_s={}", kRequestsPerSecond));
  if (!have_users) return false;
  (void)api.runtime.sleep_for(kUsersAge);
  api.keys = keys_of_tenant_user("north/ann");
  const bool have_namespace = done("PUT", "/v1/kv/ann-values");
  api.keys = ApiClient::root_keys();
  return have_namespace && create_bucket(client, "north/ann", "ann-plain") &&
         create_bucket(client, "north/ann", "ann-kept") &&
         create_bucket(client, "north/ben", "ben-plain") && set_quota(api);
}

void TenantWorkload::spawn_writer(Runtime& runtime, uint32_t number) {
  ++busy_;
  runtime.spawn("quota writer", [this, &runtime, number] {
    QuotaClient writer(world_, runtime, cluster_, unchecked_, usage_, scope_, number,
                       plan_.kv != KvEngine::kMemory);
    for (; !stopped_ && steps_ < plan_.tenant_steps; ++steps_)
      writer.step();
    --busy_;
  });
}

bool TenantWorkload::set_quota(ApiClient& api) {
  StoredAmount limit{api.rng.between(kQuotaBytes / 2, kQuotaBytes), UsageChecker::kUnlimited};
  if (api.rng.chance(1, 3)) limit.objects = api.rng.between(3, 12);
  const auto [kind, name] = holder_of(scope_);
  usage_.setting(world_.now(), limit);
  const ApiClient::Answer answer = change(
      api, "PUT",
      fmt::format(
          "/v1/quotas?{}={}&bytes={}&objects={}", kind, name, limit.bytes,
          limit.objects == UsageChecker::kUnlimited ? "none" : std::to_string(limit.objects)));
  if (answer.status == 409 || !api.expect("usage", answer, {204})) return false;
  usage_.set(world_.now(), !answer.repeated);
  return true;
}

bool TenantWorkload::check_usage(ApiClient& api, const bool& stopped) {
  const Instant asked = world_.now();
  const ApiClient::Answer answer = api.retry_until_answered("GET", "/v1/usage", {}, stopped);
  if (!api.expect("usage", answer, {200})) return false;
  const auto [kind, name] = holder_of(scope_);
  const boost::json::value report = boost::json::parse(answer.body);
  for (const boost::json::value& row : report.at(std::string(kind) + "s").as_array()) {
    if (std::string_view(row.at("name").as_string()) != name) continue;
    usage_.reported(
        asked, world_.now(),
        {row.at("bytes").to_number<uint64_t>(), row.at("objects").to_number<uint64_t>()});
    return true;
  }
  cluster_.verdict().safety("usage", fmt::format("{} is missing from {}", name, answer.body));
  return true;
}

// South's administrator has a policy that allows everything. Its requests are one second apart, so
// that they stay within its rate.
void TenantWorkload::intrude(PersistentClient& client, ApiClient& api) {
  struct Attempt {
    std::string_view method;
    std::string target;
    bool lists = false;  // it is allowed, but must show only south
  };
  const std::array attempts = {Attempt{"GET", "/", true},
                               Attempt{"GET", "/ann-plain"},
                               Attempt{"DELETE", "/ben-plain/key"},
                               Attempt{"GET", "/v1/users", true},
                               Attempt{"GET", "/v1/usage", true},
                               Attempt{"GET", "/v1/kv/ann-values"},
                               Attempt{"GET", "/v1/tenants"},
                               Attempt{"POST", "/v1/users/north%2Fann/disable"},
                               Attempt{"DELETE", "/v1/quotas?bucket=ann-plain"},
                               Attempt{"DELETE", "/v1/quotas?tenant=south"}};
  const Attempt& attempt = api.rng.pick(attempts);
  (void)api.runtime.sleep_for(1s);
  ApiClient::Answer answer;
  if (attempt.target.starts_with("/v1/")) {
    api.keys = keys_of_tenant_user("south/sam");
    answer = api.ask(attempt.method, attempt.target, {});
    api.keys = ApiClient::root_keys();
  } else {
    client.s3.keys = keys_of_tenant_user("south/sam");
    S3Answer got = client.s3.call(cluster_.s3(api.node()), attempt.method, attempt.target);
    if (!tells_something(got)) return;
    answer = {got.status, std::move(got.body)};
  }
  if (!answer.is_definite()) return;
  cluster_.verdict().evaluated("isolation");
  const auto shows = [&](std::string_view text) {
    return answer.body.find(text) != std::string::npos;
  };
  const bool right = attempt.lists ? answer.status == 200 && !shows("north") && !shows("-plain")
                                   : answer.status == 403 || answer.status == 404;
  if (right) return;
  cluster_.verdict().safety(
      "isolation", fmt::format("{} {} by another tenant was answered with {} {}", attempt.method,
                               attempt.target, answer.status, answer.body));
}

// A node that restarts forgets what it has served. Too few requests are judged only in a calm
// cluster, where no delayed request can have used the rate.
void TenantWorkload::exceed_rate(PersistentClient& client) {
  (void)client.runtime.sleep_for(1100ms);
  client.s3.keys = keys_of_tenant_user("south/sam");
  const auto number = static_cast<uint32_t>(client.rng.between(1, cluster_.nodes()));
  const Endpoint node = cluster_.s3(number);
  const auto boots = cluster_.machine(number).boots();
  const Instant began = world_.now();
  uint32_t served = 0;
  for (uint32_t i = 0; i < 3 * kRequestsPerSecond; ++i) {
    const S3Answer answer = client.s3.call(node, "GET", "/");
    if (!answer.ok() && answer.code != "SlowDown") return;
    if (answer.ok()) ++served;
  }
  if (cluster_.machine(number).boots() != boots) return;
  cluster_.verdict().evaluated("rate");
  const double seconds = std::chrono::duration<double>(world_.now() - began).count();
  const uint32_t min = began - 2s < cluster_.calm_since() ? 0 : kRequestsPerSecond;
  if (served >= min && served <= kRequestsPerSecond * (1 + seconds) + 1) return;
  cluster_.verdict().safety(
      "rate", fmt::format("{} requests were served in {:.2f} s under a limit of {} per second",
                          served, seconds, kRequestsPerSecond));
}

}  // namespace drumlin::sim
