drumlin_room(NAME shard COLD_FOLDERS backups buckets invariants recovery registry remotes replication tiers users
  DEPS base coding bodies/keys kv/api txn RULES txn/locks.cpp)
