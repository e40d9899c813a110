#include "site/link.h"

#include <algorithm>
#include <utility>

#include "tls/stream.h"

namespace drumlin::site {
namespace {

constexpr size_t kMaxAnswerBytes = size_t{256} << 20U;  // one entry may have written 48 MiB
constexpr Duration kConnectTime = 3s;

Status failure_of(const http::Client::Response& response) {
  const int status = response.head.status;
  if (status == 403) {
    return {Code::kPermissionDenied,
            "it does not accept this site's key: both need the same root secret when they are "
            "paired, and a detached site must be followed again. Or it has started from a "
            "directory from before the pairing: see \"An older directory\" in docs/SITES.md"};
  }
  if (status >= 500) return {Code::kUnavailable, "it has answered " + std::to_string(status)};
  return {Code::kUnsupported, "it has answered " + std::to_string(status) +
                                  ": is this the API port of a node of this release, with the "
                                  "right scheme?"};
}

}  // namespace

Result<http::Url> parse_site_url(const std::string& text) {
  Result<http::Url> url = http::Url::parse(text);
  if (url.ok() && (url->path.empty() || url->path == "/")) return url;
  return Status(Code::kInvalidArgument,
                "a site is named by the URLs of its API ports, without a path: such as "
                "https://node1.example.com:9001");
}

shard::SiteRecord link_record_of(const shard::FormerSite& site) {
  shard::SiteRecord out;
  out.pair = site.pair;
  out.key = site.key;
  out.peer = site.peer;
  return out;
}

Link::Link(Context& context, const shard::SiteRecord& record)
    : context_(context),
      registry_(context.links),
      urls_(record.peer),
      pair_(record.pair),
      key_(record.key),
      closed_(context.stopping.cancelled()) {
  registry_->push_back(this);
}

Link::~Link() {
  std::erase(*registry_, this);
}

Status Link::check_way_back() {
  const Status reached = ask(Ping{}, kShortRequestTime).status();
  if (reached.ok()) return {};
  return {Code::kFailedPrecondition,
          "the primary cannot reach the standby, which it must after a switch (" +
              reached.message() +
              "). If the standby runs, check site.ca_file at the primary, or correct the address "
              "with `drumlin admin site follow URL --own-url URL`"};
}

void Link::interrupt() {
  ++interruptions_;
  idle_.clear();
  for (const auto& connection : std::exchange(busy_, {}))
    connection->close();
}

void Link::close() {
  closed_ = true;
  interrupt();
}

Result<std::string> Link::send(const Request& request, Duration timeout) {
  if (urls_.empty()) {
    return Status(Code::kUnavailable,
                  "its address is not known here: name it in `drumlin admin site follow`");
  }
  const Instant deadline = after(context_.runtime.clock(), timeout);
  Result<std::string> answer = send_sealed(seal(request, pair_, key_), deadline);
  if (!holds_alternative<Greet>(request) && !holds_alternative<FencePeer>(request)) return answer;
  // A directory from before the pairing knows only root's secret, which may have changed since.
  for (const std::string& secret : context_.settings.root_secrets) {
    const std::string key = link_key(secret, pair_);
    if ((answer.is(Code::kPermissionDenied) || answer.is(Code::kRefused)) && key != key_)
      answer = send_sealed(seal(request, pair_, key), deadline);
  }
  return answer;
}

Result<std::string> Link::send_sealed(const std::string& body, Instant deadline) {
  const uint64_t interruptions = interruptions_;
  Result<std::string> answer = Status(Code::kUnavailable, "the link is closed");
  // The other site may have closed an idle connection.
  for (size_t left = urls_.size() + (idle_.empty() ? 0 : 1); left > 0; --left) {
    if (closed_ || interruptions != interruptions_ || context_.runtime.clock().now() >= deadline)
      break;
    const size_t failures = failures_;
    const std::string& url = urls_[failures % urls_.size()];
    answer = attempt(url, body, deadline);
    if (answer.ok()) return answer;
    answer = Status(answer.status().code(), url + ": " + answer.status().message());
    if (!answer.is(Code::kUnavailable)) break;
    if (failures == failures_) {
      ++failures_;
      idle_.clear();
    }
  }
  return answer;
}

Result<std::string> Link::attempt(const std::string& url, const std::string& body,
                                  Instant deadline) {
  DRUMLIN_ASSIGN(const http::Url parsed, parse_site_url(url));
  const size_t failures = failures_;
  DRUMLIN_ASSIGN(const auto connection, connection_to(parsed));
  http::RequestHead head;
  head.method = "POST";
  head.target = kLinkPath;
  head.headers.append("Host", parsed.host);
  head.headers.append("Content-Type", "application/octet-stream");
  busy_.push_back(connection);
  auto response = connection->request(head, body, deadline, kMaxAnswerBytes);
  const bool interrupted = std::erase(busy_, connection) == 0;
  if (!response.ok()) return Status(Code::kUnavailable, response.status().message());
  if (!interrupted && failures == failures_) idle_.push_back(connection);
  if (response->head.status != 200) return failure_of(*response);
  received_ += response->body.size();
  return decode_answer(std::move(response->body));
}

Result<std::shared_ptr<http::Client>> Link::connection_to(const http::Url& url) {
  if (!idle_.empty()) {
    std::shared_ptr<http::Client> out = std::move(idle_.back());
    idle_.pop_back();
    return out;
  }
  http::Client::Connect connect;
  if (url.https) {
    if (issuers_ == nullptr) {
      DRUMLIN_ASSIGN(issuers_, context_.settings.read_issuers());
    }
    connect = [&runtime = context_.runtime, issuers = issuers_](
                  const Endpoint& to, Instant deadline) -> Result<std::unique_ptr<Stream>> {
      DRUMLIN_ASSIGN(auto stream, runtime.network().connect(to, deadline));
      return tls::client_stream(runtime, issuers, to.host, std::move(stream), {deadline, {}, {}});
    };
  }
  if (closed_) return Status(Code::kUnavailable, "the link is closed");
  return std::make_shared<http::Client>(context_.runtime, url.endpoint,
                                        http::ClientLimits{.connect_timeout = kConnectTime},
                                        std::move(connect));
}

}  // namespace drumlin::site
