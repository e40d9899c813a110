#include "node/admin/slow_requests.h"

#include <algorithm>
#include <functional>

#include "schema/schema.h"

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

schema::SlowRequests SlowRequests::on(const api::GetSlowRequests& /*request*/) const {
  auto answers = parts_.nodes.call_all(parts_.nodes.connected_peers(), ListSlowRequests{},
                                       after(parts_.runtime.clock(), kSlowRequestsTimeout));
  answers.emplace(parts_.nodes.self(), own());
  schema::SlowRequests out{to_ms(parts_.tracer.settings().slow)};
  std::vector<SlowRequest> all;
  for (auto& [node, list] : answers) {
    if (!list.ok()) continue;
    out.nodes.insert(node);
    std::ranges::move(list->each, std::back_inserter(all));
  }
  std::ranges::stable_sort(all, std::greater(), &SlowRequest::began);
  all.resize(std::min(all.size(), tracing::Tracer::kSlowRequests));
  for (const SlowRequest& each : all) {
    if (auto read = schema::parse<schema::SlowRequest>(each.json); read.ok())
      out.requests.push_back(std::move(*read));
  }
  return out;
}

}  // namespace drumlin::node
