#include "replica/transport/requests.h"

#include "shard/command.h"

namespace drumlin::replica {

Group* Requests::find(uint32_t shard) const {
  const auto it = groups_.find(GroupId(shard));
  return it == groups_.end() ? nullptr : it->second.get();
}

Result<std::string> Requests::propose(uint32_t shard, Buffer command, Instant deadline) {
  Group* const group = find(shard);
  if (group == nullptr || !admitted_) return not_leader({});
  if (group->core().role() == raft::Role::kLeader) {
    DRUMLIN_TRY(group->reached(shard::level_of(command.view())));
    const Status room = space_.admit(command.view());
    if (room.is(Code::kNoSpace) && health_.hands_over(*group)) return not_leader({});
    DRUMLIN_TRY(room);
    for (const shard::LargeBody& body : shard::chunks_in(command.view())) {
      const Status here = repair_.complete(shard, body, deadline);
      if (!here.ok()) return Status(Code::kUnavailable, here.message());
    }
  }
  return group->propose(std::move(command), deadline);
}

Result<QueryReply> Requests::query(const QueryRequest& request, Instant deadline) {
  Group* const group = find(request.shard);
  if (group == nullptr || !admitted_) return not_leader({});
  return group->query(request, deadline);
}

Status Requests::finish_body(uint32_t shard, const shard::LargeBody& body, Instant deadline) {
  Group* const group = find(shard);
  if (group == nullptr || !group->occupy()) return {Code::kUnavailable, "not a replica"};
  DRUMLIN_TRY(repair_.complete(shard, body, deadline));
  repair_.forget(shard, body.number);  // a stray copy may have supplied a body that was given up
  return {};
}

}  // namespace drumlin::replica
