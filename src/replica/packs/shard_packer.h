// ShardPacker: the packs (shard/packs/types.h) of one shard, while this node leads it in one term.
// A step does the first of these that is due:
//
//   1. records a new request of the operator,
//   2. notes a page of older bodies as waiting,
//   3. deletes packs without members,
//   4. packs waiting bodies or, in turns with that, the members of packs that are wasteful, small
//      or damaged.
//
// It keeps nothing that a successor needs: a crash leaves only an abandoned draft.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "replica/packs/pack_writer.h"
#include "replica/packs/report.h"
#include "replica/transport/requests.h"
#include "shard/packs/choice.h"

namespace drumlin::replica {

class ShardPacker {
 public:
  struct Parts {
    Services& services;
    Requests& requests;
    const Space& space;
    const DiskHealth& health;
    Cancellation& stop;
    observe::Counter& packed;  // bytes, like the next
    observe::Counter& repacked;
  };
  // What the node knows beyond this shard.
  struct Conditions {
    LogIndex aged;  // the bodies and the waste of entries up to this one are old enough
    // Set while the system drive fills: the bytes that suffice for a pack, whatever their age.
    std::optional<uint64_t> pressed_bytes;
    std::set<uint64_t> lost;  // large bodies that no node has intact
  };

  // All references must outlive it.
  ShardPacker(const Parts& parts, Group& group);

  // These do not yield.
  bool leads() const;
  bool has_work(const Conditions& conditions) const;
  PackingReport report() const;
  const PackingBlockage& blockage() const { return blockage_; }

  // Yields.
  void step(const Conditions& conditions);

 private:
  // What a look at the rows depends on. It is not repeated while these stay the same.
  using BodyInputs = std::tuple<uint64_t, uint64_t>;
  using SourceInputs = std::tuple<uint64_t, uint64_t, uint64_t, std::set<uint64_t>, bool>;

  shard::PackTotals totals() const { return group_.applier().packs(); }
  const PackingPolicy& policy() const { return services_.cluster.packing(); }
  Instant now() const { return services_.runtime.clock().now(); }
  bool has_new_request() const;
  bool must_scan() const;
  bool may_scan() const { return must_scan() && now() >= scan_again_; }
  bool needs_room() const;
  BodyInputs body_inputs(const Conditions& conditions) const;
  SourceInputs source_inputs(const Conditions& conditions) const;
  bool may_have_bodies(const Conditions& conditions) const;
  bool may_have_sources(const Conditions& conditions) const;
  Status check_voters(bool needs_all) const;

  Status work(const Conditions& conditions);
  Status propose(shard::Payload command);
  Status change_packing(shard::Payload command);
  Status scan();
  Result<shard::ChosenSources> look_for_sources(const Conditions& conditions);
  Result<bool> pack_waiting(const Conditions& conditions);
  Status skip_if_waiting(const std::vector<shard::InlineId>& bodies);
  Status repack(const std::vector<uint64_t>& sources);
  Status release(std::vector<uint64_t> unused);
  Status write_pack(PackWriter::Options options,
                    const std::function<Result<std::vector<uint64_t>>(PackWriter&)>& fill);
  void skip_for_a_while();
  void forget_looks();

  const Parts parts_;
  Services& services_;
  Group& group_;
  const uint32_t shard_;
  const Term term_;
  std::optional<shard::Packing> packing_;  // the row; nothing: it must be read
  std::optional<BodyInputs> without_bodies_;
  std::optional<SourceInputs> without_sources_;
  Instant sources_again_{};
  Instant scan_again_{};
  // Until a look has shown otherwise, the operator may wait for some.
  bool has_requested_bodies_ = true;
  bool has_requested_sources_ = true;
  std::set<shard::InlineId> skipped_bodies_;  // they could not be read
  std::set<uint64_t> skipped_packs_;
  Instant skipped_until_ = kNever;
  bool repacked_last_ = false;
  Instant retry_at_{};
  std::string failure_;  // of the last step
  PackingBlockage blockage_;
};

}  // namespace drumlin::replica
