drumlin_schema(replica_schema replica messages.capnp)
drumlin_room(
  NAME replica COLD_FOLDERS collector copies members pins repair snapshots
    GENERATED ${replica_schema}
  DEPS base runtime observe raft wal bodies/api bodies/keys kv/api coding drives shard rpc
  LIBS CapnProto::capnp CapnProto::kj)
