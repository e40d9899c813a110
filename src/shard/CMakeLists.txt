drumlin_room(NAME shard COLD_FOLDERS backups buckets invariants recovery registry replication tiers users
  DEPS base coding bodies/keys kv/api txn)
