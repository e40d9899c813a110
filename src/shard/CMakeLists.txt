drumlin_room(
  NAME shard
  SOURCES apply/buckets.cpp apply/context.cpp apply/log.cpp apply/objects.cpp apply/rows.cpp apply/transactions.cpp apply/uploads.cpp apply/usage.cpp
          apply/users.cpp command.cpp keys.cpp large.cpp locks.cpp outcomes.cpp overlay.cpp check_rows.cpp parts.cpp placement.cpp
          query.cpp read/buckets.cpp read/objects.cpp read/uploads.cpp read/users.cpp sessions.cpp shard.cpp state.cpp
          whose.cpp versions.cpp apply/kept_versions.cpp read/versions.cpp object_lock.cpp apply/user_policies.cpp
          apply/expiry.cpp apply/feed.cpp read/feed.cpp feed.cpp eras.cpp
          consumers.cpp apply/consumers.cpp read/consumers.cpp indexes.cpp index_rows.cpp apply/indexes.cpp read/indexes.cpp
          apply/backups.cpp read/backups.cpp upkeep.cpp
  DEPS base bodies/keys kv/api txn)
