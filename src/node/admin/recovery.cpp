// Lost entries and lost disks.
#include <boost/json.hpp>

#include "node/admin/admin.h"

namespace drumlin::node {

Result<std::string> RecoveryAdmin::on(const api::AcceptLoss& request) const {
  DRUMLIN_ASSIGN(const std::string loss, recovery.accept_loss(request.shard, request.dry_run));
  const boost::json::object out{{"accepted", !request.dry_run}, {"loss", loss}};
  return boost::json::serialize(out) + "\n";
}

Result<std::string> RecoveryAdmin::on(const api::ReplaceDisks& request) const {
  const std::vector<NodeId> lost(request.nodes.begin(), request.nodes.end());
  DRUMLIN_ASSIGN(const Replaced replaced,
                 replacement.replace(lost, request.accept_loss, request.dry_run));
  // The nodes are down, so the leaders already count without their fragments.
  const uint64_t unreadable_bodies = reports.survey().coding().unreadable_bodies;
  const boost::json::object out{{"shards", replaced.shards},
                                {"one_copy", replaced.one_copy},
                                {"no_copy", replaced.no_copy},
                                {"restarted", replaced.restarted},
                                {"unreadable_bodies", unreadable_bodies},
                                {"loss", replaced.loss}};
  return boost::json::serialize(out) + "\n";
}

Result<std::string> RecoveryAdmin::on(const api::GetCopies& /*request*/) const {
  const CopyCounts copies = replacement.copies();
  boost::json::object shards;
  for (const auto& [whole, count] : copies.shards)
    shards[std::to_string(whole)] = count;
  const boost::json::object out{{"wanted", registry.get().copies()},
                                {"shards", std::move(shards)},
                                {"incomplete", copies.incomplete}};
  return boost::json::serialize(out) + "\n";
}

}  // namespace drumlin::node
