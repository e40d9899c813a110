drumlin_room(
  NAME seal
  SOURCES seal.cpp ring.cpp bucket_default.cpp
  DEPS base)
