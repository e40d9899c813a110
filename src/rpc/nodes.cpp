#include "rpc/nodes.h"

namespace drumlin::rpc {

std::vector<NodeId> Nodes::peers() const {
  std::vector<NodeId> out;
  out.reserve(peers_.size());
  for (const auto& [node, channel] : peers_)
    out.push_back(node);
  return out;
}

bool Nodes::connected(NodeId node, Lane lane) const {
  const auto peer = peers_.find(node);
  return peer == peers_.end() ? node == self_ : peer->second->connected(lane);
}

bool Nodes::loses_large_packets(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second->loses_large_packets();
}

std::vector<NodeId> Nodes::connected_peers() const {
  std::vector<NodeId> out = peers();
  std::erase_if(out, [this](NodeId node) { return !connected(node); });
  return out;
}

Result<Blob> Nodes::send(NodeId node, Kind kind, Rope payload, Instant deadline) const {
  const auto peer = peers_.find(node);
  if (peer == peers_.end())
    return Status(Code::kUnavailable, "node " + node.to_string() + " is not known here");
  return peer->second->call(kind, std::move(payload), deadline);
}

void Nodes::add(Entry entry) {
  const uint8_t number = entry.kind.number;
  DRUMLIN_CHECK(number != kPing && entry.kind.lane != Lane::kControl, int{number});
  const bool number_is_free = entries_.emplace(number, std::move(entry)).second;
  DRUMLIN_CHECK(number_is_free, int{number});
}

void Nodes::on_message(NodeId from, uint8_t kind, Buffer payload) {
  if (listener_) listener_(from, kind, std::move(payload));
}

Result<Rope> Nodes::on_request(NodeId from, uint8_t kind, Buffer payload) {
  const auto entry = entries_.find(kind);
  if (entry == entries_.end()) return unknown(kind);
  return entry->second.answer_bytes(entry->second.typed.get(), from, std::move(payload));
}

bool Nodes::is_prompt(uint8_t kind) const {
  const auto entry = entries_.find(kind);
  return entry != entries_.end() && entry->second.kind.prompt;
}

Status Nodes::unknown(uint8_t kind) {
  return {Code::kUnsupported, "unknown request kind " + std::to_string(kind)};
}

Status Nodes::not_connected(NodeId node) {
  return {Code::kUnavailable, "node " + node.to_string() + " is not connected"};
}

}  // namespace drumlin::rpc
