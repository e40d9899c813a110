#include "backup/node.h"
#include <algorithm>
#include "client/documents.h"

namespace drumlin::backup {
namespace {

constexpr size_t kMaxAnswerBytes = 256u << 20;
constexpr Duration kAttemptTime = 30s;

Status failure_in(const http::Client::Response& response) {
  const auto error = client::parse_error_document(response.body);
  const int status = response.head.status;
  if (!error || status == 404 || status == 405) {
    return {status >= 500 ? Code::kUnavailable : Code::kUnsupported,
            "the server has answered " + std::to_string(status) +
                ": is this the API port of a node of this release?"};
  }
  const std::string& message = error->message;
  if (error->name == "Damaged") return {Code::kCorrupt, message};
  if (status == 409) return {Code::kAborted, message};
  if (status == 507) return {Code::kNoSpace, message};
  return {status == 500 || status == 503 ? Code::kUnavailable : Code::kFailedPrecondition, message};
}

}  // namespace

Node::Node(Runtime& runtime, client::ApiClient::Connect connect, std::string_view credentials,
           Duration retry_time)
    : api_(runtime, std::move(connect), credentials), retry_time_(retry_time) {}

Result<std::string> Node::attempt(const std::string& request) {
  http::RequestHead head;
  head.method = "POST";
  head.target = "/v1/backup";
  head.headers.append("Content-Type", "application/octet-stream");
  DRUMLIN_ASSIGN(auto sent, api_.send(std::move(head), request, std::min(retry_time_, kAttemptTime),
                                      kMaxAnswerBytes));
  if (!sent.response.ok()) {
    return Status(Code::kUnavailable, "the node at " + sent.endpoint.to_string() +
                                          " does not answer: " + sent.response.status().message());
  }
  if (sent.response->head.status != 200) return failure_in(*sent.response);
  return std::move(sent.response->body);
}

Result<std::string> Node::send(const std::string& request) {
  const Instant deadline = after(runtime().clock(), retry_time_);
  for (Backoff backoff(3s);;) {
    auto answer = attempt(request);
    if (!answer.is(Code::kUnavailable) || !api_.has_answered()) return answer;
    const Duration delay = backoff.next();
    if (runtime().clock().now() + delay >= deadline) return answer;
    (void)runtime().sleep_for(delay);
  }
}

}  // namespace drumlin::backup
