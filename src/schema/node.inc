// The health and status of a node. schema.h explains the rows.

ANSWER(StopVerdict, "",
  MEMBER(uint64_t, node)
  MEMBER(bool, can_stop)
  MEMBER(Strings, obstacles)
  MEMBER(bool, waiting_helps, "False if only more copies would help."))

ANSWER(HealthCondition, "",
  MEMBER(std::string, id, "Stable; docs/HEALTH.md lists them.")
  MEMBER(std::string, severity, "notice, warning or critical.")
  MEMBER(NodeIds, nodes, "That report it.")
  MEMBER(std::string, cause)
  MEMBER(std::string, effect, "What clients notice.")
  MEMBER(std::string, next, "What to do.")
  MEMBER(bool, not_ready, "It makes those nodes not ready."))

ANSWER(CheckedNode, "",
  MEMBER(uint64_t, id)
  MEMBER(bool, checked)
  OPTIONAL(std::optional<std::string>, version)
  OPTIONAL(std::optional<NodeDetails>, details))

ANSWER(Health, "",
  MEMBER(bool, healthy, "All conditions are notices.")
  MEMBER(std::vector<HealthCondition>, conditions)
  MEMBER(std::vector<CheckedNode>, nodes)
  OPTIONAL(std::vector<Remote>, remotes, "As of some seconds ago.")
  OPTIONAL(std::optional<Site>, site))

ANSWER(Member, "",
  MEMBER(uint64_t, id)
  MEMBER(std::string, peer)
  MEMBER(std::string, s3)
  MEMBER(std::string, api)
  MEMBER(bool, connected)
  OPTIONAL(std::string, state, "joining, active, draining or dead."))

ANSWER(WalFile, "",
  MEMBER(std::string, path)
  MEMBER(uint64_t, first_lsn)
  MEMBER(uint64_t, bytes)
  MEMBER(uint64_t, live_entries))

ANSWER(HistogramBucket, "",
  MEMBER(NumberOrText, le, "The upper bound; `more` in the last bucket.")
  MEMBER(uint64_t, count, "Cumulative."))

ANSWER(WalStatus, "",
  MEMBER(uint64_t, durable_lsn)
  MEMBER(uint64_t, synced_lsn)
  MEMBER(uint64_t, lag_records)
  MEMBER(uint64_t, bytes)
  MEMBER(uint64_t, retained_bytes)
  MEMBER(uint64_t, queued_bytes)
  MEMBER(std::string, sync_policy)
  MEMBER(std::vector<WalFile>, files)
  MEMBER(std::vector<HistogramBucket>, sync_seconds))

ANSWER(DiskStatus, "",
  MEMBER(std::string, state)
  MEMBER(uint64_t, free_bytes)
  MEMBER(uint64_t, total_bytes)
  MEMBER(uint64_t, reserve_bytes)
  OPTIONAL(std::optional<uint64_t>, body_room_bytes, "For large bodies, on all drives."))

ANSWER(PeerClock, "",
  MEMBER(uint64_t, node)
  MEMBER(double, offset_s))

ANSWER(ClockStatus, "",
  MEMBER(double, offset_s, "Ahead of cluster time.")
  MEMBER(size_t, clocks, "How many were compared.")
  MEMBER(bool, agreed, "A majority agrees.")
  MEMBER(std::vector<PeerClock>, peers))

ANSWER(ShardStatus, "",
  MEMBER(size_t, shard)
  MEMBER(std::string, role, "leader, follower, candidate or pre-candidate.")
  MEMBER(uint64_t, leader, "0: unknown.")
  MEMBER(uint64_t, term)
  MEMBER(uint64_t, commit)
  MEMBER(uint64_t, applied)
  MEMBER(uint64_t, durable)
  MEMBER(uint64_t, last)
  ADDED(size_t, feature_level)
  OPTIONAL(size_t, copies, "On the leader: complete copies.")
  OPTIONAL(std::string, migration, "Unfinished upgrade work.")
  OPTIONAL(std::string, lost, "What this replica has lost."))

ANSWER(MoveBacklog, "",
  MEMBER(uint64_t, moves_left)
  MEMBER(uint64_t, bytes_left)
  MEMBER(uint64_t, seconds_left))

ANSWER(NodeStatus, "",
  MEMBER(uint64_t, node)
  MEMBER(std::string, cluster, "The cluster's id.")
  OPTIONAL(std::string, version, "The release.")
  MEMBER(bool, admitted)
  ADDED(bool, ready)
  OPTIONAL(std::string, why_not_ready)
  OPTIONAL(std::optional<std::vector<HealthCondition>>, conditions)
  OPTIONAL(std::string, degraded, "Why some shards are down.")
  OPTIONAL(std::vector<Remote>, remotes, "As of some seconds ago.")
  OPTIONAL(std::optional<Site>, site)
  OPTIONAL(std::string, damaged_store, "Why a damaged store is still kept.")
  MEMBER(uint64_t, boot, "Grows with each start.")
  MEMBER(Unsigned64, incarnation,
    "Identifies the node's disk. It has 64 bits, which JavaScript rounds.")
  MEMBER(std::string, engine)
  ADDED(size_t, known_feature_level)
  ADDED(size_t, copies_wanted, "Replicas per shard.")
  MEMBER(std::vector<Member>, members)
  MEMBER(WalStatus, wal)
  MEMBER(DiskStatus, disk)
  ADDED(ClockStatus, clock)
  MEMBER(std::vector<ShardStatus>, shards)
  OPTIONAL(std::optional<MoveBacklog>, moves)
  OPTIONAL(std::vector<Drive>, drives, "Data drives.")
  OPTIONAL(std::optional<Coding>, coding)
  OPTIONAL(std::optional<Packing>, packing)
  OPTIONAL(Strings, warnings, "About drives and coding."))

ANSWER(AuditVerification, "",
  MEMBER(std::string, file)
  MEMBER(bool, intact)
  OPTIONAL(std::optional<uint64_t>, first)
  OPTIONAL(std::optional<uint64_t>, last)
  OPTIONAL(std::optional<std::string>, hash)
  OPTIONAL(std::string, problem))

ANSWER(NodeDescription, "",
  MEMBER(uint64_t, id)
  MEMBER(std::string, version)
  MEMBER(std::string, engine)
  MEMBER(double, uptime_s)
  OPTIONAL(std::optional<double>, cpu_s, "CPU time since the process began.")
  OPTIONAL(std::optional<size_t>, cores, "That it may use.")
  OPTIONAL(std::optional<uint64_t>, memory_bytes, "Resident.")
  OPTIONAL(std::optional<uint64_t>, usable_memory_bytes, "The machine's, or a lower limit.")
  MEMBER(std::vector<Drive>, drives))
