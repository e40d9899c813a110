drumlin_room(
  NAME salvage COLD
  DEPS base runtime wal kv/memory kv/rocksdb bodies/api bodies/kv bodies/log drives shard
  LIBS fmt::fmt)
