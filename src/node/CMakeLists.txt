drumlin_room(
  NAME node
  SOURCES
    agreement.cpp answers.cpp config.cpp fronts.cpp gauges.cpp identity.cpp new_cluster.cpp node.cpp
    peer_disks.cpp readiness.cpp replacement.cpp status.cpp storage.cpp tls_identity.cpp completeness.cpp salvage.cpp
  DEPS base runtime observe raft wal bodies/apart bodies/file bodies/keys bodies/kv bodies/log kv/memory kv/rocksdb rpc shard notify
       replica salvage placement router http tls seal transit s3 api
  LIBS fmt::fmt Boost::json)
