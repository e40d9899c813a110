drumlin_room(
  NAME node/config COLD
  DEPS base runtime observe auth bodies/log http identity kv/rocksdb notify oidc proxy remote replica router rpc s3 shard tracing transfer wal
  LIBS fmt::fmt)
drumlin_room(
  NAME node COLD EXCEPT config/*
  DEPS base runtime observe raft wal bodies/separated bodies/file bodies/keys bodies/kv bodies/log drives kv/memory kv/rocksdb rpc shard notify remote
       replica salvage placement router http tls encryption/api encryption/transit s3 api oidc identity iam audit store minio membership node/config
       tracing transfer site schema
  LIBS fmt::fmt Boost::json)
