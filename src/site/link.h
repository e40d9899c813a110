// Link: sends requests (protocol.h) to the other site. Any number of fibers may use it at once.
#pragma once

#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "http/client.h"
#include "http/url.h"
#include "site/context.h"
#include "site/protocol.h"

namespace drumlin::site {

inline constexpr Duration kShortRequestTime = 5s;
inline constexpr Duration kRequestTime = 20s;

// Returns the URL without a path. kInvalidArgument.
Result<http::Url> parse_site_url(const std::string& text);

// What a Link needs to call that site.
shard::SiteRecord link_record_of(const shard::FormerSite& site);

class Link {
 public:
  // Uses `peer`, `pair` and `key` of the record.
  Link(Context& context, const shard::SiteRecord& record);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Tries each URL at most once. Yields. Returns the other site's failure, or kUnavailable, or
  // kPermissionDenied if it does not know the key. Messages name the URL.
  template <typename R>
  Result<typename R::Answer> ask(R request, Duration timeout = kRequestTime) {
    Result<std::string> answer = send(Request(std::move(request)), timeout);
    if constexpr (std::is_same_v<typename R::Answer, std::string>) {
      return answer;
    } else {
      DRUMLIN_TRY(answer.status());
      return decode_value<typename R::Answer>(*answer, "answer of the other site");
    }
  }

  // At a primary: whether it could follow its standby after a switch. Yields. kFailedPrecondition.
  Status check_way_back();

  // Fails the requests in progress. After close() all later ones fail, too. Neither yields.
  void interrupt();
  void close();

  // Bytes of the answers since the last call.
  uint64_t take_received() { return std::exchange(received_, 0); }

 private:
  Result<std::string> send(const Request& request, Duration timeout);
  Result<std::string> send_sealed(const std::string& body, Instant deadline);
  Result<std::string> attempt(const std::string& url, const std::string& body, Instant deadline);
  Result<std::shared_ptr<http::Client>> connection_to(const http::Url& url);

  Context& context_;
  const std::shared_ptr<std::vector<Link*>> registry_;
  const std::vector<std::string> urls_;
  const std::string pair_;
  const std::string key_;
  size_t failures_ = 0;  // selects the URL
  uint64_t interruptions_ = 0;
  bool closed_ = false;
  uint64_t received_ = 0;
  std::shared_ptr<const tls::Context> issuers_;
  std::vector<std::shared_ptr<http::Client>> idle_;
  std::vector<std::shared_ptr<http::Client>> busy_;
};

}  // namespace drumlin::site
