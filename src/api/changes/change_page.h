// The two formats of a page of changes. Internal to the room.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "api/answers.h"
#include "http/exchange.h"

namespace drumlin::api {

// Refuses a parameter `format` that is neither "json" nor "jsonl".
Status check_page_format(const RouteCall& call);

// A response sends its changes once it has this many bytes of them.
inline constexpr size_t kMaxBufferedChangeBytes = 256 << 10;

// A page in the format that the request names. A short one is sent at once, a long one in chunks.
// All calls yield.
class ChangePage {
 public:
  explicit ChangePage(http::Exchange& exchange);

  // An error means that the client is gone.
  Status add(const boost::json::object& change);
  // JSON Lines end with `last`. With format=json the response is `last`, with the member "changes".
  void finish(const boost::json::object& last);

 private:
  std::string_view type() const;

  http::Exchange& exchange_;
  const bool as_object_;
  std::string buffered_;
  bool empty_ = true;
};

}  // namespace drumlin::api
