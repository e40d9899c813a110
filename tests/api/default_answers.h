// A node for tests that do not look at its answers.
#pragma once

#include "api/admin/node.h"

namespace drumlin::api {

inline Result<std::any> answer_with_defaults(const NodeRequest& request) {
  return request.visit([]<typename Request>(const Request& /*each*/) {
    return std::any(typename Request::Answer());
  });
}

}  // namespace drumlin::api
