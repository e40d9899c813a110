// `mc admin info`, and the usage of each bucket.
#include <boost/json.hpp>
#include <chrono>
#include <functional>

#include "base/text/utc.h"
#include "minio/admin/routes.h"
#include "schema/schema.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

// A node knows only its own version and uptime.
json::array describe_servers(const AdminCall& call, const schema::NodeStatus& status) {
  json::array out;
  for (const schema::Member& member : status.members) {
    json::object server{{"endpoint", member.s3},
                        {"state", member.connected ? "online" : "offline"}};
    if (member.id == status.node) {
      const Duration uptime = call.runtime.clock().now() - call.shared.started;
      server["uptime"] = std::chrono::duration_cast<std::chrono::seconds>(uptime).count();
      if (!status.version.empty()) server["version"] = status.version;
    }
    out.push_back(std::move(server));
  }
  return out;
}

// Of the buckets for which the caller has admin:ViewUsage.
Status each_usage(const AdminCall& call,
                  const std::function<void(const store::BucketUsage&)>& visit) {
  auth::Access access = call.access;
  access.action = "admin:ViewUsage";
  DRUMLIN_TRY(auth::authorize(access, {}));
  const Instant deadline = call.deadline();
  store::ListBuckets page;
  for (bool more = true; more;) {
    DRUMLIN_ASSIGN(const store::UsageListing listed,
                   call.store.ask(store::ListUsage{page}, {deadline, access}));
    for (const store::BucketUsage& each : listed.buckets) {
      visit(each);
      page.after = each.bucket.name;
    }
    more = listed.truncated;
  }
  return {};
}

Status add_usage(const AdminCall& call, json::object& info) {
  uint64_t buckets = 0;
  uint64_t objects = 0;
  uint64_t bytes = 0;
  DRUMLIN_TRY(each_usage(call, [&](const store::BucketUsage& each) {
    ++buckets;
    objects += each.objects;
    bytes += each.bytes;
  }));
  info["buckets"] = json::object{{"count", buckets}};
  info["objects"] = json::object{{"count", objects}};
  info["usage"] = json::object{{"size", bytes}};
  return {};
}

}  // namespace

Result<std::string> show_cluster(AdminCall& call) {
  DRUMLIN_ASSIGN(const schema::NodeStatus status, call.node_status());
  const bool ready = status.ready;
  json::object info{{"mode", ready ? "online" : "initializing"},
                    {"region", call.shared.region},
                    {"deploymentID", status.cluster},
                    {"servers", describe_servers(call, status)}};
  // The state of the nodes matters most when the usage cannot be read.
  const Status counted =
      ready ? add_usage(call, info) : Status(Code::kUnavailable, "the node is not ready");
  if (!counted.ok()) {
    for (const char* const field : {"buckets", "objects", "usage"})
      info[field] = json::object{{"error", counted.message()}};
  }
  return json::serialize(info);
}

// As in MinIO, a size includes noncurrent versions. What Drumlin does not count, such as histograms
// and the capacity that Go's client always asks for, is left out.
Result<std::string> show_usage(AdminCall& call) {
  uint64_t objects = 0;
  uint64_t bytes = 0;
  json::object buckets;
  json::object sizes;
  DRUMLIN_TRY(each_usage(call, [&](const store::BucketUsage& each) {
    const uint64_t size = each.bytes + each.retained_bytes;
    objects += each.objects;
    bytes += size;
    buckets[each.bucket.name] = json::object{{"size", size}, {"objectsCount", each.objects}};
    sizes[each.bucket.name] = size;
  }));
  return json::serialize(json::object{{"lastUpdate", rfc3339(call.runtime.clock().wall())},
                                      {"objectsCount", objects},
                                      {"objectsTotalSize", bytes},
                                      {"bucketsCount", buckets.size()},
                                      {"bucketsUsageInfo", buckets},
                                      {"bucketsSizes", sizes}});
}

}  // namespace drumlin::minio
