#include "sim/sites/client.h"

#include <boost/json.hpp>
#include <utility>

#include "auth/basic.h"
#include "base/text/utc.h"
#include "sim/workload/api_client.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

constexpr Duration kSiteAnswerTime = 30s;  // a change of roles takes up to 20 s
constexpr Duration kDataAnswerTime = 6s;
constexpr size_t kMaxSiteAnswerBytes = size_t{16} << 20U;

}  // namespace

std::optional<WallTime> SiteClient::Answer::as_of() const {
  return parse_rfc3339(headers.get("x-drumlin-as-of"));
}

boost::json::object SiteClient::Answer::json() const {
  return boost::json::parse(body).as_object();
}

void SiteClient::spawn(SitePair& pair, const std::string& name,
                       std::function<void(SiteClient&)> work) {
  Runtime& runtime = pair.world().client_runtime(name);
  runtime.spawn("client", [&pair, &runtime, name, work = std::move(work)] {
    SiteClient client(pair, runtime, pair.world().stream(name));
    work(client);
  });
}

SiteClient::Answer SiteClient::ask(uint32_t site, std::string_view method,
                                   const std::string& target, std::string_view body,
                                   const http::Headers& headers) {
  return ask_node({site, pair_.any_member(site, rng)}, method, target, body, headers);
}

SiteClient::Answer SiteClient::ask_node(SitePair::Place place, std::string_view method,
                                        const std::string& target, std::string_view body,
                                        const http::Headers& headers) {
  const Endpoint node = pair_.api(place);
  auto& connection = connections_[node];
  if (connection == nullptr) {
    connection = std::make_unique<http::Client>(runtime_, node,
                                                http::ClientLimits{.connect_timeout = 200ms});
  }
  http::RequestHead head;
  head.method = method;
  head.target = target;
  head.headers = headers;
  if (!headers.has("Authorization"))
    head.headers.append("Authorization", auth::make_basic(ApiClient::root_keys()));
  const Duration time = target.starts_with("/v1/site/") ? kSiteAnswerTime : kDataAnswerTime;
  const bool was_running = pair_.cluster(place.site).running(place.node);
  auto response =
      connection->request(head, body, after(runtime_.clock(), time), kMaxSiteAnswerBytes);
  // The operator's polls are no operations, and neither is a try at a node that is down.
  if (was_running && !target.starts_with("/v1/site"))
    pair_.count(response.ok() ? response->head.status : 0);
  if (!response.ok()) return {};
  if (!expects_damage) {
    check_internal_error(pair_.cluster(place.site), response->head.status, response->head.headers,
                         response->body);
  }
  // Such an answer is judged as that of a primary: it has all that this site has acknowledged.
  const auto moment = parse_rfc3339(response->head.headers.get("x-drumlin-as-of"));
  const bool is_fenced = moment && pair_.was_fenced_at(place.site, *moment);
  if (is_fenced) response->head.headers.remove("x-drumlin-as-of");
  return {response->head.status, std::move(response->body), std::move(response->head.headers),
          is_fenced};
}

SiteClient::Answer SiteClient::insist(uint32_t site, std::string_view method,
                                      const std::string& target, std::string_view body) {
  for (;; pause(200ms)) {
    // A comparison of sites takes thousands of requests, which must not each wait for a dead node.
    uint32_t node = pair_.any_member(site, rng);
    for (int draw = 0; draw < 4 && !pair_.cluster(site).running(node); ++draw)
      node = pair_.any_member(site, rng);
    Answer answer = ask_node({site, node}, method, target, body, {});
    if (answer.is_definite()) return answer;
  }
}

void SiteClient::pause(Duration longest) {
  runtime_.sleep_for(rng.duration_between(1ms, longest)).ignore();
}

}  // namespace drumlin::sim
