#include "sim/sites/operator.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

std::string text_at(const boost::json::object& object, std::string_view name) {
  const boost::json::value* const found = object.if_contains(name);
  return found == nullptr ? "" : std::string(found->as_string());
}

// Of a value; 0 if the request has failed.
uint64_t version_in(const SiteClient::Answer& answer) {
  std::string tag = answer.ok() ? answer.header("ETag") : "0";
  std::erase(tag, '"');
  return parse_unsigned(tag).value();
}

}  // namespace

std::optional<SiteOperator::View> SiteOperator::status(SiteClient& client, uint32_t site) {
  const std::array<uint64_t, 2> tenures = roles_.tenure;
  const SiteClient::Answer answer = client.ask(site, "GET", "/v1/site");
  if (!answer.ok()) return std::nullopt;
  said_.at(site) = answer.body;
  const boost::json::object all = answer.json();
  View view{text_at(all, "role"), text_at(all, "step"), all.at("epoch").to_number<uint64_t>(),
            all.at("paired").as_bool(), all};
  if (view.role != "primary" || view.epoch < epoch_) return view;
  epoch_ = view.epoch;
  roles_.primary = site;
  roles_.has_data.at(site) = true;
  // A primary says that the other site takes no writes, unless it is still fencing that.
  const uint32_t other = other_site(site);
  const bool alone =
      view.step.empty() || (view.step == "fencing" && pair_.plan().max_lag_ms != 0 && limited_);
  if (alone && tenures == roles_.tenure && changing_.at(other) == 0 &&
      roles_.read_only_since.at(other) == kNever) {
    roles_.read_only_since.at(other) = pair_.world().now();
  }
  return view;
}

void SiteOperator::look(SiteClient& client) {
  status(client, static_cast<uint32_t>(client.rng.below(2)));
}

std::string SiteOperator::describe() const {
  return fmt::format("site 0: {}site 1: {}", said_[0], said_[1]);
}

void SiteOperator::begin_tenure(uint32_t site) {
  ++roles_.tenure.at(site);
}

void SiteOperator::follow(SiteClient& client, uint32_t site, bool discards) {
  std::string target =
      fmt::format("/v1/site/follow?plain-http&bytes-per-s={}", pair_.plan().copy_bytes_per_s);
  for (const uint32_t each : {0U, 1U}) {
    for (uint32_t node = 1; node <= pair_.nodes(each); ++node) {
      target += fmt::format("&{}=http://{}", each == site ? "own-url" : "url",
                            pair_.api({each, node}).to_string());
    }
  }
  if (discards) target += "&discard-lost";
  begin_tenure(site);
  const auto answer =
      client.ask(site, "POST", fmt::format("{}&max-lag={}ms", target, pair_.plan().max_lag_ms));
  if (!answer.says("--max-lag 0")) return;
  limited_ = false;
  client.ask(site, "POST", target + "&max-lag=0");
}

// The answers count if the node calls itself fenced, in one epoch, before and after them.
void SiteOperator::check_fenced(SiteClient& client, uint32_t site) {
  const SitePair::Place node{site, pair_.any_member(site, client.rng)};
  const auto epoch_if_fenced = [&]() -> uint64_t {
    const SiteClient::Answer answer = client.ask_node(node, "GET", "/v1/site");
    if (!answer.ok() || text_at(answer.json(), "role") != "fenced") return 0;
    return answer.json().at("epoch").to_number<uint64_t>();
  };
  const uint64_t epoch = epoch_if_fenced();
  if (epoch == 0) return;
  std::string wrong;
  if (client.ask_node(node, "GET", "/health/ready").ok()) wrong = "is ready";
  const SiteClient::Answer read = client.ask_node(node, "GET", "/v1/kv/sums");
  if (read.ok() && !read.names_moment_of_fencing) wrong = "does not name the moment of a read";
  const std::string revocation = fmt::format("/v1/users/{}/disable", kSiteReader);
  if (client.ask_node(node, "POST", revocation).status == 403) wrong = "refuses a revocation";
  if (epoch_if_fenced() != epoch) return;
  pair_.verdict().evaluated("fenced");
  if (!wrong.empty())
    pair_.verdict().safety("fenced", fmt::format("node {} of site {} {}", node.node, site, wrong));
}

bool SiteOperator::list_lost(SiteClient& client, uint32_t site) {
  const std::string first = fmt::format("/v1/site/lost?limit={}", client.rng.log_uniform(5, 1000));
  for (std::string target = first;;) {
    const SiteClient::Answer answer = client.ask(site, "GET", target);
    if (!answer.ok()) return false;
    const boost::json::object page = answer.json();
    if (!page.at("complete").as_bool()) {
      history_.lost_list_is_incomplete(site);
      rights_.lost_list_is_incomplete();
    }
    for (const boost::json::value& each : page.at("changes").as_array()) {
      const boost::json::object& change = each.as_object();
      if (text_at(change, "what") == "key deleted")
        rights_.listed_as_lost(text_at(change, "subject"));
      if (text_at(change, "change") != "written") continue;
      pair_.world().chaos().reached("sim.site_lost_write");
      history_.listed_as_lost(text_at(change, "key"),
                              change.contains("bucket")
                                  ? text_at(change, "etag")
                                  : boost::json::serialize(change.at("version")));
    }
    if (!page.contains("next")) return true;
    target = first + "&after=" + text_at(page, "next");
  }
}

SiteOperator::Pairing SiteOperator::pair_sites(SiteClient& client) {
  const std::array views = {status(client, 0), status(client, 1)};
  const uint32_t second = other_site(roles_.primary);
  if (!views[0] || !views[1]) return Pairing::kNone;
  const View& primary = *views.at(roles_.primary);
  const View& other = *views.at(second);
  const auto is_changing = [](const View& view) {
    return !view.step.empty() && view.step != "fencing";
  };
  if (is_changing(primary) || is_changing(other)) return Pairing::kNone;
  if (other.role == "standby" && primary.role == "primary" && primary.paired &&
      primary.epoch == other.epoch) {
    return other.all.contains("lag_s") ? Pairing::kComplete : Pairing::kFilling;
  }
  if (other.role == "fenced") check_fenced(client, second);
  if (other.role != "fenced" || list_lost(client, second))
    follow(client, second, /*discards=*/other.role == "fenced");
  return Pairing::kNone;
}

void SiteOperator::change_roles(SiteClient& client, std::string_view task) {
  const uint32_t site = other_site(roles_.primary);
  roles_.read_only_since.at(site) = kNever;
  ++changing_.at(site);
  // A node that starts again gets it at once, before it has completed what it was doing. Each try
  // is a new command: the site may have followed the other one since the last.
  for (;; client.pause(20ms)) {
    begin_tenure(site);
    if (client.ask(site, "POST", fmt::format("/v1/site/{}", task)).status != 0) break;
  }
  // The change goes on without its request.
  for (;; client.pause(200ms)) {
    const auto view = status(client, site);
    if (view && (view->step.empty() || view->step == "fencing")) break;
  }
  --changing_.at(site);
  begin_tenure(other_site(site));
}

bool SiteOperator::verify(SiteClient& client, Duration patience) {
  const uint32_t site = other_site(roles_.primary);
  if (!client.ask(site, "POST", "/v1/site/verify").ok()) return false;
  for (const Instant end = pair_.world().now() + patience; pair_.world().now() < end;) {
    client.pause(400ms);
    const auto view = status(client, site);
    if (!view) continue;
    const boost::json::value* const result = view->all.if_contains("verification");
    if (result == nullptr) return false;
    if (!result->as_object().contains("ended")) continue;
    pair_.verdict().evaluated("verify");
    if (result->at("differences").to_number<uint64_t>() != 0)
      pair_.verdict().safety("verify", "the sites differ: " + boost::json::serialize(*result));
    return true;
  }
  return false;
}

void SiteOperator::await_standby(SiteClient& client) {
  // Always the same key and size, so that the mark changes nothing that a list shows.
  const std::string mark = fmt::format("/v1/kv/{}/mark", kMarksNamespace);
  uint64_t written = 0;
  while ((written = version_in(client.ask(roles_.primary, "PUT", mark))) == 0)
    client.pause(200ms);
  while (version_in(client.ask(other_site(roles_.primary), "GET", mark)) < written)
    client.pause(200ms);
}

}  // namespace drumlin::sim
