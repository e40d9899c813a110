// The drives and data of a node, erasure coding and packs. schema.h explains the rows.

ANSWER(Drive, "",
  MEMBER(std::string, path)
  MEMBER(std::string, id, "Empty for the system drive and unlabelled directories.")
  MEMBER(bool, system, "It is the data directory.")
  MEMBER(std::string, state, "active, draining, stalled, failed, missing or unlabelled.")
  MEMBER(std::string, problem)
  OPTIONAL(std::optional<uint64_t>, free_bytes)
  OPTIONAL(std::optional<uint64_t>, total_bytes)
  OPTIONAL(std::optional<uint64_t>, files)
  OPTIONAL(std::optional<uint64_t>, file_bytes))

ANSWER(DriveList, "",
  MEMBER(uint64_t, node)
  MEMBER(std::vector<Drive>, drives)
  OPTIONAL(Strings, cost, "What the change costs, for people. Absent: no cost is known. The files of other nodes are not read for it.")
  MEMBER(bool, moving_files, "Files may have to move between the drives.")
  MEMBER(bool, refilling, "The node looks for copies and fragments that it lacks, or gets them.")
  MEMBER(uint64_t, bodies_in_segments, "As in Migrations.")
  MEMBER(Strings, warnings))

ANSWER(Coding, "Only /v1/coding has `active_nodes` and the members after it.",
  MEMBER(std::string, scheme, "2+2, 4+2, 8+3 or off.")
  MEMBER(size_t, copies, "Of all that is not coded.")
  MEMBER(uint64_t, object_bytes,
    "In a node's status: of the large bodies in the shards that it leads.")
  MEMBER(uint64_t, stored_bytes, "What these take on all drives.")
  MEMBER(double, cost_per_byte, "0 if nothing is stored.")
  MEMBER(uint64_t, coded_bodies)
  MEMBER(uint64_t, coded_bytes)
  MEMBER(uint64_t, fragment_bytes)
  MEMBER(uint64_t, backlog_bodies, "To be converted, of any age.")
  MEMBER(uint64_t, backlog_bytes)
  MEMBER(uint64_t, retired_bodies, "Deleted or recoded ones whose fragments stay for readers.")
  MEMBER(uint64_t, degraded_bodies, "Those that lack a fragment.")
  MEMBER(uint64_t, unreadable_bodies, "Those of them with too few.")
  MEMBER(uint64_t, fragments_to_restore, "Including those of moves.")
  MEMBER(uint64_t, moving_slots)
  MEMBER(std::string, problem, "Why a shard cannot convert, or empty.")
  OPTIONAL(std::optional<size_t>, uncounted_shards,
    "Shards whose numbers are missing or outdated. Not in a node's status.")
  OPTIONAL(std::optional<size_t>, active_nodes)
  OPTIONAL(std::optional<double>, scheme_cost, "Of a coded byte.")
  OPTIONAL(std::optional<size_t>, survives_nodes, "Coded bodies survive the loss of any so many.")
  OPTIONAL(std::optional<size_t>, survives_zones)
  OPTIONAL(Strings, cost, "What the change costs, for people. Absent: nothing.")
  OPTIONAL(std::optional<Strings>, notes, "Cost and promises, for people.")
  OPTIONAL(std::optional<Strings>, warnings))

ANSWER(Packing, "A node's status has the shards that it leads, and no members after `problem`.",
  MEMBER(bool, enabled, "Whether new packs are made.")
  MEMBER(uint64_t, backlog_bodies, "Small bodies that wait for a pack, of any age.")
  MEMBER(uint64_t, backlog_bytes)
  MEMBER(uint64_t, packed_bodies)
  MEMBER(uint64_t, packed_bytes)
  MEMBER(uint64_t, packs)
  MEMBER(uint64_t, waste_bytes, "Bytes of deleted bodies that are still in packs.")
  MEMBER(uint64_t, scanning_shards, "Shards whose older bodies are not all in the backlog yet.")
  MEMBER(std::string, problem, "Why a shard cannot pack, or empty.")
  OPTIONAL(std::optional<size_t>, uncounted_shards, "Shards whose numbers are missing or outdated.")
  OPTIONAL(std::optional<size_t>, busy_shards,
    "Shards with work left that `now` or a compaction has asked for.")
  OPTIONAL(std::optional<Strings>, notes, "Cost and promises, for people."))

ANSWER(Migrations, "",
  MEMBER(size_t, known_feature_level)
  MEMBER(size_t, shards)
  MEMBER(size_t, shards_below, "Shards below that level.")
  MEMBER(uint64_t, buckets_to_count)
  ADDED(uint64_t, bodies_in_segments, "Large bodies that are still to move to files."))

ANSWER(Verification, "",
  MEMBER(uint64_t, boot)
  MEMBER(bool, running)
  MEMBER(bool, deep)
  MEMBER(bool, repair)
  MEMBER(size_t, shards)
  MEMBER(size_t, shards_done)
  MEMBER(size_t, lost_shards)
  MEMBER(uint64_t, incomplete_bodies, "Large bodies that lack chunks here.")
  MEMBER(uint64_t, orphaned_bodies, "Deleted bodies that still have chunks.")
  MEMBER(uint64_t, drafts, "Bodies that clients are sending, or have abandoned.")
  MEMBER(std::string, wrong, "The first contradiction found, or empty.")
  MEMBER(uint64_t, read_rows)
  MEMBER(uint64_t, read_bytes)
  ADDED(size_t, read_shards)
  MEMBER(uint64_t, damaged)
  MEMBER(uint64_t, mended)
  ADDED(Strings, incomplete_objects)
  ADDED(uint64_t, unreadable_bodies,
    "Coded bodies with too few fragments, in the shards of which this node has a replica or a "
    "slot.")
  ADDED(Strings, unreadable_objects)
  ADDED(uint64_t, incomplete_coded_bodies, "Others that lack a fragment on this node.")
  ADDED(Strings, incomplete_coded_objects)
  ADDED(uint64_t, degraded_bodies,
    "Others that lack a fragment elsewhere, or have one on a node that is down.")
  ADDED(Strings, unchecked, "What could not be checked, and why.")
  ADDED(Strings, damaged_objects, "Those that could not be repaired.")
  OPTIONAL(Strings, missing_files,
    "The first files of bodies that are missing here, or shorter than their contents.")
  OPTIONAL(Strings, unreadable_files,
    "The first ones that the node may not read, or directories that it may not change.")
  OPTIONAL(std::string, store_damage,
    "The first damage found in the key-value store, if no other node may have its rows."))

ANSWER(Segment, "",
  MEMBER(std::string, file)
  MEMBER(uint64_t, bytes)
  MEMBER(std::optional<uint64_t>, live_bytes, "Null until it is counted.")
  MEMBER(bool, emptied))

ANSWER(SegmentReport, "",
  MEMBER(uint64_t, boot)
  MEMBER(uint64_t, counts, "Finished counts.")
  MEMBER(bool, compacting)
  MEMBER(uint64_t, moved_bytes)
  MEMBER(std::string, failed, "Why compaction has failed, or empty.")
  MEMBER(uint64_t, passed_over, "Segments that stay because of damaged values.")
  MEMBER(std::vector<Segment>, segments))

ANSWER(AcceptedLoss, "",
  MEMBER(bool, accepted)
  ADDED(std::string, loss, "What is given up, in lines for people."))

ANSWER(Copies, "",
  MEMBER(size_t, wanted)
  ADDED(size_t, incomplete, "Shards that lack a copy. Shard 0 may want five.")
  MEMBER(CountsByName, shards,
    "How many shards have each number of copies. `0`: no reachable leader, or a very new one."))

ANSWER(Replacement, "",
  MEMBER(size_t, shards, "Shards with replicas on these nodes.")
  MEMBER(size_t, one_copy, "How many of them have one complete copy left.")
  MEMBER(size_t, no_copy)
  ADDED(size_t, restarted, "Shards without a majority that go on on the other nodes.")
  ADDED(size_t, unreadable_bodies, "Coded bodies with too few fragments without these nodes.")
  ADDED(std::string, loss, "What is given up, in lines for people.")
  OPTIONAL(Strings, drives, "Their directories, if the server was started on several."))
