#include "node/admin/slow_requests.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>

namespace drumlin::node {
namespace {

constexpr Duration kSlowRequestsTimeout = 2s;

}  // namespace

SlowRequests::SlowRequests(const Parts& parts) : parts_(parts) {
  parts_.nodes.serve<ListSlowRequests>([this](const ListSlowRequests&) { return own(); });
}

SlowRequestList SlowRequests::own() const {
  return parts_.runtime.offload(
      [traces = parts_.tracer.slow_requests(), node = parts_.config.id.value()] {
        SlowRequestList out;
        for (const tracing::TracePtr& trace : traces)
          out.each.push_back({trace->began, tracing::encode_steps(node, *trace)});
        return out;
      });
}

std::string SlowRequests::on(const api::GetSlowRequests& /*request*/) const {
  auto answers = parts_.nodes.call_all(parts_.nodes.connected_peers(), ListSlowRequests{},
                                       after(parts_.runtime.clock(), kSlowRequestsTimeout));
  answers.emplace(parts_.nodes.self(), own());
  std::vector<uint64_t> nodes;
  std::vector<SlowRequest> all;
  for (auto& [node, list] : answers) {
    if (!list.ok()) continue;
    nodes.push_back(node.value());
    std::ranges::move(list->each, std::back_inserter(all));
  }
  std::ranges::stable_sort(all, std::greater(), &SlowRequest::began);
  all.resize(std::min(all.size(), tracing::Tracer::kSlowRequests));
  std::vector<std::string_view> requests;
  for (const SlowRequest& each : all)
    requests.emplace_back(each.json);
  return fmt::format(R"({{"slow_ms":{},"nodes":[{}],"requests":[{}]}})"
                     "\n",
                     to_ms(parts_.tracer.settings().slow), fmt::join(nodes, ","),
                     fmt::join(requests, ","));
}

}  // namespace drumlin::node
