// SlowRequests: the recorded requests of all nodes that were slow, with their steps.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/admin/node.h"
#include "membership/local_node.h"
#include "tracing/tracer.h"

namespace drumlin::node {

struct SlowRequest {
  WallTime began{};
  std::string json;  // tracing::encode_steps()
  void fields(auto& a) { a(began, json); }
};
struct SlowRequestList {
  std::vector<SlowRequest> each;
  void fields(auto& a) { a(each); }
};
struct ListSlowRequests {
  static constexpr rpc::Kind kKind{
      .number = 90, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = true};
  using Answer = SlowRequestList;
};

class SlowRequests {
 public:
  struct Parts : LocalNode {
    const tracing::Tracer& tracer;
  };
  explicit SlowRequests(const Parts& parts);

  // The latest of all nodes that answer. Yields.
  schema::SlowRequests on(const api::GetSlowRequests& request) const;

 private:
  SlowRequestList own() const;

  const Parts parts_;
};

}  // namespace drumlin::node
