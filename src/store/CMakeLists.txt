drumlin_room(
  NAME store
  SOURCES known_key.cpp request_digest.cpp transactions.cpp users.cpp version_id.cpp
  DEPS base bodies/keys auth seal lifecycle shard feed)
