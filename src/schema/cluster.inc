// Nodes, shards, events and traffic of the whole cluster. schema.h explains the rows.

ANSWER(ClusterNode, "",
  MEMBER(uint64_t, id)
  MEMBER(std::string, state, "joining, active, draining or dead.")
  MEMBER(bool, up)
  MEMBER(std::string, zone)
  ADDED(std::string, host, "The setting node.host. Empty: the node has a machine of its own.")
  MEMBER(std::string, peer)
  MEMBER(std::string, s3)
  MEMBER(std::string, api)
  MEMBER(size_t, replicas)
  ADDED(size_t, slots, "Of stripe sets, whose fragments it holds or is to get.")
  OPTIONAL(std::optional<size_t>, unusable_drives)
  OPTIONAL(std::string, removal_waits, "Why a draining node cannot be removed yet.")
  MEMBER(size_t, leaders)
  MEMBER(uint64_t, bytes)
  OPTIONAL(std::optional<uint64_t>, free_bytes, "For large bodies, without the reserves.")
  OPTIONAL(std::optional<uint64_t>, total_bytes)
  OPTIONAL(std::optional<uint64_t>, system_free_bytes,
           "For metadata and small bodies, if the large ones are on data drives.")
  OPTIONAL(std::optional<uint64_t>, system_total_bytes)
  OPTIONAL(std::string, drive, "Its directory, if the server was started on several.")
  OPTIONAL(std::string, drive_problem, "Why no node runs on that drive, and what to do."))

ANSWER(ClusterShard, "",
  MEMBER(size_t, shard)
  MEMBER(uint64_t, leader, "0: unknown.")
  MEMBER(NodeIds, voters)
  MEMBER(NodeIds, holders)
  MEMBER(uint64_t, bytes))

ANSWER(Move, "",
  MEMBER(size_t, shard)
  MEMBER(NodeIds, from)
  MEMBER(NodeIds, to)
  MEMBER(uint64_t, bytes)
  OPTIONAL(std::string, reason, "Of a planned move: copies, drain, zones or balance."))

ANSWER(Cluster, "",
  MEMBER(uint64_t, version, "Grows with each change.")
  MEMBER(size_t, replicas, "As set.")
  MEMBER(size_t, copies, "As possible now.")
  ADDED(size_t, catalogue_copies, "Of shard 0: five where there are five nodes.")
  MEMBER(bool, balance)
  ADDED(bool, fixed, "No replica moves by itself, not even from a dead node.")
  MEMBER(std::vector<ClusterNode>, nodes)
  MEMBER(std::vector<ClusterShard>, shards)
  MEMBER(std::vector<Move>, moving)
  MEMBER(std::vector<Move>, planned)
  MEMBER(uint64_t, moves_left)
  MEMBER(uint64_t, bytes_left)
  MEMBER(uint64_t, seconds_left)
  MEMBER(Strings, warnings)
  OPTIONAL(Strings, cost, "What the change costs, for people. Absent: nothing.")
  OPTIONAL(std::optional<Coding>, coding))

ANSWER(JoinToken, "",
  MEMBER(std::string, token)
  MEMBER(std::string, join, "The address to join.")
  MEMBER(size_t, lifetime_s))

ANSWER(LogEntry, "",
  MEMBER(uint64_t, index)
  MEMBER(uint64_t, term)
  MEMBER(std::string, kind)
  MEMBER(uint64_t, bytes))

ANSWER(Replica, "",
  MEMBER(uint64_t, node)
  MEMBER(std::string, role, "leader, candidate, follower, learner or down.")
  OPTIONAL(std::optional<uint64_t>, term)
  OPTIONAL(std::optional<uint64_t>, last)
  OPTIONAL(std::optional<uint64_t>, commit)
  OPTIONAL(std::optional<uint64_t>, applied))

ANSWER(ShardLog, "",
  MEMBER(size_t, shard)
  MEMBER(uint64_t, node)
  MEMBER(std::vector<LogEntry>, entries)
  MEMBER(std::vector<Replica>, replicas))

ANSWER(ClusterEvent, "",
  MEMBER(WallTime, time)
  MEMBER(std::string, kind, "started or changed; of a condition: began or ended.")
  MEMBER(std::string, severity, "notice, warning or critical.")
  MEMBER(std::string, text)
  MEMBER(NodeIds, nodes, "Those that have seen it."))

ANSWER(EventList, "",
  MEMBER(std::vector<ClusterEvent>, events)
  MEMBER(NodeIds, missing_nodes, "They do not answer, or run an earlier release."))

ANSWER(TrafficSample, "",
  MEMBER(uint64_t, time, "Unix time in seconds.")
  MEMBER(double, requests_per_s)
  MEMBER(double, errors_per_s)
  MEMBER(double, received_bytes_per_s)
  MEMBER(double, sent_bytes_per_s)
  MEMBER(double, mean_latency_ms)
  ADDED(double, p99_latency_ms, "Estimated from a histogram; at most 10 s."))

ANSWER(History, "",
  MEMBER(size_t, step_s)
  MEMBER(NodeIds, nodes)
  ADDED(NodeIds, p99_nodes,
    "Those whose requests count for the percentile. Earlier releases do not.")
  MEMBER(std::vector<TrafficSample>, samples))

ANSWER(OpenTransaction, "A transaction's part in one shard.",
  MEMBER(std::string, id)
  MEMBER(size_t, shard)
  MEMBER(std::string, state, "prepared or decided.")
  MEMBER(uint64_t, coordinator, "A node.")
  MEMBER(double, age_s)
  OPTIONAL(std::optional<uint64_t>, locked_keys)
  OPTIONAL(std::optional<std::vector<size_t>>, others, "In its anchor: the other shards."))

ANSWER(LockWait, "",
  MEMBER(size_t, shard)
  MEMBER(Strings, held_by, "The ids of transactions.")
  MEMBER(uint64_t, requests)
  MEMBER(double, longest_s)
  OPTIONAL(std::string, namespace_)
  OPTIONAL(std::string, bucket)
  OPTIONAL(std::optional<std::string>, key)
  OPTIONAL(std::optional<std::string>, prefix))

ANSWER(SilentNode, "",
  MEMBER(uint64_t, node)
  MEMBER(std::string, why))

ANSWER(OpenTransactions, "",
  MEMBER(std::vector<OpenTransaction>, transactions)
  MEMBER(std::vector<LockWait>, waits)
  MEMBER(std::vector<SilentNode>, silent_nodes))

ANSWER(Consumer, "",
  OPTIONAL(std::string, bucket)
  OPTIONAL(std::string, namespace_)
  MEMBER(std::string, kind, "group, webhook, replication or backup.")
  MEMBER(std::string, name)
  MEMBER(std::string, prefix)
  MEMBER(uint64_t, lag, "Unacknowledged changes.")
  MEMBER(int64_t, lag_ms, "The age of the oldest.")
  MEMBER(size_t, partitions)
  MEMBER(size_t, leased, "How many partitions are leased.")
  OPTIONAL(size_t, max_attempts)
  OPTIONAL(std::string, error, "Of a webhook's last attempt."))

ANSWER(ConsumerList, "",
  MEMBER(std::vector<Consumer>, consumers))
