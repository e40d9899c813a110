#include "sim/check/pin_checker.h"

#include <fmt/format.h>

#include "shard/large/parts.h"

namespace drumlin::sim {

PinChecker::PinChecker(const Plan& plan, Cluster& cluster, AppliedCommands& commands)
    : cluster_(cluster), may_lose_rows_(plan.damaged_bits != 0) {
  cluster.watch_routers(*this);
  commands.listen([this](const AppliedCommands::Entry& entry) { applied(entry); });
  cluster.replica_events().listen_to_pins([this](const IgnoredPins& it) { note_ignored(it); });
}

void PinChecker::pinned(NodeId node, const std::shared_ptr<const replica::PinnedBody>& pin) {
  Shard& shard = shards_[pin->shard];
  const bool of_draft =
      pin->body.kind == shard::BodyKind::kLarge && shard.unpinned.erase(pin->body.index) > 0;
  // A restore that was given up may go on with a draft that is gone.
  if (!of_draft && shard.dropped.contains(pin->body.index)) return;
  const uint64_t boot = cluster_.machine(static_cast<uint32_t>(node.value())).boots();
  // The version may have been deleted before the level rose.
  if (!of_draft && shard.had_bodies && !has_rows(*pin)) return;
  check(shard.pins.emplace_back(Pin{node, boot, of_draft, pin}));
}

void PinChecker::read_too_late(NodeId node, uint32_t shard, uint64_t body) {
  const Shard& of = shards_[shard];
  if (may_lose_rows_ || !of.holds_bodies || of.had_bodies || of.ignored_readers ||
      of.dropped.contains(body) || cluster_.raft().has_lost_majority(GroupId(shard)))
    return;
  cluster_.verdict().safety(
      "pins", fmt::format("node {}, shard {}: body {} is gone while a request reads it",
                          node.value(), shard, body));
}

void PinChecker::applied(const AppliedCommands::Entry& entry) {
  const auto number = static_cast<uint32_t>(entry.group.value());
  Shard& shard = shards_[number];
  const shard::Payload& payload = entry.command.payload;
  const auto* const raise = get_if<shard::RaiseLevel>(&payload);
  if (raise != nullptr && raise->level >= shard::kPins && !shard.holds_bodies) {
    shard.holds_bodies = true;
    // Below this level a deletion removes the rows at once, and timers protect the readers.
    std::erase_if(shard.pins, [this](const Pin& pin) {
      const auto body = pin.body.lock();
      return !pin.of_draft && body != nullptr && !has_rows(*body);
    });
  }
  if (get_if<shard::BeginBody>(&payload) != nullptr ||
      get_if<shard::BeginLocalCopy>(&payload) != nullptr ||
      get_if<shard::BeginCopy>(&payload) != nullptr ||
      get_if<shard::BeginPack>(&payload) != nullptr) {
    shard.had_bodies = shard.had_bodies || !shard.holds_bodies;
    const auto reply = shard::decode_reply(entry.reply);
    if (reply.ok() && reply->code == Code::kOk &&
        drafts_.insert(replica::PinnedBody::of_draft(number, reply->version)).second)
      shard.unpinned.insert(reply->version);
  }
  // The writer's own commands have a session.
  const auto* const drop = get_if<shard::DropBody>(&payload);
  if (drop != nullptr && entry.command.session.node == 0) shard.dropped.insert(drop->number);
  std::erase_if(shard.pins, [](const Pin& pin) { return pin.body.expired(); });
  for (const Pin& pin : shard.pins)
    check(pin);
}

void PinChecker::note_ignored(const IgnoredPins& ignored) {
  const auto& timers = cluster_.config(static_cast<uint32_t>(ignored.leader.value())).timers;
  const Duration patience = ignored.of_draft ? timers.draft_patience : timers.reader_patience;
  if (ignored.node != NodeId() && ignored.silent_for < patience) return;
  ignored_.emplace(ignored.body, ignored.node);
  shards_[ignored.body.shard].ignored_readers |= !ignored.of_draft;
}

bool PinChecker::has_rows(const replica::PinnedBody& body) {
  const shard::Keys keys(body.shard, 1);
  const std::string prefix = keys.all();
  const auto rows = cluster_.newest_rows(GroupId(body.shard), prefix);
  if (rows == nullptr) return true;
  const bool is_draft = body.body.kind == shard::BodyKind::kLarge &&
                        rows->get(keys.draft(body.body.index)).value().has_value();
  return is_draft || shard::parts_of(*rows, keys, body.body, false).ok();
}

void PinChecker::check(const Pin& pin) {
  const auto body = pin.body.lock();
  const auto node = static_cast<uint32_t>(pin.node.value());
  Machine& machine = cluster_.machine(node);
  if (body == nullptr || !machine.running() || machine.boots() != pin.boot || may_lose_rows_ ||
      cluster_.was_removed(node) || ignored_.contains({*body, pin.node}) ||
      ignored_.contains({*body, NodeId()}))
    return;
  const Shard& shard = shards_[body->shard];
  if (!pin.of_draft && !shard.holds_bodies) return;
  const char* const checker = pin.of_draft ? "drafts" : "pins";
  cluster_.verdict().evaluated(checker);
  if (pin.of_draft ? !shard.dropped.contains(body->body.index) : has_rows(*body)) return;
  cluster_.verdict().safety(
      checker, fmt::format("shard {} has removed body {}, which a request of node {} uses",
                           body->shard, body->body.index, pin.node.value()));
}

}  // namespace drumlin::sim
