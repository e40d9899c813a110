drumlin_room(NAME bodies/keys DEPS base)
drumlin_room(NAME bodies/api DEPS base bodies/keys kv/api runtime)
drumlin_room(NAME bodies/separated DEPS base kv/api bodies/api)
drumlin_room(NAME bodies/log DEPS base kv/api runtime observe bodies/api bodies/keys
  LIBS fmt::fmt lz4 zstd)
drumlin_room(NAME bodies/kv DEPS base bodies/api)
drumlin_room(NAME bodies/file DEPS base runtime bodies/api bodies/keys bodies/kv)
