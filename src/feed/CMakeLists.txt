drumlin_room(
  NAME feed
  SOURCES history.cpp merge.cpp position.cpp window.cpp
  DEPS base shard)
