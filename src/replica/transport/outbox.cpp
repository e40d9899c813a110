#include "replica/transport/outbox.h"

#include <utility>

#include "runtime/message_chaos.h"

namespace drumlin::replica {
namespace {

// A frame of the bulk lane is sent when it exceeds this size. So a large entry fills most of its
// frame, and the follower can keep the frame instead of a copy (Blob::share()).
constexpr size_t kBulkFrameBytes = 256u << 10;

// An empty append asks whether the entries before it have arrived. If it overtook them, the
// follower would reject it, and the leader would send them again over a link that is busy already.
bool takes_bulk_lane(const raft::Message& message) {
  return message.type == raft::MessageType::kAppend;
}

}  // namespace

Outbox::Outbox(Services& services, Peers peers)
    : services_(services),
      peers_(std::move(peers)),
      messages_sent_(services.observer.metrics.counter("drumlin_raft_messages_sent_total",
                                                       "Raft messages handed to the network")),
      frames_sent_(services.observer.metrics.counter("drumlin_raft_frames_sent_total",
                                                     "Frames that carried Raft messages")),
      entries_sent_(services.observer.metrics.counter("drumlin_raft_entries_sent_total",
                                                      "Log entries in these messages")),
      frames_dropped_(services.observer.metrics.counter(
          "drumlin_raft_frames_dropped_total",
          "Frames dropped because a peer was not connected or its queue was full")) {}

void Outbox::post(GroupId group, std::vector<raft::Message>& messages) {
  // Only in simulation.
  const auto send_after = [&](Duration delay, raft::Message message) {
    const auto send = [this, delay, group, late = std::move(message)] {
      (void)services_.runtime.sleep_for(delay, nullptr, CallSite{});
      const bool bulk = takes_bulk_lane(late);
      std::vector<GroupMessage> batch = {{group, late}};
      send_batches(late.to, bulk ? rpc::Lane::kBulk : rpc::Lane::kControl,
                   bulk ? kRaftBulk : kRaftControl, batch);
    };
    services_.runtime.spawn("delayed message", send, CallSite{});
  };
  for (raft::Message& message : messages) {
    const NodeId to = message.to;
    const Duration delay =
        injected_delay(services_.runtime.probes(), message.from, to,
                       {MessageKind::Family::kRaft, static_cast<uint8_t>(message.type)});
    if (delay > Duration(0)) {
      send_after(delay, std::move(message));
      continue;
    }
    Posted& posted = posted_[to];
    if (!takes_bulk_lane(message)) {
      posted.control.push_back(GroupMessage{group, std::move(message)});
      continue;
    }
    posted.bulk_bytes += entry_bytes(message);
    posted.bulk.push_back(GroupMessage{group, std::move(message)});
    if (posted.bulk_bytes >= kBulkFrameBytes) send_bulk(to, posted);
  }
  messages.clear();
}

void Outbox::flush() {
  for (auto& [to, posted] : posted_) {
    if (!posted.bulk.empty()) send_bulk(to, posted);
    if (posted.control.empty()) continue;
    send_batches(to, rpc::Lane::kControl, kRaftControl, posted.control);
  }
}

void Outbox::send_bulk(NodeId to, Posted& posted) {
  size_t entries = 0;
  for (const GroupMessage& each : posted.bulk)
    entries += each.message.entries.size();
  entries_sent_.Increment(static_cast<double>(entries));
  send_batches(to, rpc::Lane::kBulk, kRaftBulk, posted.bulk);
  posted.bulk_bytes = 0;
}

void Outbox::send_batches(NodeId to, rpc::Lane lane, uint8_t kind,
                          std::vector<GroupMessage>& messages) {
  messages_sent_.Increment(static_cast<double>(messages.size()));
  for (Rope& payload : encode_batches(messages)) {
    frames_sent_.Increment();
    send_frame(to, lane, kind, std::move(payload));
  }
  messages.clear();
}

// The simulator injects the faults of real connections: a broken one loses frames, and one that is
// reopened after a timeout may repeat some.
void Outbox::send_frame(NodeId to, rpc::Lane lane, uint8_t kind, Rope payload) {
  const auto found = peers_.find(to);
  if (found == peers_.end()) return;
  rpc::Peer& peer = *found->second;
  if (services_.runtime.buggify("replica.lose_frame")) return;
  if (services_.runtime.buggify("replica.repeat_frame")) peer.send(lane, kind, payload);
  send_late(to, lane, kind, payload);
  if (!peer.send(lane, kind, std::move(payload))) frames_dropped_.Increment();
}

// A duplicate of a frame may also arrive seconds later, long after its term has ended.
void Outbox::send_late(NodeId to, rpc::Lane lane, uint8_t kind, const Rope& payload) {
  const Clock& clock = services_.runtime.clock();
  if (late_ && late_->due <= clock.now()) {
    const auto peer = peers_.find(late_->to);
    if (peer != peers_.end())
      peer->second->send(late_->lane, late_->kind, std::move(late_->payload));
    late_.reset();
  }
  const Duration delay =
      late_ ? Duration(0) : services_.runtime.buggify("replica.late_frame", Duration(0), 500ms, 8s);
  if (delay > Duration(0)) late_ = DelayedFrame{to, lane, kind, payload, clock.now() + delay};
}

bool Outbox::connected(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second->connected(rpc::Lane::kControl);
}

void Outbox::tell(NodeId to, uint8_t kind, std::string payload) {
  send_frame(to, rpc::Lane::kControl, kind, std::move(payload));
}

void Outbox::tell_all(uint8_t kind, const std::string& payload) {
  for (const auto& [node, peer] : peers_)
    (void)peer->send(rpc::Lane::kControl, kind, std::string(payload));
}

}  // namespace drumlin::replica
