#include "tracing/answer.h"

#include <boost/json.hpp>

#include "base/text/text.h"

namespace drumlin::tracing {

CollectorAnswer parse_collector_answer(std::string_view body) {
  boost::json::error_code error;
  const boost::json::value parsed = boost::json::parse(body, error);
  const auto text_at = [&](std::string_view path) {
    const boost::json::value* const found = parsed.find_pointer(path, error);
    if (found == nullptr) return std::string();
    // A number of 64 bits may be written as a string.
    return found->is_string() ? std::string(found->get_string()) : boost::json::serialize(*found);
  };
  const std::string message = text_at("/partialSuccess/errorMessage") + text_at("/message");
  return {parse_unsigned(text_at("/partialSuccess/rejectedSpans")).value_or(0),
          message.substr(0, CollectorAnswer::kMaxMessageBytes)};
}

}  // namespace drumlin::tracing
