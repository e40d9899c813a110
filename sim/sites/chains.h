// The clients whose reads can be judged at any moment: writers of chains (chain_history.h),
// transfers whose sum stays 0, and readers of both at both sites.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/sites/chain_history.h"

namespace drumlin::sim {

class ChainClients {
 public:
  // All references must outlive it.
  ChainClients(SitePair& pair, const SiteRoles& roles, ChainHistory& history)
      : pair_(pair), roles_(roles), history_(history) {}

  // All of the following yield. This one creates the buckets and namespaces at site 0.
  static void prepare(SiteClient& client);

  // A writer stays with its site until a write fails there, or, unless it is `stubborn`, until the
  // operator names another.
  struct Writer {
    uint32_t chain = 0;
    bool stubborn = false;
    uint32_t site = 0;
    std::optional<ChainHistory::Id> head;  // nullopt: it must read the chain first
    std::array<std::string, kChainKeys> tags;
    uint64_t tenure = 0;  // of the site, when the chain was read
  };
  // Each makes one step.
  void write(SiteClient& client, Writer& writer);
  void transfer(SiteClient& client) const;
  // Waits for a node of the site that is no primary to start, which must refuse the write.
  void write_at_starting_node(SiteClient& client) const;
  void read(SiteClient& client, uint32_t site);

  // REQUIRES: no client writes, and the sites are paired.
  void judge_losses(SiteClient& client);

 private:
  std::optional<ChainHistory::Found> read_key(SiteClient& client, uint32_t site, uint32_t chain,
                                              uint32_t key);
  void read_chain(SiteClient& client, Writer& writer);
  void read_values(SiteClient& client, uint32_t site);
  void read_accounts(SiteClient& client, uint32_t site);
  // Whether the answer shows data. Otherwise the site must have a reason.
  bool shows_data(const SiteClient::Answer& answer, uint32_t site, bool had_data) const;

  SitePair& pair_;
  const SiteRoles& roles_;
  ChainHistory& history_;
};

}  // namespace drumlin::sim
