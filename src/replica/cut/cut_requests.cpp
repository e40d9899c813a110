#include "replica/cut/cut_requests.h"

#include <algorithm>

#include "rpc/nodes.h"
#include "runtime/fan_out.h"

namespace drumlin::replica {
namespace {

constexpr Duration kLongestPause = 2s;

LogEnds pause_shards(const Groups& groups, Duration length) {
  LogEnds out;
  for (const auto& [id, group] : groups) {
    if (const auto end = group->cuts().pause(std::min(length, kLongestPause)))
      out.each.push_back(*end);
  }
  return out;
}

ShardPositions resume_shards(Services& services, const Groups& groups,
                             const ResumeShards& request) {
  std::vector<std::pair<Group*, LogEnd>> unchanged;
  for (const LogEnd& end : request.ends) {
    const auto group = groups.find(GroupId(end.shard));
    if (group != groups.end() && group->second->cuts().resume(end))
      unchanged.emplace_back(group->second.get(), end);
  }
  ShardPositions out;
  if (request.timeout == Duration(0)) return out;
  const Instant deadline =
      after(services.runtime.clock(), std::min(request.timeout, services.options.request_timeout));
  const auto positions = results_of(
      services.runtime, "confirm cut", unchanged.size(), unchanged.size(),
      [=](size_t i) { return unchanged[i].first->cuts().confirm(unchanged[i].second, deadline); });
  for (size_t i = 0; i < positions.size(); ++i) {
    if (positions[i].ok()) out.by_shard.emplace(unchanged[i].second.shard, *positions[i]);
  }
  return out;
}

ShardPositions survey_shards(const Groups& groups) {
  ShardPositions out;
  for (const auto& [id, group] : groups) {
    if (group->core().role() == raft::Role::kLeader)
      out.by_shard.emplace(static_cast<uint32_t>(id.value()), group->applier().position());
  }
  return out;
}

}  // namespace

void serve_cut_requests(Services& services, const Groups& groups) {
  services.nodes.serve<PauseShards>(
      [&groups](const PauseShards& request) { return pause_shards(groups, request.pause); });
  services.nodes.serve<ResumeShards>([&services, &groups](const ResumeShards& request) {
    return resume_shards(services, groups, request);
  });
  services.nodes.serve<SurveyShards>(
      [&groups](const SurveyShards& /*request*/) { return survey_shards(groups); });
}

}  // namespace drumlin::replica
