// A ReplicaObserver that looks at nothing: tests override what they are about.
#pragma once

#include "replica/observer.h"

namespace drumlin::test {

class NoWatch : public replica::ReplicaObserver {
 public:
  void recovered(GroupId, const raft::HardState&, const raft::Log&, const raft::Damage&) override {}
  void healed(GroupId) override {}
  void sending(GroupId, const raft::Message&) override {}
  void became_leader(GroupId, Term, LogIndex) override {}
  void stamped(GroupId, const shard::EntryTime&, size_t, std::optional<shard::LogTime>) override {}
  void appended(GroupId, std::span<const raft::Entry>) override {}
  void durable(GroupId, LogIndex, Term) override {}
  void voted(GroupId, Term, NodeId) override {}
  void committed(GroupId, LogIndex, Term, Term) override {}
  void applying(GroupId, LogIndex, std::string_view, kv::Batch&) override {}
  void applied(GroupId, LogIndex, Term, std::string_view, std::string_view) override {}
  void installed(GroupId, LogIndex, Term) override {}
  void audited(GroupId, LogIndex, uint64_t) override {}
  void diverged(GroupId, LogIndex, uint64_t) override {}
  void rebuilt(GroupId) override {}
  void acknowledged(GroupId, LogIndex, Term, std::string_view) override {}
  void refused(GroupId, LogIndex, Term) override {}
  void body_read(GroupId, uint64_t) override {}
  void body_unread(GroupId, uint64_t) override {}
  void value_damaged() override {}
  void read_served(GroupId, LogIndex, LogIndex) override {}
};

}  // namespace drumlin::test
