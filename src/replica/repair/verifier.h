// Verifier: checks on request whether this node has all bodies of its shards and all fragments of
// its slots, and whether the coded bodies among these can be read. The same checks run all the time
// (chunk_upkeep.h, file_checker.h, scrub.h, rebuilder.h); here the results are counted, shard by
// shard. What it finds missing is restored in the background.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "replica/chunks/census.h"
#include "replica/chunks/chunk_upkeep.h"
#include "replica/chunks/chunks.h"
#include "replica/repair/file_checker.h"
#include "replica/repair/repair.h"
#include "replica/repair/scrub.h"

namespace drumlin::replica {

class Coder;

class Verifier {
 public:
  // All arguments must outlive it.
  Verifier(Services& services, const Groups& groups, ChunkUpkeep& upkeep, Repair& repair,
           Scrub& scrub, FileChecker& file_checker, Cancellation& stop)
      : services_(services),
        groups_(groups),
        upkeep_(upkeep),
        repair_(repair),
        scrub_(scrub),
        file_checker_(file_checker),
        stop_(stop) {}

  // Without it, coded bodies are left out. It must outlive the verifier's fiber.
  void use_coder(Coder& coder) { coder_ = &coder; }

  struct Task {
    bool deep = false;    // also reads all bytes; damaged ones are repaired from other replicas
    bool repair = false;  // ends when nothing is missing, or nothing has arrived for a minute
  };
  struct Report {
    Task task;
    bool running = false;
    uint32_t shards = 0;
    uint32_t shards_done = 0;
    uint32_t lost = 0;        // shards in which this replica has lost data (LifeCycle::loss())
    uint64_t incomplete = 0;  // large bodies that lack chunks here
    uint64_t orphans = 0;     // deleted bodies that still have chunks, possibly for readers
    uint64_t drafts = 0;      // bodies that clients are sending, or have abandoned
    std::string wrong;        // the first contradiction found, with its shard
    Scrub::Report read;       // result of a deep check
    std::set<std::string> incomplete_objects;  // some of the objects with incomplete bodies
    // Coded bodies in the shards of which this node has a replica or a slot, as in InspectedShard.
    uint64_t unreadable = 0;
    std::set<std::string> unreadable_objects;
    uint64_t incomplete_coded = 0;
    std::set<std::string> incomplete_coded_objects;
    uint64_t degraded = 0;
    std::vector<std::string> unchecked;  // what could not be checked, and why
    // Objects that are damaged here, and that no other node has intact.
    std::vector<std::string> unrepairable;
    FaultyFiles files;
    std::string lost_rows;  // as Repair::lost_rows()
  };
  // Begins a check. Does not yield. kFailedPrecondition: one is in progress.
  Status begin(Task task);
  // The report of the current check, or of the last one. Does not yield.
  Report report() const;

 private:
  void run(const std::vector<Group*>& held);
  bool await_repair(std::vector<Group*> incomplete);
  bool check_files();
  void check_inline_bodies();
  bool read_all();
  Result<Census> take_census(Group& group);
  Census check(Group& group);
  bool check_coded();
  void name_owners(Group& group, const std::vector<uint64_t>& bodies, std::set<std::string>& names);

  Services& services_;
  const Groups& groups_;
  ChunkUpkeep& upkeep_;
  Repair& repair_;
  Scrub& scrub_;
  FileChecker& file_checker_;
  Cancellation& stop_;
  Coder* coder_ = nullptr;
  Report report_;
  bool reading_ = false;
};

}  // namespace drumlin::replica
