drumlin_room(
  NAME salvage
  SOURCES body_finder.cpp catalogue.cpp logs.cpp merge.cpp old_stores.cpp owners.cpp quarantine.cpp reconcile.cpp
          replay.cpp report.cpp restorer.cpp
  DEPS base runtime wal kv/memory kv/rocksdb bodies/api bodies/kv bodies/log shard
  LIBS fmt::fmt)
