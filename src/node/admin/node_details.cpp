#include "node/admin/node_details.h"

#include "node/admin/capacity.h"

namespace drumlin::node {
namespace {

constexpr Duration kDescribeTimeout = 2s;

}  // namespace

NodeDetails::NodeDetails(const Parts& parts)
    : parts_(parts), started_(parts.runtime.clock().now()) {
  parts.nodes.serve<DescribeNode>(
      [this](const DescribeNode&) { return schema::text_of(describe()); });
}

schema::NodeDescription NodeDetails::describe() const {
  schema::NodeDescription out{parts_.config.id.value(), std::string(parts_.hooks.version),
                              std::string(parts_.data.kv->engine())};
  if (parts_.hooks.process_usage) {
    const ProcessUsage usage = parts_.runtime.offload(parts_.hooks.process_usage);
    out.cpu_s = to_seconds(usage.cpu);
    out.cores = usage.cores;
    out.memory_bytes = usage.resident_bytes;
    out.usable_memory_bytes = usage.usable_bytes;
  }
  out.uptime_s = to_seconds(parts_.runtime.clock().now() - started_);
  if (parts_.data.drives != nullptr) {
    for (const drives::DrivePtr& drive : parts_.data.drives->all())
      out.drives.push_back(describe_drive(parts_, parts_.replicas.space(), *drive));
  }
  return out;
}

Result<schema::NodeDescription> NodeDetails::on(const api::GetNode& request) const {
  const NodeId node(request.node);
  if (node == parts_.config.id) return describe();
  if (!parts_.nodes.is_peer(node))
    return Status(Code::kNotFound, "this cluster has no node " + node.to_string());
  const Instant deadline = after(parts_.runtime.clock(), kDescribeTimeout);
  auto answer = parts_.nodes.call(node, DescribeNode{}, deadline);
  if (answer.ok()) return schema::parse<schema::NodeDescription>(*answer);
  const std::string name = "node " + node.to_string();
  if (answer.is(Code::kUnsupported))
    return Status(Code::kUnsupported, name + " runs an earlier release: upgrade it to see this");
  return Status(Code::kUnavailable,
                name + " does not answer: check that it runs, and that its peer port is open");
}

}  // namespace drumlin::node
