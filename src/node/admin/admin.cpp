#include "node/admin/admin.h"

#include "base/handler_of.h"

namespace drumlin::node {

Result<std::string> Admin::answer(const api::NodeRequest& request) {
  return request.visit([this]<typename Request>(const Request& each) -> Result<std::string> {
    return handler_of<const Request>(status, doctor, gauges, history, recent_events, details,
                                     shard_logs, cluster, coding, drives, storage, recovery, events,
                                     slow_requests, sites)
        .on(each);
  });
}

}  // namespace drumlin::node
