// Two operators set different limits of one quota at once, and both must hold. The cluster's own
// namespaces take no quota.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "runtime/fan_out.h"
#include "sim/workload/drills/drill_operator.h"

namespace drumlin::sim {
namespace {

void set_two_limits(DrillOperator& client, const std::string& kind) {
  const auto acknowledged = std::make_shared<uint32_t>(0);
  fan_out(client.runtime, "limits", 2, 2, [&client, kind, acknowledged](size_t i) {
    const std::string target =
        fmt::format("/v1/quotas?{}=drilled&{}=1000", kind, i == 0 ? "bytes" : "objects");
    if (client.api(client.rng.pick(client.nodes), "PUT", target).status == 204) ++*acknowledged;
  });
  if (*acknowledged < 2) return;
  const auto has_both = [](const boost::json::value& row) {
    const boost::json::object& quota = row.at("quota").as_object();
    return row.at("name") == "drilled" && quota.contains("bytes") && quota.contains("objects");
  };
  client.await(
      [&] {
        const boost::json::value usage = client.json(client.nodes.front(), "GET", "/v1/usage");
        return std::ranges::any_of(usage.at(kind + "s").as_array(), has_both);
      },
      "an acknowledged limit of a " + kind + " is lost");
}

}  // namespace

void quotas_drill(DrillOperator& client) {
  const uint32_t node = client.rng.pick(client.nodes);
  client.expect_api(400, node, "PUT", "/v1/quotas?namespace=.keys&objects=0");
  // Both take one attempt, because the limits are judged only if they are acknowledged.
  if (client.api(node, "POST", "/v1/tenants", R"({"name":"drilled"})").ok())
    set_two_limits(client, "tenant");
  if (client.s3(node, "PUT", "/drilled").ok()) set_two_limits(client, "bucket");
}

}  // namespace drumlin::sim
