#include "sim/sites/rights.h"

#include <fmt/format.h>

#include "auth/basic.h"

namespace drumlin::sim {
namespace {

constexpr std::string_view kReaderSecret = "a-secret-of-the-reader";
constexpr std::string_view kLastRevoked = "/v1/s3/plain/revoked";

std::string reader_key(uint64_t number) {
  return fmt::format("READER{:06}", number);
}

}  // namespace

void RightsClients::revoke_a_key(SiteClient& client) {
  const uint32_t site = roles_.primary;
  const uint64_t tenure = roles_.tenure.at(site);
  const std::string user = fmt::format("/v1/users/{}", kSiteReader);
  const std::string key = reader_key(++keys_);
  const std::string fields =
      fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", key, kReaderSecret);
  const SiteClient::Answer created = client.ask(site, "POST", user + "/keys", fields);
  if (created.status == 404)
    client.ask(site, "POST", "/v1/users", fmt::format(R"({{"name":"{}"}})", kSiteReader));
  if (!created.ok()) return;
  client.ask(site, "PUT", user + "/policies/readonly");
  client.pause(3s);
  if (!client.ask(site, "DELETE", "/v1/keys/" + key).ok()) return;
  if (!client.ask(site, "PUT", std::string(kLastRevoked), key).ok()) return;
  if (tenure != roles_.tenure.at(site)) return;
  revoked_.insert(key);
  judge_read(key);
}

void RightsClients::read_at_standby(SiteClient& client) {
  if (keys_ == 0) return;
  const std::string key = reader_key(keys_ - client.rng.below(2));
  const SiteClient::Answer answer =
      client.ask(other_site(roles_.primary), "GET", std::string(kLastRevoked), {},
                 {{"Authorization", auth::make_basic({key, std::string(kReaderSecret)})}});
  if (!answer.ok() || !answer.as_of()) return;
  pair_.verdict().evaluated("rights");
  if (answer.body == key) shown_.insert(key);
  judge_read(key);
}

void RightsClients::judge_read(const std::string& key) const {
  if (revoked_.contains(key) && shown_.contains(key)) {
    pair_.verdict().safety(
        "rights", fmt::format("a standby has shown {} what was written after its deletion", key));
  }
}

void RightsClients::judge_losses(SiteClient& client) {
  if (revoked_.empty()) return;
  const SiteClient::Answer user =
      client.insist(roles_.primary, "GET", fmt::format("/v1/users/{}", kSiteReader));
  pair_.verdict().evaluated("rights", revoked_.size());
  for (const std::string& key : revoked_) {
    if (user.says(key) && !listed_.contains(key)) {
      pair_.verdict().safety(
          "rights", fmt::format("the deleted key {} is back, and `site lost` did not say so", key));
    }
  }
}

}  // namespace drumlin::sim
