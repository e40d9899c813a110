// Repair: fetches missing or damaged bytes of bodies from the other replicas of a shard.
//
//   a large body lacks chunks   this replica was down when they were sent, or its disk is new
//   a piece is damaged          its value does not match its checksum (bodies/kv, drives)
//   an inline body is absent    it has an owner, but salvage has not found its pieces
//
// Each other replica is asked once, those known to be up first. After a second without an answer
// the next is asked too. If none has the bytes, the job is given up for ten minutes. If a drive
// that is away may have them, the body is awaited instead, and its shard keeps all its replicas.
// What no replica has is requested from the other site, if there is one.
// Bytes are accepted only if they match the checksum in this node's own metadata, or for an absent
// body that of their piece. Damaged metadata is not repaired here: the whole kv is then quarantined
// and rebuilt from the other replicas, and the chunks that are still intact on this disk are
// adopted instead of fetched.
//
// All calls run on the reactor; those that yield say so.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replica/chunks/chunks.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/repair/missing_bodies.h"
#include "replica/services.h"
#include "shard/packs/types.h"

namespace drumlin::replica {

class Repair {
 public:
  // All arguments must outlive it.
  Repair(Services& services, Loop& loop, const Groups& groups, Space& space, Chunks& chunks);

  // Fetches what is missing or damaged until `stop`. Yields.
  void run(Cancellation& stop);

  // --- Large bodies

  // A client may wait for a body of a new entry. All others count towards the limit for snapshots.
  enum class Rate : uint8_t { kUnlimited, kLimited };
  // Returns when all chunks of the body are durable here, or the body is gone. Yields.
  // kUnavailable: not before the deadline. kNotFound: no replica has one of the chunks;
  // with Reason::kDriveAway, on the drives that could be asked. kNoSpace.
  Status complete(uint32_t shard, const shard::LargeBody& body, Instant deadline,
                  Rate rate = Rate::kUnlimited);
  // Like complete(), for the first attempt. If the leader has lost the body and the other replicas
  // are silent, it is deferred, and the result is kNotFound too. While a body of the shard is
  // deferred, only the leader is asked here.
  Status complete_or_defer(uint32_t shard, const shard::LargeBody& body, Instant deadline,
                           Rate rate = Rate::kUnlimited);

  // These do not yield.

  MissingBodies& missing() { return missing_; }
  const MissingBodies& missing() const { return missing_; }
  // Looks for the body on this node's drives, and fetches what it lacks, in the background.
  void want(uint32_t shard, const shard::LargeBody& body);
  // The same for the body of an entry that has arrived, whose chunks may be on their way.
  void expect(uint32_t shard, const shard::LargeBody& body, LogIndex entry);
  // The bodies of this shard that were given up are due at once.
  void retry_given_up(uint32_t shard);
  // Whether all bodies of the shard, and all pieces, that were found missing or damaged are here.
  bool lacks_nothing(uint32_t shard) const {
    return missing_.summary(shard).complete() && tally().waiting == 0 && unrepairable_.empty() &&
           faulty_files().none() && lost_rows().empty() && !awaits_repair();
  }
  // Those of MissingBodies, and the files of large bodies that may not be read.
  FaultyFiles faulty_files() const;

  // The large bodies of the shard that are missing here, without arriving ones, or whose repair
  // was given up.
  std::set<uint64_t> unusable_bodies(uint32_t shard) const;
  // Those of them that no replica has intact.
  std::set<uint64_t> lost_bodies(uint32_t shard) const;

  // --- Damaged pieces

  // Damage was found in the file of this copy. Does not yield.
  void copy_damaged(uint32_t shard, uint64_t body);
  // Whether a replica has damage that is found, and neither repaired nor known to be unrepairable.
  // Does not yield.
  bool awaits_repair() const;
  // While it is set, damage of before the start is being looked for, and counts as found.
  void set_rechecking(bool rechecking) { rechecking_ = rechecking; }
  // The keys of all pieces that were found damaged, and are not known to be repaired.
  std::set<std::string> damaged_pieces() const;
  // The damage that the kv has met in its own rows, if no other node may have these. Only salvage
  // repairs it. Empty: none. Does not yield.
  std::string lost_rows() const;
  // Whether a replica has a copy, a piece, a file or rows that are known to be faulty.
  // May yield.
  bool has_damage();
  // Repairs the damaged pieces found so far, and returns how many succeeded. Yields.
  size_t restore_damaged(Instant deadline);

  // --- Pieces in files that are missing or short (file_checker.h). There may be millions, so they
  // have a queue of their own, for which readers do not wait.

  // Those that were given up are queued only with `asks_again`. Returns whether any was not given
  // up. Does not yield.
  bool pieces_lost(std::vector<std::string> keys, bool asks_again);
  size_t lost_pieces_waiting() const { return lost_pieces_.keys.size(); }
  // As restore_damaged().
  size_t restore_lost(Instant deadline);
  // No file is missing or short any more. Yields.
  void forget_lost_pieces();

  // --- Absent inline bodies. Once found, they count as damaged pieces. A search reads all objects
  // of a shard, so it runs by itself only while a damaged store is set aside, or bodies are absent.

  // Searches the shard in the background. Does not yield.
  void look_for_absent(uint32_t shard, Duration delay = {});
  // Searches all shards, and fetches what it finds. Returns the number of bodies that are neither
  // restored nor unrepairable, as when a replica is down. Yields. kCorrupt, kIo, kUnavailable.
  Result<size_t> restore_absent();
  bool has_absent() const { return !absent_.empty(); }
  // Whether any are known, or a search is due or runs.
  bool may_have_absent() const { return !absent_due_.empty() || finding_absent_.locked(); }

  // Counts since the start, of both kinds.
  struct Tally {
    uint64_t found = 0;
    uint64_t restored = 0;
    uint64_t given_up = 0;
    size_t waiting = 0;  // now
  };
  Tally tally() const {
    return {found_, restored_, given_up_, damaged_pieces_.keys.size() + lost_pieces_.keys.size()};
  }
  // Objects with damaged pieces that no other replica has, as "bucket/key" in order. Objects that
  // were written again or removed since are left out. Yields.
  std::vector<std::string> unrepairable();
  // Looks up their names again, because an object may have become an earlier version or been
  // renamed. That reads all objects of their shards. Yields.
  void rename_unrepairable();
  // Whether there were any at the last call of unrepairable(), or have been found since.
  bool has_unrepairable() const { return !unrepairable_.empty(); }
  // Returns the value of a piece to another replica. `suffix`: its key after shard and generation.
  // Yields. kNotFound; kInvalidArgument: not the key of a piece.
  Result<std::string> piece(uint32_t shard, bool chunk, std::string_view suffix);

 private:
  // The result of asking the other replicas. Of several answers, the highest value counts.
  enum class Found : uint8_t { kFetched, kNowhere, kAway, kNotYet, kNoRoom, kGone };
  using State = MissingBodies::State;
  struct PieceQueue {
    std::set<std::string> keys;  // in the kv
    std::string last;            // that was tried; the next round begins behind it
  };
  using Restore = Found (Repair::*)(const std::string& key, Instant deadline);
  void retry_all(uint32_t shard, State from, State to);
  void probe_absent_drives();
  void probe_lost_bodies();
  using Take = std::function<Found(const Result<Blob>& answer)>;
  std::vector<NodeId> others(uint32_t shard) const;
  template <typename Request>
  Found ask(uint32_t shard, const Request& request, Duration each, Instant deadline,
            const Take& take);
  bool stops() const;
  bool leader_lacks(uint32_t shard, const shard::LargeBody& body);
  Found store(StoreChunk chunk, Blob bytes, observe::Counter& counter);
  Found fetch(const StoreChunk& chunk, Instant deadline);
  Found fetch_all(uint32_t shard, const shard::LargeBody& body,
                  const std::vector<uint32_t>& numbers, Instant deadline, Rate rate);
  std::optional<Blob> ask_other_site(const bodies::BodyKey& body, Instant deadline);
  Instant time_of_next_attempt() const;
  void work(Cancellation& stop, bool restores_pieces);
  void attempt(const MissingBodies::Body& body);
  bool is_damaged(const drives::FileId& id) const;
  std::optional<drives::FileId> damaged_file_of(const std::string& key) const;
  Found restore_file(const drives::FileId& id, Instant deadline);
  void count_damaged();
  size_t restore_all(PieceQueue& queue, Restore restore_one, Instant deadline,
                     std::vector<std::string>& nowhere);
  Found restore_lost_piece(const std::string& key, Instant deadline);
  Found store_piece(const std::string& key, const std::string& value);
  void collect_damaged();
  Found restore(const std::string& key, Instant deadline);
  Found ask_for_piece(const bodies::PieceKey& piece, Instant deadline,
                      const std::function<Found(const Blob& value)>& take);
  void watch_absent(Cancellation& stop);
  Status find_absent(uint32_t shard);
  void queue_absent(uint32_t shard, std::map<std::string, uint64_t> sizes);
  Found fetch_absent(const std::string& key, const bodies::BodyKey& body, Instant deadline);
  bool needs_repair(const std::string& key);
  void log_unrepairable(std::vector<std::string> keys);

  Services& services_;
  Loop& loop_;
  const Groups& groups_;
  Space& space_;
  Chunks& chunks_;
  MissingBodies missing_;
  std::pair<uint32_t, uint64_t> probed_;  // shard and number of the lost body whose turn it was
  PieceQueue damaged_pieces_;
  PieceQueue lost_pieces_;
  std::set<std::string> given_up_lost_pieces_;
  std::map<std::string, Instant> given_up_pieces_;  // with the time of their next attempt
  WaitQueue wanted_;                                // run() waits here
  Mutex restoring_;
  Mutex restoring_lost_;
  std::vector<std::string> damaged_files_;  // not queued yet
  std::vector<std::string> giving_up_;  // have left the queue, and their owners are not named yet
  bool other_site_is_away_ = false;     // at the last question
  bool rechecking_ = false;
  uint64_t found_ = 0;
  uint64_t restored_ = 0;
  uint64_t given_up_ = 0;
  // Keys of pieces, and the objects that own them.
  std::multimap<std::string, std::string> unrepairable_;
  observe::Counter& fetched_;
  observe::Counter& adopted_;
  observe::Counter& repaired_;
  observe::Counter& damaged_;
  std::map<std::string, uint64_t> absent_;  // sizes of bodies, by the key of their first piece
  // By shard: the sizes of those that were fetched since its last search, and when the next is due.
  std::map<uint32_t, std::map<shard::InlineId, uint64_t>> absent_fetched_;
  std::map<uint32_t, Instant> absent_due_;
  WaitQueue absent_wanted_{services_.runtime.scheduler(), services_.runtime.clock()};
  Mutex finding_absent_{services_.runtime.scheduler(), services_.runtime.clock()};
};

}  // namespace drumlin::replica
