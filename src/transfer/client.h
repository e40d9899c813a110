// Client: authenticated requests to one S3 endpoint (path style, Signature Version 4), or to
// Drumlin's key-value API. Any number of fibers may use it at once; each request takes a connection
// from a pool. Objects and listings are built on it: download.h, upload.h, listing.h.
//
// A request is repeated with exponential back-off after network errors and after 408, 429, 500, 502
// to 504, and a 409 that reports a concurrent request, so a write can be applied twice unless it
// has a request id (add_request_id).
//
// Redirects are not followed: keys go only to the endpoint that the user has named.
//
// Error messages name the endpoint and quote the server. Codes:
//   kNotFound 404    kPermissionDenied 401, 403    kAlreadyExists 409    kFailedPrecondition 412
//   kTooLarge 413, 416    kUnsupported 405, 501    kNoSpace 507    kInvalidArgument other refusals
//   kIo           500 in the last attempt
//   kUnavailable  no usable answer in the last attempt; a write may have been applied
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "auth/credentials.h"
#include "client/api_client.h"
#include "runtime/runtime.h"
#include "tls/context.h"

namespace drumlin::transfer {

struct Remote {
  enum class Api : unsigned char { kS3, kKeyValue };
  Api api = Api::kS3;
  Endpoint endpoint;
  std::shared_ptr<const tls::Context> tls;  // null: plain HTTP
  auth::Credentials credentials;
  std::string session_token;         // of temporary credentials
  std::string region = "us-east-1";  // replaced if the server names another one
  // Per request; 12 take about half a minute. At most 3 until the server has answered once, so that
  // a wrong address fails quickly.
  int attempts = 12;
  std::string if_unreachable;  // a likely cause, for the message if it has never answered
  Duration timeout = 120s;     // of an attempt, plus a second for each 64 KiB that it sends
  // If set, it makes the connections, and `connects_with_tls` replaces `tls`.
  http::Client::Connect connect;
  bool connects_with_tls = false;

  bool is_https() const { return connect ? connects_with_tls : tls != nullptr; }

  // For client::ApiClient. Empty for S3, whose requests are signed instead.
  std::string basic_credentials() const;
};

// Creates connections to remote.endpoint, with TLS if `remote` has a context.
client::ApiClient::Connect connector(Runtime& runtime, const Remote& remote);

struct Url {
  Endpoint endpoint;
  bool https = false;
};
// "http://host[:port]" or "https://host[:port]". kInvalidArgument otherwise.
Result<Url> parse_url(std::string_view text);

struct Request {
  std::string method = "GET";
  std::string bucket = {};  // or namespace; empty: the service
  std::string key = {};     // not encoded; empty: the bucket
  std::string query = {};   // encoded, without '?': see add_parameter()
  http::Headers headers = {};
  std::string_view body = {};
  Instant deadline = kNever;           // of all attempts
  std::function<Status()> guard = {};  // called before each attempt; an error ends the request
};
using Response = http::Client::Response;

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

  Runtime& runtime() const { return runtime_; }
  bool is_s3() const { return remote_.api == Remote::Api::kS3; }
  std::string url() const;
  // The header Server of the latest answer.
  const std::string& server() const { return server_; }

 private:
  std::string host() const;
  http::RequestHead signed_head(const Request& request, std::string_view body_sha256) const;
  Result<Response> attempt(const Request& request, std::string_view body_sha256);

  Runtime& runtime_;
  Remote remote_;
  client::ApiClient api_;
  Rng jitter_;
  std::string server_;
};

}  // namespace drumlin::transfer
