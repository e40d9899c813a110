// JsonWriter: sends a JSON object as the response, member by member. A long response is chunked, so
// that it is never in memory as a whole. Internal to the room.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "api/answers.h"

namespace drumlin::api {

// All calls may yield. Names must not need escapes. A failed delivery is not reported.
class JsonWriter {
 public:
  JsonWriter(const RouteCall& call, int status) : exchange_(call.exchange), status_(status) {
    call.announce_moment();
  }

  void add(std::string_view name, const boost::json::value& value);
  // Calls `item` with 0 to count - 1, in this order.
  void add_list(std::string_view name, size_t count,
                const std::function<boost::json::value(size_t)>& item);
  void finish();

 private:
  void add_name(std::string_view name);
  void add_value(const boost::json::value& value);

  http::Exchange& exchange_;
  const int status_;
  std::string unsent_ = "{";
  bool empty_ = true;
  bool chunked_ = false;
};

}  // namespace drumlin::api
