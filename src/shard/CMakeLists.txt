drumlin_room(NAME shard DEPS base coding bodies/keys kv/api txn)
