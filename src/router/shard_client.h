// ShardClient: sends requests to the leader of a shard. It follows changes of leader, retries
// failures, and numbers every write, so that the shard applies it at most once even if it arrives
// repeatedly.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/concurrency/guarded.h"
#include "observe/observer.h"
#include "replica/local_replicas.h"
#include "router/admission/write_window.h"
#include "router/hedge_delay.h"
#include "router/origin.h"
#include "rpc/channel.h"
#include "rpc/nodes.h"
#include "runtime/runtime.h"
#include "runtime/sync.h"
#include "shard/command.h"

namespace drumlin::router {

class ShardClient {
 public:
  // replicas_of[s]: the voters of shard s, as last reported. All references must outlive it.
  ShardClient(Runtime& runtime, observe::Observer observer, Origin origin,
              const std::vector<std::vector<NodeId>>& replicas_of, replica::LocalReplicas& local,
              const rpc::Nodes& nodes);

  // A number in the session with a shard. Of all commands that are sent under it, however late they
  // arrive, the shard applies one; the others get its answer.
  class SequenceTicket {
   public:
    ~SequenceTicket();
    SequenceTicket(SequenceTicket&&) = default;
    SequenceTicket& operator=(SequenceTicket&&) = delete;
    uint32_t shard() const { return shard_; }
    uint64_t number() const { return number_; }

   private:
    friend class ShardClient;
    struct Numbers;
    SequenceTicket(std::shared_ptr<Numbers> numbers, uint32_t shard);
    std::shared_ptr<Numbers> numbers_;  // its own, as it may end after the client
    uint32_t shard_;
    uint64_t number_;
  };
  SequenceTicket take_ticket(uint32_t shard) const {
    return SequenceTicket(numbers_[shard], shard);
  }

  // Fills in the session. Yields. Returns the shard's own answer, including refusals, or
  // kOutcomeUnknown, or kUnavailable, kExhausted, kNoSpace or kReadOnly: not applied, and never will be.
  Result<shard::Reply> write(uint32_t shard, shard::Command& command, Instant deadline,
                             CallSite site = CallSite::here());
  Result<shard::Reply> write(uint32_t shard, shard::Command&& command, Instant deadline,
                             CallSite site = CallSite::here()) {
    return write(shard, command, deadline, site);
  }
  // The same under a turn: what may still happen counts for this call alone.
  Result<shard::Reply> write(const SequenceTicket& ticket, shard::Command&& command,
                             Instant deadline, CallSite site = CallSite::here());
  // The same under the number of another node, or of its earlier life.
  Result<shard::Reply> write_as(uint32_t shard, const shard::Session& session,
                                shard::Command&& command, Instant deadline,
                                CallSite site = CallSite::here());
  // Linearizable. Yields. kUnavailable if no leader answered in time, and the errors of the query.
  Result<replica::QueryReply> read(replica::QueryRequest request, Instant deadline,
                                   CallSite site = CallSite::here());
  // The last entry that this node's replica has applied; 0 without a replica.
  LogIndex applied_here(uint32_t shard) const { return local_.applied(shard); }
  // As read(), in each of the shards, for a large answer: this node's replica gives it, if the
  // leader confirms that the replica is current.
  std::vector<Result<replica::QueryReply>> read_nearby(const std::vector<uint32_t>& shards,
                                                       const std::string& query, Instant deadline,
                                                       CallSite site = CallSite::here());
  // Where this node's replica has the inline body that the leader has left out of `answer`, and that
  // the entry `index` has brought. Nothing unless the replica gives the same answer at once.
  std::optional<bodies::BodyKey> find_body_here(replica::QueryRequest request,
                                                const replica::QueryReply& answer, LogIndex index);

  // How many answers to queries have come from shards of a standby. Any reactor may call it.
  uint64_t standby_answers() const { return standby_answers_.get(); }
  // The highest shard::Reply::site_revision so far. The same.
  uint64_t site_revision() const { return site_revision_.get(); }

  // Ends retries, so that calls return soon.
  void stop() { stopping_.cancel(); }
  // The node that answered last; 0: none yet.
  NodeId leader(uint32_t shard) const { return leaders_[shard]; }
  // Any reactor may call it.
  uint32_t shards() const { return static_cast<uint32_t>(leaders_.size()); }
  size_t nodes() const { return nodes_.size(); }
  const std::vector<NodeId>& replicas_of(uint32_t shard) const { return replicas_of_[shard]; }
  // Whether this node has a connection to the other one, as far as it knows. Of itself: whether `boot` is
  // its present life.
  bool reaches(NodeId node, uint64_t boot) const;

 private:
  Result<shard::Reply> awaited(Result<shard::Reply> reply);
  // `encode` is called for each attempt.
  Result<shard::Reply> send(uint32_t shard, const std::function<Buffer()>& encode, Instant deadline,
                            CallSite site);
  struct NearbyRead;
  struct PeerShare;
  std::vector<PeerShare> share_out(const std::vector<NearbyRead>& reads,
                                   std::vector<size_t>& alone) const;
  void ask_peer(const PeerShare& share, std::vector<NearbyRead>& reads, Instant deadline);
  class Search;
  std::vector<NodeId> holders_of(uint32_t shard) const;
  HedgeDelay& hedge_delay_of(NodeId node, bool write);
  template <typename T, typename Attempt>
  Result<T> search(uint32_t shard, Instant deadline, bool write, size_t window_bytes, CallSite site,
                   Attempt&& attempt);
  std::shared_ptr<WriteWindow> window_of(NodeId node, size_t window_bytes);
  std::string why_unavailable(uint32_t shard, const Status& last) const;
  Result<std::string> propose_at(NodeId node, uint32_t shard, Buffer command, Instant deadline);
  Result<replica::QueryReply> query_at(NodeId node, const replica::QueryRequest& request,
                                       Instant deadline);

  Runtime& runtime_;
  observe::Observer observer_;
  Origin origin_;
  const std::vector<std::vector<NodeId>>& replicas_of_;
  replica::LocalReplicas& local_;
  const rpc::Nodes& nodes_;
  std::vector<NodeId> leaders_;  // nodes that answered last; 0: none yet
  std::vector<std::shared_ptr<SequenceTicket::Numbers>> numbers_;  // by shard
  std::map<std::pair<NodeId, bool>, HedgeDelay>
      hedge_delays_;  // true: for writes, which wait for a disk
  std::map<NodeId, std::shared_ptr<WriteWindow>> windows_;  // a killed fiber may outlive the client
  Guarded<uint64_t> standby_answers_;
  Guarded<uint64_t> site_revision_;
  Rng jitter_;
  Cancellation stopping_;
  observe::Counter& retries_;
};

}  // namespace drumlin::router
