// PartnerClient: what this node asks of the other site for other rooms (router/other_site.h).
// Internal to the room.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "router/other_site.h"
#include "runtime/sync.h"
#include "site/link.h"

namespace drumlin::site {

class PartnerClient final : public router::OtherSite {
 public:
  explicit PartnerClient(Context& c);

  Result<Blob> read_body(const bodies::BodyKey& body, Instant deadline) override;
  Result<std::optional<router::TierCensus>> standby_in_tier(const std::string& tier) override;
  Result<shard::NamedTierObjects> find_tier_objects(uint32_t shard,
                                                    const shard::FindTierObjects& find) override;
  Result<router::RemoteRecords> tiers_of_primary() override;

 private:
  // Rows lead only from versions to bodies, so the way back takes a scan of the shard. A lost drive
  // needs it for each of its bodies, so the results are kept for a while.
  struct Places {
    Instant scanned{};
    Status failure;
    std::map<shard::BodyId, shard::BodyPlace> of_body;
  };
  Result<shard::BodyPlace> locate(const shard::BodyId& body, Instant deadline);
  Status scan(uint32_t shard, Places& out);
  void scan_and_keep(uint32_t shard);
  Result<std::string> read_place(Link& link, const ReadPlace& request);
  shard::NamedTierObjects ask_former_sites(const shard::FormerSites& formers,
                                           const AskShard<shard::FindTierObjects>& request);
  std::shared_ptr<Link> link_to(const shard::SiteRecord& record);

  Context& c_;
  std::shared_ptr<Link> link_;
  shard::SiteRecord linked_;
  Instant away_until_{};  // a large body must not wait for a timeout at each of its chunks
  std::optional<ReadPlace> unanswered_;          // the last request, if it has failed so
  std::map<std::string, Instant> silent_until_;  // former sites, by their pairs
  bool scanning_ = false;
  WaitQueue on_scan_end_;
  std::map<uint32_t, Places> places_;  // by shard
};

}  // namespace drumlin::site
