// The routes of the API, and what each takes: parameters, headers, a body. A request is checked
// against this table before its handler runs, so no handler can drop a part of it (decision 44).
// Internal to the room.
#pragma once

#include <string_view>
#include <vector>

#include "http/message.h"

namespace drumlin::api {

struct Route {
  enum Trait : unsigned {
    kStrict = 1U << 0U,       // refuses all unknown parameters, and not only meaningful ones
    kProbe = 1U << 1U,        // is served when the port is full, and ignores all parameters
    kConditional = 1U << 2U,  // obeys If-Match and its relatives
    kSmallBody = 1U << 3U,    // has a body, which check_request() reads
    kOwnBody = 1U << 4U,      // has a body, which the handler reads
    // How it obeys x-drumlin-request-id, if it does: see request_ids.h.
    kKeepsAnswer = 1U << 5U,
    kBindsId = 1U << 6U,
    kStream = 1U << 7U,  // the answer has no end
  };
  std::string_view methods;  // separated by spaces; GET includes HEAD
  std::string_view path;     // "*": one segment; "**": the rest
  // Separated by spaces. One that ends in "*" may be repeated.
  std::string_view parameters = {};
  unsigned traits = 0;

  bool is(unsigned any_of) const { return (traits & any_of) != 0; }
  bool takes(std::string_view parameter) const;
  bool repeats(std::string_view parameter) const;
  std::vector<std::string_view> parameter_names() const;
};

// Null: the answer is 404 or 405.
const Route* route_of(const http::RequestHead& request);

// The words of a list that is separated by spaces.
std::vector<std::string_view> words_in(std::string_view list);

}  // namespace drumlin::api
