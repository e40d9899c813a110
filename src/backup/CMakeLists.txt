drumlin_room(
  NAME backup
  SOURCES files.cpp node.cpp partition_writer.cpp protocol.cpp replay.cpp restore.cpp save.cpp
  DEPS base runtime observe http shard
  LIBS Boost::json)
