#include "sim/faults/delays.h"

#include "replica/transport/wire.h"

namespace drumlin::sim {
namespace {

MessageKind held_kind(int64_t number) {
  using Family = MessageKind::Family;
  if (number >= kHeldRaft) return {Family::kRaft, static_cast<uint8_t>(number - kHeldRaft)};
  if (number >= kHeldReplies) return {Family::kReply, static_cast<uint8_t>(number - kHeldReplies)};
  return {Family::kRequest, static_cast<uint8_t>(number)};
}

}  // namespace

bool slows(const Fault& fault, uint32_t site, const Host& from, const Host& to) {
  constexpr uint32_t kFirstClientTag = 1000;
  const uint32_t receiver = machine_number(site, static_cast<uint32_t>(fault.b));
  return from.tag == machine_number(site, fault.a) &&
         (fault.b == 0 ? to.tag >= kFirstClientTag : to.tag == receiver);
}

bool MessageHolds::strike(const Fault& fault) {
  if (fault.kind != FaultKind::kHoldMessages) return false;
  world_.counters().injected("hold_messages");
  holds_.push_back({NodeId(fault.a), held_kind(fault.b), std::chrono::milliseconds(fault.d),
                    world_.now() + std::chrono::milliseconds(fault.c)});
  world_.chaos().set_delays([this](NodeId sender, NodeId /*receiver*/,
                                   MessageKind kind) { return delay_of(sender, kind); },
                            site_);
  return true;
}

Duration MessageHolds::delay_of(NodeId sender, MessageKind kind) {
  // A plan that holds proposals holds all of them.
  if (kind.family != MessageKind::Family::kRaft && kind.number == rpc::kUnlock)
    kind.number = replica::ProposeRequest::kKind.number;
  for (Hold& hold : holds_) {
    if (hold.sender != sender || hold.kind != kind || world_.now() >= hold.until) continue;
    if (!hold.felt) world_.counters().effective("hold_messages");
    hold.felt = true;
    return hold.delay;
  }
  return {};
}

}  // namespace drumlin::sim
