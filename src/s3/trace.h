// Trace: what the logs and metrics say about one request. Internal to the room.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "audit/log.h"
#include "http/exchange.h"
#include "runtime/spans.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/request.h"

namespace drumlin::s3 {

struct Trace {
  http::Exchange* exchange = nullptr;
  Operation operation = Operation::kNone;
  std::string request_id;
  std::string host_id;
  std::string from;              // the client's address
  std::string_view tls_version;  // empty: plain HTTP
  std::optional<bool> forwarded_tls;
  bool on_api_port = false;
  WallTime as_of{};  // see store::Call
  std::string user;  // once it is known
  std::string access_key;
  auth::Principal::Kind kind = auth::Principal::Kind::kNobody;
  std::string_view action;  // as policies name it
  // Of STS and IAM, as in Sts::Answer.
  std::string sts_action;
  std::string resource;
  std::vector<std::string> related;
  std::optional<bool> changes;
  std::optional<uint64_t> object_size;  // if the answer or the request tells it
  std::string form_key;                 // a form names its key in the body
  std::vector<DeletedKey> deleted;      // by DeleteObjects
  std::string source;                   // of a copy or a rename, as its header has it
  audit::Details details;
  bool over_rate = false;
  int status = 0;
  std::string_view error;  // its code, or empty
  std::string why;         // the store's reason
};

bool is_change(const http::RequestHead& request);

// Notes what the headers of an operation say. A presigned URL has them in its query.
void note_headers(const http::Headers& headers, Trace& trace);
// Notes the policies in a request to STS or IAM.
void note_policies(const http::RequestHead& request, std::string_view form, Trace& trace);

// For its spans. Without the query, which may hold a signature.
RequestSummary summary_of(const http::RequestHead& request, const Trace& trace);

// Adds the request to the log, if that wants it.
void add_to_audit_log(audit::Log& log, const http::RequestHead& request, const Trace& trace,
                      WallTime now);

}  // namespace drumlin::s3
