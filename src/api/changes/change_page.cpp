#include "api/changes/change_page.h"

#include <boost/json/serialize.hpp>
#include <utility>

#include "api/request_check.h"

namespace drumlin::api {

Status check_page_format(const RouteCall& call) {
  const std::string format = parameter_of(call.exchange.head().target, "format").value_or("jsonl");
  if (format == "json" || format == "jsonl") return {};
  return call.bad_request("format is json or jsonl");
}

ChangePage::ChangePage(http::Exchange& exchange)
    : exchange_(exchange),
      as_object_(parameter_of(exchange.head().target, "format") == "json"),
      buffered_(as_object_ ? "{\"changes\":[" : "") {}

std::string_view ChangePage::type() const {
  return as_object_ ? kJson : "application/jsonl";
}

Status ChangePage::add(const boost::json::object& change) {
  if (as_object_ && !std::exchange(empty_, false)) buffered_ += ',';
  buffered_ += boost::json::serialize(change);
  if (!as_object_) buffered_ += '\n';
  if (buffered_.size() < kMaxBufferedChangeBytes) return {};
  if (!exchange_.responded()) DRUMLIN_TRY(exchange_.begin_chunked(head_of(200, type())));
  return exchange_.write(std::exchange(buffered_, {}));
}

void ChangePage::finish(const boost::json::object& last) {
  std::string members = boost::json::serialize(last);
  if (as_object_) members.replace(0, 1, last.empty() ? "]" : "],");
  buffered_.append(members).append("\n");
  if (!exchange_.responded()) return exchange_.respond(head_of(200, type()), buffered_).ignore();
  if (exchange_.write(buffered_).ok()) exchange_.finish().ignore();
}

}  // namespace drumlin::api
