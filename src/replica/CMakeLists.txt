drumlin_schema(replica_schema replica messages.capnp)
drumlin_room(
  NAME replica
  SOURCES applier.cpp audit.cpp auditor.cpp chunk_upkeep.cpp chunks.cpp cluster_time.cpp compaction.cpp
          disk_health.cpp driver.cpp gate.cpp group.cpp group_level.cpp group_log.cpp group_time.cpp inbox.cpp leadership_log.cpp lock_line.cpp
          migrator.cpp open_groups.cpp outbox.cpp recovery.cpp repair.cpp repair_queue.cpp replica_set.cpp requests.cpp scrub.cpp
          services.cpp snapshots.cpp space.cpp verifier.cpp waiters.cpp wire.cpp
          ${replica_schema}
  DEPS base runtime observe raft wal bodies/api bodies/keys kv/api shard rpc
  LIBS CapnProto::capnp CapnProto::kj)
