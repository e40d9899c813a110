drumlin_room(
  NAME feed
  SOURCES merge.cpp position.cpp window.cpp
  DEPS base shard)
