#include "api/access/reach.h"

#include <memory>
#include <utility>

#include "api/access/reach_report.h"
#include "api/admin/tenant_scope.h"
#include "api/answers.h"
#include "base/text/text.h"
#include "shard/buckets/namespaces.h"
#include "store/access_settings.h"

namespace drumlin::api {
namespace {

constexpr uint64_t kMaxPrincipalsOfPage = 1000;

// Returns the name of the bucket's record.
Result<std::string> read_reach_query(const AdminCall& request, ReachQuery& query) {
  const auto wrong = [](const char* message) { return Status(Code::kInvalidArgument, message); };
  const auto bucket = request.parameter("bucket");
  const auto space = request.parameter("namespace");
  if (bucket.has_value() == space.has_value() ||
      (bucket ? bucket->empty() || shard::is_namespace(*bucket) : !shard::valid_namespace(*space)))
    return wrong("name exactly one bucket or namespace");
  if (const auto limit = request.parameter("limit")) {
    query.limit = parse_unsigned(*limit).value_or(0);
    if (query.limit < 1 || query.limit > kMaxPrincipalsOfPage)
      return wrong("limit is a number from 1 to 1000");
  }
  query.after = request.parameter("after").value_or("");
  if (!is_reach_cursor(query.after)) return wrong("after is the \"next\" of the page before");
  return bucket ? *bucket : shard::bucket_of_namespace(*space);
}

}  // namespace

Result<Response> show_reach(const AdminCall& request) {
  const Services& services = request.services;
  struct Job {
    ReachQuery query;
    Response answer;
  };
  const auto job = std::make_shared<Job>();
  ReachQuery& query = job->query;
  DRUMLIN_ASSIGN(const std::string name, read_reach_query(request, query));
  auto bucket = request.ask(store::GetBucket{name});
  if (bucket.is(Code::kNotFound))
    return Status(Code::kNotFound, "there is no such bucket or namespace");
  if (bucket.is(Code::kPermissionDenied))
    return Status(Code::kPermissionDenied, "it belongs to another tenant");
  DRUMLIN_ASSIGN(query.bucket, std::move(bucket));
  DRUMLIN_ASSIGN(query.table, request.users_now());
  query.root_access_key = services.settings.root.access_key;
  query.now = services.authenticator.now();
  query.sees_all_tenants = TenantScope(request).has_all();
  query.has_providers = services.authenticator.providers() != nullptr;
  services.runtime.offload([job] { job->answer = respond_with(report_reach(job->query)); });
  return std::move(job->answer);
}

std::set<std::string> public_among(Runtime& runtime, std::vector<shard::BucketRecord> buckets) {
  std::erase_if(buckets, [](const shard::BucketRecord& each) {
    return each.setting(shard::kPolicyItem).empty() && each.setting(shard::kAclItem).empty();
  });
  if (buckets.empty()) return {};
  const auto found = std::make_shared<std::set<std::string>>();
  runtime.offload([found, records = std::move(buckets)] {
    for (const shard::BucketRecord& each : records) {
      if (store::AccessSettings(each).is_public()) found->insert(each.name);
    }
  });
  return std::move(*found);
}

Result<std::set<std::string>> public_buckets(const AdminCall& request, const auth::Access& access,
                                             std::string_view prefix) {
  const store::Call call{request.deadline(), access};
  std::set<std::string> out;
  store::ListBuckets page;
  page.prefix = prefix;
  for (bool more = true; more;) {
    DRUMLIN_ASSIGN(store::BucketListing listed, request.services.store.ask(page, call));
    more = listed.truncated;
    if (more) page.after = listed.buckets.back().name;
    out.merge(public_among(request.services.runtime, std::move(listed.buckets)));
  }
  return out;
}

Result<Response> list_public_buckets(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto names,
                 public_buckets(request, request.access, request.parameter("prefix").value_or("")));
  return respond_with(schema::PublicBuckets{{names.begin(), names.end()}});
}

}  // namespace drumlin::api
