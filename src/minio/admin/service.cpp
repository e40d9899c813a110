// `mc admin service`. Scripts restart MinIO so that it applies their changes. Here every change
// that mc can make is in force at once, so a restart succeeds without stopping any node.
#include <boost/json.hpp>
#include <utility>

#include "minio/admin/routes.h"

namespace drumlin::minio {

Result<std::string> control_service(AdminCall& call) {
  namespace json = boost::json;
  if (call.parameter("action") != "restart")
    return Status(Code::kUnsupported, alternative_to("service"));
  DRUMLIN_ASSIGN(const schema::NodeStatus status, call.node_status());
  json::array results;
  for (const schema::Member& member : status.members) {
    json::object result{{"host", member.s3}};
    if (!member.connected) result["err"] = "the node is not connected";
    results.push_back(std::move(result));
  }
  return json::serialize(json::object{{"action", "restart"},
                                      {"dryRun", call.parameter("dry-run") == "true"},
                                      {"results", std::move(results)}});
}

}  // namespace drumlin::minio
