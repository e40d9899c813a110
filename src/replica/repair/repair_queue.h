// RepairQueue: the data that this node has to fetch from the other replicas, ordered by due time.
// Plain data, without I/O.
//
// A job is a damaged piece of a body, named by its key in the kv, or a large body that lacks
// chunks. If no other replica has the bytes, the job is given up: it stays in the queue and is due
// again much later.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "base/time.h"
#include "shard/large/types.h"

namespace drumlin::replica {

struct RepairJob {
  enum class Kind : uint8_t { kPiece, kBody };

  static RepairJob of_piece(std::string key) { return {Kind::kPiece, std::move(key), 0, {}}; }
  static RepairJob of_body(uint32_t shard, shard::LargeBody body) {
    return {Kind::kBody, {}, shard, std::move(body)};
  }

  Kind kind = Kind::kPiece;
  std::string piece;
  uint32_t shard = 0;
  shard::LargeBody body;
  bool given_up = false;
};

class RepairQueue {
 public:
  using Kind = RepairJob::Kind;

  // Returns false if the job is already queued. A body that was given up keeps its later due time,
  // or two replicas that lack it could ask each other without end. A piece that was given up is due
  // at once, since a reader has found it damaged again.
  bool add(RepairJob job, Instant due);
  // Requeues the job as given up; it is not due before `due`.
  void give_up(RepairJob job, Instant due);
  // Takes the first due job of that kind out of the queue, if there is one.
  std::optional<RepairJob> take(Kind kind, Instant now);
  // When the next job of that kind is due; kNever: there is none.
  Instant next(Kind kind) const;

  // Makes the job of this body due at once, if there is one.
  void hurry(uint32_t shard, uint64_t body, Instant now);
  // Removes the given-up bodies of this shard from the queue.
  void forget_given_up(uint32_t shard);
  // Removes the job of this body, if there is one.
  void forget(uint32_t shard, uint64_t body);
  size_t given_up(Kind kind) const { return given_up_[static_cast<size_t>(kind)]; }
  // Number of jobs of that kind, without those that were given up.
  size_t waiting(Kind kind) const { return waiting_[static_cast<size_t>(kind)]; }

 private:
  using Id = std::tuple<Kind, uint32_t, uint64_t, std::string>;
  struct Waiting {
    RepairJob job;
    Instant due;
  };
  static Id id_of(const RepairJob& job) {
    return {job.kind, job.shard, job.body.number, job.piece};
  }
  void insert(RepairJob job, Instant due);
  RepairJob remove(std::map<Id, Waiting>::iterator at);

  std::map<Id, Waiting> jobs_;
  std::set<std::tuple<Kind, Instant, Id>> by_time_;
  std::array<size_t, 2> waiting_{};  // by kind
  std::array<size_t, 2> given_up_{};
};

}  // namespace drumlin::replica
