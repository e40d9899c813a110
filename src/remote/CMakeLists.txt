drumlin_room(
  NAME remote COLD
  DEPS base runtime observe schema auth lifecycle shard store replica router notify proxy transfer xml
  LIBS fmt::fmt Boost::json)
