// Client: authenticated requests to an S3 server (Signature Version 4), or to Drumlin's key-value
// API. Any number of fibers may use it at once; each request takes a connection from a pool.
// Objects and listings are built on it: download.h, upload.h, listing.h.
//
// An attempt fails when its bytes stop moving, however long it has taken. A request is repeated
// with exponential back-off after network errors and after 408, 429, 500, 502 to 504, and a 409
// that reports a concurrent request, so a write can be applied twice unless it has a request id
// (add_request_id). When the server asks for fewer requests, all fibers pause.
//
// Each bucket has a route (route.h), which follows the server's answers: to another region, to
// that region's endpoint, and from paths to virtual hosts.
//
// Error messages name the endpoint and quote the server. Codes:
//   kNotFound 404    kPermissionDenied 401, 403    kAlreadyExists 409    kFailedPrecondition 412
//   kTooLarge 413, 416    kUnsupported 405, 501    kNoSpace 507    kInvalidArgument other refusals
//   kIo           500 in the last attempt
//   kUnavailable  no usable answer in the last attempt; a write may have been applied
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "transfer/remote.h"
#include "transfer/requests/connections.h"
#include "transfer/requests/route.h"

namespace drumlin::transfer {

struct Keys {
  auth::Credentials credentials;
  std::string session_token;
};

struct Request {
  std::string method = "GET";
  std::string bucket = {};  // or namespace; empty: the service
  std::string key = {};     // not encoded; empty: the bucket
  std::string query = {};   // encoded, without '?': see add_parameter()
  http::Headers headers = {};
  std::string_view body = {};
  Instant deadline = kNever;           // by which an answer must have begun, over all attempts
  std::function<Status()> guard = {};  // called before each attempt; an error ends the request
  Duration silence{};                  // if not 0, it replaces Remote::silence
  // It is repeated for at least so long after its first failure. For a request that much work
  // depends on, such as the last part of an upload.
  Duration persistence{};
  // As in http::Client::Options. The request is not repeated once this has got bytes.
  std::function<Status(const http::ResponseHead& head, std::string_view piece)> sink = {};
};
using Response = http::Client::Response;

// For Request::persistence.
inline constexpr Duration kUploadPersistence = 20s;

// Appends name=value to `query`, unless the value is empty.
void add_parameter(std::string& query, std::string_view name, std::string_view value);

// Whether the error concerns the whole server, so that other keys would fail in the same way.
inline bool is_outage(const Status& status) {
  return status.is(Code::kUnavailable) || status.is(Code::kNoSpace);
}

class Client {
 public:
  Client(Runtime& runtime, Remote remote);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Returns the response if it is a success. Its body has at most 32 MiB. If the server refuses the
  // request, `error_code` receives the <Code> of its S3 error document, or "". Yields.
  Result<Response> send(const Request& request, std::string* error_code = nullptr);
  // PUT with Content-MD5, which S3 requires for configuration documents. Yields.
  Status put_document(const std::string& bucket, const std::string& key, const std::string& query,
                      std::string_view document);
  // Creates a bucket or namespace unless it exists. `query` is for the creation. Yields.
  Status ensure_bucket(const std::string& bucket, const std::string& query = {});
  // Sends a request without a body, once, on a new connection, and leaves the answer to the caller:
  // for endless responses. REQUIRES: is_s3(). Yields.
  Result<std::unique_ptr<Stream>> open_stream(const Request& request);

  // Makes Drumlin apply a PUT or DELETE of an object only once. Other servers ignore the header.
  void add_request_id(http::Headers& headers);

  // Keeps a request that cleans up and has failed, such as the abort of an upload, for
  // send_postponed(). The oldest of too many is dropped. REQUIRES: it has no body.
  void postpone(Request request);
  // Ends at the first outage. Yields.
  void send_postponed();

  Route route_of(const std::string& bucket) const;
  Runtime& runtime() const { return runtime_; }
  bool is_s3() const { return remote_.api == Remote::Api::kS3; }
  std::string url() const;
  // The header Server of the latest answer.
  const std::string& server() const { return server_; }

 private:
  struct Bucket {
    Route route;
    bool is_style_known = false;  // paths have worked, or virtual hosts were tried
  };
  Bucket& state_of(const std::string& bucket);
  Result<Keys> keys(Instant deadline);
  Status await_turn(Instant until, Instant deadline);
  http::RequestHead signed_head(const Request& request, const Route& route, const Keys& keys,
                                std::string_view body_sha256) const;
  Result<Response> attempt(const Request& request, const Route& route, const Keys& keys,
                           std::string_view body_sha256);
  Result<Response> list_one(const Request& request, const Route& route, const Keys& keys);
  Status learn_route(const Request& request, const Route& used, const Keys& keys, Refusal refusal);
  Result<bool> finds_bucket(const Request& request, Route& route, const Keys& keys);
  void try_virtual_hosts(const Request& request, Route route, const Keys& keys);
  Status settle_style(const Request& request, const Keys& keys);
  Status no_answer(const Request& request, const Route& used, const Status& why);

  Runtime& runtime_;
  Remote remote_;
  Connections connections_;
  Rng jitter_;
  std::string server_;
  std::map<std::string, Bucket> buckets_;
  Instant paused_until_{};  // by the server's wish
  std::deque<Request> postponed_;
};

}  // namespace drumlin::transfer
