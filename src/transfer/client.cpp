#include "transfer/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "auth/sigv4.h"
#include "base/hash/digest.h"
#include "base/text/uri.h"
#include "client/documents.h"
#include "tls/stream.h"
#include "transfer/text.h"
#include "transfer/workers.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

constexpr size_t kMaxResponseBytes = 32 << 20;
constexpr Duration kCompletionTime = 120s;   // at least, for CompleteMultipartUpload
constexpr size_t kMinUploadRate = 64 << 10;  // bytes per second
constexpr Duration kMaxPause = 6s;

Code code_of(int status) {
  switch (status) {
    case 401:
    case 403:
      return Code::kPermissionDenied;
    case 404:
      return Code::kNotFound;
    case 405:
    case 501:
      return Code::kUnsupported;
    case 409:
      return Code::kAlreadyExists;
    case 412:
      return Code::kFailedPrecondition;
    case 413:
    case 416:
      return Code::kTooLarge;
    case 200:  // with an error document
    case 500:
      return Code::kIo;
    case 408:
    case 429:
    case 502:
    case 503:
    case 504:
      return Code::kUnavailable;
    case 507:
      return Code::kNoSpace;
    default:
      return Code::kInvalidArgument;
  }
}

bool succeeded(const Request& request, const Response& response) {
  if (response.head.status / 100 != 2) return false;
  // CompleteMultipartUpload can fail after it has sent the status 200.
  return request.method != "POST" || !parse_xml(response.body, "Error").ok();
}

// Where a redirect leads, as an endpoint for path style; empty if it does not say.
std::string new_endpoint(const std::string& url, const Request& request, const Response& response) {
  const std::string scheme = url.substr(0, url.find("//") + 2);
  const std::string_view region = response.head.headers.get("x-amz-bucket-region");
  // For some regions Amazon's <Endpoint> is the one that has just refused.
  if (url.ends_with(".amazonaws.com") && !region.empty())
    return fmt::format("{}s3.{}.amazonaws.com", scheme, region);
  std::string out(response.head.headers.get("Location"));
  if (const auto error = parse_xml(response.body, "Error"); error.ok() && out.empty())
    out = error->get("Endpoint").empty() ? "" : scheme + error->get("Endpoint");
  if (!out.starts_with("http://") && !out.starts_with("https://")) return {};
  const size_t host = out.find("//") + 2;
  out.resize(std::min(out.find_first_of("/?", host), out.size()));
  if (!request.bucket.empty() && out.substr(host).starts_with(request.bucket + "."))
    out.erase(host, request.bucket.size() + 1);
  return out;
}

Status redirect(const std::string& url, const Request& request, const Response& response) {
  const std::string endpoint = new_endpoint(url, request, response);
  const std::string_view region = response.head.headers.get("x-amz-bucket-region");
  return {Code::kInvalidArgument,
          fmt::format("{} answers {}, a redirect: repeat the command with the endpoint {}{}", url,
                      response.head.status,
                      endpoint.empty() ? "of the bucket's region" : printable(endpoint),
                      region.empty() ? "" : " and --s3-region " + printable(region))};
}

// A 409 that only reports another request to the same key or bucket. CompleteMultipartUpload cannot
// be repeated after it.
bool is_transient_conflict(const Request& request, const std::string& code) {
  return request.method != "POST" &&
         (code == "ConditionalRequestConflict" || code == "OperationAborted");
}

Status refusal(const std::string& url, const Request& request, const Response& response) {
  const int status = response.head.status;
  if (status / 100 == 3) return redirect(url, request, response);
  Code code = code_of(status);
  std::string reason = response.body.substr(0, 300);
  if (reason.empty()) reason = http::reason_phrase(status);
  Reason kind = Reason::kNone;
  if (const auto error = parse_xml(response.body, "Error"); error.ok()) {
    // Servers answer that with 400 or 403.
    if (error->get("Code").ends_with("QuotaExceeded")) kind = Reason::kOverQuota;
    reason = fmt::format("{}: {}", error->get("Code"), error->get("Message"));
    if (error->get("Code") == "RequestTimeout" ||
        is_transient_conflict(request, error->get("Code")))
      code = Code::kUnavailable;
  } else if (const auto document = client::parse_error_document(response.body);
             document && !document->message.empty()) {
    reason = fmt::format("{}: {}", http::reason_phrase(status), document->message);
  }
  return {code, kind, fmt::format("{} answers {} {}", url, status, printable(reason))};
}

std::string s3_error_code(const Response& response) {
  const auto error = parse_xml(response.body, "Error");
  return error.ok() ? error->get("Code") : "";
}

// The region that a refusal asks for; empty if it names none.
std::string wanted_region(const Response& response) {
  if (response.head.status != 400) return {};
  const auto error = parse_xml(response.body, "Error");
  if (error.ok() && !error->get("Region").empty()) return error->get("Region");
  return std::string(response.head.headers.get("x-amz-bucket-region"));
}

Result<std::unique_ptr<Stream>> connect_stream(Runtime& runtime, const Endpoint& endpoint,
                                               const std::shared_ptr<const tls::Context>& context,
                                               Instant deadline) {
  auto stream = runtime.network().connect(endpoint, deadline);
  if (!stream.ok() || !context) return stream;
  tls::StreamOptions options;
  options.handshake_deadline = deadline;
  return tls::client_stream(runtime, context, endpoint.host, std::move(*stream),
                            std::move(options));
}

}  // namespace

client::ApiClient::Connect connector(Runtime& runtime, const Remote& remote) {
  http::Client::Connect connect = remote.connect;
  if (!connect) {
    connect = [&runtime, context = remote.tls](const Endpoint& to, Instant deadline) {
      return connect_stream(runtime, to, context, deadline);
    };
  }
  return
      [&runtime, endpoint = remote.endpoint, connect]() -> Result<std::unique_ptr<http::Client>> {
        return std::make_unique<http::Client>(runtime, endpoint, http::ClientLimits{}, connect);
      };
}

std::string Remote::basic_credentials() const {
  return api == Api::kS3 ? "" : credentials.access_key + ":" + credentials.secret_key;
}

Result<Url> parse_url(std::string_view text) {
  const Status wrong(Code::kInvalidArgument,
                     "an endpoint is http://HOST[:PORT] or https://HOST[:PORT], without "
                     "credentials, bucket or path");
  const bool https = text.starts_with("https://");
  if (!https && !text.starts_with("http://")) return wrong;
  text.remove_prefix(https ? 8 : 7);
  if (text.ends_with('/')) text.remove_suffix(1);
  auto endpoint = Endpoint::parse(text);
  if (!endpoint.ok()) endpoint = Endpoint::parse(std::string(text) + (https ? ":443" : ":80"));
  if (!endpoint.ok()) return wrong;
  return Url{*endpoint, https};
}

void add_parameter(std::string& query, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  if (!query.empty()) query += '&';
  query.append(name).append("=").append(percent_encode(value, /*keep_slash=*/false));
}

Client::Client(Runtime& runtime, Remote remote)
    : runtime_(runtime),
      remote_(std::move(remote)),
      api_(runtime, connector(runtime, remote_), remote_.basic_credentials()),
      jitter_(runtime.random().stream("transfer back-off")) {}

std::string Client::host() const {
  const std::string text = remote_.endpoint.to_string();
  const bool default_port = remote_.endpoint.port == (remote_.is_https() ? 443 : 80);
  return default_port ? text.substr(0, text.rfind(':')) : text;
}

std::string Client::url() const {
  return fmt::format("{}://{}", remote_.is_https() ? "https" : "http", host());
}

void Client::add_request_id(http::Headers& headers) {
  std::array<char, 16> id{};
  runtime_.secure_random(id);
  headers.set("x-drumlin-request-id", hex(std::string_view(id.data(), id.size())));
}

http::RequestHead Client::signed_head(const Request& request, std::string_view body_sha256) const {
  http::RequestHead head;
  head.method = request.method;
  if (!is_s3()) head.target = request.bucket.empty() ? "/v1/kv" : "/v1/kv/";
  head.target += percent_encode(request.bucket, /*keep_slash=*/false);
  if (!request.key.empty()) head.target += '/' + percent_encode(request.key);
  if (!request.query.empty()) head.target += '?' + request.query;
  head.headers = request.headers;
  head.headers.set("Host", host());
  if (!is_s3()) return head;  // api_ adds the credentials
  if (!remote_.session_token.empty()) {
    head.headers.set("x-amz-security-token", remote_.session_token);
  }
  std::vector<auth::HeaderView> views;
  for (const http::Header header : head.headers)
    views.push_back({header.name, header.value});
  const auth::Signed signature = auth::sign({head.method, head.target, views}, remote_.credentials,
                                            remote_.region, runtime_.clock().wall(), body_sha256);
  head.headers.append("x-amz-date", signature.amz_date);
  head.headers.append("x-amz-content-sha256", signature.content_sha256);
  head.headers.append("Authorization", signature.authorization);
  return head;
}

Result<Response> Client::attempt(const Request& request, std::string_view body_sha256) {
  Duration timeout = remote_.timeout + std::chrono::seconds(request.body.size() / kMinUploadRate);
  if (request.method == "POST") timeout = std::max(timeout, kCompletionTime);
  if (request.deadline != kNever)
    timeout = std::min(timeout, request.deadline - runtime_.clock().now());
  DRUMLIN_ASSIGN(auto sent, api_.send(signed_head(request, body_sha256), request.body, timeout,
                                      kMaxResponseBytes));
  return std::move(sent.response);
}

Result<Response> Client::send(const Request& request, std::string* error_code) {
  std::string body_sha256;
  compute(runtime_, request.body.size(), [&] { body_sha256 = hex(sha256(request.body)); });
  Backoff backoff(kMaxPause);
  for (int attempts = 1;; ++attempts) {
    if (request.guard) DRUMLIN_TRY(request.guard());
    const std::string region = remote_.region;
    auto response = attempt(request, body_sha256);
    Status failure;
    if (response.ok()) {
      server_ = response->head.headers.get("Server");
      if (succeeded(request, *response)) return response;
      failure = refusal(url(), request, *response);
      if (error_code != nullptr) *error_code = s3_error_code(*response);
      if (const std::string wanted = wanted_region(*response);
          !wanted.empty() && wanted != region) {
        remote_.region = wanted;
      } else if (!failure.is(Code::kUnavailable) && !failure.is(Code::kIo)) {
        return failure;
      }
    } else if (response.is(Code::kTooLarge)) {
      return Status(Code::kInvalidArgument, url() + " sends more than 32 MiB in one answer");
    } else {
      failure = {Code::kUnavailable,
                 fmt::format("no answer from {} ({}): check that the server runs, and its address, "
                             "protocol and certificate{}",
                             url(), response.status().message(),
                             api_.has_answered() || remote_.if_unreachable.empty()
                                 ? ""
                                 : ". " + remote_.if_unreachable)};
    }
    if (attempts >= remote_.attempts || (!api_.has_answered() && attempts >= 3)) return failure;
    const Duration pause = backoff.next();
    if (after(runtime_.clock(), pause) >= request.deadline) return failure;
    DRUMLIN_TRY(runtime_.sleep_for(jitter_.duration_between(pause / 2, pause)));
  }
}

Status Client::put_document(const std::string& bucket, const std::string& key,
                            const std::string& query, std::string_view document) {
  const std::string digest = base64_encode(as_view(md5(document)));
  return send({"PUT", bucket, key, query, {{"Content-MD5", digest}}, document}).status();
}

Status Client::ensure_bucket(const std::string& bucket, const std::string& query) {
  // Creating a bucket that exists would reset its access control list.
  const Request probe{"GET", bucket, "", is_s3() ? "max-keys=1" : "limit=1"};
  const auto found = send(probe);
  if (!found.is(Code::kNotFound)) return found.status();
  std::string body;
  if (is_s3() && remote_.region != "us-east-1") {
    body = xml_element("CreateBucketConfiguration", xml_text("LocationConstraint", remote_.region));
  }
  const auto created = send({"PUT", bucket, "", query, {}, body});
  return created.is(Code::kAlreadyExists) && send(probe).ok() ? Status() : created.status();
}

Result<std::unique_ptr<Stream>> Client::open_stream(const Request& request) {
  DRUMLIN_CHECK(is_s3());
  const Instant deadline = after(runtime_.clock(), http::ClientLimits{}.connect_timeout);
  DRUMLIN_ASSIGN(std::unique_ptr<Stream> stream,
                 connect_stream(runtime_, remote_.endpoint, remote_.tls, deadline));
  const http::RequestHead head = signed_head(request, hex(sha256("")));
  std::string text = fmt::format("{} {} HTTP/1.1\r\n", head.method, head.target);
  http::append_headers(text, head.headers);
  stream->set_write_deadline(deadline);
  DRUMLIN_TRY(stream->write_all(text + "\r\n"));
  return stream;
}

}  // namespace drumlin::transfer
