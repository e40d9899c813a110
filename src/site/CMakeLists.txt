drumlin_room(NAME site COLD DEPS base runtime observe schema http tls placement shard store replica router LIBS fmt::fmt Boost::json
  RULES staging/publication.cpp)
