#include "node/admin/admin.h"

#include "base/handler_of.h"

namespace drumlin::node {

Result<std::any> Admin::answer(const api::NodeRequest& request) {
  return request.visit([this]<typename Request>(const Request& each) -> Result<std::any> {
    Result<typename Request::Answer> answer =
        handler_of<const Request>(status, doctor, gauges, history, recent_events, details,
                                  shard_logs, cluster, coding, drives, storage, recovery, events,
                                  slow_requests, sites)
            .on(each);
    DRUMLIN_TRY(answer.status());
    return std::any(std::move(*answer));
  });
}

}  // namespace drumlin::node
