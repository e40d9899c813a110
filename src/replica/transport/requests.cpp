#include "replica/transport/requests.h"

#include "shard/command.h"

namespace drumlin::replica {
namespace {

// A node that is down must not keep the others from relieving their system drives. Repacking does
// not do that, so it can wait.
Receipts::Needed receipts_needed(std::string_view command, bool lacks_room) {
  if (!shard::is_kind<shard::KeepPack>(command)) return Receipts::Needed::kQuorum;
  const auto decoded = shard::decode_command(command);
  const bool repacks = !decoded.ok() || !get<shard::KeepPack>(decoded->payload).sources.empty();
  return lacks_room && !repacks ? Receipts::Needed::kQuorum : Receipts::Needed::kAllVoters;
}

}  // namespace

Group* Requests::find(uint32_t shard) const {
  const auto it = groups_.find(GroupId(shard));
  return it == groups_.end() ? nullptr : it->second.get();
}

Term Requests::term(uint32_t shard) const {
  const Group* const group = find(shard);
  return !admitted_ || group == nullptr || group->life().vacant() ? Term() : group->core().term();
}

// OK if the shard has reached the level. kUnavailable: it will, if all nodes are up; kUnsupported:
// a node must be upgraded first.
Status Requests::check_level(Group& group, uint32_t level) const {
  if (level <= group.applier().level()) return {};
  if (level > shard::kNewestLevel)
    return {Code::kUnsupported, "this release does not know the command"};
  const std::string name = "feature level " + std::to_string(level) + " (" +
                           std::string(shard::kFeatures.at(level)) + ")";
  const auto lacks = [&](NodeId node) {
    return Status(Code::kUnsupported, "node " + node.to_string() + " does not serve " + name +
                                          ": upgrade it, or remove its setting cluster.features");
  };
  if (services_.options.known_level < level) return lacks(services_.options.self);
  for (const auto& [node, progress] : group.core().progress()) {
    const auto known = services_.cluster.level_of(node);
    if (known && *known < level) return lacks(node);
  }
  return {Code::kUnavailable,
          "the shard has not reached " + name + " yet: it does once all of its nodes are up"};
}

// Returns when this node and a quorum of the members have the bodies that the command names.
Status Requests::admit_command(const Group& group, std::string_view command, Instant deadline) {
  DRUMLIN_TRY(space_.admit(command));
  if (!health_.majority_has_room(group) && shard::takes_space(command))
    return {Code::kNoSpace, "too few nodes of shard " + group.id().to_string() + " have room"};
  for (const shard::LargeBody& body : shard::chunks_in(command)) {
    const Status here = repair_.complete(static_cast<uint32_t>(group.id().value()), body, deadline);
    if (!here.ok())
      return {here.is(Code::kNoSpace) ? Code::kNoSpace : Code::kUnavailable, here.message()};
    const auto needed = receipts_needed(command, health_.lacks_room_for_small_bodies(group));
    DRUMLIN_TRY(receipts_.await(group, body, needed, deadline));
    if (needed == Receipts::Needed::kAllVoters && services_.watch != nullptr)
      services_.watch->all_voters_confirmed(group.id(), body, group.core().members());
  }
  return {};
}

Result<std::string> Requests::propose(uint32_t shard, Buffer command, Instant deadline) {
  Group* const group = find(shard);
  if (group == nullptr || !admitted_) return not_leader({});
  if (group->core().role() == raft::Role::kLeader) {
    DRUMLIN_TRY(check_level(*group, shard::level_of(command.view())));
    const Status room = admit_command(*group, command.view(), deadline);
    if (room.is(Code::kNoSpace) && health_.hands_over(*group)) return not_leader({});
    if (room.is(Code::kNoSpace) && shard::takes_space(command.view()) &&
        services_.cluster.packing().on &&
        services_.runtime.clock().now() < services_.room_expected_until) {
      services_.runtime.probe("packs.write_waits_for_room");
      return Status(Code::kExhausted, room.message() + ", until more small bodies are packed");
    }
    DRUMLIN_TRY(room);
  }
  Result<std::string> reply = group->propose(std::move(command), deadline);
  const shard::ShardSite& site = group->applier().site();
  if (reply.ok() && shard::keeps_feed(site.role)) shard::add_site_revision(*reply, site.revision);
  return reply;
}

Result<QueryReply> Requests::query(const QueryRequest& request, Instant deadline) {
  Group* const group = find(request.shard);
  if (group == nullptr || !admitted_) return not_leader({});
  Result<QueryReply> reply = group->query(request, deadline);
  if (reply.ok()) reply->of_standby = group->applier().site().role == shard::SiteRole::kStandby;
  return reply;
}

Status Requests::finish_body(uint32_t shard, const shard::LargeBody& body, Instant deadline) {
  Group* const group = find(shard);
  if (group == nullptr || !group->life().occupy()) return {Code::kUnavailable, "not a replica"};
  DRUMLIN_TRY(repair_.complete(shard, body, deadline));
  // A stray copy may have supplied a body that was given up.
  repair_.missing().remove(shard, body.number);
  receipts_.send(*group, body);
  return {};
}

}  // namespace drumlin::replica
