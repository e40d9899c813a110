drumlin_room(NAME kv/api DEPS base)
drumlin_room(NAME kv/memory SOURCES memory/memory.cpp DEPS base kv/api)
drumlin_room(
  NAME kv/rocksdb
  SOURCES rocksdb/damaged_store.cpp rocksdb/file_formats.cpp rocksdb/manifest.cpp rocksdb/rocksdb.cpp
  DEPS base kv/api runtime
  LIBS RocksDB::rocksdb)
